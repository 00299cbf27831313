/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated parts of the log. Included by crm/common/logging.h.
 */
#ifndef PACEMAKER_CRM_COMMON_LOGGING_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_LOGGING_COMPAT_H_DEFINED

#include <qb/qblog.h>

#include <crm/common/logging.h>

/* In a line, marks the start of details that syslog does not get. */
#define CRM_XS QB_XS

/* Sets whether one of libqb's targets gets these details. */
#define crm_extended_logging(t, e) qb_log_ctl((t), QB_LOG_CONF_EXTENDED, (e))

#endif
