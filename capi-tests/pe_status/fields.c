/*
 * Prints all public fields of the working set for each CIB file, and what the functions say about its resources. Then prints the
 * fields that sbd reads, after a call as sbd makes it. Leaves out what the headers mark as unused.
 */
/* T_STORED /run/cluster.xml */
#include "common.h"

static void
print_resources(const char *owner, const char *name, GList *rscs)
{
    printf("%s %s:", owner, name);
    EACH(pe_resource_t, rsc, rscs) {
        printf(" %s", rsc->id);
    }
    printf("\n");
}

/* Returns the place of a node in the list, because its name is not public in 3.0. */
static int
place_of(pe_working_set_t *set, const pe_node_t *node)
{
    return g_list_index(set->nodes, node);
}

static void
print_for_sbd(const char *label, pe_working_set_t *set)
{
    unsigned long long flags = set->flags;

#ifdef PACEMAKER_3
    flags &= ~(1ULL << 2 | 1ULL << 11); /* internal: whether the log has an error or a warning */
#endif
    printf("%s cluster: dc=%d flags=%llx policy=%d\n", label, place_of(set, set->dc_node), flags, set->no_quorum_policy);
    EACH(pe_node_t, node, set->nodes) {
        printf("%s node: %d online=%d unclean=%d pending=%d shutdown=%d maintenance=%d", label, place_of(set, node),
               node->details->online, node->details->unclean, node->details->pending, node->details->shutdown,
               node->details->maintenance);
        EACH(pe_resource_t, rsc, node->details->running_rsc) {
            printf(" %s/%d", rsc->id, (rsc->flags & pe_rsc_managed) != 0);
        }
        printf("\n");
    }
}

static void
print_operations(pe_working_set_t *set)
{
    for (int active = 0; active < 2; active++) {
        GList *operations = find_operations(NULL, NULL, active, set);
        int start, stop;

        calculate_active_ops(operations, &start, &stop);
        printf("cluster operations: %d %d", start, stop);
        EACH(xmlNode, operation, operations) {
            printf(" %s/%s/%s", crm_element_value(operation, "uname"), crm_element_value(operation, "resource"),
                   crm_element_value(operation, "id"));
        }
        printf("\n");
        g_list_free(operations);
    }
}

/* Prints what the functions of both generations say about a resource on a node. */
static void
print_answers(pe_working_set_t *set, pe_resource_t *rsc, pe_node_t *node)
{
    GHashTable *table = new_table();

    printf("%s flags: %llx\n", rsc->id, rsc->flags);
    printf("%s family: %s top=%s inside=%d replicas=%d\n", rsc->id, rsc_printable_id(rsc), rsc_id(uber_parent(rsc)),
           is_parent(rsc, uber_parent(rsc)), pe_bundle_replicas(rsc));
    print_table(rsc->id, "params", pe_rsc_params(rsc, node, set));
    get_meta_attributes(table, rsc, node, set);
    print_table(rsc->id, "get_meta", table);
    g_hash_table_destroy(table);
}

#ifdef PACEMAKER_3

static void
print_all(pe_working_set_t *set)
{
    EACH(pe_node_t, node, set->nodes) {
        print_resources("node", "running", node->details->running_rsc);
        EACH(pe_resource_t, rsc, node->details->running_rsc) {
            print_answers(set, rsc, node);
            if (uber_parent(rsc) != rsc) {
                print_answers(set, uber_parent(rsc), NULL);
            }
        }
    }
}

#else

static const char *
node_name(const pe_node_t *node)
{
    return (node == NULL) ? "-" : shown(node->details->uname);
}

static void
print_nodes(const char *owner, const char *name, GList *nodes)
{
    printf("%s %s:", owner, name);
    EACH(pe_node_t, node, nodes) {
        printf(" %s", node_name(node));
    }
    printf("\n");
}

static void
print_scores(const char *owner, const char *name, GHashTable *nodes, bool with_fixed)
{
    GList *ids = sorted_keys(nodes);

    printf("%s %s:", owner, name);
    EACH(char, id, ids) {
        const pe_node_t *node = g_hash_table_lookup(nodes, id);

        printf(" %s=%s/%d/%d/%d/%d", id, node_name(node), node->weight, with_fixed && node->fixed, node->count,
               node->rsc_discover_mode);
    }
    printf("\n");
    g_list_free(ids);
}

/* Returns an element as text, with attributes and children sorted. Sets and pairs lack their ids: generated ones differ. */
static char *
describe(const xmlNode *element)
{
    GString *text = g_string_new((const char *) element->name);
    bool has_id = !g_str_has_suffix(text->str, "_attributes") && (strcmp(text->str, "nvpair") != 0);
    GList *parts = NULL;

    for (const xmlAttr *attribute = element->properties; attribute != NULL; attribute = attribute->next) {
        const char *name = (const char *) attribute->name;

        if (has_id || (strcmp(name, "id") != 0)) {
            parts = g_list_prepend(parts, g_strdup_printf(" %s=%s", name, crm_element_value(element, name)));
        }
    }
    for (const xmlNode *child = element->children; child != NULL; child = child->next) {
        if (child->type == XML_ELEMENT_NODE) {
            char *inner = describe(child);

            parts = g_list_prepend(parts, g_strdup_printf("<%s>", inner));
            g_free(inner);
        }
    }
    parts = g_list_sort(parts, (GCompareFunc) strcmp);
    EACH(char, part, parts) {
        g_string_append(text, part);
    }
    g_list_free_full(parts, g_free);
    return g_string_free(text, FALSE);
}

static void
print_xml(const char *owner, const char *name, const xmlNode *element)
{
    char *text = (element == NULL) ? NULL : describe(element);

    printf("%s %s: %s\n", owner, name, shown(text));
    g_free(text);
}

static void
print_node(pe_working_set_t *set, const pe_node_t *node)
{
    const struct pe_node_shared_s *d = node->details;
    const char *name = node_name(node);

    printf("%s score: %d fixed=%d count=%d discovery=%d priority=%d\n", name, node->weight, node->fixed, node->count,
           node->rsc_discover_mode, d->priority);
    printf("%s state: id=%s type=%d online=%d standby=%d,%d pending=%d unclean=%d unseen=%d shutdown=%d expected=%d dc=%d "
           "maintenance=%d probes=%d unpacked=%d own=%d\n", name, d->id, d->type, d->online, d->standby, d->standby_onfail,
           d->pending, d->unclean, d->unseen, d->shutdown, d->expected_up, d->is_dc, d->maintenance, d->rsc_discovery_enabled,
           d->unpacked, d->data_set == set);
    printf("%s remote: %s reset=%d fenced=%d maintenance=%d\n", name, rsc_id(d->remote_rsc), d->remote_requires_reset,
           d->remote_was_fenced != FALSE, d->remote_maintenance);
    print_resources(name, "running", d->running_rsc);
    print_table(name, "attrs", d->attrs);
    print_table(name, "capacity", d->utilization);
}

static void
print_methods(pe_resource_t *rsc)
{
    printf("%s methods: active=%d,%d state=%d,%d kind=%d,%d,%d,%d", rsc->id, rsc->fns->active(rsc, FALSE),
           rsc->fns->active(rsc, TRUE), rsc->fns->state(rsc, TRUE), rsc->fns->state(rsc, FALSE), pe_rsc_is_clone(rsc),
           pe_rsc_is_unique_clone(rsc), pe_rsc_is_anon_clone(rsc), pe_rsc_is_bundled(rsc));
    for (int kind = 0; kind < 3; kind++) {
        GList *nodes = NULL;

        printf(" location=%s", node_name(rsc->fns->location(rsc, &nodes, kind)));
        EACH(pe_node_t, node, nodes) {
            printf(",%s", node_name(node));
        }
        g_list_free(nodes);
    }
    printf("\n");
}

static void
print_resource(pe_working_set_t *set, pe_resource_t *rsc)
{
    const char *id = rsc->id;

    printf("%s identity: variant=%d history=%s parent=%s container=%s remote=%d own=%d,%d\n", id, rsc->variant,
           shown(rsc->clone_name), rsc_id(rsc->parent), rsc_id(rsc->container), rsc->is_remote_node, rsc->cluster == set,
           rsc->fns == &resource_class_functions[rsc->variant]);
    printf("%s settings: recovery=%d restart=%d priority=%d stickiness=%d timeout=%d threshold=%d reconnect=%u exclusive=%d\n",
           id, rsc->recovery_type, rsc->restart_type, rsc->priority, rsc->stickiness, rsc->failure_timeout,
           rsc->migration_threshold, rsc->remote_reconnect_ms, rsc->exclusive_discover);
    printf("%s role: %d next=%d pending=%s,%s migration=%s,%s lock=%s,%lld\n", id, rsc->role, rsc->next_role,
           shown(rsc->pending_task), node_name(rsc->pending_node), node_name(rsc->partial_migration_source),
           node_name(rsc->partial_migration_target), node_name(rsc->lock_node), (long long) rsc->lock_time);
    print_xml(id, "xml", rsc->xml);
    printf("%s orig_xml: %s\n", id, (rsc->orig_xml == NULL) ? "-" : crm_element_value(rsc->orig_xml, "template"));
    print_xml(id, "ops_xml", rsc->ops_xml);
    print_nodes(id, "running_on", rsc->running_on);
    print_nodes(id, "dangling", rsc->dangling_migrations);
    print_scores(id, "known_on", rsc->known_on, true);
    print_scores(id, "allowed", rsc->allowed_nodes, false);
    print_table(id, "meta", rsc->meta);
    print_table(id, "parameters", rsc->parameters);
    print_table(id, "utilization", rsc->utilization);
    print_resources(id, "fillers", rsc->fillers);
    print_resources(id, "children", rsc->children);
    print_methods(rsc);
    print_answers(set, rsc, (set->nodes == NULL) ? NULL : set->nodes->data);
    EACH(pe_resource_t, child, rsc->children) {
        print_resource(set, child);
    }
}

static void
print_tags(const char *kind, GHashTable *tags)
{
    GList *names = sorted_keys(tags);

    EACH(char, name, names) {
        const pe_tag_t *tag = g_hash_table_lookup(tags, name);

        printf("%s %s: %s", name, kind, (tag == NULL) ? "-" : tag->id);
        EACH(char, member, (tag == NULL) ? NULL : tag->refs) {
            printf(" %s", member);
        }
        printf("\n");
    }
    g_list_free(names);
}

static void
print_all(pe_working_set_t *set)
{
    GList *tickets = sorted_keys(set->tickets);

    printf("cluster options: dc=%s action=%s strategy=%s timeout=%d lock=%u delay=%d\n", shown(set->dc_uuid),
           set->stonith_action, set->placement_strategy, set->stonith_timeout, set->shutdown_lock, set->priority_fencing_delay);
    printf("cluster counts: %d disabled=%d blocked=%d\n", set->ninstances, set->disabled_resources, set->blocked_resources);
    printf("cluster recheck: %lld\n", (long long) set->recheck_by);
    print_table("cluster", "config", set->config_hash);
    print_xml("cluster", "op_defaults", set->op_defaults);
    print_xml("cluster", "rsc_defaults", set->rsc_defaults);
    for (const xmlNode *failure = set->failed->children; failure != NULL; failure = failure->next) {
        print_xml("cluster", "failed", failure);
    }
    EACH(char, name, tickets) {
        const pe_ticket_t *ticket = g_hash_table_lookup(set->tickets, name);

        printf("%s ticket: %s %d %lld %d\n", name, ticket->id, ticket->granted, (long long) ticket->last_granted, ticket->standby);
        print_table(name, "ticket_state", ticket->state);
    }
    g_list_free(tickets);
    print_tags("tag", set->tags);
    print_tags("template", set->template_rsc_sets);
    EACH(pe_node_t, node, set->nodes) {
        print_node(set, node);
    }
    print_resources("cluster", "resources", set->resources);
    EACH(pe_resource_t, rsc, set->resources) {
        print_resource(set, rsc);
    }
}

#endif

/* Reads a status. Where the time can be set, that is the one at which the CIB was saved. */
static bool
read_status(pe_working_set_t *set, xmlNode *cib, unsigned long long flags)
{
    set->input = cib;
    set->flags |= flags;
#ifndef PACEMAKER_3
    const char *saved = crm_element_value(cib, "execution-date");
    time_t seconds = (saved == NULL) ? 1700000000 : atoll(saved);

    set->now = crm_time_new(NULL);
    crm_time_set_timet(set->now, &seconds);
#endif
    return cluster_status(set);
}

int
main(int argc, char **argv)
{
    pe_working_set_t *set = pe_new_working_set();

    crm_log_preinit("fields", 0, NULL);
    for (int file = 1; file < argc; file++) {
        xmlNode *cib = read_cib(argv[file]);

        printf("case %s\n", argv[file]);
        if (read_status(set, copy_xml(cib), 0)) {
            print_for_sbd("plain", set);
            print_all(set);
            print_operations(set);
        }
        pe_reset_working_set(set);
        if (read_status(set, cib, pe_flag_have_stonith_resource)) {
            print_for_sbd("sbd", set);
        }
        pe_reset_working_set(set);
    }
    pe_free_working_set(set);
    return 0;
}
