/*
 * A program for Pacemaker 3.0.4, in C and in C++. With WITH_PID, its callback is that of 3.0.0. With UPSTREAMS_CALL, it calls the
 * library as a program does that was built with upstream's headers.
 */
#include <crm/cluster.h>
#include <crm/common/mainloop.h>
#include <crm/common/xml.h>
#include <crm/common/xml_element.h>
#include <crm/crm.h>
#include <crm/lrmd.h>
#include <crm/pengine/rules.h>
#include <crm/stonith-ng.h>
#include <unistd.h>

#ifdef UPSTREAMS_CALL
#undef mainloop_child_add
#endif

#ifdef WITH_PID
static void on_exit_of_child(mainloop_child_t *child, pid_t pid, int core, int signo, int exitcode)
#else
static void on_exit_of_child(mainloop_child_t *child, int core, int signo, int exitcode)
#endif
{
	printf("%s: core %d, signal %d, status %d\n", mainloop_child_name(child), core, signo, exitcode);
	if (mainloop_child_userdata(child) != NULL)
		g_main_loop_quit((GMainLoop *) mainloop_child_userdata(child));
}

static void wait_for_child(void)
{
	GMainLoop *loop = g_main_loop_new(NULL, FALSE);
	pid_t pid = fork();

	if (pid == 0) {
		usleep(200000);
		_exit(7);
	}
	mainloop_child_add(getppid(), 0, "stranger", NULL, on_exit_of_child);
	mainloop_child_add(pid, 0, "child", loop, on_exit_of_child);
	g_main_loop_run(loop);
	g_main_loop_unref(loop);
}

/* It is noon in UTC, so the rule has begun only if its offset counts. */
static void evaluate_rule(void)
{
	xmlNode *rule = xmlNewDocNode(xmlNewDoc(BAD_CAST "1.0"), NULL, BAD_CAST PCMK_XE_RULE, NULL);
	xmlNode *date = xmlNewChild(rule, NULL, BAD_CAST PCMK_XE_DATE_EXPRESSION, NULL);
	pcmk_rule_input_t input;

	crm_xml_add(rule, PCMK_XA_ID, "rule");
	printf("copied %s\n", crm_copy_xml_element(rule, date, PCMK_XA_ID));
	crm_xml_add(date, PCMK_XA_OPERATION, PCMK_VALUE_GT);
	crm_xml_add(date, PCMK_XA_START, "2030-01-01 13:00:00+02:00");

	memset(&input, 0, sizeof(input));
	input.now = crm_time_new("2030-01-01 12:00:00Z");
	printf("rule: %s\n", pcmk_rc_name(pcmk_evaluate_rule(rule, &input, NULL)));
}

int main(void)
{
	svc_action_t *action = services_action_create_generic("/bin/true", NULL);
	stonith_t *fencer = stonith_api_new();
	const lrmd_event_data_t *event = lrmd_new_event("db", PCMK_ACTION_START, 0);

	wait_for_child();
	evaluate_rule();
	printf("unknown user: %d\n", services_action_user(action, "no such user"));
	printf("%s: schemas %d %d\n", lrmd_copy_event(event)->rsc_id, LRMD_SUPPORTS_SCHEMA_XFER("1.1"),
	       LRMD_SUPPORTS_SCHEMA_XFER("1.10"));
	/* Upstream's 3.0.4 has lost the sign of this error. */
	printf("internal agent: %d\n", abs(fencer->cmds->validate(fencer, 0, "id", "internal", "fence_none", NULL, 1, NULL, NULL)));
	printf("corrupt CIB: %d\n", pcmk_rc2exitc(pcmk_rc_cib_corrupt));
	printf("intervals: %d %d\n", pcmk_parse_interval_spec("soon", NULL), pcmk_parse_interval_spec("-5s", NULL));
	printf("null: %d %d\n", pcmk_copy_time(NULL) == NULL, pcmk_cluster_disconnect(NULL) == EINVAL);
	pcmk_common_cleanup();
	return 0;
}
