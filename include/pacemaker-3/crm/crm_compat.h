/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names. Included by crm/crm.h.
 */
#ifndef PACEMAKER_CRM_CRM_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CRM_COMPAT_H_DEFINED

#include <glib.h>

#include <crm_config.h>
#include <crm/common/scores.h>

typedef GList *GListPtr;

#define CRM_SYSTEM_STONITHD "stonithd"

/* Use the names on the right instead. */
#define CRM_SCHEMA_DIRECTORY PCMK_SCHEMA_DIR
#define CRM_SCORE_INFINITY PCMK_SCORE_INFINITY
#define OCF_ROOT_DIR PCMK_OCF_ROOT
#define PE_STATE_DIR PCMK_SCHEDULER_INPUT_DIR

#endif
