/* What the programs for the log, the main loop and IPC share. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <crm/crm.h>
#include <crm/common/mainloop.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define SHOW(expression) printf("%s = %ld\n", #expression, (long) (expression))
#define SHOW_TEXT(expression) printf("%s = %s\n", #expression, or_null(expression))
#define RUN_UNTIL(condition) while (!(condition)) g_main_context_iteration(NULL, TRUE)

static inline const char *or_null(const char *text)
{
	return text ? text : "NULL";
}

/* Replaces each match of a regular expression. Frees the old text. */
static inline char *replace(char *text, const char *pattern, const char *replacement)
{
	GRegex *regex = g_regex_new(pattern, G_REGEX_MULTILINE | G_REGEX_RAW, 0, NULL);
	char *result = g_regex_replace(regex, text, -1, 0, replacement, 0, NULL);

	g_regex_unref(regex);
	g_free(text);
	return result;
}

/* Replaces a process id. Frees the old text. */
static inline char *hide_process(char *text, pid_t process)
{
	char pattern[64];

	snprintf(pattern, sizeof(pattern), "(?<=[-\\[=])%d(?=[]_:. ]|$)", process);
	return replace(text, pattern, "PID");
}

/* Dispatches sources until none is ready. */
static inline void settle(void)
{
	while (g_main_context_iteration(NULL, FALSE))
		continue;
}
