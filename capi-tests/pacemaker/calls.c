/*
 * Calls every public function of libpacemaker, and prints what it returns. The first argument selects the surroundings:
 *
 *   file CIB DIRECTORY   copies of this CIB, made in this directory
 *   alone                a host with agents and without daemons
 *   cluster              a cluster of the node n1, with the fence device d1 for the nodes t1 and t2
 *   own CIB DIRECTORY    like `file`, with arguments that upstream's library does not check
 *   simulate             a simulated failure of n1, which upstream's library would write into the cluster
 */
/* T_STORED file /run/cluster.xml /run */
#include <crm/crm.h>
#include <crm/common/output.h>
#include <crm/common/xml.h>
#include <crm/pengine/status.h>
#include <pacemaker.h>
#include <stdio.h>
#include <sys/wait.h>

#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>
#define pe_node_t pcmk_node_t
#define DIGESTS(rsc, node, overrides) pcmk_resource_digests(&xml, rsc, node, overrides)
#else
#define DIGESTS(rsc, node, overrides) pcmk_resource_digests(&xml, rsc, node, overrides, set)
#endif

#define TIMEOUT_MS 60000
#define CALL(call) show(#call, call)

static xmlNode *xml = NULL;
static char *original = NULL;
/* Whether the current report's status is left out, because upstream's can be 0 after a failure. */
static bool hides_status = false;

/* Attributes whose values depend on the time or on the process. */
static const char *const varying[] = {
    "time", "last_updated", "last-granted", "last-rc-change", "completed", "when", "exec-time", "queue-time", "exec",
    "queued", "last-failure", NULL,
};

/* Systole describes options in its own words. */
static const char *const prose[] = { "longdesc", "shortdesc", NULL };

static const char *
shown(const char *text)
{
    return (text == NULL) ? "-" : text;
}

static int
compare_names(const void *one, const void *other)
{
    return strcmp(crm_element_value(one, "name"), crm_element_value(other, "name"));
}

/* Prints a tree node by node, so that stray text would show. */
static void
print_tree(const xmlNode *node, int depth)
{
    if (node->type != XML_ELEMENT_NODE) {
        printf("%*stype %d: %s\n", depth, "", node->type, node->content);
        return;
    }

    printf("%*s<%s>", depth, "", node->name);
    for (const xmlAttr *attribute = node->properties; attribute != NULL; attribute = attribute->next) {
        const char *name = (const char *) attribute->name;
        bool is_failure_time = (strcmp(name, "value") == 0) && g_str_has_prefix(shown(crm_element_value(node, "name")), "last-failure");
        bool is_hidden = hides_status && (strcmp((const char *) node->name, "status") == 0);
        const char *value = (is_failure_time || is_hidden || g_strv_contains(varying, name)) ? "..." : shown(crm_element_value(node, name));

        /* a client's name ends with its process id */
        printf(" %s=%.*s", name, (int) strcspn(value, (strcmp(name, "client") == 0) ? "." : ""), value);
    }
    printf("\n");

    if (g_strv_contains(prose, (const char *) node->name)) {
        return;
    }

    GList *children = NULL;

    for (xmlNode *child = node->children; child != NULL; child = child->next) {
        children = g_list_append(children, child);
    }
    /* Systole sorts the cluster's options */
    if (strcmp((const char *) node->name, "parameters") == 0) {
        children = g_list_sort(children, compare_names);
    }
    for (GList *child = children; child != NULL; child = child->next) {
        print_tree(child->data, depth + 1);
    }
    g_list_free(children);
}

static void
show(const char *call, int rc)
{
    printf("%s = %s\n", call, pcmk_rc_name(rc));
#ifndef PACEMAKER_3
    hides_status = (rc != pcmk_rc_ok);
#endif
    if (xml != NULL) {
        print_tree(xml, 1);
        free_xml(xml);
        xml = NULL;
    }
}

/* Prints how often a file has a text, and -1 if it is missing. */
static void
count_in(const char *path, const char *wanted)
{
    char *text = NULL;
    int count = g_file_get_contents(path, &text, NULL, NULL) ? 0 : -1;

    for (const char *rest = text; (rest != NULL) && ((rest = strstr(rest, wanted)) != NULL); rest++) {
        count++;
    }
    printf("%s has %d of %s\n", path, count, wanted);
    g_free(text);
}

static void
restore_cib(void)
{
    remove("cib.xml");
    g_file_set_contents("cib.xml", original, -1, NULL);
    setenv("CIB_file", "cib.xml", 1);
    remove("input.xml");
    remove("graph.xml");
    remove("graph.dot");
}

static xmlNode *
parse_cib(void)
{
    xmlDoc *document = xmlReadDoc((const xmlChar *) original, NULL, NULL, XML_PARSE_NOBLANKS);
    xmlNode *cib = copy_xml(xmlDocGetRootElement(document));

    xmlFreeDoc(document);
    return cib;
}

/* Returns a table with one entry, which lasts until the next call. */
static GHashTable *
table_of(char *name, char *value)
{
    static GHashTable *table = NULL;

    g_clear_pointer(&table, g_hash_table_destroy);
    table = g_hash_table_new(g_str_hash, g_str_equal);
    g_hash_table_insert(table, name, value);
    return table;
}

static GList *
list_of(const char *text)
{
    return g_list_append(NULL, g_strdup(text));
}

static void
explain_codes(void)
{
    for (int type = pcmk_result_legacy; type <= pcmk_result_exec_status; type++) {
        CALL(pcmk_list_result_codes(&xml, type, pcmk_rc_disp_name | pcmk_rc_disp_desc));
        CALL(pcmk_show_result_code(&xml, 2, type, pcmk_rc_disp_name));
        CALL(pcmk_show_result_code(&xml, -1005, type, pcmk_rc_disp_desc | pcmk_rc_disp_code));
        CALL(pcmk_show_result_code(&xml, -1040, type, pcmk_rc_disp_desc | pcmk_rc_disp_name));
        CALL(pcmk_show_result_code(&xml, 114, type, pcmk_rc_disp_desc | pcmk_rc_disp_name));
    }

    /* the second call frees the first one's result */
    pcmk_show_result_code(&xml, 1, pcmk_result_rc, pcmk_rc_disp_none);
    CALL(pcmk_show_result_code(&xml, 0, pcmk_result_rc, pcmk_rc_disp_none));
}

static void
check_rules(void)
{
    const char *dates[] = { "2019-06-01", "2020-06-01", "2022-06-01" };
    const char *ids[] = { "missing", "timeless", "range", "year", NULL };
    xmlNode *cib = parse_cib();

    for (int i = 0; i < G_N_ELEMENTS(dates); i++) {
        crm_time_t *date = crm_time_new(dates[i]);

        CALL(pcmk_check_rules(&xml, cib, date, ids));
        CALL(pcmk_check_rule(&xml, NULL, date, "year"));
        crm_time_free(date);
    }
    CALL(pcmk_check_rule(&xml, cib, NULL, "range"));
    CALL(pcmk_check_rule(&xml, cib, NULL, "missing"));
    CALL(pcmk_check_rule(&xml, cib, NULL, "timeless"));
    CALL(pcmk_check_rules(&xml, cib, NULL, NULL));
    free_xml(cib);
}

static void
compute_digests(void)
{
    pe_working_set_t *set = pe_new_working_set();
    pe_node_t *n1;
    void *web;

    set->input = parse_cib();
    cluster_status(set);
    n1 = pe_find_node(set->nodes, "n1");
    web = n1->details->running_rsc->data;

    CALL(DIGESTS(web, n1, NULL));
    CALL(DIGESTS(web, pe_find_node(set->nodes, "n2"), table_of("fake", "2")));
    CALL(DIGESTS(web, n1, table_of("CRM_meta_interval", "10000")));
    CALL(DIGESTS(web, NULL, NULL));
    CALL(DIGESTS(NULL, n1, NULL));
#ifndef PACEMAKER_3
    CALL(DIGESTS(pe_find_resource(set->resources, "pair"), n1, NULL));
    CALL(DIGESTS(pe_find_resource(set->resources, "copy:1"), n1, NULL));
#endif
    pe_free_working_set(set);
}

static void
simulate(pcmk_injections_t *events, unsigned int flags, unsigned int sections, char *input, char *graph, char *dot)
{
    pe_working_set_t *set = pe_new_working_set();
    pe_node_t *n2;
    int rc;

    restore_cib();
    rc = pcmk_simulate(&xml, set, events, flags, sections, "2020-06-01 12:00:00Z", input, graph, dot);
#ifdef PACEMAKER_3
    /* upstream 3.0.0 loses the rest of its report after the events */
    if ((events->node_fail != NULL) || (events->node_down != NULL)) {
        g_clear_pointer(&xml, free_xml);
    }
#endif
    show("pcmk_simulate", rc);

    n2 = pe_find_node(set->nodes, "n2");
    printf("afterwards, n2 has online=%d and %u resources\n", n2->details->online, g_list_length(n2->details->running_rsc));
    count_in("cib.xml", "<lrm_rsc_op ");
    count_in("input.xml", "<lrm_rsc_op ");
    count_in("graph.xml", "<synapse ");
    count_in("graph.dot", "color=\"green\"");
    count_in("graph.dot", ")\" [ style=bold");
    pe_free_working_set(set);
}

/* Prints no report, because Systole's is complete and also names the file. */
static void
save_nowhere(char *input, char *graph, char *dot)
{
    pe_working_set_t *set = pe_new_working_set();
    pcmk_injections_t events = { NULL };

    restore_cib();
    printf("unsaved: %s\n", pcmk_rc_name(pcmk_simulate(&xml, set, &events, pcmk_sim_simulate, 0, NULL, input, graph, dot)));
    count_in("cib.xml", "<lrm_rsc_op ");
    g_clear_pointer(&xml, free_xml);
    pe_free_working_set(set);
}

static void
run_simulations(void)
{
    pcmk_injections_t *events = calloc(1, sizeof(*events));

    simulate(events, pcmk_sim_show_pending, pcmk_section_all, NULL, NULL, NULL);
    simulate(events, pcmk_sim_process | pcmk_sim_show_scores, 0, NULL, "graph.xml", "graph.dot");
    simulate(events, pcmk_sim_process | pcmk_sim_show_utilization | pcmk_sim_verbose, 0, NULL, NULL, "graph.dot");
    simulate(events, pcmk_sim_process | pcmk_sim_show_scores | pcmk_sim_show_utilization, 0, NULL, NULL, NULL);
    simulate(events, pcmk_sim_simulate, pcmk_section_attributes, NULL, NULL, NULL);
    save_nowhere("missing/input.xml", NULL, NULL);
    save_nowhere(NULL, "missing/graph.xml", NULL);
    save_nowhere(NULL, NULL, "missing/graph.dot");

    events->node_fail = list_of("n2");
    events->op_inject = list_of("fence_start_0@n1=0");
    events->op_fail = list_of("first_start_0@far=1");
    events->ticket_grant = list_of("west");
    events->ticket_standby = list_of("east");
    simulate(events, pcmk_sim_simulate | pcmk_sim_sanitized, pcmk_section_failcounts, "input.xml", "graph.xml", NULL);
    pcmk_free_injections(events);

    events = calloc(1, sizeof(*events));
    events->node_up = list_of("n1");
    events->node_down = list_of("n2");
    events->ticket_revoke = list_of("east");
    events->ticket_activate = list_of("west");
    events->quorum = strdup("false");
    events->watchdog = strdup("true");
    simulate(events, pcmk_sim_process, 0, NULL, NULL, NULL);
    pcmk_free_injections(events);
    pcmk_free_injections(NULL);
}

/* Makes each kind of request that needs a CIB. */
static void
read_cib(bool is_readable)
{
    /* without a CIB, upstream's succeeds */
    if (is_readable) {
        CALL(pcmk_status(&xml));
    }
    CALL(pcmk_list_nodes(&xml, NULL));
    CALL(pcmk_list_nodes(&xml, "remote"));
    CALL(pcmk_list_nodes(&xml, "guest"));
    CALL(pcmk_check_rule(&xml, NULL, NULL, "range"));
#ifdef PACEMAKER_3
    CALL(pcmk_ticket_constraints(&xml, NULL));
    CALL(pcmk_ticket_state(&xml, NULL));
    CALL(pcmk_ticket_delete(&xml, "none", false));
    CALL(pcmk_resource_delete(&xml, "none", "primitive"));
    CALL(pcmk_verify(&xml, NULL));
#endif
}

static void
ask_daemons(void)
{
    CALL(pcmk_pacemakerd_status(&xml, "calls", TIMEOUT_MS));
    CALL(pcmk_pacemakerd_status(&xml, NULL, 0));
    CALL(pcmk_designated_controller(&xml, TIMEOUT_MS));
    CALL(pcmk_controller_status(&xml, "n1", 0));
    CALL(pcmk_controller_status(&xml, NULL, TIMEOUT_MS));
    CALL(pcmk_controller_status(&xml, "absent", 2000));
#ifdef PACEMAKER_3
    uint32_t id = 0;
    char *name = "unset", *uuid = "unset", *state = "unset";
    bool has_quorum = false, is_remote = true;

    CALL(pcmk_query_node_info(&xml, &id, &name, &uuid, &state, &has_quorum, &is_remote, true, TIMEOUT_MS));
    printf("node: %u %s %s %s %d %d\n", id, shown(name), shown(uuid), shown(state), has_quorum, is_remote);
    CALL(pcmk_query_node_name(&xml, id, &name, 0));
    CALL(pcmk_query_node_name(&xml, 77, &name, TIMEOUT_MS));
    printf("node: %s\n", shown(name));
#endif
}

#ifdef PACEMAKER_3

static void
manage_tickets(void)
{
    const char *ids[] = { NULL, "east", "west", "none" };

    for (int i = 0; i < G_N_ELEMENTS(ids); i++) {
        const char *id = ids[i];

        printf("ticket %s\n", shown(id));
        CALL(pcmk_ticket_info(&xml, id));
        CALL(pcmk_ticket_state(&xml, id));
        CALL(pcmk_ticket_constraints(&xml, id));
        CALL(pcmk_ticket_get_attr(&xml, id, "owner", NULL));
        CALL(pcmk_ticket_get_attr(&xml, id, "colour", "grey"));
        CALL(pcmk_ticket_get_attr(&xml, id, NULL, NULL));
        CALL(pcmk_ticket_delete(&xml, id, false));
        CALL(pcmk_ticket_remove_attr(&xml, id, NULL, false));
        CALL(pcmk_ticket_remove_attr(&xml, id, list_of("owner"), false));
        CALL(pcmk_ticket_set_attr(&xml, id, NULL, false));
        CALL(pcmk_ticket_set_attr(&xml, id, table_of("colour", "red"), false));
        CALL(pcmk_ticket_set_attr(&xml, id, table_of("granted", "true"), false));
        CALL(pcmk_ticket_set_attr(&xml, id, table_of("granted", "true"), true));
        CALL(pcmk_ticket_remove_attr(&xml, id, list_of("granted"), false));
        CALL(pcmk_ticket_state(&xml, id));
        CALL(pcmk_ticket_remove_attr(&xml, id, list_of("granted"), true));
        CALL(pcmk_ticket_info(&xml, id));
        CALL(pcmk_ticket_delete(&xml, id, true));
    }
    CALL(pcmk_ticket_state(&xml, "twice"));
    CALL(pcmk_ticket_delete(&xml, "twice", true));
    CALL(pcmk_ticket_state(&xml, "twice"));
    CALL(pcmk_ticket_state(&xml, NULL));
}

static void
change_and_verify(void)
{
    CALL(pcmk_verify(&xml, "cib.xml"));
    CALL(pcmk_verify(&xml, original));
    CALL(pcmk_verify(&xml, "missing.xml"));
    CALL(pcmk_verify(&xml, " <unfinished"));
    CALL(pcmk_verify(&xml, "<other/>"));

    CALL(pcmk_resource_delete(&xml, "fence", NULL));
    CALL(pcmk_resource_delete(&xml, "fence", "group"));
    CALL(pcmk_resource_delete(&xml, "web", "primitive"));
    CALL(pcmk_resource_delete(&xml, "fence", "primitive"));
    count_in("cib.xml", "<primitive ");

    /* fencing is enabled, and its device is gone */
    CALL(pcmk_verify(&xml, "cib.xml"));

    /* upstream reports violations only of a schema that nothing else has used before */
    CALL(pcmk_verify(&xml, "<cib validate-with='pacemaker-3.8' admin_epoch='0' epoch='0' num_updates='0'/>"));
}

static void
list_options(void)
{
    CALL(pcmk_list_cluster_options(&xml, false));
    CALL(pcmk_list_fencing_params(&xml, true));
    CALL(pcmk_list_primitive_meta(&xml, true));
}

static void
list_agents(void)
{
    CALL(pcmk_list_standards(&xml));
    CALL(pcmk_list_providers(&xml, NULL));
    CALL(pcmk_list_providers(&xml, "Dummy"));
    CALL(pcmk_list_providers(&xml, "none"));
    CALL(pcmk_list_alternatives(&xml, "Dummy"));
    CALL(pcmk_list_alternatives(&xml, "none"));
    CALL(pcmk_list_agents(&xml, (char[]) { "ocf:pacemaker" }));
    CALL(pcmk_list_agents(&xml, (char[]) { "ocf:none" }));
    CALL(pcmk_list_agents(&xml, (char[]) { "stonith" }));
    CALL(pcmk_list_agents(&xml, (char[]) { "none" }));
}

/* Uses a process of its own, because upstream crashes at the second request. */
static void
request_fencing(const char *action)
{
    char *reason = NULL;
    int status = -1;
    pid_t child = fork();

    if (child == 0) {
        CALL(pcmk_request_fencing(&xml, "t1", action, "asker", 20000, 0, -1, &reason));
        printf("reason: %s\n", shown(reason));
        _exit(0);
    }
    waitpid(child, &status, 0);
    printf("exit status: %d\n", status);
}

static void
fence(void)
{
    CALL(pcmk_fence_installed(&xml, TIMEOUT_MS));
    CALL(pcmk_fence_metadata(&xml, "fence_test", TIMEOUT_MS));
    CALL(pcmk_fence_metadata(&xml, "fence_none", TIMEOUT_MS));
    CALL(pcmk_fence_validate(&xml, "fence_test", "d2", table_of("ip", "1"), TIMEOUT_MS));
    CALL(pcmk_fence_validate(&xml, "fence_test", NULL, table_of("mode", "unknown"), TIMEOUT_MS));
    /* upstream returns pcmk_rc_error without its sign */
    CALL(-abs(pcmk_fence_validate(&xml, "fence_test", NULL, table_of("mode", "fail"), TIMEOUT_MS)));
    CALL(pcmk_fence_validate(&xml, "fence_none", NULL, NULL, TIMEOUT_MS));
    CALL(pcmk_fence_registered(&xml, NULL, TIMEOUT_MS));
    CALL(pcmk_fence_registered(&xml, "t9", TIMEOUT_MS));
    CALL(pcmk_fence_list_targets(&xml, "d1", TIMEOUT_MS));
    CALL(pcmk_fence_list_targets(&xml, "none", TIMEOUT_MS));
    CALL(pcmk_fence_last(&xml, "t1", false));

    /* a level without a usable device makes fencing fail, until it is removed */
    CALL(pcmk_fence_register_level(&xml, "@t.*", 1, list_of("none")));
    request_fencing("off");
    CALL(pcmk_fence_unregister_level(&xml, "@t.*", 1));
    request_fencing("reboot");
    CALL(pcmk_fence_register_level(&xml, (char[]) { "rack=1" }, 2, list_of("d1")));
    CALL(pcmk_fence_register_level(&xml, "t1", 77, list_of("d1")));
    CALL(pcmk_fence_unregister_level(&xml, NULL, 1));

    CALL(pcmk_fence_last(&xml, "t1", false));
    CALL(pcmk_fence_last(&xml, "77", true));
    CALL(pcmk_fence_last(&xml, NULL, false));
    CALL(pcmk_fence_history(&xml, "t1", TIMEOUT_MS, false, 0, false, false));
    CALL(pcmk_fence_history(&xml, "*", TIMEOUT_MS, true, 1, false, false));
    CALL(pcmk_fence_history(&xml, "t1", TIMEOUT_MS, false, 0, false, true));
    CALL(pcmk_fence_history(&xml, "t2", TIMEOUT_MS, false, 1, true, false));
}

#endif

static void
use_file(void)
{
    explain_codes();
    read_cib(true);
    check_rules();
    compute_digests();
    run_simulations();
#ifdef PACEMAKER_3
    restore_cib();
    list_options();
    manage_tickets();
    change_and_verify();
#endif
    setenv("CIB_file", "missing.xml", 1);
    read_cib(false);
}

static void
use_host(bool has_cluster)
{
    ask_daemons();
    read_cib(has_cluster);
#ifdef PACEMAKER_3
    fence();
    if (has_cluster) {
        manage_tickets();
    } else {
        list_agents();
    }
#endif
}

static void
fail_node(char *name)
{
    pe_working_set_t *set = pe_new_working_set();
    pcmk_injections_t events = { .node_fail = &(GList) { .data = name } };

    CALL(pcmk_simulate(&xml, set, &events, pcmk_sim_simulate, 0, NULL, NULL, NULL, NULL));
    pe_free_working_set(set);
}

static void
pass_bad_arguments(void)
{
    CALL(pcmk_status(NULL));
    CALL(pcmk_simulate(&xml, NULL, NULL, 0, 0, NULL, NULL, NULL, NULL));
#ifdef PACEMAKER_3
    CALL(pcmk_list_agents(&xml, NULL));
    CALL(pcmk_list_alternatives(&xml, NULL));
    CALL(pcmk_resource_delete(&xml, "web", "no name"));
    CALL(pcmk_ticket_set_attr(&xml, "east", table_of("no name", "1"), true));
    CALL(pcmk_ticket_set_attr(&xml, "east", table_of("id", "west"), true));
#endif

    setenv("CIB_file", "missing.xml", 1);
    int rc = pcmk_status(&xml);
    printf("without a CIB: %s, status %s\n", pcmk_rc_name(rc), crm_element_value(xmlLastElementChild(xml), "code"));
}

int
main(int argc, char **argv)
{
    const char *mode = argv[1];

    setvbuf(stdout, NULL, _IOLBF, 0);
    crm_log_preinit("calls", argc, argv);
    if (argc > 3) {
        if (!g_file_get_contents(argv[2], &original, NULL, NULL) || (chdir(argv[3]) != 0)) {
            return 1;
        }
        restore_cib();
    }

    if (strcmp(mode, "file") == 0) {
        use_file();
    } else if (strcmp(mode, "own") == 0) {
        pass_bad_arguments();
    } else if (strcmp(mode, "simulate") == 0) {
        fail_node("n1");
    } else {
        use_host(strcmp(mode, "cluster") == 0);
    }
    return 0;
}
