/* Calls every function of libhbclient on n1 of a pair with a ping node, and prints the results. */
#include <hb_api.h>
#include <clplumbing/GSource.h>
#include <signal.h>
#include <sys/socket.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PING_NODE "10.77.1.3"
#define CALL(name, ...) ops->name(hb, ##__VA_ARGS__)
#define NUMBER(name, ...) printf(#name "(%s) = %ld\n", #__VA_ARGS__, (long)CALL(name, ##__VA_ARGS__))
#define TEXT(name, ...) printf(#name "(%s) = %s\n", #__VA_ARGS__, CALL(name, ##__VA_ARGS__) ?: "NULL")
#define AWAIT(condition) while (CALL(rcvmsg, 0), !(condition)) usleep(1000)

static ll_cluster_t *hb;
static struct llc_ops *ops;
static struct ha_msg *outgoing;
static volatile sig_atomic_t signals;
static int messages, heartbeats, online, offline, dead_links, live_nodes;

static void on_signal(int number) { signals++; }
static void on_message(struct ha_msg *message, void *count) { ++*(int *)count; }
static void on_freed(gpointer name) { printf("%s is freed\n", (char *)name); }

static void on_node(const char *node, const char *status, void *count)
{
	*(int *)count += !strcmp(node, "n2") && !strcmp(status, "active");
	live_nodes += !strcmp(node, PING_NODE) && !strcmp(status, "ping");
}

static void on_link(const char *node, const char *link, const char *status, void *count)
{
	*(int *)count += !strcmp(node, PING_NODE) && !strcmp(link, PING_NODE) && !strcmp(status, "dead");
}

static void on_client(const char *node, const char *client, const char *status, void *name)
{
	online += !strcmp(node, "n1") && !strcmp(client, name) && !strcmp(status, "online");
	offline += !strcmp(node, "n2") && !strcmp(client, name) && !strcmp(status, "offline");
}

static gboolean on_input(ll_cluster_t *handle, gpointer name)
{
	ops->rcvmsg(handle, 0);
	return !messages;
}

/* Returns a message with fields of each type. It lives until the next call. */
static struct ha_msg *sample(void)
{
	struct ha_msg *inner = ha_msg_new(0);

	ha_msg_del(outgoing);
	outgoing = ha_msg_new(0);
	ha_msg_add(inner, "text", "inner");
	ha_msg_add(outgoing, F_TYPE, "sample");
	ha_msg_add(outgoing, "text", "two\nlines = \xe4");
	ha_msg_addbin(outgoing, "binary", "a\0\n\xff", 4);
	ha_msg_addstruct(outgoing, "nested", inner);
	cl_msg_list_add_string(outgoing, "list", "first");
	cl_msg_list_add_string(outgoing, "list", "second");
	ha_msg_del(inner);
	return outgoing;
}

static void print_next_sample(void)
{
	struct ha_msg *message;
	size_t length;

	while (strcmp(ha_msg_value(message = CALL(readmsg, 1), F_TYPE), "sample"))
		ha_msg_del(message);
	const void *bytes = cl_get_binary(message, "binary", &length);
	printf("from %s on %s to %s, number %s: text %d, binary %d, %s, %s\n", ha_msg_value(message, F_FROMID),
		ha_msg_value(message, F_ORIG), ha_msg_value(message, F_TO) ?: "all", ha_msg_value(message, F_ORDERSEQ) ?: "none",
		!strcmp(ha_msg_value(message, "text"), "two\nlines = \xe4"), length == 4 && !memcmp(bytes, "a\0\n\xff", 4),
		ha_msg_value(cl_get_struct(message, "nested"), "text"), (char *)cl_msg_list_nth_data(message, "list", 1));
	ha_msg_del(message);
}

static void query_node(const char *node)
{
	const char *link;

	printf("-- %s\n", node);
	TEXT(node_status, node);
	TEXT(node_type, node);
	TEXT(node_site, node);
	NUMBER(node_weight, node);
	NUMBER(init_ifwalk, node);
	while ((link = CALL(nextif)))
		printf("%s is %s\n", link, CALL(if_status, node, link));
	NUMBER(end_ifwalk);
	TEXT(if_status, node, "none");
}

static void query(void)
{
	const char *node, *keys[] = { KEY_DEADTIME, KEY_KEEPALIVE, KEY_AUTOFAIL, KEY_UDPPORT, KEY_PACEMAKER, "none" };

	NUMBER(init_nodewalk);
	while ((node = CALL(nextnode)))
		query_node(node);
	NUMBER(end_nodewalk);
	query_node("stranger");
	for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
		char *value = CALL(get_parameter, keys[i]);
		printf("%s is %s\n", keys[i], value ?: "NULL");
		free(value);
	}
	NUMBER(num_nodes);
	NUMBER(get_deadtime);
	NUMBER(get_keepalive);
	NUMBER(get_logfacility);
	NUMBER(chan_is_connected);
	TEXT(get_mynodeid);
	TEXT(get_resources);
	TEXT(client_status, "n1", NULL, -1);
	TEXT(client_status, "n2", "test", 60000);
	TEXT(client_status, "", "test", 60000);
	NUMBER(set_sendq_len, 0);
	NUMBER(set_sendq_len, 2000);
	NUMBER(set_send_block_mode, TRUE);
	NUMBER(setfmode, 4);
	NUMBER(setmsgsignal, SIGKILL);
	NUMBER(set_cstatus_callback, on_client, "test");
	printf("descriptor %d, channel %d\n", CALL(inputfd) >= 0, CALL(ipcchan) != NULL);
}

static void fail_to_send(void)
{
	cl_uuid_t uuid = { { 1 } };

	NUMBER(sendclustermsg, sample());
	NUMBER(sendnodemsg, sample(), "n1");
	NUMBER(sendnodemsg_byuuid, sample(), &uuid);
	NUMBER(send_ordered_clustermsg, sample());
	NUMBER(send_ordered_nodemsg, sample(), "n1");
	printf("has a reason: %d\n", *CALL(errmsg) != 0);
}

static void send_and_receive(void)
{
	cl_uuid_t uuid = { { 1 } };
	char name[8], cut[2];

	NUMBER(get_name_by_uuid, &uuid, name, sizeof name);
	NUMBER(get_uuid_by_name, "stranger", &uuid);
	NUMBER(get_uuid_by_name, "n1", NULL);
	NUMBER(get_uuid_by_name, "n1", &uuid);
	NUMBER(get_name_by_uuid, &uuid, name, 0);
	NUMBER(get_name_by_uuid, &uuid, name, sizeof name);
	NUMBER(get_name_by_uuid, &uuid, cut, sizeof cut);
	printf("%s, cut to %s\n", name, cut);
	NUMBER(sendclustermsg, NULL);
	NUMBER(sendnodemsg, sample(), "");
	NUMBER(sendclustermsg, sample());
	NUMBER(sendnodemsg, sample(), "n1");
	NUMBER(sendnodemsg_byuuid, sample(), &uuid);
	NUMBER(send_ordered_clustermsg, sample());
	NUMBER(send_ordered_nodemsg, sample(), "n2");
	NUMBER(send_ordered_nodemsg, sample(), "n1");
	NUMBER(send_ordered_clustermsg, sample());
	NUMBER(num_nodes);
	NUMBER(msgready);
	for (int i = 0; i < 6; i++)
		print_next_sample();
}

static void use_callbacks(void)
{
	NUMBER(set_msg_callback, "sample", on_message, &messages);
	NUMBER(setmsgsignal, SIGUSR1);
	CALL(sendclustermsg, sample());
	AWAIT(messages && signals);
	NUMBER(setmsgsignal, 0);
	NUMBER(set_msg_callback, "sample", NULL, NULL);
	CALL(sendclustermsg, sample());
	print_next_sample();

	TEXT(client_status, NULL, NULL, -1);
	AWAIT(online && offline);

	NUMBER(set_nstatus_callback, on_node, &heartbeats);
	NUMBER(setfmode, LLC_FILTER_ALLHB);
	AWAIT(heartbeats);
	NUMBER(setfmode, LLC_FILTER_DEFAULT);

	NUMBER(set_ifstatus_callback, on_link, &dead_links);
	system("ip neighbour replace " PING_NODE " dev e1 lladdr 02:00:00:00:ff:ff");
	AWAIT(dead_links && !strcmp(CALL(node_status, PING_NODE), "dead"));
	AWAIT(!CALL(msgready));
	live_nodes = 0;
	system("ip neighbour delete " PING_NODE " dev e1");
	AWAIT(live_nodes);
}

/* The request takes the message out of the channel, and the source must still notice it. */
static void use_main_loop(void)
{
	GSource *source = (GSource *)G_main_add_ll_cluster(G_PRIORITY_HIGH, hb, FALSE, on_input, "the source", on_freed);

	G_main_setmaxdispatchtime(source, 60000);
	messages = 0;
	CALL(set_msg_callback, "sample", on_message, &messages);
	CALL(sendclustermsg, sample());
	CALL(num_nodes);
	while (!g_source_is_destroyed(source))
		g_main_context_iteration(NULL, TRUE);
	printf("priority %d, %d message\n", g_source_get_priority(source), messages);
	g_source_unref(source);
}

int main(void)
{
	ll_cluster_t foreign = { 0 };

	setlinebuf(stdout);
	signal(SIGUSR1, on_signal);
	hb = ll_cluster_new("heartbeat");
	ops = hb->llc_ops;
	printf("other kind %p, no handle %d, foreign handle %d\n", ll_cluster_new("other"), ops->num_nodes(NULL), ops->delete(&foreign));

	puts("== not signed on");
	query();
	fail_to_send();
	TEXT(errmsg);
	NUMBER(msgready);
	NUMBER(rcvmsg, 1);
	NUMBER(signoff, TRUE);
	NUMBER(signon, "forbidden");

	puts("== without a name");
	NUMBER(signon, NULL);
	fail_to_send();
	NUMBER(signoff, FALSE);
	NUMBER(chan_is_connected);
	NUMBER(get_keepalive);
	NUMBER(delete);

	puts("== connection lost");
	hb = ll_cluster_new("heartbeat");
	NUMBER(signon, "lost");
	shutdown(CALL(inputfd), SHUT_RDWR);
	while (CALL(rcvmsg, 1))
		continue;
	NUMBER(chan_is_connected);
	NUMBER(inputfd);

	puts("== with a name");
	NUMBER(signon, "test");
	query();
	send_and_receive();
	use_callbacks();
	use_main_loop();
	return 0;
}
