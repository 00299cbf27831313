/* Shared parts of the programs: a CIB of the variant in the program's argument, and functions that print its parts. */
#include "t.h"

#include <libxml/parser.h>
#include <stdbool.h>

#include <crm/cib.h>
#include <crm/common/xml.h>
#include <crm/crm.h>

#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>

/* Stand-ins for what pacemaker 3.0 has removed. */
#define cib_quorum_override 0

T_UNUSED static xmlNode *string2xml(const char *text)
{
	xmlDoc *document = xmlReadDoc((const xmlChar *) text, NULL, NULL, XML_PARSE_NOBLANKS);
	xmlNode *copy = document ? copy_xml(xmlDocGetRootElement(document)) : NULL;

	xmlFreeDoc(document);
	return copy;
}

T_UNUSED static char *dump_xml_unformatted(xmlNode *xml)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text;

	xmlNodeDump(buffer, xml->doc, xml, 0, 0);
	text = strdup((const char *) xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

#define dump_xml_formatted dump_xml_unformatted
#define xml_remove_prop(xml, name) xmlUnsetProp((xml), (const xmlChar *) (name))
#endif

/* Options for most calls. Whether the manager has quorum on its own varies, so the calls must not depend on it. */
#define SYNC (cib_sync_call | cib_quorum_override)

/* Returns a connection to the local manager, to one of its ports, or to a file or shadow copy that only this program changes. */
T_UNUSED static cib_t *opened(int argc, char **argv)
{
	/* without this, the reference knows no schema and cannot sign on to a file */
	crm_xml_init();
	if (argc > 1 && strcmp(argv[1], "file") == 0) {
		NUM(system("cp /run/empty.xml /run/cib.xml"));
		setenv("CIB_file", "/run/cib.xml", 1);
	}
	if (argc > 1 && strcmp(argv[1], "shadow") == 0) {
		NUM(system("cp /run/empty.xml /run/shadow.copy"));
		setenv("CIB_shadow_dir", "/run", 1);
		setenv("CIB_shadow", "copy", 1);
	}
	if (argc > 1 && (strcmp(argv[1], "clear") == 0 || strcmp(argv[1], "tls") == 0)) {
		bool is_encrypted = strcmp(argv[1], "tls") == 0;

		return cib_remote_new("127.0.0.1", "hacluster", "secret", is_encrypted ? 1235 : 1234, is_encrypted);
	}
	return cib_new();
}

/* Prints a result, without the attributes that differ between runs. */
T_UNUSED static void show(const char *what, int rc, xmlNode *found)
{
	printf("%s: %d %s", what, rc, found ? (const char *) found->name : "none");
	for (xmlNode *each = found ? found->children : NULL; each; each = each->next)
		printf(" %s", (const char *) each->name);
	printf("\n");
	fflush(stdout);
	free_xml(found);
}

/* The initial configuration of every program. */
#define CONFIGURATION                                                                                            \
	"<configuration><crm_config/><nodes><node id=\"1\" uname=\"n1\"/><node id=\"2\" uname=\"n2\"/></nodes>" \
	"<resources><primitive id=\"a\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\">"                   \
	"<meta_attributes id=\"a-m\"><nvpair id=\"a-m-1\" name=\"target-role\" value=\"Stopped\"/></meta_attributes>" \
	"</primitive><primitive id=\"b\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/></resources>"     \
	"<constraints/></configuration>"

/* The CIB's version at the program's start: admin_epoch, epoch and num_updates. */
static int base[3];

static void version(cib_t *cib, int numbers[3])
{
	xmlNode *found = NULL;

	if (cib->cmds->query(cib, NULL, &found, SYNC | cib_scope_local | cib_no_children) == pcmk_ok)
		cib_version_details(found, &numbers[0], &numbers[1], &numbers[2]);
	free_xml(found);
}

/* Prints the changes of admin_epoch and epoch since the start, and num_updates itself. */
T_UNUSED static void show_version(cib_t *cib)
{
	int now[3] = { 0 };

	version(cib, now);
	printf("version: +%d.+%d.%d\n", now[0] - base[0], now[1] - base[1], now[2]);
	fflush(stdout);
}

/* Prints a tree as text, without the attributes of a CIB that differ between runs. The caller still owns the tree. */
T_UNUSED static void show_xml(const char *what, xmlNode *xml)
{
	static const char *const hidden[] = {
		"cib-last-written", "admin_epoch", "epoch", "num_updates", "update-origin", "update-client", "update-user",
		"have-quorum", "dc-uuid", "execution-date", "no-quorum-panic",
	};
	xmlNode *copy = xml ? copy_xml(xml) : NULL;
	char *text = NULL;

	for (size_t i = 0; copy && strcmp((const char *) copy->name, "cib") == 0 && i < sizeof(hidden) / sizeof(*hidden); i++)
		xml_remove_prop(copy, hidden[i]);
	text = copy ? dump_xml_unformatted(copy) : NULL;
	printf("%s: %s\n", what, text ? text : "none");
	fflush(stdout);
	free(text);
	free_xml(copy);
}

/* Prints the current result of a query for a section or an XPath. */
T_UNUSED static void show_part(cib_t *cib, const char *part, int options)
{
	xmlNode *found = NULL;
	int rc = cib->cmds->query(cib, part, &found, SYNC | cib_scope_local | options);

	printf("%d ", rc);
	show_xml(part ? part : "all", found);
	free_xml(found);
}

/* Replaces the CIB with the initial configuration. */
T_UNUSED static void filled(cib_t *cib)
{
	xmlNode *configuration = string2xml(CONFIGURATION);

	NUM(cib->cmds->erase(cib, NULL, SYNC));
	NUM(cib->cmds->replace(cib, "configuration", configuration, SYNC));
	free_xml(configuration);
	version(cib, base);
}

/* Signs on for changes and sets the initial configuration. */
T_UNUSED static cib_t *started(int argc, char **argv)
{
	cib_t *cib = opened(argc, argv);

	NEED(cib->cmds->signon(cib, "program", cib_command) == pcmk_ok ? CS_OK : CS_ERR_LIBRARY);
	filled(cib);
	return cib;
}

T_UNUSED static int ended(cib_t *cib)
{
	NUM(cib->cmds->signoff(cib));
	cib_delete(cib);
	return T_END();
}

/* A change to try. `xml` is text or NULL. */
struct change {
	const char *section;
	const char *xml;
	int options;
};

typedef int (*change_fn)(cib_t *cib, const char *section, xmlNode *data, int options);

/*
 * Leaves an addition to the configuration out of the printed versions: Systole's daemon raises the epoch for it, and upstream's does
 * not. Two changes that both count reset num_updates.
 */
static void discount_addition(cib_t *cib, int epoch_before)
{
	xmlNode *node = string2xml("<node id=\"9\" uname=\"n9\"/>");
	int now[3] = { 0 };

	cib->cmds->create(cib, "nodes", node, SYNC);
	cib->cmds->remove(cib, "nodes", node, SYNC);
	free_xml(node);

	version(cib, now);
	base[1] += now[1] - epoch_before;
}

/* Makes changes one after the other, without a reset between them, and prints the result of each. */
T_UNUSED static void try_changes(cib_t *cib, change_fn change, const struct change *changes, size_t count, int options)
{
	for (size_t i = 0; i < count; i++) {
		xmlNode *data = changes[i].xml ? string2xml(changes[i].xml) : NULL;
		int may_add = cib->variant == cib_native && (changes[i].options & cib_can_create);
		int before[3] = { 0 };
		int rc;

		if (may_add)
			version(cib, before);
		rc = change(cib, changes[i].section, data, changes[i].options | SYNC | options);
		if (may_add && change != cib->cmds->create && strcmp(changes[i].section, "status") != 0)
			discount_addition(cib, before[1]);

		printf("%s %s %#x: %d\n", changes[i].section ? changes[i].section : "-", changes[i].xml ? changes[i].xml : "-",
		       changes[i].options, rc);
		free_xml(data);
		show_version(cib);
		show_part(cib, "configuration", 0);
	}
	show_part(cib, "status", 0);
}

#define TRY_CHANGES(cib, change, changes) try_changes(cib, change, changes, sizeof(changes) / sizeof(*(changes)), 0)
