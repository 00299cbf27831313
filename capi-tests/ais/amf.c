/*
 * libSaAmf on one node. The argument is the path of the resource agent. This process runs it in pacemaker's place, and also
 * registers as the component, so the command that the agent starts only waits.
 */
#include "ais.h"

#include <saAmf.h>
#include <sys/stat.h>

#define COMPONENT NAME("component")
#define CSI NAME("work")
#define KEY (&(SaAmfHealthcheckKeyT){ "pulse", 5 })
#define RESTART SA_AMF_COMPONENT_RESTART

enum { OCF_SUCCESS = 0, OCF_ERR_GENERIC = 1, OCF_NOT_RUNNING = 7, OCF_RUNNING_PROMOTED = 8 };

static const char *agent;
static SaAmfHandleT handle;
/* The callbacks so far: a digit for each HA state, and letters for the others. */
static char history[16];
static SaAmfProtectionGroupNotificationT change;

static void respond(SaInvocationT invocation, const SaNameT *component, char step)
{
	CHECK(is_name(component, "component") && strlen(history) < sizeof history - 1);
	history[strlen(history)] = step;
	OK(saAmfResponse(handle, invocation, SA_AIS_OK));
}

static int history_was(const char *expected)
{
	int is_equal = strcmp(history, expected) == 0;

	memset(history, 0, sizeof history);
	return is_equal;
}

static void on_healthcheck(SaInvocationT invocation, const SaNameT *component, SaAmfHealthcheckKeyT *key)
{
	CHECK(is_text(key->key, key->keyLen, "pulse"));
	/* one more may be on its way when the check is stopped */
	if (*history == 0)
		respond(invocation, component, 'h');
}

static void on_terminate(SaInvocationT invocation, const SaNameT *component)
{
	respond(invocation, component, 't');
	EQUAL(unlink("/run/component"), 0);
}

static void on_set(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, SaAmfCSIDescriptorT *csi)
{
	CHECK(is_name(&csi->csiName, "work") && csi->csiAttr.number == 2);
	EQUAL(strcmp((char *)csi->csiAttr.attr[1].attrName, "port"), 0);
	EQUAL(strcmp((char *)csi->csiAttr.attr[1].attrValue, "80"), 0);
	EQUAL(csi->csiFlags, state == SA_AMF_HA_STANDBY && *history == 0 ? SA_AMF_CSI_ADD_ONE : SA_AMF_CSI_TARGET_ONE);
	if (state == SA_AMF_HA_STANDBY)
		EQUAL(csi->csiStateDescriptor.standbyDescriptor.standbyRank, 1);
	if (state == SA_AMF_HA_ACTIVE)
		EQUAL(csi->csiStateDescriptor.activeDescriptor.transitionDescriptor, SA_AMF_CSI_NEW_ASSIGN);
	respond(invocation, component, '0' + state);
	EQUAL(saAmfCSIQuiescingComplete(handle, invocation, SA_AIS_OK),
	      state == SA_AMF_HA_QUIESCING ? SA_AIS_OK : SA_AIS_ERR_INVALID_PARAM);
}

static void on_remove(SaInvocationT invocation, const SaNameT *component, const SaNameT *csi, SaAmfCSIFlagsT flags)
{
	CHECK(is_name(csi, "work") && flags == SA_AMF_CSI_TARGET_ONE);
	respond(invocation, component, 'r');
}

static void on_group(const SaNameT *csi, SaAmfProtectionGroupNotificationBufferT *list, SaUint32T members,
		     SaAisErrorT error)
{
	OK(error);
	CHECK(is_name(csi, "work") && list->numberOfItems == 1 && members == 1);
	change = list->notification[0];
}

/* Runs an action of the agent while it dispatches, and returns the exit code. Registers during a start. */
static int run(const char *action)
{
	pid_t child = fork();
	int status;

	if (child == 0)
		_exit(execl(agent, agent, action, NULL));
	if (strcmp(action, "start") == 0)
		UNTIL(access("/run/component", F_OK) == 0 && saAmfComponentRegister(handle, COMPONENT, NULL) == SA_AIS_OK);
	UNTIL((OK(saAmfDispatch(handle, SA_DISPATCH_ALL)), waitpid(child, &status, WNOHANG) == child));
	OK(saAmfDispatch(handle, SA_DISPATCH_ALL));
	CHECK(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void restart(void)
{
	EQUAL(run("stop"), OCF_SUCCESS);
	CHECK(history_was("rt"));
	EQUAL(run("monitor"), OCF_NOT_RUNNING);
	EQUAL(run("start"), OCF_SUCCESS);
	CHECK(history_was("2"));
}

static void only_a_started_component_registers(void)
{
	struct stat record;
	SaNameT name;

	umask(0);
	FAILS(NOT_EXIST, saAmfComponentNameGet(handle, &name));
	setenv("SA_AMF_COMPONENT_NAME", "component", 1);
	OK(saAmfComponentNameGet(handle, &name));
	FAILS(INVALID_PARAM, saAmfComponentRegister(handle, &name, NULL));
	EQUAL(run("start"), OCF_SUCCESS);
	CHECK(history_was("2"));
	FAILS(EXIST, saAmfComponentRegister(handle, &name, NULL));
	CHECK(stat("/run/aisd-amf-amf", &record) == 0 && (record.st_mode & 0777) == 0644);
	FAILS(NOT_SUPPORTED, saAmfComponentRegister(handle, NAME("proxied"), &name));
}

static void promotion_and_demotion_change_the_ha_state(void)
{
	SaAmfProtectionGroupNotificationBufferT group = { 1, &change };
	SaAmfHAStateT state;

	OK(saAmfProtectionGroupTrack(handle, CSI, SA_TRACK_CURRENT | SA_TRACK_CHANGES, &group));
	CHECK(is_name(&change.member.compName, "component") && change.member.haState == SA_AMF_HA_STANDBY);
	EQUAL(run("promote"), OCF_SUCCESS);
	EQUAL(run("monitor"), OCF_RUNNING_PROMOTED);
	OK(saAmfHAStateGet(handle, COMPONENT, CSI, &state));
	EQUAL(state, SA_AMF_HA_ACTIVE);
	FAILS(NOT_EXIST, saAmfHAStateGet(handle, COMPONENT, NAME("other"), &state));
	OK(saAmfProtectionGroupTrackStop(handle, CSI));
	EQUAL(run("demote"), OCF_SUCCESS);
	CHECK(history_was("142"));
	CHECK(change.change == SA_AMF_PROTECTION_GROUP_STATE_CHANGE && change.member.haState == SA_AMF_HA_ACTIVE);
}

static void an_error_report_fails_the_monitor_until_it_is_cleared(void)
{
	FAILS(NOT_EXIST, saAmfComponentErrorReport(handle, NAME("other"), 0, RESTART, 0));
	OK(saAmfComponentErrorReport(handle, COMPONENT, 0, RESTART, 0));
	EQUAL(run("monitor"), OCF_ERR_GENERIC);
	OK(saAmfComponentErrorClear(handle, COMPONENT, 0));
	EQUAL(run("monitor"), OCF_SUCCESS);
}

static void a_bad_health_check_fails_the_monitor(void)
{
	OK(saAmfHealthcheckStart(handle, COMPONENT, KEY, SA_AMF_HEALTHCHECK_AMF_INVOKED, RESTART));
	OK(saAmfDispatch(handle, SA_DISPATCH_ONE));
	OK(saAmfHealthcheckStop(handle, COMPONENT, KEY));
	OK(saAmfDispatch(handle, SA_DISPATCH_ALL));
	CHECK(history_was("h"));
	FAILS(NOT_EXIST, saAmfHealthcheckConfirm(handle, COMPONENT, KEY, SA_AIS_OK));
	OK(saAmfHealthcheckStart(handle, COMPONENT, KEY, SA_AMF_HEALTHCHECK_COMPONENT_INVOKED, RESTART));
	OK(saAmfHealthcheckConfirm(handle, COMPONENT, KEY, SA_AIS_OK));
	EQUAL(run("monitor"), OCF_SUCCESS);
	OK(saAmfHealthcheckConfirm(handle, COMPONENT, KEY, SA_AIS_ERR_FAILED_OPERATION));
	EQUAL(run("monitor"), OCF_ERR_GENERIC);
}

static void do_nothing(void)
{
}

static void the_end_of_a_watched_process_fails_the_monitor(void)
{
	pid_t released = start_child(do_nothing), watched = start_child(do_nothing);

	OK(saAmfPmStart(handle, COMPONENT, released, 0, SA_AMF_PM_ALL_ERRORS, RESTART));
	OK(saAmfPmStart(handle, COMPONENT, watched, 0, SA_AMF_PM_ALL_ERRORS, RESTART));
	OK(saAmfPmStop(handle, COMPONENT, SA_AMF_PM_PROC, released, SA_AMF_PM_ALL_ERRORS));
	kill_child(released);
	EQUAL(run("monitor"), OCF_SUCCESS);
	kill_child(watched);
	EQUAL(run("monitor"), OCF_ERR_GENERIC);
}

int main(int argc, char **argv)
{
	SaAmfCallbacksT callbacks = { on_healthcheck, on_terminate, on_set, on_remove, on_group };

	agent = argv[1];
	putenv("OCF_RESKEY_command=touch /run/component; while [ -e /run/component ]; do sleep 0.05; done");
	putenv("OCF_RESKEY_component=component");
	putenv("OCF_RESKEY_csi=work");
	putenv("OCF_RESKEY_attributes=mode=fast port=80");
	putenv("OCF_RESKEY_quiescing=true");
	putenv("OCF_RESKEY_healthcheck_period=20");
	putenv("OCF_RESKEY_healthcheck_timeout=60000");
	putenv("OCF_RESKEY_CRM_meta_timeout=60000");
	OK(saAmfInitialize(&handle, &callbacks, &(SaVersionT){ 'B', 1, 1 }));
	only_a_started_component_registers();
	promotion_and_demotion_change_the_ha_state();
	an_error_report_fails_the_monitor_until_it_is_cleared();
	a_bad_health_check_fails_the_monitor();
	restart();
	the_end_of_a_watched_process_fails_the_monitor();
	OK(saAmfComponentUnregister(handle, COMPONENT, NULL));
	FAILS(NOT_EXIST, saAmfComponentUnregister(handle, COMPONENT, NULL));
	EQUAL(run("stop"), OCF_SUCCESS);
	OK(saAmfFinalize(handle));
	return T_END();
}
