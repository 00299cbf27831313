/* Functions that convert codes and describe events; they do not need the fencer. */
/* T_ONLY_2_1 */
#include "common.h"

extern int stonith__legacy2status(int rc);
extern int stonith__result2rc(const result_t *result);
extern GList *stonith__parse_targets(const char *text);
extern gboolean stonith__watchdog_fencing_enabled_for_node(const char *node);
extern const char *i_hate_pils(int rc);

static void targets(const char *text)
{
	GList *list = stonith__parse_targets(text);

	printf("targets in %s:", quoted(text));
	for (GList *each = list; each; each = each->next)
		printf(" [%s]", (char *) each->data);
	printf("\n");
	g_list_free_full(list, free);
}

static void describe(stonith_event_t event, result_t result)
{
	event.opaque = &result;
	char *text = stonith__event_description(&event);

	puts(text);
	free(text);
}

int main(void)
{
	static char *const errors[] = {
		NULL, "", "Timed Out", "a timeout", "Unrecognised action", "unrecognized ACTION 'x'", "unsupported action",
		"other",
	};
	static const char *const lists[] = {
		NULL, "", "a", "a b,c;d\te", "a\nb\\nc", ",,a;; b,", "on a OFF b", "a invalid\nb", "variable a\\nb", "a/b c:d /e f",
		"a,on,b\n\noff", "ä b", "a\\b", "a\\",
	};

	/* only codes that are not like most */
	for (int i = -250; i <= 1; i++)
		if (stonith__legacy2status(i) != PCMK_EXEC_ERROR)
			printf("%d: status %d\n", i, stonith__legacy2status(i));
	for (int status = -2; status < 13; status++) {
		int most = stonith__result2rc(&(result_t) { 1, status, NULL, NULL, NULL });

		printf("status %d: %d", status, most);
		for (int code = 0; code < 200; code++) {
			int rc = stonith__result2rc(&(result_t) { code, status, NULL, NULL, NULL });

			if (rc != most)
				printf(", exit code %d: %d", code, rc);
		}
		printf("\n");
	}
	for (size_t i = 0; i < G_N_ELEMENTS(errors); i++)
		printf("%s: %d %d\n", errors[i] ? errors[i] : "-", stonith__result2rc(&(result_t) { 1, 0, NULL, NULL, errors[i] }),
		       stonith__result2rc(&(result_t) { 1, 2, NULL, NULL, errors[i] }));
	for (size_t i = 0; i < G_N_ELEMENTS(lists); i++)
		targets(lists[i]);
	printf("%d %d %s\n", stonith__exit_status(NULL), stonith__execution_status(NULL),
	       stonith__exit_reason(NULL) ? "reason" : "no reason");
	printf("%d %d %s\n", stonith__event_exit_status(NULL), stonith__event_execution_status(NULL),
	       stonith__event_exit_reason(NULL) ? "reason" : "no reason");
	describe((stonith_event_t) { 0 }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_notify_fence", .id = "i", .action = "off", .target = "t1",
	                             .origin = "n2", .executioner = "n3", .client_origin = "c.1" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_notify_fence" }, (result_t) { 1, 0, "why" });
	describe((stonith_event_t) { .operation = "st_notify_fence" }, (result_t) { 1, 2, "late" });
	describe((stonith_event_t) { .operation = "st_notify_history" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_notify_history_synced" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_device_register", .device = "d" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_device_remove" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_level_add", .device = "d" }, (result_t) { 0 });
	describe((stonith_event_t) { .operation = "st_level_remove", .device = "d" }, (result_t) { 0 });
	puts(i_hate_pils(0));
	puts(i_hate_pils(3));
	return T_END();
}
