/* Lists and descriptions of fencing as the tools print them. T_VARIANTS text xml html */
/* T_ONLY_2_1 */
/* T_NO_SANDBOX: it needs internal functions of upstream's libcrmcommon */
#include "common.h"

/* pcmk__output_t, whose header is not installed */
typedef struct out out_t;
struct out {
	const char *format;
	bool quiet;
	void *before[4], *functions[2];
	void (*finish)(out_t *out, int status, bool print, void **copy);
	void *more[2];
	int (*message)(out_t *out, const char *id, ...);
};

struct format {
	const char *name;
	out_t *(*create)(char **argv);
	void *options;
};

extern out_t *pcmk__mk_text_output(char **argv);
extern out_t *pcmk__mk_xml_output(char **argv);
extern out_t *pcmk__mk_html_output(char **argv);
extern int pcmk__register_formats(void *group, const struct format *formats);
extern int pcmk__output_new(out_t **out, const char *format, const char *file, char **argv);
extern void stonith__register_messages(out_t *out);
extern stonith_history_t *stonith__sort_history(stonith_history_t *history);
extern const char *stonith__later_succeeded(stonith_history_t *event, stonith_history_t *history);
extern char *stonith__history_description(stonith_history_t *event, bool full, const char *later, uint32_t options);
extern stonith_history_t *stonith__first_matching_event(stonith_history_t *history,
                                                        bool (*matches)(stonith_history_t *, void *), void *data);
extern bool stonith__event_state_pending(stonith_history_t *history, void *data);
extern bool stonith__event_state_eq(stonith_history_t *history, void *data);
extern bool stonith__event_state_neq(stonith_history_t *history, void *data);

/* pcmk_section_fencing_all and pcmk_show_failed_detail of crm/common/output.h */
enum { ALL = 7 << 10, DETAIL = 1 << 9 };

static stonith_history_t entries[] = {
	{ "t1", "off", "n1", "n2", "c.1", st_failed, 1600000000, NULL, 5, "no power" },
	{ "t1", "off", "n1", "n2", "c.2", st_done, 1600000100, NULL, 0, NULL },
	{ "t2", "reboot", "n1", NULL, "c.3", st_failed, 1600000050, NULL, 0, NULL },
	{ "t2", "reboot", "n1", "n3", "c.3", st_done, 1600000050, NULL, 7, NULL },
	{ "t3", "on", "n1", NULL, "c.4", st_exec, 0, NULL, 0, NULL },
	{ "T1", "off", "n2", "n3", "c.5", st_failed, 1600000001, NULL, 0, "<late>" },
	{ "t4", "on", "n1", NULL, "c.4", st_query, 0, NULL, 0, NULL },
	{ "t5", "off", "n1", NULL, "c.4", st_duplicate, 1, NULL, 0, NULL },
	{ "t6", "off", "n1", "n1", "c.4", st_failed, 1600000200, NULL, 0, "alone" },
};

static stonith_history_t *sorted(void)
{
	for (size_t i = 0; i < G_N_ELEMENTS(entries); i++)
		entries[i].next = i + 1 < G_N_ELEMENTS(entries) ? &entries[i + 1] : NULL;
	return stonith__sort_history(entries);
}

static void lists(out_t *out, stonith_history_t *history, GList *nodes, uint32_t sections, uint32_t options, int spacer)
{
	int rcs[] = {
		out->message(out, "failed-fencing-list", history, nodes, sections, options, spacer),
		out->message(out, "fencing-list", history, nodes, sections, options, spacer),
		out->message(out, "full-fencing-list", 0, history, nodes, sections, options, spacer),
		out->message(out, "full-fencing-list", 107, history, nodes, sections, options, spacer),
		out->message(out, "pending-fencing-list", history, nodes, sections, options, spacer),
	};

	for (size_t i = 0; i < G_N_ELEMENTS(rcs); i++)
		printf("rc %d\n", rcs[i]);
}

int main(int argc, char **argv)
{
	static const struct format formats[] = {
		{ "text", pcmk__mk_text_output }, { "xml", pcmk__mk_xml_output }, { "html", pcmk__mk_html_output }, { 0 },
	};
	stonith_history_t *history = sorted();
	char *name[] = { "messages", NULL };
	GList *all = g_list_append(NULL, "*"), *some = g_list_append(g_list_append(NULL, "t1"), "T3");
	out_t *out = NULL;

	setenv("TZ", "Asia/Kolkata", 1);
	for (stonith_history_t *each = history; each; each = each->next) {
		const char *later = stonith__later_succeeded(each, history);

		printf("%s %s later %s\n", each->target, each->client, later ? later : "-");
		for (int variant = 0; variant < 4; variant++) {
			char *text = stonith__history_description(each, variant & 1, later, variant & 2 ? DETAIL : 0);

			puts(text);
			g_free(text);
		}
	}
	printf("%s %s %s\n", stonith__first_matching_event(history, stonith__event_state_pending, NULL)->target,
	       stonith__first_matching_event(history, stonith__event_state_eq, GINT_TO_POINTER(st_done))->target,
	       stonith__first_matching_event(history, stonith__event_state_neq, GINT_TO_POINTER(st_query))->target);
	IS(stonith__first_matching_event(NULL, stonith__event_state_pending, NULL) == NULL);
	IS(stonith__sort_history(NULL) == NULL);
	if (argc < 2 || pcmk__register_formats(NULL, formats) != 0 || pcmk__output_new(&out, argv[1], NULL, name) != 0)
		return 1;
	stonith__register_messages(out);
	lists(out, history, all, 0, 0, 0);
	lists(out, history, all, ALL, DETAIL, 1);
	lists(out, history, some, ~0U, ~0U, 1);
	lists(out, history, NULL, 0, 0, 1);
	lists(out, NULL, all, 0, 0, 1);
	NUM(out->message(out, "last-fenced", "t1", (time_t) 1600000000));
	NUM(out->message(out, "last-fenced", "t1", (time_t) 0));
	NUM(out->message(out, "stonith-event", &entries[0], 1, 1, NULL, 0));
	NUM(out->message(out, "stonith-event", &entries[0], 1, 0, "x", DETAIL));
	NUM(out->message(out, "stonith-event", &entries[4], 0, 0, "x", 0));
	NUM(out->message(out, "validate", "fence_test", "device", "out\nput", "error", 0));
	NUM(out->message(out, "validate", "fence_test", NULL, NULL, NULL, -201));
	NUM(out->message(out, "validate", "fence_test", NULL, "output", NULL, -201));
	out->finish(out, 0, true, NULL);
	g_list_free(all);
	g_list_free(some);
	return T_END();
}
