/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Roles, tasks and options of the scheduler, and what its rules are evaluated for. */
#ifndef PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED

#include <glib.h>
#include <regex.h>

#include <crm/common/iso8601.h>
#include <crm/common/scheduler.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The number of roles, and their names. */
#define RSC_ROLE_MAX (RSC_ROLE_PROMOTED + 1)
#define RSC_ROLE_UNKNOWN_S "Unknown"
#define RSC_ROLE_STOPPED_S "Stopped"
#define RSC_ROLE_STARTED_S "Started"
#define RSC_ROLE_UNPROMOTED_S "Unpromoted"
#define RSC_ROLE_PROMOTED_S "Promoted"
#define RSC_ROLE_UNPROMOTED_LEGACY_S "Slave"
#define RSC_ROLE_PROMOTED_LEGACY_S "Master"

/* Convert between numbers and constant names. Case is ignored. Unknown names give no_action and RSC_ROLE_UNKNOWN. */
const char *task2text(enum action_tasks task);
enum action_tasks text2task(const char *task);
enum rsc_role_e text2role(const char *role);
const char *role2text(enum rsc_role_e role);
const char *fail2text(enum action_fail_response fail);

/*
 * Returns the value of a cluster option. If `options` has no valid one, inserts and returns the default. Returns NULL for options
 * that the scheduler does not know. `options` may be NULL.
 */
const char *pe_pref(GHashTable *options, const char *name);

/* Finds the places of the last start and the last stop in a list of lrm_rsc_op, oldest first. -1 means none. In libpe_status. */
void calculate_active_ops(const GList *sorted_op_list, int *start_index, int *stop_index);

/* Describes a recovery for a log line. */
static inline const char *
recovery2text(enum rsc_recovery_type type)
{
    static const char *const texts[] = {
        "attempting recovery", "shutting it down", "waiting for an administrator", "stopping unexpected instances",
    };

    return ((unsigned int) type < G_N_ELEMENTS(texts)) ? texts[type] : "Unknown";
}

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
    enum rsc_role_e role;  /* for expressions about #role */
    crm_time_t *now;
    pe_match_data_t *match_data;
    pe_rsc_eval_data_t *rsc_data;
    pe_op_eval_data_t *op_data;
} pe_rule_eval_data_t;

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/common_compat.h>
#endif

#endif
