/* Starts, monitors and stops the OCF agent ocf:pacemaker:Dummy through this node's executor. The resource is not in
 * the CIB, so the cluster does not manage it. Usage: run-agent */
#include <crm/crm.h>
#include <crm/lrmd.h>
#include <stdio.h>
#include <string.h>

#define RESOURCE "run-agent-example"
#define TIMEOUT_MS 20000

static GMainLoop *loop;
static int exit_code;

/* A client also gets events about the resources of other clients. */
static void on_event(lrmd_event_data_t *event)
{
    if (event->type == lrmd_event_exec_complete && strcmp(event->rsc_id, RESOURCE) == 0) {
        exit_code = event->rc;
        g_main_loop_quit(loop);
    } else if (event->type == lrmd_event_disconnect) {
        exit_code = PCMK_OCF_UNKNOWN_ERROR;
        g_main_loop_quit(loop);
    }
}

/* Runs one operation, and returns whether it succeeded. */
static bool run(lrmd_t *executor, const char *action)
{
    /* The agent sees this as OCF_RESKEY_state. exec() frees the list. */
    lrmd_key_value_t *parameters = lrmd_key_value_add(NULL, "state", "/run/" RESOURCE ".state");

    /* The interval 0 runs it once. The option keeps the result from the cluster's controller. */
    int call = executor->cmds->exec(executor, RESOURCE, action, NULL, 0, TIMEOUT_MS, 0, lrmd_opt_notify_orig_only,
                                    parameters);
    if (call < 0) {
        fprintf(stderr, "Cannot request %s: %s\n", action, pcmk_strerror(call));
        return false;
    }

    g_main_loop_run(loop);
    printf("%s: exit code %d\n", action, exit_code);
    return exit_code == PCMK_OCF_OK;
}

int main(void)
{
    loop = g_main_loop_new(NULL, FALSE);
    lrmd_t *executor = lrmd_api_new();
    executor->cmds->set_callback(executor, on_event);

    /* With NULL instead of a pointer for its descriptor, the connection uses GLib's main loop. */
    int result = executor->cmds->connect(executor, "run-agent", NULL);
    if (result == pcmk_ok) {
        result = executor->cmds->register_rsc(executor, RESOURCE, "ocf", "pacemaker", "Dummy", lrmd_opt_none);
    }
    if (result != pcmk_ok) {
        fprintf(stderr, "Cannot register the resource with the executor: %s\n", pcmk_strerror(result));
        return 1;
    }

    /* Even a failed start needs a stop, which cleans up. */
    bool has_run = run(executor, "start") && run(executor, "monitor");
    bool has_stopped = run(executor, "stop");

    executor->cmds->unregister_rsc(executor, RESOURCE, lrmd_opt_none);
    lrmd_api_delete(executor);
    g_main_loop_unref(loop);
    return has_run && has_stopped ? 0 : 1;
}
