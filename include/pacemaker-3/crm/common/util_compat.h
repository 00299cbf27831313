/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/common/util.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_COMMON_UTIL_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_UTIL_COMPAT_H_DEFINED

#include <glib.h>
#include <stdbool.h>

#include <crm/common/util.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Initialises GnuTLS, and ignores SIGPIPE. */
void crm_gnutls_global_init(void);

/* Returns whether a name is that of one of pacemaker's daemons. */
bool crm_is_daemon_name(const char *name);

/* Replaced by pcmk_is_set(). */
static inline gboolean is_set(long long word, long long bit)
{
	return (bit & ~word) == 0;
}

#ifdef __cplusplus
}
#endif

#endif
