/*
 * Treats a real pacemakerd as sbd does: starts it with a ping, watches it, and frees the connection in the callback when all
 * daemons have stopped. In between, makes requests to the other daemons. Needs a virtual host.
 */
#include "runtime.h"

#include <crm/common/ipc_controld.h>
#include <crm/common/ipc_pacemakerd.h>
#include <crm/common/ipc_schedulerd.h>
#ifndef PACEMAKER_3
#include <crm/common/ipc_attrd_internal.h>
#endif

static pcmk_ipc_api_t *launcher;
static int state = pcmk_pacemakerd_state_invalid;
static const char *name = "onlooker";

/* Returns a number from the kernel's description of this process. */
static long status_of(const char *field)
{
	char *text;
	long number;

	g_file_get_contents("/proc/self/status", &text, NULL, NULL);
	number = atol(strstr(text, field) + strlen(field));
	g_free(text);
	return number;
}

static void on_launcher(pcmk_ipc_api_t *api, enum pcmk_ipc_event event, crm_exit_t status, void *details, void *data)
{
	pcmk_pacemakerd_api_reply_t *reply = details;

	if (event == pcmk_ipc_event_disconnect)
		printf("disconnected in the state %s\n", pcmk_pacemakerd_api_daemon_state_enum2text(state));
	else if (reply->reply_type == pcmk_pacemakerd_reply_shutdown)
		printf("stopping: %d\n", reply->data.shutdown.status);
	else if (reply->data.ping.status == pcmk_rc_ok)
		state = reply->data.ping.state;
	if (state == pcmk_pacemakerd_state_shutdown_complete && launcher != NULL) {
		launcher = NULL;
		pcmk_free_ipc_api(api);
		puts("freed in the callback");
	}
}

static gboolean ping(gpointer data)
{
	if (launcher != NULL && pcmk_connect_ipc(launcher, pcmk_ipc_dispatch_main) == pcmk_rc_ok)
		pcmk_pacemakerd_api_ping(launcher, name);
	return TRUE;
}

static int answers;
static bool is_idle;

static void on_controller(pcmk_ipc_api_t *api, enum pcmk_ipc_event event, crm_exit_t status, void *details, void *data)
{
	pcmk_controld_api_reply_t *reply = details;

	if (event != pcmk_ipc_event_reply)
		return;
	if (reply->reply_type == pcmk_controld_reply_ping) {
		is_idle = strcmp(reply->data.ping.fsa_state, "S_IDLE") == 0;
		return;
	}
	printf("controller: status %d, kind %d\n", status, reply->reply_type);
	if (reply->reply_type == pcmk_controld_reply_info)
		printf("node %d is %s\n", reply->data.node_info.id, reply->data.node_info.uname);
	answers++;
}

static void ask_controller(void)
{
	pcmk_ipc_api_t *api;

	pcmk_new_ipc_api(&api, pcmk_ipc_controld);
	pcmk_register_ipc_callback(api, on_controller, NULL);
	while (!is_idle) {
		if (pcmk_connect_ipc(api, pcmk_ipc_dispatch_main) == pcmk_rc_ok)
			pcmk_controld_api_ping(api, "n1");
		usleep(100000);
		settle();
	}
	pcmk_controld_api_node_info(api, 0);
	pcmk_controld_api_list_nodes(api);
	pcmk_controld_api_refresh(api, "n1", NULL, "r", NULL, "ocf", "pacemaker", "Dummy", false);
	RUN_UNTIL(answers == 3);
	pcmk_free_ipc_api(api);
}

#ifndef PACEMAKER_3
static void on_other(pcmk_ipc_api_t *api, enum pcmk_ipc_event event, crm_exit_t status, void *details, void *is_scheduler)
{
	if (event != pcmk_ipc_event_reply || status != CRM_EX_OK)
		return;
	if (is_scheduler)
		printf("scheduler: %s\n", ((pcmk_schedulerd_api_reply_t *) details)->data.graph.tgraph->name);
	else
		printf("attribute: %s\n", ((pcmk__attrd_query_pair_t *) ((pcmk__attrd_api_reply_t *) details)->data.pairs->data)->value);
	answers++;
}

static void ask_others(void)
{
	const char *text = "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration><crm_config/>"
	                   "<nodes/><resources/><constraints/></configuration><status/></cib>";
	xmlDoc *cib = xmlReadDoc((xmlChar *) text, NULL, NULL, 0);
	pcmk_ipc_api_t *api;
	char *reference;

	pcmk_new_ipc_api(&api, pcmk_ipc_attrd);
	pcmk_register_ipc_callback(api, on_other, NULL);
	SHOW(pcmk__attrd_api_update(api, "n1", "colour", "green", NULL, NULL, NULL, 8));
	while (answers == 3 && usleep(10000) == 0)
		pcmk__attrd_api_query(api, "n1", "colour", 0);
	pcmk_free_ipc_api(api);
	pcmk_new_ipc_api(&api, pcmk_ipc_schedulerd);
	pcmk_register_ipc_callback(api, on_other, api);
	SHOW(pcmk_connect_ipc(api, pcmk_ipc_dispatch_main));
	SHOW(pcmk_schedulerd_api_graph(api, xmlDocGetRootElement(cib), &reference));
	RUN_UNTIL(answers == 5);
	pcmk_free_ipc_api(api);
	free(reference);
	xmlFreeDoc(cib);
}
#endif

static void on_signal(int signal)
{
}

int main(void)
{
	mainloop_timer_t *timer;
	long size, turns = 0, expiries = 0;

	setvbuf(stdout, NULL, _IONBF, 0);
	qb_log_init("sbd", LOG_DAEMON, LOG_WARNING);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	/* sbd locks all memory, so what counts is the address space, whether it is touched or not. */
	size = status_of("VmSize:");
	crm_system_name = strdup("sbd:pcmk");
	set_crm_log_level(LOG_CRIT);
	mainloop_add_signal(SIGINT, on_signal);
	pcmk_new_ipc_api(&launcher, pcmk_ipc_pacemakerd);
	pcmk_register_ipc_callback(launcher, on_launcher, NULL);
	timer = mainloop_timer_add("ping", 50, true, ping, NULL);
	mainloop_timer_start(timer);
	RUN_UNTIL(state == pcmk_pacemakerd_state_wait_for_ping);
	/* The loop sleeps between pings: each one takes a turn for the timer, one for the answer, and perhaps one for a wake-up. */
	for (gint64 start = g_get_monotonic_time(); expiries < 10; turns++) {
		g_main_context_iteration(NULL, TRUE);
		expiries = (g_get_monotonic_time() - start) / 50000;
	}
	printf("spins: %d\n", turns > 5 * expiries);
	printf("for others: %s\n", pcmk_pacemakerd_api_daemon_state_enum2text(state));
	name = crm_system_name;
	RUN_UNTIL(state == pcmk_pacemakerd_state_running);
	printf("running, with %ld thread and less than 4 MB more: %d\n", status_of("Threads:"), status_of("VmSize:") - size < 4096);
	ask_controller();
#ifndef PACEMAKER_3
	ask_others();
#endif
	SHOW(pcmk_pacemakerd_api_shutdown(launcher, NULL));
	RUN_UNTIL(launcher == NULL);
	mainloop_timer_del(timer);
	return 0;
}
