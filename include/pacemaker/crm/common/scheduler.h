/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The state of a cluster. libpe_status creates it: see crm/pengine/status.h. */
#ifndef PACEMAKER_CRM_COMMON_SCHEDULER_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCHEDULER_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/actions.h>
#include <crm/common/iso8601.h>
#include <crm/common/nodes.h>
#include <crm/common/resources.h>
#include <crm/common/roles.h>
#include <crm/common/rules.h>
#include <crm/common/scheduler_types.h>
#include <crm/common/tags.h>
#include <crm/common/tickets.h>

#ifdef __cplusplus
extern "C" {
#endif

/* cluster_status() sets these if it finds a problem. Only the caller clears them. */
extern gboolean was_processing_error;
extern gboolean was_processing_warning;

/* What a partition without quorum does (no-quorum-policy). */
enum pe_quorum_policy {
    no_quorum_freeze,
    no_quorum_stop,
    no_quorum_ignore,
    no_quorum_suicide,
    no_quorum_demote,
    /* The names of 2.1.7 and later. */
    pcmk_no_quorum_freeze = no_quorum_freeze,
    pcmk_no_quorum_stop = no_quorum_stop,
    pcmk_no_quorum_ignore = no_quorum_ignore,
    pcmk_no_quorum_fence = no_quorum_suicide,
    pcmk_no_quorum_demote = no_quorum_demote,
};

/* Flags of a working set. crm/pengine/pe_types.h describes them under their older names. */
enum pcmk_scheduler_flags {
    pcmk_sched_none = 0,
    pcmk_sched_quorate = 1 << 0,
    pcmk_sched_symmetric_cluster = 1 << 1,
    pcmk_sched_in_maintenance = 1 << 3,
    pcmk_sched_fencing_enabled = 1 << 4,
    pcmk_sched_have_fencing = 1 << 5,
    pcmk_sched_enable_unfencing = 1 << 6,
    pcmk_sched_concurrent_fencing = 1 << 7,
    pcmk_sched_stop_removed_resources = 1 << 8,
    pcmk_sched_cancel_removed_actions = 1 << 9,
    pcmk_sched_stop_all = 1 << 10,
    pcmk_sched_start_failure_fatal = 1 << 12,
    pcmk_sched_remove_after_stop = 1 << 13,
    pcmk_sched_startup_fencing = 1 << 14,
    pcmk_sched_shutdown_lock = 1 << 15,
    pcmk_sched_probe_resources = 1 << 16,
    pcmk_sched_have_status = 1 << 17,
    pcmk_sched_have_remote_nodes = 1 << 18,
    pcmk_sched_location_only = 1 << 20,
    pcmk_sched_sanitized = 1 << 21,
    pcmk_sched_no_counts = 1 << 23,
    pcmk_sched_no_compat = 1 << 24,
    pcmk_sched_output_scores = 1 << 25,
    pcmk_sched_show_utilization = 1 << 26,
    pcmk_sched_validate_only = 1 << 27,
};

/* The state of a cluster. */
struct pe_working_set_s {
    xmlNode *input;                /* the CIB, set by the caller */
    crm_time_t *now;               /* the time for rules and timeouts; cluster_status() replaces NULL by the current one */
    char *dc_uuid;                 /* the id of the designated controller, or NULL */
    pe_node_t *dc_node;            /* its node, or NULL */
    const char *stonith_action;
    const char *placement_strategy;
    unsigned long long flags;      /* pe_flag_ */
    int stonith_timeout;           /* milliseconds */
    enum pe_quorum_policy no_quorum_policy;
    GHashTable *config_hash;       /* cluster options by name, with defaults */
    GHashTable *tickets;           /* pe_ticket_t by id */
    GHashTable *singletons;        /* unused */
    GList *nodes;                  /* pe_node_t, sorted by name */
    GList *resources;              /* the outermost pe_resource_t, by descending priority, and then orphans */
    GList *placement_constraints;  /* unused */
    GList *ordering_constraints;   /* unused */
    GList *colocation_constraints; /* unused */
    GList *ticket_constraints;     /* unused */
    GList *actions;                /* unused */
    xmlNode *failed;               /* has copies of the failed operations, with the attributes uname and rsc-id */
    xmlNode *op_defaults;          /* NULL or this section of the input */
    xmlNode *rsc_defaults;         /* likewise */
    int num_synapse;               /* unused */
    int max_valid_nodes;           /* unused */
    int order_id;                  /* always 1 */
    int action_id;                 /* always 1 */
    xmlNode *graph;                /* unused */
    GHashTable *template_rsc_sets; /* for each template: NULL, or a pe_tag_t with the resources that use it */
    const char *localhost;         /* belongs to the caller */
    GHashTable *tags;              /* pe_tag_t by id */
    int blocked_resources;         /* number of primitives that a failure blocks */
    int disabled_resources;        /* number of primitives that their target-role holds back */
    GList *param_check;            /* unused */
    GList *stop_needed;            /* unused */
    time_t recheck_by;             /* when a rule or a timeout may change the state, or 0 */
    int ninstances;                /* number of primitives, with each instance of a clone */
    guint shutdown_lock;           /* shutdown-lock-limit in seconds */
    int priority_fencing_delay;    /* seconds */
    void *priv;                    /* belongs to the caller */
    /* These are only set in a working set of pe_new_working_set(). */
    guint node_pending_timeout;    /* seconds */
    bool fence_remote_without_quorum;
};

/* Sets the CIB for cluster_status(), which the scheduler then owns. Does not free an earlier one. Returns EINVAL for NULL. */
int pcmk_set_scheduler_cib(pcmk_scheduler_t *scheduler, xmlNode *cib);

/* Returns the designated controller, or NULL. */
pcmk_node_t *pcmk_get_dc(const pcmk_scheduler_t *scheduler);

/* Returns the policy that applies, which is pcmk_no_quorum_stop for NULL. */
enum pe_quorum_policy pcmk_get_no_quorum_policy(const pcmk_scheduler_t *scheduler);

/* Returns whether the partition has quorum. Returns false for NULL. */
bool pcmk_has_quorum(const pcmk_scheduler_t *scheduler);

/* Returns the node with a name, or NULL. Ignores case. */
pcmk_node_t *pcmk_find_node(const pcmk_scheduler_t *scheduler, const char *node_name);

#ifdef __cplusplus
}
#endif

#endif
