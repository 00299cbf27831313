/* Connects, sends a message with libcpg and disconnects, with the functions that each generation prefers. */
/* T_STORED test */
#include "common.h"

static int changes, messages, ends;

static void on_change(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *all, size_t count,
                      const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
    struct iovec part = { "hello", 6 };

    printf("group %s of length %u has %zu members\n", group->value, group->length, count);
    cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1);
    changes++;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t size)
{
    printf("message %s of %zu bytes from %u %d\n", (char *) message, size, node, pid == getpid());
#ifndef PACEMAKER_3
    if (getenv("DECODE_SHORT_MESSAGES") != NULL) {
        printf("decoded %s\n", shown(pcmk_message_common_cs(handle, node, pid, message, NULL, NULL)));
    }
#endif
    messages++;
}

static void on_end(gpointer data)
{
    printf("destroy\n");
    ends++;
}

int main(int count, char **arguments)
{
    begin(arguments[1]);
    for (int layer = 0; layer < 4; layer++) {
        printf("layer %s\n", name_for_cluster_type(layer));
    }
    printf("found %d\n", get_cluster_type());
    crm_peer_init();
#ifdef PACEMAKER_3
    pcmk_cluster_t *cluster = pcmk_cluster_new();

    printf("%s %d %d", pcmk_cluster_layer_text(pcmk_get_cluster_layer()), pcmk_cluster_connect(NULL), crm_cluster_connect(NULL));
    printf(" %d %d", pcmk_cluster_set_destroy_fn(NULL, on_end), pcmk_cluster_set_destroy_fn(cluster, on_end));
    printf(" %d %d", pcmk_cpg_set_deliver_fn(NULL, on_message), pcmk_cpg_set_deliver_fn(cluster, on_message));
    printf(" %d %d\n", pcmk_cpg_set_confchg_fn(NULL, on_change), pcmk_cpg_set_confchg_fn(cluster, on_change));
    int result = pcmk_cluster_connect(cluster);
#else
    crm_cluster_t *cluster = calloc(1, sizeof(crm_cluster_t));

    *cluster = (crm_cluster_t) { .destroy = on_end, .cpg = { on_message, on_change } };
    int result = !crm_cluster_connect(cluster);
#endif
    printf("result %d\n", result);
    UNTIL(result != 0 || messages == 1);
#ifdef PACEMAKER_3
    printf("disconnected %d\n", pcmk_cluster_disconnect(cluster));
    UNTIL(result != 0 || ends == 1);
    pcmk_cluster_free(cluster);
    pcmk_cluster_free(NULL);
#else
    crm_cluster_disconnect(cluster);
    UNTIL(result != 0 || ends == 1);
    free(cluster->uuid);
    free(cluster->uname);
    free(cluster);
#endif
    return 0;
}
