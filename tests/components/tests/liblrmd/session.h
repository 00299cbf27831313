/* Shared parts of the programs. They print no times, addresses or process ids, so that two runs print the same. */
#include "lrmd/events.h"

#include <unistd.h>

/* Internal functions and types, whose headers aren't installed. */
typedef struct {
	char *id;
	char *path;
	char *tstamp_format;
	char *recipient;
	char **select_attribute_name;
	GHashTable *envvars;
	int timeout;
	uint32_t flags;
} alert_t;

extern int lrmd__validate_remote_settings(lrmd_t *lrmd, GHashTable *options);
extern int lrmd_send_attribute_alert(lrmd_t *lrmd, GList *alerts, const char *node, uint32_t nodeid, const char *name,
				     const char *value);
extern int lrmd_send_node_alert(lrmd_t *lrmd, GList *alerts, const char *node, uint32_t nodeid, const char *state);
extern int lrmd_send_fencing_alert(lrmd_t *lrmd, GList *alerts, const char *target, const char *task, const char *desc,
				   int rc);
extern int lrmd_send_resource_alert(lrmd_t *lrmd, GList *alerts, const char *node, lrmd_event_data_t *op);

/* Whether events are not printed. */
static bool quiet;
/* Whether an action was cancelled. */
static bool cancelled;

static void on_event(lrmd_event_data_t *event)
{
	pending_events++;
	cancelled = cancelled || event->op_status == PCMK_EXEC_CANCELLED;
	if (!quiet) {
		printf("call=%d ", event->call_id);
		show_event(event);
	}
}

/* Runs an action once and waits for its result. */
static void once(lrmd_t *lrmd, const char *rsc, const char *action, int timeout)
{
	int call = lrmd->cmds->exec(lrmd, rsc, action, action, 0, timeout, 0, lrmd_opt_notify_orig_only,
				    with("p", action));

	printf("exec %s %s: %d\n", rsc, action, call);
	if (call > 0)
		await(1);
}

/* Waits until an agent writes its name to the "begun" pipe. The agent then waits for open_gate(). */
static void begun(void)
{
	char name[64] = "";
	FILE *pipe = fopen("/run/state/begun", "r");

	if (pipe == NULL || fgets(name, sizeof(name), pipe) == NULL)
		abort();
	fclose(pipe);
	printf("begun: %s", name);
}

static void open_gate(void)
{
	FILE *pipe = fopen("/run/state/gate", "w");

	if (pipe == NULL)
		abort();
	fputs("through\n", pipe);
	fclose(pipe);
}
