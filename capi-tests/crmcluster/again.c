/* Sends without a connection, and connects again inside the callback for that message (2.1.5). */
#include "common.h"

static crm_cluster_t cluster;
static int messages;

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t size)
{
    char *text = pcmk_message_common_cs(handle, node, pid, message, NULL, NULL);

    printf("%s\n", text);
    free(text);
    if (++messages == 1) {
        cluster_disconnect_cpg(&cluster);
        send_cluster_text(crm_class_cluster, "second", FALSE, NULL, crm_msg_none);
        printf("again %d\n", cluster_connect_cpg(&cluster));
    }
}

static void on_end(gpointer data)
{
    printf("destroy\n");
}

int main(void)
{
    begin("again");
    cluster.destroy = on_end;
    cluster.cpg.cpg_deliver_fn = on_message;
    send_cluster_text(crm_class_cluster, "first", FALSE, NULL, crm_msg_none);
    cluster_connect_cpg(&cluster);
    UNTIL(messages == 2);
    return 0;
}
