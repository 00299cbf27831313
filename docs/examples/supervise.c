/* Keeps an OCF agent's service running through this node's executor: monitors it every second, and restarts it after a
 * failure. Outlives a restart of the executor, and stops the service at SIGINT or SIGTERM.
 * Usage: supervise PROVIDER AGENT [NAME=VALUE]... */
#include <crm/crm.h>
#include <crm/lrmd.h>
#include <glib-unix.h>
#include <stdio.h>
#include <string.h>

#define RESOURCE "supervise-example"
#define INTERVAL_MS 1000
#define TIMEOUT_MS 20000
#define RETRY_MS 500

static char **arguments;
static GMainLoop *loop;
static lrmd_t *executor;
static guint retry_timer;
static bool is_ending;
static int status;

static void give_up(void)
{
    fputs("The service may still be running.\n", stderr);
    status = 1;
    g_main_loop_quit(loop);
}

/* Requests an operation. Its result arrives in on_event(). */
static void request(const char *action, guint interval_ms)
{
    lrmd_key_value_t *parameters = NULL;
    for (char **argument = arguments + 3; *argument != NULL; argument++) {
        char **pair = g_strsplit(*argument, "=", 2);
        parameters = lrmd_key_value_add(parameters, pair[0], pair[1]);
        g_strfreev(pair);
    }

    /* exec() frees the list. A recurring monitor reports only its first result, and changes. */
    int options = lrmd_opt_notify_orig_only | (interval_ms > 0 ? lrmd_opt_notify_changes_only : 0);
    int call = executor->cmds->exec(executor, RESOURCE, action, NULL, interval_ms, TIMEOUT_MS, 0, options, parameters);

    /* A lost connection has its own event, after which the program starts over. */
    if (call < 0 && (is_ending || executor->cmds->is_connected(executor))) {
        fprintf(stderr, "Cannot request %s: %s\n", action, pcmk_strerror(call));
        give_up();
    }
}

static void stop(void)
{
    executor->cmds->cancel(executor, RESOURCE, "monitor", INTERVAL_MS);
    request("stop", 0);
}

/* Chooses the next operation. */
static void on_result(const lrmd_event_data_t *event)
{
    bool is_ok = event->op_status == PCMK_EXEC_DONE && event->rc == PCMK_OCF_OK;
    bool is_probe = strcmp(event->op_type, "monitor") == 0 && event->interval_ms == 0;
    printf("%s: exit code %d\n", is_probe ? "probe" : event->op_type, event->rc);

    if (strcmp(event->op_type, "stop") == 0) {
        if (!is_ok) {
            give_up();
        } else if (is_ending) {
            g_main_loop_quit(loop);
        } else {
            request("start", 0);
        }
    } else if (is_ending) {
        /* The last stop is already waiting. */
    } else if (is_ok) {
        if (event->interval_ms == 0) {
            request("monitor", INTERVAL_MS);
        }
    } else if (is_probe && event->rc == PCMK_OCF_NOT_RUNNING) {
        request("start", 0);
    } else {
        /* A stop cleans up after any failure. A service that cannot start is not tried again. */
        if (strcmp(event->op_type, "start") == 0) {
            is_ending = true;
            status = 1;
        }
        stop();
    }
}

/* A new executor knows neither the resource nor its monitor, and the service may or may not have survived. */
static gboolean start_over(gpointer unused)
{
    int result = executor->cmds->connect(executor, "supervise", NULL);
    if (result == pcmk_ok) {
        result = executor->cmds->register_rsc(executor, RESOURCE, "ocf", arguments[1], arguments[2],
                                              lrmd_opt_drop_recurring);
    }
    if (result != pcmk_ok) {
        fprintf(stderr, "Cannot register the resource with the executor: %s\n", pcmk_strerror(result));
        executor->cmds->disconnect(executor);
        return G_SOURCE_CONTINUE;
    }

    retry_timer = 0;
    request("monitor", 0);
    return G_SOURCE_REMOVE;
}

static void on_event(lrmd_event_data_t *event)
{
    if (event->type == lrmd_event_exec_complete) {
        if (strcmp(event->rsc_id, RESOURCE) == 0 && event->op_status != PCMK_EXEC_CANCELLED) {
            on_result(event);
        }
    } else if (event->type == lrmd_event_disconnect && is_ending) {
        give_up();
    } else if (event->type == lrmd_event_disconnect && retry_timer == 0) {
        retry_timer = g_timeout_add(RETRY_MS, start_over, NULL);
    }
}

static gboolean on_signal(gpointer unused)
{
    is_ending = true;
    stop();
    return G_SOURCE_REMOVE;
}

int main(int argc, char **argv)
{
    bool is_usable = argc >= 3;
    for (int at = 3; at < argc; at++) {
        is_usable = is_usable && strchr(argv[at], '=') != NULL;
    }
    if (!is_usable) {
        fputs("Usage: supervise PROVIDER AGENT [NAME=VALUE]...\n", stderr);
        return 2;
    }
    arguments = argv;
    setlinebuf(stdout);

    executor = lrmd_api_new();
    executor->cmds->set_callback(executor, on_event);
    retry_timer = g_timeout_add(RETRY_MS, start_over, NULL);
    g_unix_signal_add(SIGINT, on_signal, NULL);
    g_unix_signal_add(SIGTERM, on_signal, NULL);

    loop = g_main_loop_new(NULL, FALSE);
    g_main_loop_run(loop);

    /* Disconnecting is an event, too. */
    executor->cmds->set_callback(executor, NULL);
    executor->cmds->unregister_rsc(executor, RESOURCE, lrmd_opt_none);
    lrmd_api_delete(executor);
    g_main_loop_unref(loop);
    return status;
}
