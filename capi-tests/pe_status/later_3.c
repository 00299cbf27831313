/* Uses what 3.0.1 and 3.0.2 have added. The program is linked with the libraries of 3.0.0, which lack these functions. */
#include "common.h"
#include <assert.h>

#pragma weak pcmk_new_scheduler
#pragma weak pcmk_reset_scheduler
#pragma weak pcmk_free_scheduler
#pragma weak pcmk_unpack_nvpair_blocks
__attribute__((weak)) int pcmk__compare_versions(const char *, const char *);

static void
assert_port(xmlNode *cib, const char *first, const pcmk_rule_input_t *input, const char *expected)
{
    xmlNode *web = get_xpath_object("//primitive[@id='web']", cib, LOG_ERR);
    GHashTable *values = new_table();

    g_hash_table_insert(values, strdup("site"), strdup("kept"));
    pcmk_unpack_nvpair_blocks(web, PCMK_XE_INSTANCE_ATTRIBUTES, first, input, values, NULL);

    assert(strcmp(g_hash_table_lookup(values, "port"), expected) == 0);
    assert(strcmp(g_hash_table_lookup(values, "site"), "kept") == 0);
    assert(g_hash_table_size(values) == 2);
    g_hash_table_destroy(values);
}

int
main(int argc, char **argv)
{
    pcmk_scheduler_t *scheduler = pcmk_new_scheduler();
    pcmk_scheduler_t *older = pe_new_working_set();
    pcmk_rule_input_t on_n1 = { .node_attrs = new_table() };

    crm_log_preinit("later", 0, NULL);
    assert(scheduler->flags == older->flags);
    assert(pcmk_get_no_quorum_policy(scheduler) == pcmk_no_quorum_stop);

    /* the first round leaves the scheduler without a status */
    for (int round = 0; round < 3; round++) {
        pcmk_set_scheduler_cib(scheduler, read_cib(argv[1]));
        if (round > 0) {
            assert(cluster_status(scheduler));
            assert(pcmk_node_is_online(pcmk_find_node(scheduler, "n1")));
        }
        pcmk_reset_scheduler(scheduler);
        assert(scheduler->input == NULL);
        assert(scheduler->nodes == NULL);
        assert(scheduler->flags == older->flags);
    }

    pcmk_set_scheduler_cib(older, read_cib(argv[1]));
    g_hash_table_insert(on_n1.node_attrs, strdup("#uname"), strdup("n1"));
    assert_port(older->input, NULL, NULL, "80");
    assert_port(older->input, NULL, &on_n1, "8080");
    assert_port(older->input, "web-all", &on_n1, "80");
    assert(pcmk__compare_versions("1.10", "1.2") > 0);

    /* each library frees the other's schedulers */
    pcmk_free_scheduler(older);
    pe_free_working_set(scheduler);
    pcmk_free_scheduler(NULL);

    printf("%s %s %s %d\n", pcmk_rc_name(pcmk_rc_no_dc), pcmk_rc_name(pcmk_rc_digest_mismatch), crm_exit_name(CRM_EX_NO_DC),
           pcmk_rc2exitc(pcmk_rc_no_dc));
    return 0;
}
