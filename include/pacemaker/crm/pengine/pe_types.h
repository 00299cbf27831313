/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The structures of libpe_status. A working set owns all that it points to, unless a field says otherwise.
 *
 * Systole has no scheduler in a library. Fields that are marked as unused stay NULL or 0, and no function creates an action.
 */
#ifndef PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED
#define PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <libxml/tree.h>
#include <glib.h>

#include <crm/common/iso8601.h>
#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct pe_node_s pe_node_t;
typedef struct pe_action_s pe_action_t;
typedef struct pe_resource_s pe_resource_t;
typedef struct pe_working_set_s pe_working_set_t;
typedef struct resource_alloc_functions_s resource_alloc_functions_t;

/* The kinds of resources. */
enum pe_obj_types {
    pe_unknown = -1,
    pe_native = 0,    /* a primitive */
    pe_group = 1,
    pe_clone = 2,
    pe_container = 3, /* a bundle */
};

/* The methods of a resource. */
typedef struct resource_object_functions_s {
    /* Returns TRUE for a resource of cluster_status(), which is complete. */
    gboolean (*unpack)(pe_resource_t *, pe_working_set_t *);

    /* Finds a resource among `parent` and its parts. `flags` are from enum pe_find. `node` may be NULL. */
    pe_resource_t *(*find_rsc)(pe_resource_t *parent, const char *search, const pe_node_t *node, int flags);

    /* Returns a parameter on a node, else a meta-attribute, or NULL. Free it with free(). The boolean is ignored. */
    char *(*parameter)(pe_resource_t *, pe_node_t *, gboolean, const char *, pe_working_set_t *);

    /* Deprecated. Shows the state in the words of crm_mon. Takes a prefix for each line, and an enum pe_print_options. */
    void (*print)(pe_resource_t *, const char *, long, void *);

    /* Returns whether any part is active, or with TRUE every part. */
    gboolean (*active)(pe_resource_t *, gboolean);

    /* Returns the next role, or with TRUE the current one. For a group or clone, that is the highest role of its parts. */
    enum rsc_role_e (*state)(const pe_resource_t *, gboolean);

    /*
     * Finds the nodes to which the resource is assigned (0), where it is active (1), or also where an operation has not ended
     * (2). Appends them to the list unless that is NULL. Returns the node if there is only one.
     */
    pe_node_t *(*location)(const pe_resource_t *, GList **, int);

    /* Frees what the resource and its parts own. Resetting the working set does this, too. */
    void (*free)(pe_resource_t *);

    /* Adds its primitives to the numbers in the working set. */
    void (*count)(pe_resource_t *);

    /* Returns whether a list of ids has neither "*", nor the resource, nor a part of it, nor with TRUE what contains it. */
    gboolean (*is_filtered)(pe_resource_t *, GList *, gboolean);
} resource_object_functions_t;

/* What a partition without quorum does (no-quorum-policy). */
enum pe_quorum_policy {
    no_quorum_freeze,
    no_quorum_stop,
    no_quorum_ignore,
    no_quorum_suicide,
    no_quorum_demote
};

/* The kinds of nodes. Guests are remote nodes, too. */
enum node_type {
    node_ping, /* deprecated */
    node_member,
    node_remote
};

/* The deprecated meta-attribute restart-type. */
enum pe_restart {
    pe_restart_restart,
    pe_restart_ignore
};

/* How a resource is found. Its id always counts. */
enum pe_find {
    pe_find_renamed = 1 << 0,  /* by its name in the history */
    pe_find_anon = 1 << 1,     /* an anonymous instance without its number */
    pe_find_clone = 1 << 2,    /* only in clones, also by the id of the cloned element */
    pe_find_current = 1 << 3,  /* with a node: if it is active there */
    pe_find_inactive = 1 << 4, /* with a node: if it is active nowhere */
    pe_find_any = 1 << 5,      /* any instance without its number */
};

/* Flags of a working set that cluster_status() sets. Most stand for the cluster option with a similar name. */
#define pe_flag_have_quorum (1ULL << 0)
#define pe_flag_symmetric_cluster (1ULL << 1)
#define pe_flag_maintenance_mode (1ULL << 3)
#define pe_flag_stonith_enabled (1ULL << 4)
#define pe_flag_have_stonith_resource (1ULL << 5)     /* set it before the call to assume a fence device */
#define pe_flag_enable_unfencing (1ULL << 6)          /* a resource needs or provides unfencing */
#define pe_flag_concurrent_fencing (1ULL << 7)
#define pe_flag_stop_rsc_orphans (1ULL << 8)
#define pe_flag_stop_action_orphans (1ULL << 9)
#define pe_flag_stop_everything (1ULL << 10)
#define pe_flag_start_failure_fatal (1ULL << 12)
#define pe_flag_remove_after_stop (1ULL << 13)
#define pe_flag_startup_fencing (1ULL << 14)
#define pe_flag_shutdown_lock (1ULL << 15)
#define pe_flag_startup_probes (1ULL << 16)
#define pe_flag_have_status (1ULL << 17)              /* cluster_status() was called */
#define pe_flag_have_remote_nodes (1ULL << 18)

/* Flags of a working set that callers set. Those without a remark are ignored. */
#define pe_flag_quick_location (1ULL << 20)           /* read neither the status nor the remote nodes of resources */
#define pe_flag_sanitized (1ULL << 21)
#define pe_flag_stdout (1ULL << 22)
#define pe_flag_no_counts (1ULL << 23)                /* do not count primitives */
#define pe_flag_no_compat (1ULL << 24)
#define pe_flag_show_scores (1ULL << 25)
#define pe_flag_show_utilization (1ULL << 26)
#define pe_flag_check_config (1ULL << 27)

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
};

/* Unused. */
enum pe_check_parameters {
    pe_check_last_failure,
    pe_check_active,
};

/* What all copies of a node share. */
struct pe_node_shared_s {
    const char *id;
    const char *uname;
    enum node_type type;
    gboolean online;
    gboolean standby;
    gboolean standby_onfail;        /* a failure caused the standby */
    gboolean pending;               /* it is joining */
    gboolean unclean;               /* its state is unsafe until it is fenced */
    gboolean unseen;                /* the CIB has no state of it */
    gboolean shutdown;
    gboolean expected_up;
    gboolean is_dc;
    gboolean maintenance;
    gboolean rsc_discovery_enabled; /* resources are probed on it */
    gboolean remote_requires_reset;
    gboolean remote_was_fenced;
    gboolean remote_maintenance;    /* the remote node knows that it is in maintenance */
    gboolean unpacked;              /* its history was read */
    int num_resources;              /* unused */
    pe_resource_t *remote_rsc;      /* the connection to a remote node, or NULL */
    GList *running_rsc;             /* active primitives, as pe_resource_t */
    GList *allocated_rsc;           /* unused */
    GHashTable *attrs;              /* node attributes by name */
    GHashTable *utilization;        /* capacities by name, as strings */
    GHashTable *digest_cache;       /* always empty */
    int priority;                   /* sum of the priorities of its active resources */
    pe_working_set_t *data_set;
};

/* A node with a score. Two of them are the same node if their `details` are equal. */
struct pe_node_s {
    int weight;
    gboolean fixed;        /* the score is -INFINITY because the node is offline or shutting down; not set in `allowed_nodes` */
    int count;             /* unused */
    struct pe_node_shared_s *details;
    int rsc_discover_mode; /* enum pe_discover_e */
};

/* Flags of a resource. */
#define pe_rsc_orphan (1ULL << 0)                     /* only the history has it */
#define pe_rsc_managed (1ULL << 1)                    /* the cluster may start and stop it */
#define pe_rsc_block (1ULL << 2)                      /* a failure blocks all actions */
#define pe_rsc_orphan_container_filler (1ULL << 3)    /* an orphan that was the connection to a guest */
#define pe_rsc_notify (1ULL << 4)
#define pe_rsc_unique (1ULL << 5)                     /* no interchangeable instance of a clone */
#define pe_rsc_fence_device (1ULL << 6)
#define pe_rsc_promotable (1ULL << 7)
#define pe_rsc_provisional (1ULL << 8)                /* always set */
#define pe_rsc_allocating (1ULL << 9)                 /* unused */
#define pe_rsc_merging (1ULL << 10)                   /* unused */
#define pe_rsc_restarting (1ULL << 11)                /* unused */
#define pe_rsc_stop (1ULL << 12)                      /* a failure requires that it stops */
#define pe_rsc_reload (1ULL << 13)                    /* unused */
#define pe_rsc_allow_remote_remotes (1ULL << 14)      /* a connection that may run on a remote node */
#define pe_rsc_critical (1ULL << 15)
#define pe_rsc_failed (1ULL << 16)
#define pe_rsc_runnable (1ULL << 18)                  /* always set */
#define pe_rsc_start_pending (1ULL << 19)
#define pe_rsc_starting (1ULL << 20)                  /* unused */
#define pe_rsc_stopping (1ULL << 21)                  /* its state requires a stop */
#define pe_rsc_stop_unexpected (1ULL << 22)           /* unused */
#define pe_rsc_allow_migrate (1ULL << 23)
#define pe_rsc_failure_ignored (1ULL << 24)
#define pe_rsc_maintenance (1ULL << 26)
#define pe_rsc_is_container (1ULL << 27)              /* it has `fillers` */
#define pe_rsc_needs_quorum (1ULL << 28)
#define pe_rsc_needs_fencing (1ULL << 29)
#define pe_rsc_needs_unfencing (1ULL << 30)

/* A primitive, group, clone or bundle. Each instance of a clone is a resource of its own. */
struct pe_resource_s {
    char *id;                            /* for an instance with its number: web:0 */
    char *clone_name;                    /* its name in the history if that is another one, else NULL */
    xmlNode *xml;                        /* its definition, with what it inherits from a template */
    xmlNode *orig_xml;                   /* its definition without the template, or NULL if it has none */
    xmlNode *ops_xml;                    /* its element `operations`, or NULL */
    pe_working_set_t *cluster;
    pe_resource_t *parent;
    enum pe_obj_types variant;
    void *variant_opaque;                /* belongs to the library */
    resource_object_functions_t *fns;
    resource_alloc_functions_t *cmds;    /* unused */
    enum rsc_recovery_type recovery_type;
    enum pe_restart restart_type;
    int priority;
    int stickiness;
    int sort_index;                      /* unused */
    int failure_timeout;                 /* seconds */
    int migration_threshold;
    guint remote_reconnect_ms;
    char *pending_task;                  /* an operation that has not ended, or NULL */
    unsigned long long flags;            /* pe_rsc_ */
    gboolean is_remote_node;             /* it is the connection to a remote node or guest */
    gboolean exclusive_discover;
    GList *rsc_cons_lhs;                 /* unused */
    GList *rsc_cons;                     /* unused */
    GList *rsc_location;                 /* unused */
    GList *actions;                      /* unused */
    GList *rsc_tickets;                  /* unused */
    pe_node_t *allocated_to;             /* unused */
    pe_node_t *partial_migration_target; /* the nodes of a live migration that has not ended, or NULL */
    pe_node_t *partial_migration_source;
    GList *running_on;                   /* the pe_node_t on which it is active */
    GHashTable *known_on;                /* copies of the pe_node_t on which its state is known, by id */
    GHashTable *allowed_nodes;           /* copies of pe_node_t with its scores before any constraint, by id */
    enum rsc_role_e role;
    enum rsc_role_e next_role;
    GHashTable *meta;
    GHashTable *parameters;              /* deprecated: the result of pe_rsc_params() without a node */
    GHashTable *utilization;
    GList *children;                     /* pe_resource_t */
    GList *dangling_migrations;          /* the pe_node_t on which a migration lacks its stop */
    pe_resource_t *container;            /* the resource in which it runs, or NULL */
    GList *fillers;                      /* the pe_resource_t that have it as their `container` */
    pe_node_t *pending_node;             /* the node of `pending_task` */
    pe_node_t *lock_node;                /* the node to which a shutdown has locked it, or NULL */
    time_t lock_time;
    GHashTable *parameter_cache;         /* the results of pe_rsc_params() by the name of the node */
};

/* The state of a ticket. */
typedef struct pe_ticket_s {
    char *id;
    gboolean granted;
    time_t last_granted; /* -1 if unknown */
    gboolean standby;
    GHashTable *state;   /* all attributes by name */
} pe_ticket_t;

/* A tag or template. */
typedef struct pe_tag_s {
    char *id;
    GList *refs; /* the ids of its members */
} pe_tag_t;

/* Where a resource is probed (resource-discovery). */
enum pe_discover_e {
    pe_discover_always = 0,
    pe_discover_never,
    pe_discover_exclusive,
};

/* The rest describes the actions of pacemaker's scheduler. It is only here so that programs compile. */

enum pe_action_flags {
    pe_action_pseudo = 1 << 0,
    pe_action_runnable = 1 << 1,
    pe_action_optional = 1 << 2,
    pe_action_print_always = 1 << 3,
    pe_action_have_node_attrs = 1 << 4,
    pe_action_implied_by_stonith = 1 << 6,
    pe_action_migrate_runnable = 1 << 7,
    pe_action_dumped = 1 << 8,
    pe_action_processed = 1 << 9,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    pe_action_clear = 1 << 10,
#endif
    pe_action_dangle = 1 << 11,
    pe_action_requires_any = 1 << 12,
    pe_action_reschedule = 1 << 13,
    pe_action_tracking = 1 << 14,
    pe_action_dedup = 1 << 15,
    pe_action_dc = 1 << 16,
};

struct pe_action_s {
    int id;
    int priority;
    pe_resource_t *rsc;
    pe_node_t *node;
    xmlNode *op_entry;
    char *task;
    char *uuid;
    char *cancel_task;
    char *reason;
    enum pe_action_flags flags;
    enum rsc_start_requirement needs;
    enum action_fail_response on_fail;
    enum rsc_role_e fail_role;
    GHashTable *meta;
    GHashTable *extra;
    int runnable_before;
    int required_runnable_before;
    GList *actions_before;
    GList *actions_after;
    void *action_details;
};

enum pe_link_state {
    pe_link_not_dumped,
    pe_link_dumped,
    pe_link_dup,
};

enum pe_ordering {
    pe_order_none = 0,
    pe_order_optional = 1 << 0,
    pe_order_apply_first_non_migratable = 1 << 1,
    pe_order_implies_first = 1 << 4,
    pe_order_implies_then = 1 << 5,
    pe_order_promoted_implies_first = 1 << 6,
    pe_order_implies_first_migratable = 1 << 7,
    pe_order_runnable_left = 1 << 8,
    pe_order_pseudo_left = 1 << 9,
    pe_order_implies_then_on_node = 1 << 10,
    pe_order_probe = 1 << 11,
    pe_order_restart = 1 << 12,
    pe_order_stonith_stop = 1 << 13,
    pe_order_serialize_only = 1 << 14,
    pe_order_same_node = 1 << 15,
    pe_order_implies_first_printed = 1 << 16,
    pe_order_implies_then_printed = 1 << 17,
    pe_order_asymmetrical = 1 << 20,
    pe_order_load = 1 << 21,
    pe_order_one_or_more = 1 << 22,
    pe_order_anti_colocation = 1 << 23,
    pe_order_preserve = 1 << 24,
    pe_order_then_cancels_first = 1 << 25,
    pe_order_trace = 1 << 26,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    pe_order_implies_first_master = pe_order_promoted_implies_first,
#endif
};

typedef struct pe_action_wrapper_s {
    enum pe_ordering type;
    enum pe_link_state state;
    pe_action_t *action;
} pe_action_wrapper_t;

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/pe_types_compat.h>
#endif

#endif
