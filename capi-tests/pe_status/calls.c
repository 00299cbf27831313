/* Calls the functions of libpe_status in the ways that fields.c does not: searches, null, and the life of a working set. */
/* T_STORED /run/cluster.xml */
#include "common.h"

static const char *const names[] = {
    "web", "WEB", "db", "db:0", "db:1", "db:7", "db-clone", "pair", "first", "worker", "worker:1", "box", "box-0", "app", "app:1",
    "gone", "vm", "guest", "unknown", "", NULL,
};

static const char *const node_names[] = { "n1", "N2", "n3", "n4", "n5", "1", "2", "guest", "box-0", "none", "" };

static int
place_of(pe_working_set_t *set, const pe_node_t *node)
{
    return g_list_index(set->nodes, node);
}

static void
print_empty(const char *label, pe_working_set_t *set)
{
    printf("%s: flags=%llx policy=%d input=%d nodes=%d dc=%d", label, (unsigned long long) set->flags, set->no_quorum_policy,
           set->input != NULL, set->nodes != NULL, set->dc_node != NULL);
#ifndef PACEMAKER_3
    printf(" now=%d resources=%d ids=%d,%d priv=%s", set->now != NULL, set->resources != NULL, set->order_id, set->action_id,
           shown(set->priv));
#endif
    printf("\n");
}

/* Returns the outermost resources that a caller can reach. Free the list. */
static GList *
reachable(pe_working_set_t *set)
{
#ifdef PACEMAKER_3
    GList *found = NULL;

    EACH(pe_node_t, node, set->nodes) {
        EACH(pe_resource_t, rsc, node->details->running_rsc) {
            found = g_list_append(found, uber_parent(rsc));
        }
    }
    return found;
#else
    return g_list_copy(set->resources);
#endif
}

static void
search(pe_working_set_t *set, GList *rscs)
{
    for (int i = 0; i < G_N_ELEMENTS(names); i++) {
        printf("find %s: %s", shown(names[i]), rsc_id(pe_find_resource(rscs, names[i])));
        for (int flags = 0; flags < 64; flags++) {
            printf(" %s", rsc_id(pe_find_resource_with_flags(rscs, names[i], flags)));
        }
        printf("\n");
    }
    for (int i = 0; i < G_N_ELEMENTS(node_names); i++) {
        const char *name = node_names[i];

        printf("node %s: %d %d %d %d\n", name, place_of(set, pe_find_node(set->nodes, name)),
               place_of(set, pe_find_node_id(set->nodes, name)), place_of(set, pe_find_node_any(set->nodes, name, "n3")),
               place_of(set, pe_find_node_any(set->nodes, NULL, name)));
    }
    printf("null: %d %d %s %s %d %d %d %d\n", pe_find_node(NULL, "n1") != NULL, pe_find_node(set->nodes, NULL) != NULL,
           rsc_id(pe_find_resource(NULL, "web")), rsc_id(uber_parent(NULL)), is_parent(NULL, rscs->data),
           is_parent(rscs->data, NULL), pe_bundle_replicas(NULL), pe_rsc_params(NULL, NULL, set) != NULL);
}

static void
read_attributes(pe_working_set_t *set, pe_resource_t *rsc)
{
    EACH(pe_node_t, node, set->nodes) {
        GHashTable *parameters = new_table(), *meta = new_table();

        g_hash_table_insert(parameters, strdup("port"), strdup("mine"));
        g_hash_table_insert(meta, strdup("priority"), strdup("mine"));
        get_rsc_attributes(parameters, rsc, node, set);
        get_meta_attributes(meta, rsc, node, set);
        print_table(rsc->id, "parameters", parameters);
        print_table(rsc->id, "meta", meta);
        print_table(rsc->id, "params", pe_rsc_params(rsc, node, set));
        g_hash_table_destroy(parameters);
        g_hash_table_destroy(meta);
    }
    print_table(rsc->id, "params", pe_rsc_params(rsc, NULL, set));
    printf("cached: %d %d\n", pe_rsc_params(rsc, NULL, set) == pe_rsc_params(rsc, NULL, set),
           pe_rsc_params(rsc, NULL, NULL) == NULL);
}

static void
read_operations(pe_working_set_t *set)
{
    static const char *const filters[][2] = { { "web", NULL }, { "WEB", "N1" }, { "db", "n2" }, { NULL, "n2" }, { "x", "x" } };
    int start, stop;

    for (int i = 0; i < 2 * G_N_ELEMENTS(filters); i++) {
        GList *operations = find_operations(filters[i / 2][0], filters[i / 2][1], i % 2, set);

        calculate_active_ops(operations, &start, &stop);
        printf("operations %d: %d %d", i, start, stop);
        EACH(xmlNode, operation, operations) {
            printf(" %s", crm_element_value(operation, "id"));
        }
        printf("\n");
        g_list_free(operations);
    }
}

/* Without fencing, only online nodes count, and pe_flag_quick_location reads no states of nodes. */
static void
read_operations_quickly(const char *path)
{
    pe_working_set_t *set = pe_new_working_set();
    GList *operations;

    set->input = read_cib(path);
    crm_create_nvpair_xml(get_xpath_object("//cluster_property_set", set->input, LOG_ERR), NULL, "stonith-enabled", "false");
    crm_xml_add(get_xpath_object("//node_state[@uname='n2']", set->input, LOG_ERR), "in_ccm", "false");
    set->flags |= 1 << 20;
    cluster_status(set);

    operations = find_operations("web", NULL, FALSE, set);
    printf("quick operations: %u\n", g_list_length(operations));
    g_list_free(operations);
    pe_free_working_set(set);
}

#ifdef PACEMAKER_3

/* Prints a resource. Stops at the one whose id is `last`. */
static bool
visit(pcmk_resource_t *rsc, void *last)
{
    printf(" %s/%d", pcmk_resource_id(rsc), pcmk_resource_is_managed(rsc));
    return strcmp(pcmk_resource_id(rsc), last) != 0;
}

static void
print_accessors(pcmk_node_t *node)
{
    printf("accessors: %d %d %d %d %d", pcmk_node_is_online(node), pcmk_node_is_pending(node), pcmk_node_is_clean(node),
           pcmk_node_is_shutting_down(node), pcmk_node_is_in_maintenance(node));
    printf(" %d", pcmk_foreach_active_resource(node, visit, "none"));
    printf(" %d", pcmk_foreach_active_resource(node, visit, "first"));
    printf(" %d\n", pcmk_foreach_active_resource(node, NULL, NULL));
}

static void
use_generation(pe_working_set_t *set, const char *path)
{
    pcmk_scheduler_t *newer = pe_new_working_set();

    for (int i = 0; i < G_N_ELEMENTS(node_names); i++) {
        print_accessors(pcmk_find_node(set, node_names[i]));
        printf("shutdown %s: %s\n", node_names[i], shown(pcmk_cib_node_shutdown(set->input, node_names[i])));
    }
    printf("scheduler: %d %d %d\n", place_of(set, pcmk_get_dc(set)), pcmk_has_quorum(set), pcmk_get_no_quorum_policy(set));
    printf("null: %d %d %d %d %d %d %s %d %s %s\n", pcmk_get_dc(NULL) != NULL, pcmk_has_quorum(NULL),
           pcmk_get_no_quorum_policy(NULL), pcmk_find_node(NULL, "n1") != NULL, pcmk_find_node(set, NULL) != NULL,
           pcmk_set_scheduler_cib(NULL, NULL), shown(pcmk_resource_id(NULL)), pcmk_resource_is_managed(NULL),
           shown(pcmk_cib_node_shutdown(NULL, "n1")), shown(pcmk_cib_node_shutdown(set->input, NULL)));
    printf("set: %d\n", pcmk_set_scheduler_cib(newer, read_cib(path)));
    crm_xml_add(newer->input, "crm_feature_set", "9.0.0");
    printf("newer feature set: %d\n", cluster_status(newer));
    pe_free_working_set(newer);
}

#else

/* Prints whether each format names a resource. Their words differ from the reference's. */
static void
print_formats(pe_resource_t *rsc)
{
    static const long formats[] = { pe_print_printf, pe_print_html, pe_print_xml, pe_print_printf | pe_print_implicit };
    int level = LOG_DEBUG;

    printf("%s formats:", rsc->id);
    for (int i = 0; i < G_N_ELEMENTS(formats); i++) {
        char *text = NULL;
        size_t length = 0;
        FILE *stream = open_memstream(&text, &length);

        rsc->fns->print(rsc, "", formats[i], stream);
        fclose(stream);
        printf(" %d", strstr(text, rsc_printable_id(rsc)) != NULL);
        free(text);
    }
    printf("\n");
    rsc->fns->print(rsc, "", pe_print_log, &level);
}

static void
use_methods(pe_working_set_t *set, pe_resource_t *rsc)
{
    static const char *const keys[] = { "port", "priority", "id", "unknown" };
    /* The reference ignores pe_print_pending for text, and takes pe_print_rsconly for it. */
    static const long options[] = { 0, pe_print_details, pe_print_suppres_nl };
    pe_node_t *n1 = pe_find_node(set->nodes, "n1");
    GList star = { "*", NULL, NULL };

    printf("%s filtered: %d %d", rsc->id, rsc->fns->is_filtered(rsc, NULL, TRUE), rsc->fns->is_filtered(rsc, &star, FALSE));
    for (int i = 0; names[i] != NULL; i++) {
        GList only = { (char *) names[i], NULL, NULL };

        printf(" %d%d", rsc->fns->is_filtered(rsc, &only, FALSE), rsc->fns->is_filtered(rsc, &only, TRUE));
    }
    printf("\n%s find_rsc:", rsc->id);
    for (int i = 0; names[i] != NULL; i++) {
        for (int flags = pe_find_any; flags < 2 * pe_find_any; flags += pe_find_current) {
            printf(" %s", rsc_id(rsc->fns->find_rsc(rsc, names[i], n1, flags)));
        }
    }
    printf("\n%s parameter:", rsc->id);
    for (int i = 0; i < G_N_ELEMENTS(keys); i++) {
        char *value = rsc->fns->parameter(rsc, n1, FALSE, keys[i], set);

        printf(" %s", shown(value));
        free(value);
    }
    rsc->fns->count(rsc);
    printf("\n%s count: %d %d %d\n", rsc->id, set->ninstances, set->disabled_resources, set->blocked_resources);
    print_formats(rsc);
    if (rsc->variant == pe_native) {
        printf("%s unpack: %d\n", rsc->id, rsc->fns->unpack(rsc, set));
        for (int i = 0; i < G_N_ELEMENTS(options); i++) {
            rsc->fns->print(rsc, (i == 0) ? NULL : "print: ", pe_print_printf | options[i], stdout);
        }
        printf("\n");
    }
    EACH(pe_resource_t, child, rsc->children) {
        use_methods(set, child);
    }
}

/* Uses a structure of the caller's own, with each flag that callers set. */
static void
use_own_structure(const char *path)
{
    static const unsigned long long flags[] = { pe_flag_no_counts, pe_flag_quick_location, pe_flag_no_compat };
    pe_working_set_t set;

    set.priv = "mine";
    set_working_set_defaults(&set);
    for (int i = 0; i < G_N_ELEMENTS(flags); i++) {
        set.input = read_cib(path);
        set.flags |= flags[i];
        was_processing_warning = was_processing_error = FALSE;
        cluster_status(&set);
        printf("own: flags=%llx nodes=%u resources=%u instances=%d tickets=%d warning=%d error=%d\n", set.flags,
               g_list_length(set.nodes), g_list_length(set.resources), set.ninstances, set.tickets != NULL,
               was_processing_warning, was_processing_error);
        cleanup_calculations(&set);
        print_empty("cleaned", &set);
    }
}

static void
use_generation(pe_working_set_t *set, const char *path)
{
    pe_resource_t *group = pe_find_resource(set->resources, "pair");

    EACH(pe_resource_t, rsc, set->resources) {
        use_methods(set, rsc);
    }
    use_own_structure(path);
    set->resources = g_list_remove(set->resources, group);
    group->fns->free(group);
}

#endif

int
main(int argc, char **argv)
{
    pe_working_set_t *set = NULL;
    GList *rscs = NULL;
    const pe_node_t *first = NULL;

    crm_log_preinit("calls", 0, NULL);
    set = pe_new_working_set();
    print_empty("new", set);
    printf("without input: %d %d\n", cluster_status(NULL), cluster_status(set));
    set->input = read_cib(argv[1]);
    printf("status: %d\n", cluster_status(set));
    rscs = reachable(set);
    search(set, rscs);
    EACH(pe_resource_t, rsc, rscs) {
        read_attributes(set, rsc);
    }
    g_list_free(rscs);
    read_operations(set);
    read_operations_quickly(argv[1]);
    use_generation(set, argv[1]);
    pe_reset_working_set(set);
    print_empty("reset", set);
    set->input = read_cib(argv[1]);
    cluster_status(set);
    first = set->dc_node;
    printf("again: %d", cluster_status(set));
    printf(" %d\n", first->details->online);
    cleanup_calculations(set);
    set_working_set_defaults(set);
    print_empty("defaults", set);
    pe_reset_working_set(NULL);
    cleanup_calculations(NULL);
    pe_free_working_set(NULL);
    pe_free_working_set(set);
    return 0;
}
