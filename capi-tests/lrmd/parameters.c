/*
 * Parameters that are difficult to write in XML: invalid names, values with markup after a non-ASCII character (the reference does
 * not escape it), and values that are not UTF-8. Each request gets its reply, and later calls on the connection work.
 * With pacemaker 3.0 they do not. T_ONLY_2_1
 */
#include "common.h"

static void on_result(lrmd_event_data_t *event)
{
	pending_events++;
	printf("event %s rc=%d status=%d\n", lrmd_event_type2str(event->type), event->rc, event->op_status);
	fflush(stdout);
}

static void run(lrmd_t *lrmd, const char *what, const char *name, const char *value)
{
	int call = lrmd->cmds->exec(lrmd, "r", "code3", NULL, 0, 15000, 0, lrmd_opt_notify_orig_only, with(name, value));

	printf("%s: %s\n", what, call > 0 ? "begun" : pcmk_strerror(call));
	fflush(stdout);
	if (call > 0)
		await(1);
}

/* T_VARIANTS names markup bytes */
int main(int argc, char **argv)
{
	const char *variant = argc > 1 ? argv[1] : "names";
	lrmd_t *lrmd = connected();

	lrmd->cmds->set_callback(lrmd, on_result);
	registered(lrmd, "r");
	if (strcmp(variant, "names") == 0) {
		run(lrmd, "two words", "two words", "value");
		run(lrmd, "semicolon", "a;b", "value");
		run(lrmd, "quotation mark", "\"", "value");
		run(lrmd, "digit", "1st", "value");
		run(lrmd, "markup", "<", "value");
		run(lrmd, "equals sign", "a=b", "value");
	} else if (strcmp(variant, "markup") == 0) {
		run(lrmd, "quotation marks", "text", "gr\303\266\303\237e \"a\" fehlt");
		run(lrmd, "tag and ampersand", "text", "gr\303\266\303\237e & <b>");
	} else {
		run(lrmd, "Latin-1", "text", "gr\366\337e");
	}
	unregistered(lrmd, "r");
	lrmd_api_delete(lrmd);
	return T_END();
}
