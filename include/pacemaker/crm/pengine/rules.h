/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libpe_rules: rules, and sets of name-value pairs that have rules. libpe_status has these functions, too.
 *
 * Unless it is NULL, `next_change` is lowered to the first time at which a result may change. It may start as an undefined time.
 */
#ifndef PACEMAKER_CRM_PENGINE_RULES_H_DEFINED
#define PACEMAKER_CRM_PENGINE_RULES_H_DEFINED

#include <glib.h>

#include <crm/crm.h>
#include <crm/common/iso8601.h>
#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the kind of an element. */
enum expression_type find_expression_type(xmlNode *expr);

/* Return whether an element has no rule, or one that is true. */
gboolean pe_eval_rules(xmlNode *ruleset, const pe_rule_eval_data_t *rule_data, crm_time_t *next_change);
gboolean pe_evaluate_rules(xmlNode *ruleset, GHashTable *node_hash, crm_time_t *now, crm_time_t *next_change);

/* Return whether a rule is true. */
gboolean pe_eval_expr(xmlNode *rule, const pe_rule_eval_data_t *rule_data, crm_time_t *next_change);
gboolean pe_test_rule(xmlNode *rule, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now, crm_time_t *next_change,
                      pe_match_data_t *match_data);

/* Return whether a part of a rule is true. */
gboolean pe_eval_subexpr(xmlNode *expr, const pe_rule_eval_data_t *rule_data, crm_time_t *next_change);
gboolean pe_test_expression(xmlNode *expr, GHashTable *node_hash, enum rsc_role_e role, crm_time_t *now,
                            crm_time_t *next_change, pe_match_data_t *match_data);

/*
 * Add the pairs in the children of `xml_obj` to a table that frees its strings with free(). Only sets with the element name
 * `set_name` count, or all for NULL, and only if they are in effect. The set with the id `always_first` comes first, then the
 * others by descending score. Known values are kept, unless `overwrite` is set: then the last value wins. An id-ref is resolved
 * in the document of `top`, or for NULL in that of `xml_obj`.
 */
void pe_eval_nvpairs(xmlNode *top, const xmlNode *xml_obj, const char *set_name, const pe_rule_eval_data_t *rule_data,
                     GHashTable *hash, const char *always_first, gboolean overwrite, crm_time_t *next_change);
void pe_unpack_nvpairs(xmlNode *top, const xmlNode *xml_obj, const char *set_name, GHashTable *node_hash, GHashTable *hash,
                       const char *always_first, gboolean overwrite, crm_time_t *now, crm_time_t *next_change);

/* Replaces %0 to %9 by captured texts. Free the result with free(). Returns NULL for an empty text or without `match_data`. */
char *pe_expand_re_matches(const char *string, const pe_re_match_data_t *match_data);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/rules_compat.h>
#endif

#endif
