/* Shared parts of the programs: a connected client, and functions that print and await results and events. */
#include "t.h"

#include <errno.h>
#include <glib.h>
#include <libxml/tree.h>
#include <signal.h>
#include <stdbool.h>

#include <crm/common/results.h>
#include <crm/stonith-ng.h>

/* Internal functions and types, whose headers are not installed. */
typedef struct {
	int exit_status;
	int execution_status;
	char *exit_reason;
	char *action_stdout;
	char *action_stderr;
} result_t;

extern int stonith__exit_status(stonith_callback_data_t *data);
extern int stonith__execution_status(stonith_callback_data_t *data);
extern const char *stonith__exit_reason(stonith_callback_data_t *data);
extern int stonith__event_exit_status(stonith_event_t *event);
extern int stonith__event_execution_status(stonith_event_t *event);
extern const char *stonith__event_exit_reason(stonith_event_t *event);
extern char *stonith__event_description(stonith_event_t *event);

#ifdef PACEMAKER_3
#define T_STONITH_NOTIFY_DISCONNECT "st_notify_disconnect"
#define T_STONITH_NOTIFY_FENCE "st_notify_fence"
#define T_STONITH_NOTIFY_HISTORY "st_notify_history"
#endif

/* Calls whose result is in the reply. */
#define SYNC st_opt_sync_call

/* The number of results and events that no await() has counted yet. */
static int pending;

/* The reference writes to agents that could not be started. */
__attribute__((constructor)) static void ignore_closed_pipes(void)
{
	signal(SIGPIPE, SIG_IGN);
}

/* Calls a function of the table. */
#define CALL(st, function, ...) ((st)->cmds->function((st), ##__VA_ARGS__))

/* Returns text with line ends as \n, or (null). The result is valid until the next call but three. */
T_UNUSED static const char *quoted(const char *text)
{
	static char *kept[4];
	static int next;

	next = (next + 1) % 4;
	g_free(kept[next]);
	return kept[next] = text ? g_strescape(text, "\"") : g_strdup("(null)");
}

T_UNUSED static void show(const char *name, const char *value)
{
	if (value)
		printf(" %s=%s", name, quoted(value));
}

/* Prints a client's name without its process id. */
T_UNUSED static void show_client(const char *name)
{
	if (name)
		printf(" client=%.*s", (int) strcspn(name, "."), name);
}

/* Ids of operations and clients differ in each run, so that only their presence is shown. */
T_UNUSED static void on_event(stonith_t *st, stonith_event_t *event)
{
	pending++;
	printf("event %s state=%d result=%d", event->operation ? event->operation : "-", st->state, event->result);
	IN_2_1(printf(" exit=%d status=%d", stonith__event_exit_status(event), stonith__event_execution_status(event));)
	IN_2_1(show("reason", stonith__event_exit_reason(event));)
	show("target", event->target);
	show("action", event->action);
	show("executioner", event->executioner);
	show("device", event->device);
	show_client(event->client_origin);
	printf(" id=%d origin=%d", event->id != NULL, event->origin != NULL);
	IN_2_1(printf(" type=%d message=%d", event->type != NULL, event->message != NULL);)
	printf("\n");
	fflush(stdout);
}

T_UNUSED static void on_result(stonith_t *st, stonith_callback_data_t *data)
{
	pending++;
	printf("result of %d: %d state=%d", data->call_id, data->rc, st->state);
	IN_2_1(printf(" exit=%d status=%d", stonith__exit_status(data), stonith__execution_status(data));)
	IN_2_1(show("reason", stonith__exit_reason(data));)
	show("data", data->userdata);
	printf("\n");
	fflush(stdout);
}

/* Runs the main loop until this many results and events have arrived since the last call. */
T_UNUSED static void await(int count)
{
	while (pending < count)
		g_main_context_iteration(NULL, TRUE);
	pending -= count;
}

/* Runs the main loop for this time, to show that nothing more arrives. Await what must arrive: a busy machine delays it. */
T_UNUSED static void settle(int ms)
{
	long long until = t_now() + ms;

	while (t_now() < until)
		if (!g_main_context_iteration(NULL, FALSE))
			t_sleep(5);
	pending = 0;
}

/* Returns a client that is connected in the main loop. Removes the devices of earlier programs. */
T_UNUSED static stonith_t *connected(void)
{
	stonith_t *st = stonith_api_new();
	stonith_key_value_t *devices = NULL;

	NEED(CALL(st, connect, "program", NULL) == pcmk_ok ? CS_OK : CS_ERR_LIBRARY);
	CALL(st, query, SYNC, NULL, &devices, 5);
	for (stonith_key_value_t *each = devices; each; each = each->next)
		CALL(st, remove_device, SYNC, each->value);
	stonith_key_value_freeall(devices, 1, 1);
	st->call_id = 1;
	return st;
}

/* Returns a list of keys and values, which end with NULL. */
T_UNUSED static stonith_key_value_t *pairs(const char *key, ...)
{
	stonith_key_value_t *list = NULL;
	va_list rest;

	va_start(rest, key);
	for (; key; key = va_arg(rest, const char *))
		list = stonith_key_value_add(list, key, va_arg(rest, const char *));
	va_end(rest);
	return list;
}

/* Registers a device with the test's agent, which can fence t1 and t2, and a parameter. */
T_UNUSED static int with_device(stonith_t *st, const char *id, const char *name, const char *value)
{
	stonith_key_value_t *params = pairs("pcmk_host_list", "t1,t2", "pcmk_reboot_retries", "1", name, value, NULL);
	int rc = CALL(st, register_device, SYNC, id, "stonith-ng", "fence_test", params);

	stonith_key_value_freeall(params, 1, 1);
	return rc;
}

T_UNUSED static void show_values(const char *what, int rc, stonith_key_value_t *list)
{
	printf("%s: %d\n", what, rc);
	for (stonith_key_value_t *each = list; each; each = each->next)
		printf(" %s=%s\n", each->key ? each->key : "", each->value ? each->value : "(null)");
	fflush(stdout);
	stonith_key_value_freeall(list, 1, 1);
}
