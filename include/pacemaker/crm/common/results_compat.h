/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated functions for result codes. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_COMMON_RESULTS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_RESULTS_COMPAT_H_DEFINED

#include <glib.h>

#include <crm/common/results.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Converts a legacy code to an exit code. */
crm_exit_t crm_errno2exit(int rc);

#ifdef __cplusplus
}
#endif

#endif
