/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Rules, which restrict parts of a configuration to certain times, nodes, agents or operations. */
#ifndef PACEMAKER_CRM_COMMON_RULES_H_DEFINED
#define PACEMAKER_CRM_COMMON_RULES_H_DEFINED

#include <glib.h>
#include <regex.h>
#include <libxml/tree.h>

#include <crm/common/iso8601.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The kinds of a rule's parts. */
enum expression_type {
    not_expr = 0,
    nested_rule = 1,
    attr_expr = 2,
    loc_expr = 3, /* about #uname, #id or #kind */
    role_expr = 4,
    time_expr = 5,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    version_expr = 6,
#endif
    rsc_expr = 7,
    op_expr = 8,
    /* The names of 2.1.8 and later. */
    pcmk__condition_unknown = not_expr,
    pcmk__condition_rule = nested_rule,
    pcmk__condition_attribute = attr_expr,
    pcmk__condition_location = loc_expr,
    pcmk__condition_datetime = time_expr,
    pcmk__condition_resource = rsc_expr,
    pcmk__condition_operation = op_expr,
};

/* What a rule is evaluated for. Each pointer may be NULL. */
typedef struct pcmk_rule_input {
    const crm_time_t *now;
    const char *rsc_standard;
    const char *rsc_provider;
    const char *rsc_agent;
    const char *op_name;
    guint op_interval_ms;
    GHashTable *node_attrs;
    GHashTable *rsc_params;              /* for value-source="param" */
    GHashTable *rsc_meta;                /* for value-source="meta" */
    const char *rsc_id;
    const regmatch_t *rsc_id_submatches; /* the result of regexec(3) for `rsc_id`, for %0 to %9 in names of attributes */
    int rsc_id_nmatches;                 /* its number of elements */
} pcmk_rule_input_t;

/*
 * Returns pcmk_rc_ok if a rule is true, pcmk_rc_op_unsatisfied if it is false, pcmk_rc_unpack_error if it is invalid, and EINVAL
 * without a rule or an input. An invalid part is false. Unless it is NULL, `next_change` is lowered to the first time at which
 * the result may change. It may start as an undefined time.
 */
int pcmk_evaluate_rule(xmlNode *rule, const pcmk_rule_input_t *rule_input, crm_time_t *next_change);

#ifdef __cplusplus
}
#endif

#endif
