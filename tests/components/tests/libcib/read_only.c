/* Prints the results of changes over a connection of the type cib_query. */
#include <crm/cib.h>
#include <crm/crm.h>
#include <stdio.h>

#define SYNC (cib_sync_call | cib_quorum_override)

int main(void)
{
    cib_t *cib;
    xmlNode *node;

    crm_xml_init();
    node = string2xml("<node id=\"5\" uname=\"five\"/>");
    cib = cib_new();

    printf("signon %d", cib->cmds->signon(cib, "read-only", cib_query));
    printf(", dry run %d", cib->cmds->create(cib, "nodes", node, SYNC | cib_dryrun));
    printf(", create %d", cib->cmds->create(cib, "nodes", node, SYNC));
    printf(", query %d", cib->cmds->query(cib, "//node[@id='5']", NULL, SYNC | cib_xpath));
    printf(", erase %d\n", cib->cmds->erase(cib, NULL, SYNC));

    free_xml(node);
    cib_delete(cib);
    return 0;
}
