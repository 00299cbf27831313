/* Calls functions that 2.1.8 has added, as its sbd does. The headers of 2.1.5 lack them. */
#include "common.h"

#define LATER __attribute__((weak))
LATER int pcmk_set_scheduler_cib(pe_working_set_t *, xmlNode *);
LATER int pcmk_update_configured_schema(xmlNode **);
LATER bool pcmk_has_quorum(const pe_working_set_t *);
LATER int pcmk_get_no_quorum_policy(const pe_working_set_t *);
LATER pe_node_t *pcmk_get_dc(const pe_working_set_t *);
LATER pe_node_t *pcmk_find_node(const pe_working_set_t *, const char *);
LATER bool pcmk_node_is_online(const pe_node_t *), pcmk_node_is_pending(const pe_node_t *);
LATER bool pcmk_node_is_clean(const pe_node_t *), pcmk_node_is_shutting_down(const pe_node_t *);
LATER bool pcmk_foreach_active_resource(pe_node_t *, bool (*)(pe_resource_t *, void *), void *);
LATER const char *pcmk_resource_id(const pe_resource_t *);
LATER bool pcmk_resource_is_managed(const pe_resource_t *);
LATER int pcmk_parse_action(const char *);
LATER const char *pcmk_action_text(int), *pcmk_on_fail_text(int);

static bool
print_resource(pe_resource_t *rsc, void *unused)
{
    printf(" %s/%d", pcmk_resource_id(rsc), pcmk_resource_is_managed(rsc));
    return true;
}

int
main(int argc, char **argv)
{
    pe_working_set_t *set = pe_new_working_set();
    xmlNode *cib;

    crm_xml_init();
    cib = filename2xml(argv[1]);
    if ((pcmk_update_configured_schema(&cib) != 0) || (pcmk_set_scheduler_cib(set, cib) != 0) || !cluster_status(set)) {
        return 1;
    }
    printf("quorum=%d policy=%d dc=%s\n", pcmk_has_quorum(set), pcmk_get_no_quorum_policy(set), pcmk_get_dc(set)->details->uname);
    for (char name[] = "N1"; name[1] <= '5'; name[1]++) {
        pe_node_t *node = pcmk_find_node(set, name);

        printf("%s %d%d%d%d", name, pcmk_node_is_online(node), pcmk_node_is_pending(node), pcmk_node_is_clean(node),
               pcmk_node_is_shutting_down(node));
        pcmk_foreach_active_resource(node, print_resource, NULL);
        printf("\n");
    }
    printf("%s %s\n", pcmk_action_text(pcmk_parse_action("promote")), pcmk_on_fail_text(6));
    return 0;
}
