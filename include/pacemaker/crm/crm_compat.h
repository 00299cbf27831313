/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names. Included by crm/crm.h.
 */
#ifndef PACEMAKER_CRM_CRM_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CRM_COMPAT_H_DEFINED

#include <glib.h>

#include <crm/crm.h>

typedef GList *GListPtr;

/* Nothing in the library uses these. */
#define CRM_ATTR_RA_VERSION "#ra-version"
#define CRM_OP_LRM_QUERY "lrm_query"
#define EOS '\0'
#define MAX_IPC_DELAY 120

/* Tell the compiler which value to expect. */
#ifndef __GNUC__
#define __builtin_expect(expr, result) (expr)
#endif
#define __likely(expr) __builtin_expect((expr), 1)
#define __unlikely(expr) __builtin_expect((expr), 0)

#endif
