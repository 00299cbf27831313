/* What Rust cannot express: functions with variable arguments. */
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <syslog.h>
#include <time.h>

/* The same as in output.rs. */
enum kind { failed, others, all, pending };

struct list {
	enum kind kind;
	int code;
	void *history;
	void *nodes;
	uint32_t sections;
	uint32_t options;
	bool spacer;
};

struct renderers {
	int (*list)(void *out, const struct list *list);
	int (*event)(void *out, void *event, bool full, bool only_time, const char *later, uint32_t options);
	int (*last_fenced)(void *out, const char *target, time_t when);
	int (*validation)(void *out, const char *agent, const char *device, const char *output, const char *error, int rc);
};

/* pcmk__message_entry_t */
struct message {
	const char *name;
	const char *format;
	int (*function)(void *out, va_list arguments);
};

extern void qb_log_from_external_source(const char *function, const char *file, const char *format, uint8_t priority,
                                        uint32_t line, uint32_t tags, ...);

static const struct renderers *renderers;

/* Reads the arguments in their order: initialisers of a structure have none. */
static int list(void *out, va_list arguments, enum kind kind)
{
	struct list list = { .kind = kind };

	if (kind == all)
		list.code = va_arg(arguments, int);
	list.history = va_arg(arguments, void *);
	list.nodes = va_arg(arguments, void *);
	list.sections = va_arg(arguments, uint32_t);
	list.options = va_arg(arguments, uint32_t);
	list.spacer = va_arg(arguments, int);
	return renderers->list(out, &list);
}

static int failed_list(void *out, va_list arguments)
{
	return list(out, arguments, failed);
}

static int others_list(void *out, va_list arguments)
{
	return list(out, arguments, others);
}

static int full_list(void *out, va_list arguments)
{
	return list(out, arguments, all);
}

static int pending_list(void *out, va_list arguments)
{
	return list(out, arguments, pending);
}

static int event(void *out, va_list arguments)
{
	void *event = va_arg(arguments, void *);
	bool full = va_arg(arguments, int);
	bool only_time = va_arg(arguments, int);
	const char *later = va_arg(arguments, const char *);

	return renderers->event(out, event, full, only_time, later, va_arg(arguments, uint32_t));
}

static int last_fenced(void *out, va_list arguments)
{
	const char *target = va_arg(arguments, const char *);

	return renderers->last_fenced(out, target, va_arg(arguments, time_t));
}

static int validation(void *out, va_list arguments)
{
	const char *agent = va_arg(arguments, const char *);
	const char *device = va_arg(arguments, const char *);
	const char *output = va_arg(arguments, const char *);
	const char *error = va_arg(arguments, const char *);

	return renderers->validation(out, agent, device, output, error, va_arg(arguments, int));
}

/* The formats that a message has. Others, such as crm_mon's own, leave it out. */
#define FORMATS(name, function) \
	{ name, "html", function }, { name, "log", function }, { name, "text", function }, { name, "xml", function }

static const struct message messages[] = {
	{ "failed-fencing-list", "default", failed_list },
	{ "fencing-list", "default", others_list },
	{ "full-fencing-list", "default", full_list },
	{ "pending-fencing-list", "default", pending_list },
	FORMATS("stonith-event", event),
	FORMATS("last-fenced", last_fenced),
	FORMATS("validate", validation),
	{ 0 },
};

/* Returns the table of messages, which call these functions. */
const struct message *systole_stonithd_messages(const struct renderers *functions)
{
	renderers = functions;
	return messages;
}

/* Logs for a Linux-HA plugin. The priorities are those of pils/plugin.h. */
void systole_stonithd_log_plugin(unsigned int priority, const char *format, ...)
{
	static const uint8_t levels[] = { LOG_ERR, LOG_ERR, LOG_ERR, LOG_WARNING, LOG_INFO };
	char line[1024];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	qb_log_from_external_source("stonith_plugin", "plugins", "%s",
	                            priority < sizeof(levels) ? levels[priority] : LOG_DEBUG, 0, 0, line);
}
