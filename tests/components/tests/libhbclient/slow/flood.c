/*
 * flood PEER plain|ordered: exchanges 2,000 messages with the same program on another node. Fails if one comes twice, or if an
 * ordered one comes out of turn.
 */
#include <hb_api.h>
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COUNT = 2000 };

static int is_ordered, received, has_peer_begun, has_peer_all;

static void set_flag(struct ha_msg *message, void *flag) { *(int *)flag = 1; }

static void count(struct ha_msg *message, void *data)
{
	static char seen[COUNT];
	int number = atoi(ha_msg_value(message, "number"));

	if (seen[number]++ || (is_ordered && number != received))
		errx(1, "message %d came after %d others", number, received);
	received++;
}

static void send_to(ll_cluster_t *hb, const char *peer, const char *type, int number)
{
	struct ha_msg *message = ha_msg_new(0);
	int needs_order = is_ordered && !strcmp(type, "load");

	ha_msg_add(message, F_TYPE, type);
	ha_msg_add_int(message, "number", number);
	if ((needs_order ? hb->llc_ops->send_ordered_nodemsg : hb->llc_ops->sendnodemsg)(hb, message, peer) != HA_OK)
		errx(1, "message %d: %s", number, hb->llc_ops->errmsg(hb));
	ha_msg_del(message);
}

static void await(ll_cluster_t *hb, const int *value, int wanted)
{
	while (hb->llc_ops->rcvmsg(hb, 0), *value < wanted) {
		if (!hb->llc_ops->chan_is_connected(hb))
			errx(1, "disconnected after %d messages", received);
		usleep(5000);
	}
}

int main(int argc, char **argv)
{
	ll_cluster_t *hb = ll_cluster_new("heartbeat");
	struct llc_ops *ops = hb->llc_ops;
	const char *peer = argv[1];

	is_ordered = !strcmp(argv[2], "ordered");
	if (ops->signon(hb, argv[2]) != HA_OK)
		errx(1, "%s", ops->errmsg(hb));
	ops->set_sendq_len(hb, 2 * COUNT);
	ops->set_msg_callback(hb, "load", count, NULL);
	ops->set_msg_callback(hb, "begun", set_flag, &has_peer_begun);
	ops->set_msg_callback(hb, "all", set_flag, &has_peer_all);
	while (g_strcmp0(ops->client_status(hb, peer, NULL, 5000), "online"))
		usleep(100000);

	/* The order begins with the first message that arrives, so nothing may overtake that. */
	send_to(hb, peer, "load", 0);
	await(hb, &received, 1);
	send_to(hb, peer, "begun", 0);
	await(hb, &has_peer_begun, 1);
	for (int number = 1; number < COUNT; number++) {
		send_to(hb, peer, "load", number);
		ops->rcvmsg(hb, 0);
	}
	await(hb, &received, COUNT);
	send_to(hb, peer, "all", 0);
	await(hb, &has_peer_all, 1);
	/* The reply shows that the daemon has read all messages. */
	ops->num_nodes(hb);
	printf("%d\n", received);
	return ops->delete(hb) != HA_OK;
}
