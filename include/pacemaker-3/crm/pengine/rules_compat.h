/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A deprecated function for which sbd's configure script looks. Include crm/pengine/rules.h instead. */
#ifndef PACEMAKER_CRM_PENGINE_RULES_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_RULES_COMPAT_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/iso8601.h>
#include <crm/pengine/pe_types.h>
#include <crm/pengine/rules.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns whether pcmk_evaluate_rule() passes for a node and a time. `role` is ignored. */
gboolean test_rule(xmlNode *rule, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now);

#ifdef __cplusplus
}
#endif

#endif
