/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated parts of the log. Included by crm/common/logging.h.
 */
#ifndef PACEMAKER_CRM_COMMON_LOGGING_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_LOGGING_COMPAT_H_DEFINED

#include <glib.h>

#include <crm/common/logging.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Calls crm_log_init() for a tool: at the level LOG_ERR, without syslog and standard error. */
gboolean crm_log_cli_init(const char *entity);

/* Logs to one more file, in place of the default one. NULL stands for the default one, unless there is a file already. */
gboolean crm_add_logfile(const char *filename);

/* Like do_crm_log(), but prints nothing for LOG_STDOUT. */
#define do_crm_log_always(level, fmt, args...) \
	do { \
		if ((level) != LOG_STDOUT && (level) != LOG_NEVER) \
			qb_log((level), fmt, ##args); \
	} while (0)

/* A string that may be NULL, for printing. */
#define crm_str(x) ((const char *) ((x) ? (x) : "<null>"))

#ifdef __cplusplus
}
#endif

#endif
