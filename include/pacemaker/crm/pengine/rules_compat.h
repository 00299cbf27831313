/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated forms of the functions in crm/pengine/rules.h, without `next_change`. Include that header instead. */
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

/* See pe_evaluate_rules(). */
gboolean test_ruleset(xmlNode *ruleset, GHashTable *node_hash, crm_time_t *now);

/* See pe_test_rule(). */
gboolean test_rule(xmlNode *rule, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now);
gboolean pe_test_rule_re(xmlNode *rule, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now,
                         pe_re_match_data_t *re_match_data);
gboolean pe_test_rule_full(xmlNode *rule, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now,
                           pe_match_data_t *match_data);

/* See pe_test_expression(). */
gboolean test_expression(xmlNode *expr, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now);
gboolean pe_test_expression_re(xmlNode *expr, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now,
                               pe_re_match_data_t *re_match_data);
gboolean pe_test_expression_full(xmlNode *expr, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now,
                                 pe_match_data_t *match_data);

/* See pe_unpack_nvpairs(). */
void unpack_instance_attributes(xmlNode *top, xmlNode *xml_obj, const char *set_name, GHashTable *node_hash, GHashTable *hash,
                                const char *always_first, gboolean overwrite, crm_time_t *now);

#ifdef __cplusplus
}
#endif

#endif
