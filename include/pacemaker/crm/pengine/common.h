/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Roles, tasks and options of the scheduler, and what its rules are evaluated for. */
#ifndef PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMMON_H_DEFINED

#include <glib.h>
#include <regex.h>

#include <crm/common/iso8601.h>

#ifdef __cplusplus
extern "C" {
#endif

/* cluster_status() sets these if it finds a problem. Only the caller clears them. */
extern gboolean was_processing_error;
extern gboolean was_processing_warning;

/* Reactions to a failed operation. The numbers do not follow their severity. */
enum action_fail_response {
    action_fail_ignore,
    action_fail_recover,
    action_fail_migrate,
    action_fail_block,
    action_fail_stop,
    action_fail_standby,
    action_fail_fence,
    action_fail_restart_container,
    action_fail_reset_remote, /* connects to a remote node again, after fencing it if possible */
    action_fail_demote,
};

/* What actions do. The task that marks the end of another one comes right after it. */
enum action_tasks {
    no_action,
    monitor_rsc,
    stop_rsc,
    stopped_rsc,
    start_rsc,
    started_rsc,
    action_notify,
    action_notified,
    action_promote,
    action_promoted,
    action_demote,
    action_demoted,
    shutdown_crm,
    stonith_node
};

/* What happens to a resource that is active on several nodes (multiple-active). */
enum rsc_recovery_type {
    recovery_stop_start,
    recovery_stop_only,
    recovery_block,
    recovery_stop_unexpected,
};

/* What a start needs (requires). */
enum rsc_start_requirement {
    rsc_req_nothing,
    rsc_req_quorum,
    rsc_req_stonith
};

/* Roles of a resource, from the least to the most active. */
enum rsc_role_e {
    RSC_ROLE_UNKNOWN = 0,
    RSC_ROLE_STOPPED = 1,
    RSC_ROLE_STARTED = 2,
    RSC_ROLE_UNPROMOTED = 3,
    RSC_ROLE_PROMOTED = 4,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    RSC_ROLE_SLAVE = RSC_ROLE_UNPROMOTED,
    RSC_ROLE_MASTER = RSC_ROLE_PROMOTED,
#endif
};

/* The number of roles, and their names. */
#define RSC_ROLE_MAX (RSC_ROLE_PROMOTED + 1)
#define RSC_ROLE_UNKNOWN_S "Unknown"
#define RSC_ROLE_STOPPED_S "Stopped"
#define RSC_ROLE_STARTED_S "Started"
#define RSC_ROLE_UNPROMOTED_S "Unpromoted"
#define RSC_ROLE_PROMOTED_S "Promoted"
#define RSC_ROLE_UNPROMOTED_LEGACY_S "Slave"
#define RSC_ROLE_PROMOTED_LEGACY_S "Master"

/* Options for the deprecated method `print` of a resource. Those without a remark are ignored. */
enum pe_print_options {
    pe_print_log = 1 << 0,            /* to the log; the last argument points to an int with the level */
    pe_print_html = 1 << 1,           /* as HTML; the last argument is a FILE, also for the following formats */
    pe_print_ncurses = 1 << 2,        /* as text */
    pe_print_printf = 1 << 3,         /* as text */
    pe_print_dev = 1 << 4,
    pe_print_details = 1 << 5,
    pe_print_max_details = 1 << 6,
    pe_print_rsconly = 1 << 7,
    pe_print_ops = 1 << 8,
    pe_print_suppres_nl = 1 << 9,     /* without the last newline */
    pe_print_xml = 1 << 10,           /* as XML */
    pe_print_brief = 1 << 11,         /* a group's members as a number for each agent */
    pe_print_pending = 1 << 12,       /* with operations that have not ended */
    pe_print_clone_details = 1 << 13, /* with each instance of a clone and each part of a bundle */
    pe_print_clone_active = 1 << 14,  /* without a clone's stopped instances */
    pe_print_implicit = 1 << 15       /* the same as pe_print_clone_details */
};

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
void calculate_active_ops(GList *sorted_op_list, int *start_index, int *stop_index);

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
