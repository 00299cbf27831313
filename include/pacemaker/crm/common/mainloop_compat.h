/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated. Included by crm/common/mainloop.h.
 */
#ifndef PACEMAKER_CRM_COMMON_MAINLOOP_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_MAINLOOP_COMPAT_H_DEFINED

#include <stdbool.h>

#include <glib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Calls crm_signal_handler(), and returns whether it succeeded. */
gboolean crm_signal(int sig, void (*dispatch)(int sig));

#ifdef __cplusplus
}
#endif

#endif
