/* Actions of agents, as the fencer runs them. */
/* T_ONLY_2_1 */
#include "common.h"

typedef struct action action_t;

extern action_t *stonith__action_create(const char *agent, const char *action, const char *target, uint32_t nodeid,
                                        int timeout, GHashTable *params, GHashTable *port_map, const char *host_arg);
extern void stonith__destroy_action(action_t *action);
extern result_t *stonith__action_result(action_t *action);
extern int stonith__execute_async(action_t *action, void *data, void (*done)(int, const result_t *, void *),
                                  void (*forked)(int, void *));

static void on_fork(int pid, void *data)
{
	printf("  process of %s\n", (char *) data);
}

static void on_end(int pid, const result_t *result, void *data)
{
	pending++;
	printf("  %s: exit=%d status=%d", (char *) data, result->exit_status, result->execution_status);
	show("reason", result->exit_reason);
	show("stdout", result->action_stdout);
	show("stderr", result->action_stderr);
	printf("\n");
	fflush(stdout);
}

static GHashTable *table(const char *key, ...)
{
	GHashTable *table = g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
	va_list rest;

	va_start(rest, key);
	for (; key; key = va_arg(rest, const char *))
		g_hash_table_insert(table, strdup(key), strdup(va_arg(rest, const char *)));
	va_end(rest);
	return table;
}

static GHashTable *ports;

/* Frees the parameters. */
static void run(const char *agent, const char *action, const char *target, uint32_t nodeid, const char *host_arg,
                GHashTable *params)
{
	/* only the slow agent may run into its timeout, however busy the machine is */
	int timeout = params && !g_strcmp0(g_hash_table_lookup(params, "mode"), "slow") ? 3 : 30;
	action_t *made = stonith__action_create(agent, action, target, nodeid, timeout, params, ports, host_arg);
	result_t *result = stonith__action_result(made);

	printf("%s %s %s\n", agent, action, target ? target : "-");
	printf("  before: exit=%d status=%d\n", result->exit_status, result->execution_status);
	int rc = stonith__execute_async(made, (void *) action, on_end, on_fork);

	printf("  begun: %d\n", rc);
	if (rc == 0)
		await(1);
	else
		stonith__destroy_action(made);
	if (params)
		g_hash_table_destroy(params);
}

int main(void)
{
	ports = table("t2", "7", NULL);
	run("fence_test", "off", "t1", 0, NULL, table("mode", "print", NULL));
	run("fence_test", "off", "t2", 5, NULL, table("mode", "print", "pcmk_off_action", "stop", NULL));
	run("fence_test", "off", "t2", 0, "plug", table("mode", "print", "nodename", "own", NULL));
	run("fence_test", "on", "t2", 0, "plug", table("mode", "print", "pcmk_host_argument", "host", NULL));
	run("fence_test", "on", "t2", 0, "plug", table("mode", "print", "pcmk_host_argument", "none", NULL));
	run("fence_test", "reboot", "t2", 0, "plug", table("mode", "print", "plug", "9", "ACTION", "x", NULL));
	run("fence_test", "monitor", NULL, 5, NULL, table("mode", "print", "provides", "x", "stonith-timeout", "5", NULL));
	run("fence_legacy", "off", "t1", 0, NULL, table("plugin", "null", "hostlist", "t1", NULL));
	run("fence_test", "off", "t1", 0, NULL, table("mode", "fail", "pcmk_off_retries", "1", NULL));
	run("fence_test", "off", "t1", 0, NULL, table("mode", "once", NULL));
	run("fence_test", "off", "t1", 0, NULL, table("mode", "slow", NULL));
	run("fence_test", "list", NULL, 0, NULL, NULL);
	run("fence_plain", "off", "t1", 0, NULL, NULL);
	run("fence_none", "off", "t1", 0, NULL, NULL);
	run("/somewhere/fence_test", "list", NULL, 0, NULL, NULL);
	IS(stonith__action_result(NULL) == NULL);
	NUM(stonith__execute_async(NULL, NULL, on_end, NULL));
	stonith__destroy_action(NULL);
	stonith__destroy_action(stonith__action_create("fence_test", "off", NULL, 0, 1, NULL, NULL, NULL));
	g_hash_table_destroy(ports);
	return T_END();
}
