/*
 * Runs agents that fail with random texts as parameter, output and exit reason. Prints the received texts in hexadecimal.
 *
 *   texts FOLDER COUNT
 *
 * FOLDER/param-N is the parameter of action N. The agent writes the parameter that it received to /run/state/got-N.
 */
#include "lrmd/events.h"

static char *read_file(const char *folder, const char *name, int number)
{
	char path[200];
	char *text = NULL;

	snprintf(path, sizeof(path), "%s/%s-%d", folder, name, number);
	return g_file_get_contents(path, &text, NULL, NULL) ? text : NULL;
}

static void show_bytes(const char *name, const char *text)
{
	printf(" %s=", name);
	for (const char *at = text ? text : ""; *at; at++)
		printf("%02x", (unsigned char) *at);
}

static void on_result(lrmd_event_data_t *event)
{
	if (event->type != lrmd_event_exec_complete)
		return;
	pending_events++;
	printf("rc=%d status=%d", event->rc, event->op_status);
	show_bytes("reason", event->exit_reason);
}

int main(int argc, char **argv)
{
	lrmd_t *lrmd = lrmd_api_new();

	lrmd->cmds->set_callback(lrmd, on_result);
	if (lrmd->cmds->connect(lrmd, "texts", NULL) != 0 ||
	    lrmd->cmds->register_rsc(lrmd, "r", "ocf", "test", "Texts", 0) != 0)
		return 1;
	for (int number = 0; number < atoi(argv[2]); number++) {
		char digits[12];
		char *text = read_file(argv[1], "param", number);
		lrmd_key_value_t *params = with("text", text);

		snprintf(digits, sizeof(digits), "%d", number);
		params = lrmd_key_value_add(params, "number", digits);
		if (lrmd->cmds->exec(lrmd, "r", "start", NULL, 0, 20000, 0, lrmd_opt_notify_orig_only, params) <= 0)
			return 1;
		await(1);
		g_free(text);
		text = read_file("/run/state", "got", number);
		show_bytes("got", text);
		printf("\n");
		g_free(text);
	}
	lrmd_api_delete(lrmd);
	return argc != 3;
}
