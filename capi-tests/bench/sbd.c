/*
 * Repeats the calls that sbd makes for a change of the CIB and for the cluster's status, and prints the mean processor time of
 * each as lines NAME 0 VALUE.
 *
 *   sbd CIB_FILE [ROUNDS]
 */
#include <stdio.h>
#include <time.h>

#include <libxml/parser.h>

#include <crm/cib.h>
#include <crm/pengine/status.h>

enum call { CHANGE, STATUS, CALLS };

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

	MEASURE(CHANGE, code = cib_apply_patch_event(event, cib, &next, LOG_DEBUG));
	MEASURE(CHANGE, free_xml(cib));
	free_xml(event);
	if (code != 0)
		exit(1);
	return next;
}

static void status(xmlNode *cib, pe_working_set_t *set)
{
	xmlNode *copy;
	gboolean is_usable;

	MEASURE(STATUS, copy = copy_xml(cib));
	MEASURE(STATUS, is_usable = cli_config_update(&copy, NULL, FALSE));
	if (!is_usable)
		exit(1);
	set->input = copy;
	MEASURE(STATUS, cluster_status(set));
	MEASURE(STATUS, pe_reset_working_set(set));
}

int main(int count, char **arguments)
{
	int rounds = count > 2 ? atoi(arguments[2]) : 10;
	pe_working_set_t *set;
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
	printf("sbd's_calls_for_a_change,_CPU_ms 0 %f\n", spent[CHANGE] / rounds);
	printf("sbd's_calls_for_the_status,_CPU_ms 0 %f\n", spent[STATUS] / rounds);
	pe_free_working_set(set);
	free_xml(cib);
	return 0;
}
