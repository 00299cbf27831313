/*
 * Repeats the calls that sbd makes for a change of the CIB and for the cluster's status, and prints the mean processor time of
 * each in milliseconds. Link it with libcib, libpe_status and libcrmcommon.
 *
 * Usage: sbd_costs CIB_FILE [ROUNDS]
 */
#include <stdio.h>
#include <sys/resource.h>
#include <time.h>

#include <libxml/parser.h>

#include <crm/cib.h>
#include <crm/pengine/status.h>

#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>
#endif

enum call { PATCH, FREE, COPY, UPDATE, STATUS, RESET, CALLS };

static const char *const NAMES[CALLS] = { "cib_apply_patch_event", "free_xml", "copy_xml", "cli_config_update", "cluster_status",
	"pe_reset_working_set" };
static double spent[CALLS];

static double milliseconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

#define MEASURE(call, statement) do { \
	double start = milliseconds(); \
	statement; \
	spent[call] += milliseconds() - start; \
} while (0)

/* Returns a tree that libcrmcommon has created, and frees libxml2's. Ends the program if there is none. */
static xmlNode *adopt(xmlDoc *parsed)
{
	xmlNode *copy;

	if (parsed == NULL)
		exit(1);
	copy = copy_xml(xmlDocGetRootElement(parsed));
	xmlFreeDoc(parsed);
	return copy;
}

/* Returns the notification of a small change in the status section. Without versions, its patchset fits every CIB. */
static xmlNode *notification(int round)
{
	char text[512];

	snprintf(text, sizeof(text),
		"<notify cib_rc='0'><cib_update_result><diff format='2'><change operation='create' path='/cib/status' position='0'>"
		"<!--change %d--></change></diff></cib_update_result></notify>", round);
	return adopt(xmlReadDoc((const xmlChar *)text, NULL, NULL, 0));
}

static xmlNode *change(xmlNode *cib, int round)
{
	xmlNode *event = notification(round), *next = NULL;
	int code;

	MEASURE(PATCH, code = cib_apply_patch_event(event, cib, &next, LOG_DEBUG));
	MEASURE(FREE, free_xml(cib));
	free_xml(event);
	if (code != 0)
		exit(1);
	return next;
}

static void status(xmlNode *cib, pe_working_set_t *set)
{
	xmlNode *copy;
	gboolean is_usable;

	MEASURE(COPY, copy = copy_xml(cib));
	MEASURE(UPDATE, is_usable = cli_config_update(&copy, NULL, FALSE));
	if (!is_usable)
		exit(1);
	set->input = copy;
	MEASURE(STATUS, cluster_status(set));
	MEASURE(RESET, pe_reset_working_set(set));
}

int main(int count, char **arguments)
{
	int rounds = count > 2 ? atoi(arguments[2]) : 10;
	pe_working_set_t *set;
	struct rusage usage;
	xmlNode *cib;

	if (count < 2 || rounds < 1) {
		fprintf(stderr, "Usage: %s CIB_FILE [ROUNDS]\n", arguments[0]);
		return 2;
	}
	crm_xml_init();
	cib = adopt(xmlReadFile(arguments[1], NULL, XML_PARSE_NOBLANKS));
	set = pe_new_working_set();
	for (int round = 0; round < rounds; round++) {
		cib = change(cib, round);
		status(cib, set);
	}
	for (int call = 0; call < CALLS; call++)
		printf("%-22s %8.2f ms\n", NAMES[call], spent[call] / rounds);
	printf("%-22s %8.2f ms\n", "each change", (spent[PATCH] + spent[FREE]) / rounds);
	printf("%-22s %8.2f ms\n", "each status", (spent[COPY] + spent[UPDATE] + spent[STATUS] + spent[RESET]) / rounds);
	getrusage(RUSAGE_SELF, &usage);
	printf("%-22s %8ld MiB\n", "memory", usage.ru_maxrss / 1024);
	pe_free_working_set(set);
	free_xml(cib);
	return 0;
}
