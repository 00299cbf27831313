/* A connection of the type cib_query can change a file. The component tests of libcib ask the managers. T_VARIANTS file */
#include "common.h"

int main(int argc, char **argv)
{
	cib_t *cib = started(argc, argv);
	xmlNode *node = string2xml("<node id=\"3\" uname=\"n3\"/>");
	xmlNode *renamed = string2xml("<node id=\"2\" uname=\"renamed\"/>");
	xmlNode *first = string2xml("<node id=\"1\" uname=\"replaced\"/>");

	NUM(cib->cmds->signoff(cib));
	NUM(cib->cmds->signon(cib, "program", cib_query));
	NUM(cib->state);

	NUM(cib->cmds->create(cib, "nodes", node, SYNC));
	NUM(cib->cmds->modify(cib, "nodes", renamed, SYNC));
	NUM(cib->cmds->replace(cib, "nodes", first, SYNC));
	show_part(cib, "nodes", 0);
	NUM(cib->cmds->remove(cib, "nodes", node, SYNC));
	show_part(cib, "nodes", 0);
	NUM(cib->cmds->create(cib, "nodes", node, SYNC | cib_scope_local));
	NUM(cib->cmds->bump_epoch(cib, SYNC));
	NUM(cib->cmds->erase(cib, NULL, SYNC));
	show_part(cib, "nodes", 0);
	NUM(cib->cmds->set_primary(cib, SYNC));

	free_xml(node);
	free_xml(renamed);
	free_xml(first);
	return ended(cib);
}
