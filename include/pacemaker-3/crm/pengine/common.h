/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the rules of libpe_rules are evaluated for. */
#ifndef PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED

#include <glib.h>
#include <regex.h>

#include <crm/common/iso8601.h>
#include <crm/common/scheduler.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The result of regexec(3) for a resource's id. Names of attributes in a rule can refer to it as %0 to %9. */
typedef struct pe_re_match_data {
    char *string;       /* the id */
    int nregs;          /* number of elements in `pmatch` */
    regmatch_t *pmatch;
} pe_re_match_data_t;

/* The resource of a location constraint. Each field may be NULL. */
typedef struct pe_match_data {
    pe_re_match_data_t *re;
    GHashTable *params; /* for value-source="param" */
    GHashTable *meta;   /* for value-source="meta" */
} pe_match_data_t;

/* An agent, for rsc_expression. */
typedef struct pe_rsc_eval_data {
    const char *standard;
    const char *provider;
    const char *agent;
} pe_rsc_eval_data_t;

/* An operation, for op_expression. */
typedef struct pe_op_eval_data {
    const char *op_name;
    guint interval; /* milliseconds */
} pe_op_eval_data_t;

/* What a rule is evaluated for. Each pointer may be NULL. */
typedef struct pe_rule_eval_data {
    GHashTable *node_hash; /* attributes of a node */
    enum rsc_role_e role;  /* ignored */
    crm_time_t *now;
    pe_match_data_t *match_data;
    pe_rsc_eval_data_t *rsc_data;
    pe_op_eval_data_t *op_data;
} pe_rule_eval_data_t;

#ifdef __cplusplus
}
#endif

#endif
