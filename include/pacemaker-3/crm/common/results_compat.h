/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/common/results.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_COMMON_RESULTS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_RESULTS_COMPAT_H_DEFINED

#include <glib.h>

#include <crm/common/results.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Ends the process unless a condition holds. */
#define CRM_ASSERT(expr) \
	((expr) ? (void) 0 : (crm_abort(__FILE__, __func__, __LINE__, #expr, TRUE, FALSE), (void) 0))

#ifdef __cplusplus
}
#endif

#endif
