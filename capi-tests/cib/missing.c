/* The results for a section or an element that does not exist, as cib_overview(3) lists them. T_VARIANTS native file */
#include "common.h"

#define NODE "<node id=\"7\" uname=\"n7\"/>"

static void read_part(cib_t *cib, const char *section, int options)
{
	xmlNode *found = NULL;
	int rc = cib->cmds->query(cib, section, &found, SYNC | cib_scope_local | options);

	printf("query %s: %d %s\n", section, rc, found ? (const char *) found->name : "none");
	free_xml(found);
}

/* Makes each kind of change on the initial configuration. */
static void change_part(cib_t *cib, const char *section, const char *text, int options)
{
	const char *const names[] = { "create", "modify", "replace", "remove" };
	const change_fn changes[] = { cib->cmds->create, cib->cmds->modify, cib->cmds->replace, cib->cmds->remove };
	xmlNode *configuration = string2xml(CONFIGURATION);
	xmlNode *data = string2xml(text);

	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
#ifdef PACEMAKER_3
		/* Upstream's code differs from ours: see libcib's DIFFERENCES.md. */
		if (changes[i] == cib->cmds->replace && strcmp(section, "tags") == 0)
			continue;
#endif
		printf("%s %s %s: %d\n", names[i], section, text, changes[i](cib, section, data, SYNC | options));
		cib->cmds->replace(cib, "configuration", configuration, SYNC);
	}
	free_xml(data);
	free_xml(configuration);
}

int main(int argc, char **argv)
{
	cib_t *cib = started(argc, argv);
	char *value = NULL;

	/* The first is a known section that this CIB lacks. */
	read_part(cib, "tags", 0);
	read_part(cib, "no-such", 0);
	read_part(cib, "//node[@id='7']", cib_xpath);

	change_part(cib, "nodes", NODE, 0);
	change_part(cib, "tags", "<tag id=\"t\"><obj_ref id=\"a\"/></tag>", 0);
	change_part(cib, "no-such", NODE, 0);
	change_part(cib, "no-such", "<node id=\"2\" uname=\"n2\"/>", 0);
	change_part(cib, "//node[@id='7']", NODE, cib_xpath);

	NUM(read_attr_delegate(cib, "crm_config", NULL, NULL, NULL, NULL, "no-such", &value, FALSE, NULL));
	NUM(delete_attr_delegate(cib, SYNC, "crm_config", NULL, NULL, NULL, NULL, "no-such", NULL, FALSE, NULL));
	NUM(query_node_uuid(cib, "n7", &value, NULL));
	return ended(cib);
}
