/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/common/scores.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_COMMON_SCORES_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCORES_COMPAT_H_DEFINED

#ifdef __cplusplus
extern "C" {
#endif

/* Converts a text to a score. NULL, colours and invalid texts are 0. */
int char2score(const char *score);

#ifdef __cplusplus
}
#endif

#endif
