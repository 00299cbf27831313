/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The log. It is libqb's: the macros call libqb, and the functions set up its targets and decide which lines go where.
 *
 * A program calls crm_log_init(), and then crm_err(), crm_info() and so on. The variables PCMK_logfile, PCMK_logfile_mode,
 * PCMK_logfacility, PCMK_logpriority, PCMK_stderr, PCMK_debug, PCMK_blackbox and PCMK_trace_* of the environment apply.
 */
#ifndef PACEMAKER_CRM_COMMON_LOGGING_H_DEFINED
#define PACEMAKER_CRM_COMMON_LOGGING_H_DEFINED

#include <stdint.h>
#include <stdio.h>
#ifndef __clang__
#include <assert.h>
#endif

#include <glib.h>
#include <libxml/tree.h>
#include <qb/qblog.h>

#include <crm/common/results.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Levels beside those of syslog(3): less severe than LOG_DEBUG, printed on standard output instead, and dropped. */
#ifndef LOG_TRACE
#define LOG_TRACE (LOG_DEBUG + 1)
#endif
#ifndef LOG_STDOUT
#define LOG_STDOUT 254
#endif
#ifndef LOG_NEVER
#define LOG_NEVER 255
#endif

/* The least severe level that is logged. Change it with set_crm_log_level(). */
extern unsigned int crm_log_level;

/* The tag of call sites that log nothing, and that only show whether their place is traced. */
extern unsigned int crm_trace_nonlog;

/*
 * Starts the log without any target, at the level LOG_CRIT, and sets the umask to 026. The program's name is `entity`, or else
 * that in `argv`. GLib's messages go to the log. Only the first call has an effect.
 */
void crm_log_preinit(const char *entity, int argc, char *const *argv);

/*
 * Calls crm_log_preinit(), and opens the targets. `quiet` disables syslog. A daemon has syslog and a file by default, moves to the
 * folder for core dumps, and controls the blackbox with SIGUSR1, SIGUSR2 and SIGTRAP. Returns TRUE.
 */
gboolean crm_log_init(
	const char *entity,
	uint8_t level,
	gboolean daemon,
	gboolean to_stderr,
	int argc,
	char **argv,
	gboolean quiet);

/* Lets GLib handle its messages again. */
void crm_log_deinit(void);

/* Returns the level. The second function sets it, at most to LOG_TRACE, and returns the previous one. */
unsigned int get_crm_log_level(void);
unsigned int set_crm_log_level(unsigned int level);

/* Sets whether the log goes to standard error. */
void crm_enable_stderr(int enable);

/* Handles an option such as --verbose: enables standard error, or else logs one more level. Ignores its arguments. */
void crm_bump_log_level(int argc, char **argv);

/* Decides again where the lines of all call sites go. */
void crm_update_callsites(void);

/* Sets a call site's level and tags, and returns whether any target takes its lines. */
gboolean crm_is_callsite_active(struct qb_log_callsite *cs, uint8_t level, uint32_t tags);

/* Start and stop the blackbox, which keeps the last lines of all levels in memory. Errors and crashes store it in a file. */
void crm_enable_blackbox(int nsig);
void crm_disable_blackbox(int nsig);

/* Stores the blackbox: for 0 at most once a second, for SIGTRAP always. Any other signal is then raised with its default action. */
void crm_write_blackbox(int nsig, const struct qb_log_callsite *callsite);

/* Logs the command line, once in a process. */
void crm_log_args(int argc, char **argv);

/* Log each line of a text after a prefix. */
void crm_log_output_fn(const char *file, const char *function, int line, int level, const char *prefix, const char *output);
#define crm_log_output(level, prefix, output) crm_log_output_fn(__FILE__, __func__, __LINE__, level, prefix, output)

/* Logs XML as if from the given place. */
void pcmk_log_xml_as(
	const char *file,
	const char *function,
	uint32_t line,
	uint32_t tags,
	uint8_t level,
	const char *text,
	const xmlNode *xml);

/* Declares what old versions of libqb need in each program and library. */
#ifdef __clang__
#define CRM_TRACE_INIT_DATA(name)
#else
#define CRM_TRACE_INIT_DATA(name) QB_LOG_INIT_DATA(name)
#endif

/* Names that begin with pcmk__ or PCMK__ only serve the macros below. */

static inline uint8_t pcmk__clip_log_level(int level)
{
	return (uint8_t) CLAMP(level, 0, UINT8_MAX);
}

#define PCMK__LEVEL(level) pcmk__clip_log_level(level)

#define PCMK__IS_FOR_LOG(level) ((level) != LOG_STDOUT && (level) != LOG_NEVER)

/* Declares pcmk__site as the call site of this line. libqb is asked until it has one. */
#define PCMK__FIND_SITE(format, level, tags) \
	static struct qb_log_callsite *pcmk__site; \
	pcmk__site = pcmk__site ? pcmk__site : qb_log_callsite_get(__func__, __FILE__, format, level, __LINE__, tags)

/* Runs the statement only if a target takes the lines of this place. The statement finds the level in pcmk__level. */
#define PCMK__IF_LOGGED(level, tags, format, statement...) \
	do { \
		const int pcmk__level = PCMK__LEVEL(level); \
		if (PCMK__IS_FOR_LOG(pcmk__level)) { \
			PCMK__FIND_SITE(format, pcmk__level, tags); \
			if (crm_is_callsite_active(pcmk__site, pcmk__level, tags)) \
				statement; \
		} \
	} while (0)

/* Reports a condition that does not hold. Asks for a core dump if the place is traced. */
#define PCMK__REPORT(format, condition) \
	PCMK__FIND_SITE(format, LOG_TRACE, 0); \
	crm_abort(__FILE__, __func__, __LINE__, condition, pcmk__site != NULL && pcmk__site->targets != 0, TRUE)

/* Log a line like printf(3), as if from the given place or from this one. */
#define do_crm_log_alias(level, file, function, line, fmt, args...) \
	do { \
		const int pcmk__given = PCMK__LEVEL(level); \
		if (PCMK__IS_FOR_LOG(pcmk__given)) \
			qb_log_from_external_source(function, file, fmt, pcmk__given, line, 0, ##args); \
		else if (pcmk__given == LOG_STDOUT) \
			printf(fmt "\n", ##args); \
	} while (0)
#define do_crm_log(level, fmt, args...) do_crm_log_alias(level, __FILE__, __func__, __LINE__, fmt, ##args)

/* Like do_crm_log(), but evaluates the arguments only if the line is logged. Prints nothing for LOG_STDOUT. */
#define do_crm_log_unlikely(level, fmt, args...) \
	PCMK__IF_LOGGED(level, 0, fmt, qb_log_from_external_source(__func__, __FILE__, fmt, pcmk__level, __LINE__, 0, ##args))

/* Like do_crm_log_unlikely(). The line is also logged if PCMK_trace_tags names the tag. */
#define crm_log_tag(level, tag, fmt, args...) \
	do { \
		const GQuark pcmk__tag = g_quark_try_string(tag); \
		PCMK__IF_LOGGED(level, pcmk__tag, fmt, \
			qb_log_from_external_source(__func__, __FILE__, fmt, pcmk__level, __LINE__, pcmk__tag, ##args)); \
	} while (0)

/* Like do_crm_log(), with errno at the end. Also prints the line on standard error if crm_log_level includes its level. */
#define crm_perror(level, fmt, args...) \
	do { \
		const int pcmk__errno = errno; \
		const int pcmk__severity = PCMK__LEVEL(level); \
		if (pcmk__severity != LOG_NEVER && pcmk__severity <= (int) crm_log_level) \
			fprintf(stderr, fmt ": %s (%d)\n", ##args, strerror(pcmk__errno), pcmk__errno); \
		do_crm_log(pcmk__severity, fmt ": %s (%d)", ##args, strerror(pcmk__errno), pcmk__errno); \
	} while (0)

/* Log a line at one level. */
#define crm_emerg(fmt, args...) qb_log(LOG_EMERG, fmt, ##args)
#define crm_crit(fmt, args...) qb_log(LOG_CRIT, fmt, ##args)
#define crm_err(fmt, args...) qb_log(LOG_ERR, fmt, ##args)
#define crm_warn(fmt, args...) qb_log(LOG_WARNING, fmt, ##args)
#define crm_notice(fmt, args...) qb_log(LOG_NOTICE, fmt, ##args)
#define crm_info(fmt, args...) qb_log(LOG_INFO, fmt, ##args)
#define crm_debug(fmt, args...) do_crm_log_unlikely(LOG_DEBUG, fmt, ##args)
#define crm_trace(fmt, args...) do_crm_log_unlikely(LOG_TRACE, fmt, ##args)

/* Log XML, with a text before each line. */
#define do_crm_log_xml(level, text, xml) \
	PCMK__IF_LOGGED(level, 0, "xml-blob", \
		pcmk_log_xml_as(__FILE__, __func__, __LINE__, 0, pcmk__level, text, xml))
#define crm_log_xml_crit(xml, text) do_crm_log_xml(LOG_CRIT, text, xml)
#define crm_log_xml_err(xml, text) do_crm_log_xml(LOG_ERR, text, xml)
#define crm_log_xml_warn(xml, text) do_crm_log_xml(LOG_WARNING, text, xml)
#define crm_log_xml_notice(xml, text) do_crm_log_xml(LOG_NOTICE, text, xml)
#define crm_log_xml_info(xml, text) do_crm_log_xml(LOG_INFO, text, xml)
#define crm_log_xml_debug(xml, text) do_crm_log_xml(LOG_DEBUG, text, xml)
#define crm_log_xml_trace(xml, text) do_crm_log_xml(LOG_TRACE, text, xml)

/* Like crm_log_xml_trace(), but the blackbox alone is no reason to write the XML. */
#define crm_log_xml_explicit(xml, text) \
	do { \
		const struct qb_log_callsite *pcmk__traced = \
			qb_log_callsite_get(__func__, __FILE__, text, LOG_TRACE, __LINE__, crm_trace_nonlog); \
		if (pcmk__traced != NULL && pcmk__traced->targets != 0) \
			crm_log_xml_trace(xml, text); \
	} while (0)

/* Logs an error if the expression is false. The program continues. */
#define CRM_LOG_ASSERT(expr) \
	do { \
		if (!(expr)) { \
			PCMK__REPORT("log-assert", #expr); \
		} \
	} while (0)

/* Does the same, and then runs a statement such as `return NULL`. */
#define CRM_CHECK(expr, failure_action) \
	do { \
		if (!(expr)) { \
			PCMK__REPORT("check-assert", #expr); \
			failure_action; \
		} \
	} while (0)

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/logging_compat.h>
#endif

#endif
