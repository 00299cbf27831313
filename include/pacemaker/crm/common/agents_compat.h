/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/common/agents.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_COMMON_AGENTS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_AGENTS_COMPAT_H_DEFINED

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns whether a class has pcmk_ra_cap_provider. */
bool crm_provider_required(const char *standard);

#ifdef __cplusplus
}
#endif

#endif
