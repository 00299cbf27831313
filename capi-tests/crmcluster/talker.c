/* Exchanges messages with one other process of its group, which runs on the same node (2.1.5). */
#include "common.h"

static crm_cluster_t cluster;
static size_t members;
static int ends;

static void on_change(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *all, size_t count,
                      const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
    pcmk_cpg_membership(handle, group, all, count, left, left_count, joined, joined_count);
    members = MAX(members, count);
}

/* Prints the other process's messages. The header has no process ids or counts that differ between runs. */
static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t size)
{
    const uint32_t *words = message;
    const char *from = NULL;
    uint32_t kind = 7;
    char *text = pcmk_message_common_cs(handle, node, pid, message, &kind, &from);

    ends += g_strcmp0(text, "end") == 0;
    if (pid != getpid() && text == NULL) {
        char *unchecked = pcmk_message_common_cs(0, node, pid, message, NULL, NULL);

        printf("not for this node: %s\n", shown(unchecked));
        free(unchecked);
    } else if (pid != getpid()) {
        char *sum = crm_md5sum(text);

        printf("%s in %s: class %u, number %u, packed %u, to %u local %u kind %u, from kind %u, %zu bytes %s %.30s\n", from, group->value,
               kind, words[6], words[7], words[8], words[10], words[11], words[80], strlen(text), sum, text);
        free(sum);
    }
    free(text);
}

static void send_long(size_t length)
{
    GString *text = g_string_new("");

    for (int number = 0; text->len < length; number++) {
        g_string_append_printf(text, "<n v=\"%d\"/>", number);
    }
    send_cluster_text(crm_class_cluster, g_string_truncate(text, length)->str, FALSE, NULL, crm_msg_cib);
    g_string_free(text, TRUE);
}

int main(void)
{
    xmlNode *xml = create_xml_node(NULL, "request");
    crm_node_t by_name = { .uname = "N1" }, by_id = { .id = 1 }, other_name = { .uname = "n2" }, other_id = { .id = 2 };

    begin("pacemaker-attrd");
    cluster.cpg.cpg_deliver_fn = on_message;
    cluster.cpg.cpg_confchg_fn = on_change;
    printf("connected %d\n", crm_cluster_connect(&cluster));
    UNTIL(members == 2);
    set_uuid(xml, "origin", crm_get_peer(cluster.nodeid, NULL));
    send_cluster_message(NULL, crm_msg_attrd, xml, TRUE);
    send_cluster_message(crm_get_peer(1, NULL), crm_msg_crmd, xml, FALSE);
    free_xml(xml);
    send_cluster_text(crm_class_cluster, NULL, FALSE, NULL, crm_msg_none);
    send_cluster_text(crm_class_cluster, "by name", TRUE, &by_name, crm_msg_stonith_ng);
    send_cluster_text(crm_class_cluster, "by id \xff\xfe", FALSE, &by_id, 77);
    send_cluster_text(crm_class_cluster, "other name", FALSE, &other_name, crm_msg_cib);
    send_cluster_text(crm_class_cluster, "other id", FALSE, &other_id, crm_msg_cib);
    printf("other class %d\n", send_cluster_text(1, "refused", FALSE, NULL, crm_msg_cib));
    send_long(128 * 1024 - 2);
    send_long(128 * 1024 - 1);
    send_long(200000);
    send_cluster_text(crm_class_cluster, "end", FALSE, NULL, crm_msg_cib);
    UNTIL(ends == 2);
    printf("active %u\n", crm_active_peers());
    crm_cluster_disconnect(&cluster);
    free(cluster.uuid);
    free(cluster.uname);
    return 0;
}
