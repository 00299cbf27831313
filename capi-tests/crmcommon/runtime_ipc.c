/* Makes all requests to a mock of the daemons, and reads valid and invalid answers. Needs a virtual host. */
/* T_STORED */
/* T_NO_SANDBOX: it needs a second user */
#include "runtime.h"

#include <sys/socket.h>

#include <crm/common/ipc_controld.h>
#include <crm/common/ipc_pacemakerd.h>
#include <crm/common/ipc_schedulerd.h>
#ifdef PACEMAKER_3
#include <crm/common/ipc_client_compat.h>
#else
#include <crm/common/ipc_attrd_internal.h>
#endif

#include "runtime_mock.h"

#define ACK "<ack status='112'/>"
#define ANSWER(type, task, data) \
	"<a t='" type "' subt='response' reference='r' version='3.1' src='n1' crm-tgraph-in='input' crm_task='" task "'>" \
	"<crm_xml>" data "</crm_xml></a>"
#define PONG(state) \
	ANSWER("pacemakerd", "ping", "<p crm_subsystem='pacemakerd' pacemakerd_state='" state "' crm-timestamp='17' result='OK'/>")

/* Makes a request, and shows what the server got. */
#define ASK(call) (SHOW(call), show_requests(1))

/* Programs parse XML in different ways in the two generations, so this uses libxml2. */
static xmlNode *parse(const char *text)
{
	return xmlDocGetRootElement(xmlReadDoc((xmlChar *) text, NULL, NULL, 0));
}

static void show_xml(const char *name, xmlNode *node)
{
	GString *text = g_string_new(NULL);

	if (node)
		describe(text, node, false);
	printf("%s %s\n", name, text->str);
	g_string_free(text, TRUE);
}

static void read_events(crm_ipc_t *ipc)
{
	while (crm_ipc_ready(ipc) > 0) {
		SHOW(crm_ipc_read(ipc));
		printf("event %s, flags %x\n", crm_ipc_buffer(ipc), crm_ipc_buffer_flags(ipc));
	}
	SHOW(crm_ipc_read(ipc));
}

static void plain_connection(const char *name, xmlNode *request)
{
	const int flags[] = { 0, crm_ipc_client_response, crm_ipc_proxied | crm_ipc_client_response };
	crm_ipc_t *ipc = crm_ipc_new(name, 0);

	SHOW_TEXT(crm_ipc_name(ipc));
	SHOW(crm_ipc_get_fd(ipc));
	SHOW(crm_ipc_ready(ipc));
	SHOW(crm_ipc_send(ipc, request, 0, 0, NULL));
	SHOW(crm_ipc_connect(ipc));
	SHOW(crm_ipc_connected(ipc) && crm_ipc_get_fd(ipc) >= 0);
	SCRIPT("<reply a='1'/>", "<one/>", "no XML");
	for (size_t i = 0; i < COUNT(flags); i++) {
		xmlNode *reply = NULL;

		ASK(crm_ipc_send(ipc, request, flags[i], i == 1 ? -1 : 60000, &reply));
		show_xml("reply", reply);
		free_xml(reply);
		read_events(ipc);
	}
	crm_ipc_close(ipc);
	SHOW(crm_ipc_connected(ipc));
	crm_ipc_destroy(ipc);
}

/* Sends a value that needs compression, or that does not fit even then. */
static void long_request(crm_ipc_t *ipc, int letters)
{
	xmlNode *request = parse("<long/>");
	char *value = g_malloc0(30001);

	for (int i = 0; i < 30000; i++)
		value[i] = 'a' + rand() % letters;
	xmlSetProp(request, (xmlChar *) "value", (xmlChar *) value);
	SHOW(crm_ipc_send(ipc, request, crm_ipc_client_response, 60000, NULL));
	xmlFreeDoc(request->doc);
	g_free(value);
}

static void failures(xmlNode *request)
{
	crm_ipc_t *ipc = crm_ipc_new("mock", 0), *missing = crm_ipc_new("missing", 0);

	SHOW(crm_ipc_connect(missing) ? 0 : errno);
	crm_ipc_destroy(missing);
	SCRIPT("<reply/>");
	crm_ipc_connect(ipc);
	long_request(ipc, 1);
	show_requests(1);
	long_request(ipc, 26);
	mock->is_late = true;
	SHOW(crm_ipc_send(ipc, request, crm_ipc_client_response, 1, NULL));
	SHOW(crm_ipc_send(ipc, request, crm_ipc_client_response, 1, NULL));
	sem_post(&mock->start);
	show_requests(1);
	mock->is_late = false;
	ASK(crm_ipc_send(ipc, request, crm_ipc_client_response, 60000, NULL));
	SHOW_TEXT(crm_ipc_buffer(ipc));
	stop_server(SIGKILL);
	SHOW(crm_ipc_read(ipc));
	SHOW(crm_ipc_connected(ipc));
	SHOW(crm_ipc_send(ipc, request, 0, 0, NULL));
	crm_ipc_close(ipc);
	start_server();
	SHOW(crm_ipc_connect(ipc));
	crm_ipc_close(ipc);
	crm_ipc_destroy(ipc);
}

static mainloop_io_t *source;

static int on_event(const char *text, ssize_t length, gpointer name)
{
	printf("%s: event %s, length %zd, flags %x\n", (char *) name, text, length,
	       crm_ipc_buffer_flags(mainloop_get_ipc_client(source)));
	if (strcmp(text, "delete") == 0)
		mainloop_del_ipc_client(source);
	return strcmp(text, "refuse") == 0 ? -1 : 0;
}

static void on_end(gpointer name)
{
	printf("%s: end, connected %d\n", (char *) name, crm_ipc_connected(mainloop_get_ipc_client(source)));
	source = NULL;
}

/* liblrmd's proxy uses these. */
static void sources(xmlNode *request)
{
	struct ipc_client_callbacks callbacks = { on_event, on_end };
	const char *last[] = { "refuse", "delete", "stay" };

	SHOW(mainloop_add_ipc_client("missing", 0, 0, NULL, &callbacks) ? 0 : errno);
	for (size_t i = 0; i < COUNT(last); i++) {
		source = mainloop_add_ipc_client("mock", G_PRIORITY_LOW, 0, "client", &callbacks);
		SCRIPT(NULL, "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", last[i]);
		ASK(crm_ipc_send(mainloop_get_ipc_client(source), request, crm_ipc_proxied, 0, NULL));
		g_main_context_iteration(NULL, TRUE);
		puts("other sources have their turn");
		settle();
	}
	stop_server(SIGTERM);
	RUN_UNTIL(source == NULL);
	mainloop_del_ipc_client(NULL);
	start_server();
}

static void show_controller(const pcmk_controld_api_reply_t *reply)
{
	printf("kind %d, %s on %s\n", reply->reply_type, or_null(reply->feature_set), or_null(reply->host_from));
	if (reply->reply_type == pcmk_controld_reply_info)
		printf("quorum %d, remote %d, node %d %s %s %s\n", reply->data.node_info.have_quorum, reply->data.node_info.is_remote,
		       reply->data.node_info.id, or_null(reply->data.node_info.uuid), or_null(reply->data.node_info.uname),
		       or_null(reply->data.node_info.state));
	if (reply->reply_type == pcmk_controld_reply_resource)
		show_xml("result", reply->data.resource.node_state);
	if (reply->reply_type == pcmk_controld_reply_ping)
		printf("%s %s %s\n", or_null(reply->data.ping.sys_from), or_null(reply->data.ping.fsa_state),
		       or_null(reply->data.ping.result));
	for (GList *item = reply->reply_type == pcmk_controld_reply_nodes ? reply->data.nodes : NULL; item; item = item->next) {
		pcmk_controld_api_node_t *node = item->data;

		printf("node %u %s %s\n", node->id, or_null(node->uname), or_null(node->state));
	}
}

static bool frees_in_callback;

static void on_api(pcmk_ipc_api_t *api, enum pcmk_ipc_event event, crm_exit_t status, void *details, void *server)
{
	pcmk_pacemakerd_api_reply_t *launcher = details;
	pcmk_schedulerd_api_reply_t *scheduler = details;

	printf("%s: event %d, status %d\n", pcmk_ipc_name(api, true), event, status);
	if (event != pcmk_ipc_event_reply)
		return;
	switch (GPOINTER_TO_INT(server)) {
	case pcmk_ipc_controld:
		show_controller(details);
		break;
	case pcmk_ipc_pacemakerd:
		if (launcher->reply_type == pcmk_pacemakerd_reply_ping)
			printf("%s is %d since %ld, status %d\n", or_null(launcher->data.ping.sys_from), launcher->data.ping.state,
			       (long) launcher->data.ping.last_good, launcher->data.ping.status);
		else
			printf("kind %d, status %d\n", launcher->reply_type, launcher->data.shutdown.status);
		break;
	case pcmk_ipc_schedulerd:
		printf("kind %d, %s %s\n", scheduler->reply_type, or_null(scheduler->data.graph.reference),
		       or_null(scheduler->data.graph.input));
		show_xml("graph", scheduler->data.graph.tgraph);
		break;
#ifndef PACEMAKER_3
	case pcmk_ipc_attrd:
		for (GList *item = ((pcmk__attrd_api_reply_t *) details)->data.pairs; item; item = item->next) {
			pcmk__attrd_query_pair_t *pair = item->data;

			printf("%s on %s is %s\n", pair->name, pair->node, or_null(pair->value));
		}
#endif
	}
	if (frees_in_callback) {
		pcmk_free_ipc_api(api);
		puts("freed in the callback");
	}
}

static pcmk_ipc_api_t *open_api(enum pcmk_ipc_server server, enum pcmk_ipc_dispatch dispatch)
{
	pcmk_ipc_api_t *api;

	SCRIPT(ACK);
	pcmk_new_ipc_api(&api, server);
	pcmk_register_ipc_callback(api, on_api, GINT_TO_POINTER(server));
	SHOW(pcmk_connect_ipc(api, dispatch));
	show_requests(server == pcmk_ipc_controld);
	return api;
}

static void controller(void)
{
	const char *nodes[][2] = { { NULL, NULL }, { "n1", NULL }, { "n1", "N1" }, { "remote", "n2" }, { NULL, "n2" } };
	pcmk_ipc_api_t *api = open_api(pcmk_ipc_controld, pcmk_ipc_dispatch_poll);

	SHOW(pcmk_poll_ipc(api, 0));
	for (size_t i = 0; i < COUNT(nodes); i++) {
		ASK(pcmk_controld_api_ping(api, nodes[i][0]));
		ASK(pcmk_controld_api_reprobe(api, nodes[i][0], nodes[i][1]));
		ASK(pcmk_controld_api_fail(api, nodes[i][0], nodes[i][1], "db", NULL, "lsb", NULL, "db"));
		ASK(pcmk_controld_api_refresh(api, nodes[i][0], nodes[i][1], "db", "db:1", "ocf", "heartbeat", "pgsql", i % 2));
	}
	ASK(pcmk_controld_api_node_info(api, 0));
	ASK(pcmk_controld_api_node_info(api, UINT32_MAX));
	ASK(pcmk_ipc_purge_node(api, "n2", 2));
	SCRIPT(ACK, ACK, "no XML", "<a/>", "<a subt='response'/>", "<a subt='response' reference='r' version='1'/>",
	       ANSWER("crmd", "other", ""), ANSWER("crmd", "probe_again", ""), ANSWER("crmd", "node-info", ""),
	       ANSWER("crmd", "node-info", "<node id='7' uname='n7' crmd='member' have-quorum='true'/>"),
	       ANSWER("crmd", "node-info", "<node id='far' uname='far' remote_node='yes'/>"),
	       ANSWER("crmd", "ping", "<p crm_subsystem='dc' crmd_state='S_IDLE' result='ok'/>"), ANSWER("crmd", "ping", ""),
	       ANSWER("crmd", "list-nodes", "<nodes><node id='1' uname='n1' in_ccm='member'/><node id='4294967295'/><node/></nodes>"),
	       "<a subt='request' reference='r' crm_task='lrm_invoke'><crm_xml><node_state id='1'><lrm/></node_state></crm_xml></a>");
	ASK(pcmk_controld_api_list_nodes(api));
	SHOW(pcmk_controld_api_replies_expected(api));
	SHOW(pcmk_poll_ipc(api, -1));
	pcmk_dispatch_ipc(api);
	SHOW(pcmk_controld_api_replies_expected(api));
	SHOW(pcmk_poll_ipc(api, 0));
	pcmk_disconnect_ipc(api);
	pcmk_disconnect_ipc(api);
	SHOW(pcmk_controld_api_ping(api, NULL));
	pcmk_free_ipc_api(api);

	api = open_api(pcmk_ipc_controld, pcmk_ipc_dispatch_sync);
	SHOW(pcmk_poll_ipc(api, 0));
	SCRIPT(ACK, "no XML", ANSWER("crmd", "ping", "<p crmd_state='S_NOT_DC'/>"));
	ASK(pcmk_controld_api_ping(api, "n1"));
	pcmk_free_ipc_api(api);
}

static void launcher(void)
{
	pcmk_ipc_api_t *api = open_api(pcmk_ipc_pacemakerd, pcmk_ipc_dispatch_sync);

	SCRIPT(ACK, PONG("running"));
	ASK(pcmk_pacemakerd_api_ping(api, NULL));
	SCRIPT(ACK, ANSWER("pacemakerd", "quit", "<shutdown op-status='4'/>"));
	ASK(pcmk_pacemakerd_api_shutdown(api, "stopper"));
	SCRIPT("<ack status='2'/>");
	ASK(pcmk_pacemakerd_api_ping(api, NULL));
	ASK(pcmk_ipc_purge_node(api, NULL, 3));
	pcmk_free_ipc_api(api);

	/* What sbd does. */
	crm_system_name = strdup("sbd:pcmk");
	api = open_api(pcmk_ipc_pacemakerd, pcmk_ipc_dispatch_main);
	SCRIPT(NULL, PONG("wait_for_ping"), PONG("remote"), PONG("other"), ANSWER("pacemakerd", "ping", ""),
	       ANSWER("pacemakerd", "ping", "<p crm-timestamp='-5' result='no'/>"), ANSWER("pacemakerd", "other", ""),
	       "<a subt='request' reference='r' crm_task='ping'/>");
	for (int i = 0; i < 100; i++)
		pcmk_connect_ipc(api, pcmk_ipc_dispatch_main);
	ASK(pcmk_pacemakerd_api_ping(api, crm_system_name));
	settle();
	stop_server(SIGKILL);
	settle();
	SHOW(pcmk_ipc_is_connected(api));
	SHOW(pcmk_pacemakerd_api_ping(api, NULL));
	SHOW(pcmk_connect_ipc(api, pcmk_ipc_dispatch_main));
	SHOW(pcmk_pacemakerd_api_ping(api, NULL));
	start_server();
	SHOW(pcmk_connect_ipc(api, pcmk_ipc_dispatch_main));
	pcmk_disconnect_ipc(api);
	SHOW(pcmk_connect_ipc(api, pcmk_ipc_dispatch_main));
	SCRIPT(NULL, PONG("shutdown_complete"));
	ASK(pcmk_pacemakerd_api_ping(api, NULL));
	frees_in_callback = true;
	settle();
	frees_in_callback = false;

	for (int state = -2; state < 9; state++) {
		const char *name = pcmk_pacemakerd_api_daemon_state_enum2text(state);

		printf("%d %s %d\n", state, name, pcmk_pacemakerd_api_daemon_state_text2enum(name));
	}
	SHOW(pcmk_pacemakerd_api_daemon_state_text2enum(NULL));
	SHOW(pcmk_pacemakerd_api_daemon_state_text2enum("Running"));
}

static void scheduler(xmlNode *cib)
{
	pcmk_ipc_api_t *api = open_api(pcmk_ipc_schedulerd, pcmk_ipc_dispatch_main);
	char *reference = NULL;

	SCRIPT(NULL, ACK, "<a/>", ANSWER("pengine", "other", ""), ANSWER("pengine", "pe_calc", "<graph><synapse id='0'/></graph>"));
	ASK(pcmk_schedulerd_api_graph(api, cib, &reference));
	SHOW(g_str_has_prefix(reference, "pe_calc-"));
	free(reference);
	settle();
	SHOW(pcmk_ipc_purge_node(api, "n1", 0));
	pcmk_free_ipc_api(api);
	SHOW(pcmk_schedulerd_api_graph(NULL, cib, &reference));
}

static void attributes(void)
{
	pcmk_ipc_api_t *api = open_api(pcmk_ipc_attrd, pcmk_ipc_dispatch_sync);

	ASK(pcmk_ipc_purge_node(api, "n2", 2));
	SHOW(pcmk_ipc_purge_node(api, NULL, 0));
#ifndef PACEMAKER_3
	const char *replies[] = {
		"<r t='attrd' attr_name='a'><node attr_host='n1' attr_value='1'/><node attr_host='n2'/></r>",
		"<r t='attrd' subt='query'/>", "<r t='attrd' subt='other'/>", "<r/>",
	};
	pcmk__attrd_query_pair_t pairs[] = { { "n1", "a", "1" }, { NULL, "b", NULL } };
	GList *list = g_list_append(g_list_append(NULL, &pairs[0]), &pairs[1]);

	for (uint32_t options = 8; options < 32; options += 3)
		ASK(pcmk__attrd_api_update(api, "n1", "a", "1", "5s", "set", "user", options));
	ASK(pcmk__attrd_api_delete(NULL, "auto", "a", 16));
	SHOW(pcmk__attrd_api_delete(api, NULL, NULL, 0));
	ASK(pcmk__attrd_api_clear_failures(api, NULL, NULL, NULL, NULL, NULL, 0));
	setenv("OCF_RESKEY_CRM_meta_on_node", "agent's", 1);
	ASK(pcmk__attrd_api_clear_failures(NULL, "localhost", "db", "monitor", "10s", "user", 1));
	ASK(pcmk__attrd_api_purge(api, "n2"));
	pcmk_disconnect_ipc(api);
	SHOW(pcmk__attrd_api_query(api, NULL, "a", 0));
	ASK(pcmk__attrd_api_refresh(api, NULL));
	SHOW(pcmk__attrd_api_update_list(api, NULL, NULL, NULL, NULL, 8));
	SHOW(pcmk__attrd_api_update_list(api, list, "1", NULL, "user", 8));
	show_requests(2);
	crm_log_init(NULL, LOG_CRIT, TRUE, FALSE, 0, NULL, TRUE);
	ASK(pcmk__attrd_api_update_list(api, list, "1", NULL, NULL, 8));
	g_list_free(list);
	for (size_t i = 0; i < COUNT(replies); i++) {
		SCRIPT(replies[i]);
		ASK(pcmk__attrd_api_query(api, "n1", "a", 0));
	}
#endif
	pcmk_free_ipc_api(api);
}

static void without_server(void)
{
	struct iovec *event = calloc(2, sizeof(*event));
	uid_t user = 1;
	gid_t group = 1;
	pid_t process;
	int ends[2];

	for (int server = 0; server < 9; server++) {
		pcmk_ipc_api_t *api;
		int code = pcmk_new_ipc_api(&api, server);

		printf("%d: %d, %s, %s\n", server, code, pcmk_ipc_name(api, true), or_null(pcmk_ipc_name(api, false)));
		pcmk_register_ipc_callback(api, on_api, NULL);
		SHOW(pcmk_connect_ipc(api, server % 2 ? pcmk_ipc_dispatch_main : pcmk_ipc_dispatch_sync));
		SHOW(pcmk_poll_ipc(api, 0));
		pcmk_dispatch_ipc(api);
		pcmk_free_ipc_api(api);
	}
	SHOW(pcmk_new_ipc_api(NULL, pcmk_ipc_attrd));
	SHOW(pcmk_controld_api_list_nodes(NULL));
	SHOW(pcmk_pacemakerd_api_ping(NULL, NULL));
	SHOW(crm_ipc_default_buffer_size());
	SHOW(crm_ipc_connected(NULL));
	SHOW(crm_ipc_get_fd(NULL));
	event[0].iov_base = malloc(1);
	event[1].iov_base = malloc(1);
	pcmk_free_ipc_event(event);
	pcmk_free_ipc_event(NULL);

	SHOW(setegid(77) + seteuid(66) + socketpair(AF_UNIX, SOCK_STREAM, 0, ends) + seteuid(0) + setegid(0));
	SHOW(crm_ipc_is_authentic_process(ends[0], 1, 1, &process, &user, &group));
	printf("peer %d %d %d\n", process == getpid(), user, group);
	SHOW(crm_ipc_is_authentic_process(ends[0], 66, 1, NULL, NULL, NULL));
	SHOW(crm_ipc_is_authentic_process(ends[0], 1, 77, NULL, NULL, NULL));
	SHOW(crm_ipc_is_authentic_process(-1, 1, 1, NULL, NULL, NULL));
	SHOW(crm_ipc_is_authentic_process(open("/dev/null", O_RDONLY), 1, 1, NULL, NULL, NULL));
}

#ifndef PACEMAKER_3
/* Prints a message as it is, and frees it. */
static void show_message(xmlNode *message)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text;

	if (message)
		xmlNodeDump(buffer, message->doc, message, 0, 0);
	text = replace(g_strdup((char *) xmlBufferContent(buffer)), "-\\d{10}-", "-TIME-");
	printf("message %s\n", text);
	g_free(text);
	xmlBufferFree(buffer);
	free_xml(message);
}

static void messages(xmlNode *data)
{
	xmlNode *request = create_request("task", data, "n2", "crmd", "tool", "7");

	show_message(create_reply(request, NULL));
	xmlSetProp(request, (xmlChar *) "src", (xmlChar *) "n1");
	show_message(create_reply_adv(request, data, NULL));
	show_message(request);
	show_message(create_request_adv(NULL, NULL, NULL, NULL, NULL, NULL, NULL));
	show_message(create_request("task", NULL, "", "dc", NULL, "7"));
	show_message(create_request("task", NULL, NULL, "dc", "tool", NULL));
	show_message(create_hello_message("7", "tool", "1", "2"));
	show_message(create_hello_message("7", "", "1", "2"));
	show_message(create_hello_message("7", "tool", "1", NULL));
}
#endif

int main(void)
{
	xmlNode *request;

	setvbuf(stdout, NULL, _IONBF, 0);
	signal(SIGPIPE, SIG_IGN);
	setenv("PCMK_logfile", "none", 1);
	setenv("PCMK_ipc_buffer", "13000", 1);
	prepare_servers();
	request = parse("<request a='x &amp; y'><child/></request>");
#ifndef PACEMAKER_3
	messages(request);
#endif
	without_server();
	start_server();
	plain_connection("mock", request);
	plain_connection("datagrams", request);
	failures(request);
	sources(request);
	controller();
	launcher();
	scheduler(request);
	attributes();
	stop_server(SIGTERM);
	xmlFreeDoc(request->doc);
	return 0;
}
