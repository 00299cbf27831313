/*
 * Uses the library as sbd does. It starts before corosync, has no callback for messages, counts the members of its group, and
 * connects again inside `destroy`. It ends when it has seen as many members as the argument says, in its third connection.
 */
#include "common.h"

static crm_cluster_t cluster;
static size_t members, wanted;
static int connections, complete;

static void on_change(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *all, size_t count,
                      const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
    struct iovec part = { "unread", 7 };

    members = count;
    if (members == wanted && complete < connections) {
        complete = connections;
        printf("group %s of length %u has %zu members\n", group->value, group->length, members);
#ifndef PACEMAKER_3
        printf("handle %d, node %u %s %s\n", handle == cluster.cpg_handle, cluster.nodeid, cluster.uuid, cluster.uname);
#endif
        printf("sent %d in round %d\n", cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1), connections);
    }
}

static void connect_again(void)
{
#ifndef PACEMAKER_3
    g_clear_pointer(&cluster.uuid, free);
    g_clear_pointer(&cluster.uname, free);
#endif
    while (get_cluster_type() == pcmk_cluster_unknown || !crm_cluster_connect(&cluster)) {
        usleep(100000);
    }
    printf("connection %d to %s\n", ++connections, name_for_cluster_type(get_cluster_type()));
}

static void on_end(gpointer data)
{
    printf("lost %d, layer %s\n", data == &cluster, name_for_cluster_type(get_cluster_type()));
    connect_again();
}

static int count_entries(const char *path)
{
    GDir *folder = g_dir_open(path, 0, NULL);
    int count = 0;

    while (g_dir_read_name(folder) != NULL) {
        count++;
    }
    g_dir_close(folder);
    return count;
}

int main(int count, char **arguments)
{
    begin("sbd:cluster");
    wanted = atoi(arguments[1]);
    cluster.destroy = on_end;
    cluster.cpg.cpg_confchg_fn = on_change;
    printf("layer %s", name_for_cluster_type(get_cluster_type()));
    printf(", connected %d\n", crm_cluster_connect(&cluster));
    connect_again();
    UNTIL(complete == 3);
    printf("threads %d\n", count_entries("/proc/self/task"));
    return 0;
}
