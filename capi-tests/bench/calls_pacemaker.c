/*
 * Times the calls of Pacemaker's libraries that wait for a daemon. With a CIB, whose resources are named rsc0, rsc1 and so on,
 * these are libcib's. Without one, they are the connections and the calls of liblrmd and libstonithd.
 *
 *   calls_pacemaker SECONDS [CIB_FILE RESOURCES]
 */
#include <crm/cib.h>
#include <crm/lrmd.h>
#include <crm/stonith-ng.h>

#include "calls.h"

static long event_count;

static void count_change(const char *event, xmlNode *message)
{
	event_count++;
}

static void count_result(lrmd_event_data_t *event)
{
	event_count += event->type == lrmd_event_exec_complete;
}

/* Runs the main loop until there is one more event. */
static void await_event(void)
{
	for (long before = event_count; event_count == before;)
		g_main_context_iteration(NULL, TRUE);
}

static void time_cib(const char *file)
{
	const int here = cib_sync_call | cib_scope_local;
	xmlNode *content = filename2xml(file), *found;
	xmlNode *resource = string2xml("<primitive id='rsc0'/>"), *state = string2xml("<node_state id='0'/>");
	cib_t *cib = cib_new();
	char xpath[80], *value;
	int serial = 0;

	NEED(cib->cmds->signon(cib, "bench", cib_command) == pcmk_ok);
	/* makes this node the primary, as its controller would */
	NEED(cib->cmds->set_primary(cib, here) == pcmk_ok);
	/* a manager takes only a CIB that is newer than its own */
	crm_xml_add_int(content, "admin_epoch", input_size);
	NEED(cib->cmds->replace(cib, NULL, content, cib_sync_call) == pcmk_ok);
	snprintf(xpath, sizeof xpath, "//primitive[@id='rsc%ld']", input_size - 1);

	WAITS("CIB: `query`", , NEED(cib->cmds->query(cib, NULL, &found, here) == pcmk_ok), free_xml(found));
	WAITS("CIB: `query` by XPath", , NEED(cib->cmds->query(cib, xpath, &found, here | cib_xpath) == pcmk_ok), free_xml(found));
	WAITS("CIB: `read_attr_delegate`", value = NULL,
	      NEED(read_attr_delegate(cib, "crm_config", NULL, NULL, NULL, NULL, "stonith-enabled", &value, FALSE, NULL) == pcmk_ok),
	      free(value));
	WAITS("CIB: `modify` a resource", crm_xml_add_int(resource, "description", serial++),
	      NEED(cib->cmds->modify(cib, "resources", resource, cib_sync_call) == pcmk_ok), );
	WAITS("CIB: `modify` the status", crm_xml_add_int(state, "serial", serial++),
	      NEED(cib->cmds->modify(cib, "status", state, cib_sync_call) == pcmk_ok), );
	NEED(cib->cmds->add_notify_callback(cib, "cib_diff_notify", count_change) == pcmk_ok);
	WAITS("CIB: a change until its notification", crm_xml_add_int(state, "serial", serial++),
	      NEED(cib->cmds->modify(cib, "status", state, cib_discard_reply) >= 0); await_event(), );
	cib->cmds->signoff(cib);
	cib_delete(cib);
}

static void time_signon(void)
{
	cib_t *cib = cib_new();

	WAITS("CIB: `signon`", , NEED(cib->cmds->signon(cib, "bench", cib_command) == pcmk_ok), cib->cmds->signoff(cib));
	cib_delete(cib);
}

static void time_executor(void)
{
	lrmd_t *lrmd = lrmd_api_new();
	lrmd_rsc_info_t *info;

	WAITS("executor: `connect`", , NEED(lrmd->cmds->connect(lrmd, "bench", NULL) == pcmk_ok), lrmd->cmds->disconnect(lrmd));
	NEED(lrmd->cmds->connect(lrmd, "bench", NULL) == pcmk_ok);
	lrmd->cmds->set_callback(lrmd, count_result);
	NEED(lrmd->cmds->register_rsc(lrmd, "r", "ocf", "bench", "Agent", lrmd_opt_none) == pcmk_ok);
	WAITS("executor: `get_rsc_info`", , NEED(info = lrmd->cmds->get_rsc_info(lrmd, "r", lrmd_opt_none)), lrmd_free_rsc_info(info));
	WAITS("executor: `exec` until its result", ,
	      NEED(lrmd->cmds->exec(lrmd, "r", "monitor", NULL, 0, 20000, 0, lrmd_opt_none, NULL) > 0); await_event(), );
	lrmd->cmds->disconnect(lrmd);
	lrmd_api_delete(lrmd);
}

static void time_fencer(void)
{
	stonith_key_value_t *parameters = stonith_key_value_add(NULL, "pcmk_host_list", "node0"), *devices;
	stonith_t *st = stonith_api_new();
	stonith_history_t *history;

	WAITS("fencer: `connect`", , NEED(st->cmds->connect(st, "bench", NULL) == pcmk_ok), st->cmds->disconnect(st));
	NEED(st->cmds->connect(st, "bench", NULL) == pcmk_ok);
	NEED(st->cmds->register_device(st, st_opt_sync_call, "d", "stonith-ng", "fence_bench", parameters) == pcmk_ok);
	WAITS("fencer: `query`", devices = NULL, NEED(st->cmds->query(st, st_opt_sync_call, "node0", &devices, 20) == 1),
	      stonith_key_value_freeall(devices, 1, 1));
	WAITS("fencer: `history`", history = NULL, NEED(st->cmds->history(st, st_opt_sync_call, NULL, &history, 20) == pcmk_ok),
	      stonith_history_free(history));
	WAITS("fencer: `monitor`", , NEED(st->cmds->monitor(st, st_opt_sync_call, "d", 20) == pcmk_ok), );
	st->cmds->disconnect(st);
	stonith_api_delete(st);
	stonith_key_value_freeall(parameters, 1, 1);
}

int main(int argc, char **argv)
{
	NEED(argc == 2 || argc == 4);
	seconds_per_call = atof(argv[1]);
	crm_log_cli_init("bench");
	if (argc == 4) {
		input_size = atol(argv[3]);
		time_cib(argv[2]);
		return 0;
	}

	time_signon();
	time_executor();
	time_fencer();
	return 0;
}
