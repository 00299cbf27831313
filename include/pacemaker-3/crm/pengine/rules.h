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
#include <crm/common/scheduler.h>
#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Add the pairs in the children of `xml_obj` to a table that frees its strings with free(). Only sets with the element name
 * `set_name` count, or all for NULL, and only if they are in effect. The set with the id `always_first` comes first, then the
 * others by descending score. The first value wins. It replaces one that the table had only with `overwrite`. `top` is ignored.
 */
void pe_eval_nvpairs(xmlNode *top, const xmlNode *xml_obj, const char *set_name, const pe_rule_eval_data_t *rule_data,
                     GHashTable *hash, const char *always_first, gboolean overwrite, crm_time_t *next_change);
void pe_unpack_nvpairs(xmlNode *top, const xmlNode *xml_obj, const char *set_name, GHashTable *node_hash, GHashTable *hash,
                       const char *always_first, gboolean overwrite, crm_time_t *now, crm_time_t *next_change);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/rules_compat.h>
#endif

#endif
