/* Sets up the log in many ways, each in a process of its own, and prints what reaches the targets. Needs a virtual host. */
#include "runtime.h"

#include <glob.h>

#define DEFAULT_FILE "/var/log/pacemaker/pacemaker.log"

static int last_facility;

/* These take the place of glibc's functions, so that syslog's lines appear in the output. */
void openlog(const char *name, int options, int facility)
{
	last_facility = facility;
}

static void print_syslog(int priority, const char *format, va_list arguments)
{
	printf("syslog %d %d: ", LOG_FAC(last_facility), priority);
	vprintf(format, arguments);
	printf("\n");
}

void syslog(int priority, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_syslog(priority, format, arguments);
	va_end(arguments);
}

void __syslog_chk(int priority, int flag, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_syslog(priority, format, arguments);
	va_end(arguments);
}

static char *arguments[] = { "/usr/bin/lt-program", "--one", "two words", NULL };

static void all_levels(void)
{
	crm_crit("own critical line");
	crm_err("own error " CRM_XS " details");
	crm_warn("own warning");
	crm_notice("own notice");
	crm_info("own information");
	crm_debug("own debug line");
	crm_trace("own trace line");
}

static void show_settings(void)
{
	const char *names[] = { "PCMK_service", "PCMK_logfacility", "HA_logfacility", "PCMK_logfile", "HA_logfile" };
	char folder[200];

	printf("name %s, level %u %u, umask %o, folder %s\n", or_null(crm_system_name), crm_log_level, get_crm_log_level(),
	       umask(026), getcwd(folder, sizeof(folder)));
	for (size_t i = 0; i < COUNT(names); i++)
		printf("%s=%s\n", names[i], or_null(getenv(names[i])));
}

static void only_start(void)
{
	SHOW(crm_log_level);
	crm_log_deinit();
	crm_log_preinit(NULL, 0, NULL);
	crm_log_preinit("second", 3, arguments);
	SHOW(crm_trace_nonlog != 0);
	show_settings();
	all_levels();
}

static void tool(void)
{
	SHOW(crm_log_init(NULL, LOG_INFO, FALSE, FALSE, 3, arguments, FALSE));
	show_settings();
	all_levels();
}

static void daemon_(void)
{
	crm_log_init("server", LOG_INFO, TRUE, FALSE, 3, arguments, FALSE);
	show_settings();
	all_levels();
	crm_notice("own long line %0900d", 1);
}

static void verbose(void)
{
	crm_log_init("tool", LOG_WARNING, FALSE, FALSE, 0, NULL, TRUE);
	for (int i = 0; i < 6; i++) {
		crm_bump_log_level(0, NULL);
		SHOW(crm_log_level);
		all_levels();
	}
	SHOW(set_crm_log_level(100));
	SHOW(set_crm_log_level(LOG_ERR));
	crm_enable_stderr(FALSE);
	all_levels();
	crm_enable_stderr(TRUE);
	crm_log_level = LOG_NOTICE;
	crm_update_callsites();
	all_levels();
	crm_log_args(0, arguments);
	crm_log_args(3, arguments);
	crm_log_args(3, arguments);
}

static void macros(void)
{
	const char *outputs[] = { NULL, "", "\n", "a", "a\n", "a\n\nb", "a\n\n", "%s \xff" };
	const int levels[] = { LOG_ERR, LOG_DEBUG, LOG_STDOUT, LOG_NEVER };

	crm_log_init("tool", LOG_INFO, FALSE, TRUE, 0, NULL, TRUE);
	SHOW(crm_is_callsite_active(NULL, LOG_ERR, 0));
	for (size_t i = 0; i < COUNT(levels); i++) {
		for (size_t j = 0; j < COUNT(outputs); j++)
			crm_log_output(levels[i], "own output", outputs[j]);
		do_crm_log(levels[i], "own level %d", levels[i]);
		do_crm_log_unlikely(levels[i], "own unlikely level %d", levels[i]);
		do_crm_log_alias(levels[i], "file.c", "function", 7, "own alias");
		errno = ENOENT;
		crm_perror(levels[i], "own failure %d", 1);
	}
	crm_log_tag(LOG_TRACE, "wanted", "own line with a tag");
	crm_log_tag(LOG_TRACE, "unwanted", "own line with another tag");
	crm_emerg("own emergency");

	xmlDoc *document = xmlReadDoc((xmlChar *) "<one a='1'><two/></one>", NULL, NULL, 0);
	xmlNode *element = copy_xml(xmlDocGetRootElement(document));

	crm_log_xml_notice(element, "own XML");
	crm_log_xml_debug(element, "own XML");
	crm_log_xml_explicit(element, "own XML");
	free_xml(element);
	xmlFreeDoc(document);
}

/* sbd starts libqb's log itself, and only sets the name and the level. */
static void like_sbd(void)
{
	qb_log_init("sbd", LOG_DAEMON, LOG_WARNING);
	crm_system_name = strdup("sbd:pcmk");
	all_levels();
	SHOW(set_crm_log_level(LOG_CRIT));
	SHOW(crm_log_level);
	all_levels();
	qb_log_fini();
	crm_log_preinit("other", 0, NULL);
	SHOW_TEXT(crm_system_name);
}

static void checks(void)
{
	crm_log_init("tool", LOG_INFO, FALSE, FALSE, 0, NULL, TRUE);
	CRM_CHECK(1 + 1 == 2, puts("wrong"));
	CRM_CHECK(1 + 1 == 3, puts("the failure's action"));
	CRM_LOG_ASSERT(1 + 1 == 4);
	puts("the program continues");
	CRM_ASSERT(1 + 1 == 5);
	puts("wrong");
}

static void core_of_daemon(void)
{
	crm_log_init("server", LOG_NOTICE, TRUE, TRUE, 0, NULL, TRUE);
	crm_abort("file.c", "function", 7, "condition", TRUE, TRUE);
	SHOW(wait(NULL));
}

static void messages_of_glib(void)
{
	crm_log_init("tool", LOG_DEBUG, FALSE, TRUE, 0, NULL, TRUE);
	for (int level = G_LOG_LEVEL_CRITICAL; level <= G_LOG_LEVEL_DEBUG; level <<= 1)
		g_log("GLib", level, "own message");
	g_log("Pacemaker", G_LOG_LEVEL_WARNING, "own message of pacemaker");
	g_log(NULL, G_LOG_LEVEL_INFO, "own message without a domain");
	g_log("other", G_LOG_LEVEL_INFO, "own message of another domain");
	crm_log_deinit();
	crm_log_deinit();
	g_log("GLib", G_LOG_LEVEL_INFO, "own message that GLib hides");
}

static void blackbox(void)
{
	crm_log_init("server", LOG_NOTICE, TRUE, TRUE, 0, NULL, TRUE);
	crm_write_blackbox(SIGTRAP, NULL);
	raise(SIGUSR1);
	settle();
	crm_enable_blackbox(0);
	crm_trace("own line for the blackbox");
	crm_write_blackbox(0, NULL);
	raise(SIGTRAP);
	settle();
	crm_crit("own line that stores the blackbox");
	raise(SIGUSR2);
	settle();
	crm_disable_blackbox(0);
	SHOW(qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_STATE_GET, 0) == QB_LOG_STATE_ENABLED);
}

static void crash(void)
{
	crm_log_init("server", LOG_NOTICE, TRUE, TRUE, 0, NULL, TRUE);
	crm_trace("own line for the blackbox");
	raise(SIGBUS);
}

static void exit_with(void)
{
	crm_log_init("tool", LOG_INFO, FALSE, TRUE, 0, NULL, TRUE);
	crm_exit(atoi(getenv("STATUS")));
}

static void exit_without_log(void)
{
	crm_exit(CRM_EX_USAGE);
}

#ifdef PACEMAKER_3
static void clean_up(void)
{
	crm_log_init("server", LOG_INFO, TRUE, TRUE, 0, NULL, TRUE);
	pcmk_common_cleanup();
	SHOW_TEXT(crm_system_name);
	raise(SIGUSR1);
	SHOW(g_main_context_pending(NULL));
	crm_err("own line after the end");
}
#else
static void more_files(void)
{
	const char *files[] = { "NONE", "/dev/null", NULL, NULL, DEFAULT_FILE, "/run/missing/log", "/run/own.log", NULL };

	SHOW(crm_config_error + crm_config_warning);
	SHOW(crm_log_cli_init("tool"));
	SHOW(set_crm_log_level(LOG_NOTICE));
	for (size_t i = 0; i < COUNT(files); i++) {
		printf("%s: %d\n", or_null(files[i]), crm_add_logfile(files[i]));
		crm_notice("own line %zu", i);
	}
}
#endif

/* The reference ends the process in both cases, because it is no daemon. */
static void core_of_tool(void)
{
	crm_log_init("tool", LOG_TRACE, FALSE, TRUE, 0, NULL, TRUE);
	CRM_CHECK(1 + 1 == 3, puts("the failure's action"));
	set_crm_log_level(LOG_ERR);
	g_source_remove(12345);
	puts("the program continues");
}

static const struct scenario {
	const char *name;
	void (*run)(void);
	const char *environment[4];
} scenarios[] = {
	{ "only started", only_start },
	{ "tool", tool },
	{ "tool with syslog", tool, { "HA_logfacility=local1", "PCMK_logpriority=warning" } },
	{ "tool with a file", tool, { "PCMK_logfile=/run/own.log", "PCMK_logfile_mode=604", "PCMK_stderr=program" } },
	{ "tool without its file", tool, { "PCMK_logfile=/run/missing/log", "PCMK_stderr=yes" } },
	{ "tool that is debugged", tool, { "PCMK_debug=one,program", "PCMK_stderr=1" } },
	{ "another tool is debugged", tool, { "PCMK_debug=one", "PCMK_stderr=1" } },
	{ "traced function", tool, { "PCMK_trace_functions=main,all_levels", "PCMK_stderr=1" } },
	{ "traced file", tool, { "PCMK_trace_files=" __FILE__, "PCMK_stderr=1" } },
	{ "traced format", tool, { "PCMK_trace_formats=own trace line", "PCMK_stderr=1" } },
	{ "daemon", daemon_ },
	{ "daemon of another user", daemon_, { "USER=nobody", "PCMK_logfile=none", "PCMK_logpriority=nonsense" } },
	{ "verbose", verbose },
	{ "macros", macros, { "PCMK_trace_tags=first,wanted" } },
	{ "like sbd", like_sbd },
	{ "checks", checks },
	{ "core of a daemon", core_of_daemon, { "PCMK_logfile=none" } },
	{ "GLib", messages_of_glib },
	{ "blackbox", blackbox, { "PCMK_logfile=none" } },
	{ "crash", crash, { "PCMK_logfile=none", "PCMK_blackbox=server" } },
	{ "exit", exit_with, { "STATUS=102" } },
	{ "exit above the range", exit_with, { "STATUS=256" } },
	{ "exit below the range", exit_with, { "STATUS=-1" } },
	{ "exit without a log", exit_without_log },
#ifdef PACEMAKER_3
	{ "cleaning up", clean_up },
#else
	{ "more files", more_files },
#endif
};

/* Prints and removes a file. Leaves out what changes from run to run, and the libraries' own details. */
static void show_file(const char *path, pid_t process)
{
	struct stat status;
	char *text;

	if (stat(path, &status) < 0 || !g_file_get_contents(path, &text, NULL, NULL))
		return;
	text = replace(text, "^\\w{3} \\d\\d [\\d:.]{12} ", "TIME ");
	/* where a line is cut depends on the length of the process id */
	text = replace(text, "(TIME.*line 0{600})0+", "\\1");
	/* libqb prints how full a blackbox is */
	text = replace(text, "^(Ringbuffer:| [-=]>).*\n", "");
	text = hide_process(text, process);
	text = replace(text, "child \\[\\d+\\]", "child");
	text = replace(text, "@(?!.*own)[^)]*\\)", ")");
	text = replace(text, "^(?!.*own).*((debug|trace): |GQuark).*\n", "");
	printf("-- %s, mode %o, %s\n%s", path, status.st_mode & 0777, status.st_uid == 0 ? "root's" : "not root's", text);
	g_free(text);
	unlink(path);
}

static void show_blackboxes(pid_t process)
{
	glob_t found;

	if (glob(CRM_BLACKBOX_DIR "/*", 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *name = hide_process(g_strdup(found.gl_pathv[i]), process), *content = NULL;
		const char *line = "own line for the blackbox";
		gsize length = 0;

		g_file_get_contents(found.gl_pathv[i], &content, &length, NULL);
		printf("-- %s %s the trace line\n", name, memmem(content, length, line, strlen(line)) ? "has" : "lacks");
		unlink(found.gl_pathv[i]);
		g_free(content);
		g_free(name);
	}
	globfree(&found);
}

static void run(const struct scenario *scenario)
{
	pid_t process = fork();
	int status;

	if (process == 0) {
		int output = open("/run/output", O_WRONLY | O_CREAT | O_APPEND, 0600);

		dup2(output, STDOUT_FILENO);
		dup2(output, STDERR_FILENO);
		for (const char *const *setting = scenario->environment; *setting; setting++)
			putenv((char *) *setting);
		scenario->run();
		exit(0);
	}
	waitpid(process, &status, 0);
	printf("== %s: exit %d, signal %d\n", scenario->name, WEXITSTATUS(status), WTERMSIG(status));
	show_file("/run/output", process);
	show_file("/run/own.log", process);
	show_file(DEFAULT_FILE, process);
	show_blackboxes(process);
}

int main(int argc, char **argv)
{
	setvbuf(stdout, NULL, _IONBF, 0);
	setrlimit(RLIMIT_CORE, &(struct rlimit) { 0, 0 });
	unsetenv("USER");
	if (chdir("/") < 0)
		return 1;
	for (size_t i = 0; argc == 1 && i < COUNT(scenarios); i++)
		run(&scenarios[i]);
	if (argc > 1)
		run(&(struct scenario) { "core of a tool", core_of_tool });
	return 0;
}
