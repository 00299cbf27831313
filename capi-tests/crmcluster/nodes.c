/* Prints how the tables of nodes follow calls and changes of the group (2.1.5). Corosync runs, and has the one node n1. */
/* T_STORED */
#include "common.h"

static crm_cluster_t cluster;
static int ends;

static const char CIB[] =
    "<cib><configuration><resources>"
    "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/><primitive id='new' provider='pacemaker' type='remote'/>"
    "<group id='g'><primitive id='vm'><meta_attributes><nvpair name='remote-node' value='guest'/></meta_attributes></primitive></group>"
    "</resources></configuration><status><node_state id='1' in_ccm='true'/><node_state id='far' remote_node='true' in_ccm='false'/>"
    "<node_state id='guest' remote_node='true'/></status></cib>";

static char *describe(const crm_node_t *node)
{
    if (node == NULL) {
        return g_strdup("none");
    }
    return g_strdup_printf("%u/%s/%s/%s flags=%#x processes=%#x active=%d,%d doubted=%d", node->id, shown(node->uname),
                           shown(node->uuid), shown(node->state), (unsigned) node->flags, node->processes, crm_is_peer_active(node),
                           crm_is_corosync_peer_active(node), node->when_lost != 0);
}

static crm_node_t *show(const char *label, crm_node_t *node)
{
    char *text = describe(node);

    printf("%s: %s\n", label, text);
    g_free(text);
    return node;
}

static void show_table(const char *label, GHashTable *table)
{
    GList *nodes = g_hash_table_get_values(table), *lines = NULL;

    for (GList *node = nodes; node != NULL; node = node->next) {
        lines = g_list_insert_sorted(lines, describe(node->data), (GCompareFunc) strcmp);
    }
    printf("%s, %u active, %d remote\n", label, crm_active_peers(), crm_remote_peer_cache_size());
    for (GList *line = lines; line != NULL; line = line->next) {
        printf("  %s\n", (char *) line->data);
    }
    g_list_free_full(lines, g_free);
    g_list_free(nodes);
}

static void on_status(enum crm_status_type type, crm_node_t *node, const void *former)
{
    if (type == crm_status_processes) {
        printf("processes were %#x", *(const uint32_t *) former);
    } else {
        printf("%s was %s", type == crm_status_uname ? "name" : "state", shown(former));
    }
    show("", node);
}

static void on_end(gpointer data)
{
    printf("destroy %d\n", data == &cluster);
    ends++;
}

/* Reports the members of the group, after a process has left it. Node 0 is none. */
static void change(const char *label, uint32_t left_node, size_t count, const struct cpg_address *members)
{
    struct cpg_address left = { left_node, 50, CPG_REASON_NODEDOWN };

    pcmk_cpg_membership(cluster.cpg_handle, &cluster.group, members, count, &left, left_node != 0, members, 1);
    show_table(label, crm_peer_cache);
}

static void identities(void)
{
    const char *names[] = {
        "ais", "lrmd", "CIB", "crmd", "dc", "attrd", "stonithd", "tengine", "pengine", "stonith-ng", "pacemaker-based",
        "pacemaker-fenced", "sbd", "9", "10", "4711x", "-20", "",
    };

    for (size_t index = 0; index < G_N_ELEMENTS(names); index++) {
        printf("kind of %s: %d\n", names[index], text2msg_type(names[index]));
    }
    printf("corosync %d, own %u %s\n", is_corosync_cluster(), get_local_nodeid(0), get_local_node_name());
    for (uint32_t id = 0; id < 3; id++) {
        char *name = get_node_name(id);

        printf("name of %u: %s\n", id, shown(name));
        free(name);
    }
    show("by id", crm_get_peer(5, NULL));
    show("by name", crm_get_peer(0, "five"));
    show("merged", crm_get_peer(5, "five"));
    show("other case", crm_get_peer(0, "FIVE"));
    show("other name", crm_get_peer(5, "cinq"));
    printf("no uuid %s\n", shown(crm_peer_uuid(crm_get_peer(0, "six"))));
    show("completed", crm_get_peer(6, "six"))->expected = strdup("down");
    show("new id", crm_get_peer(7, "six"));
    show_table("nodes", crm_peer_cache);
    printf("names %s %s %s", crm_peer_uname("5"), shown(crm_peer_uname("6")), shown(crm_peer_uname("x")));
    printf(" %s %s\n", crm_peer_uuid(crm_get_peer(7, NULL)), shown(crm_peer_uuid(NULL)));
    printf("reaped %u", reap_crm_member(9, "six"));
    printf(" %u", reap_crm_member(0, "SIX"));
    printf(" %u\n", reap_crm_member(5, NULL));
}

static void remote_nodes(void)
{
    xmlNode *cib = string2xml(CIB);

    show("remote", crm_remote_peer_get("old"));
    show("again", crm_remote_peer_get("OLD"));
    show("null", crm_remote_peer_get(NULL));
    crm_remote_peer_get("far");
    crm_remote_peer_cache_refresh(cib);
    show_table("refreshed", crm_remote_peer_cache);
    show("any", crm_get_peer_full(0, "guest", CRM_GET_PEER_ANY));
    show("only remote", crm_get_peer_full(0, "n1", CRM_GET_PEER_REMOTE));
    show("only cluster", crm_get_peer_full(1, NULL, CRM_GET_PEER_CLUSTER));
    printf("name %s\n", crm_peer_uname("far"));
    crm_remote_peer_cache_remove("Guest");
    crm_remote_peer_cache_remove("unknown");
    show_table("removed", crm_remote_peer_cache);
    free_xml(cib);
}

static void membership(void)
{
    const struct cpg_address members[] = { { 1, getpid(), 0 }, { 2, 60, 0 }, { 1, 1, 0 }, { 3, 50, 0 } };
    crm_node_t *node;

    crm_get_peer(2, "two");
    change("joined", 0, 4, members);
    printf("active ones stay %u\n", reap_crm_member(2, NULL));
    change("left", 3, 3, members);
    change("one of two left", 2, 2, members);
    crm_set_autoreap(FALSE);
    change("kept", 2, 1, members);
    node = crm_get_peer(2, NULL);
    free(node->state);
    node->state = strdup(CRM_NODE_LOST);
    change("believed lost", 0, 2, members);
    node->when_lost -= 100;
    change("for too long", 0, 2, members);
    /* The next event of corosync ends the connection. */
    change("evicted", 1, 1, members + 1);
    UNTIL(ends == 1);
}

int main(void)
{
    begin("nodes");
    printf("before %d %d %d %llu", crm_peer_cache == NULL, crm_remote_peer_cache == NULL, crm_have_quorum, crm_peer_seq);
    printf(" %u %u %d\n", crm_active_peers(), reap_crm_member(1, NULL), crm_remote_peer_cache_size());
    crm_peer_init();
    crm_set_status_callback(on_status);
    identities();
    cluster.destroy = on_end;
    printf("connected %d\n", cluster_connect_cpg(&cluster));
    printf("%s %u %s %u\n", cluster.group.value, cluster.nodeid, shown(cluster.uname), get_local_nodeid(cluster.cpg_handle));
    remote_nodes();
    membership();
    cluster_disconnect_cpg(&cluster);
    crm_peer_destroy();
    printf("after %d %d %d\n", crm_peer_cache == NULL, crm_remote_peer_cache == NULL, cluster.cpg_handle == 0);
    /* No fencer runs. */
    printf("terminate %d %d\n", crm_terminate_member(2, "two", NULL), crm_terminate_member_no_mainloop(2, NULL, NULL));
    return 0;
}
