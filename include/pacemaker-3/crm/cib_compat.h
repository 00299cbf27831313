/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated parts of libcib. Included by crm/cib.h.
 */
#ifndef PACEMAKER_CRM_CIB_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CIB_COMPAT_H_DEFINED

#include <crm/cib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The event for changes, for add_notify_callback(). Its message contains the patchset. */
#define T_CIB_DIFF_NOTIFY "cib_diff_notify"

#ifdef __cplusplus
}
#endif

#endif
