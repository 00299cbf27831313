/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The resources that cluster_status() creates. See crm/pengine/pe_types.h for who owns them. */
#ifndef PACEMAKER_CRM_COMMON_RESOURCES_H_DEFINED
#define PACEMAKER_CRM_COMMON_RESOURCES_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/roles.h>
#include <crm/common/scheduler_types.h>
#include <crm_config.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The kinds of resources. */
enum pe_obj_types {
    pe_unknown = -1,
    pe_native = 0,    /* a primitive */
    pe_group = 1,
    pe_clone = 2,
    pe_container = 3, /* a bundle */
    /* The names of 2.1.7 and later. */
    pcmk_rsc_variant_unknown = pe_unknown,
    pcmk_rsc_variant_primitive = pe_native,
    pcmk_rsc_variant_group = pe_group,
    pcmk_rsc_variant_clone = pe_clone,
    pcmk_rsc_variant_bundle = pe_container,
};

/* What happens to a resource that is active on several nodes (multiple-active). */
enum rsc_recovery_type {
    recovery_stop_start,
    recovery_stop_only,
    recovery_block,
    recovery_stop_unexpected,
    /* The names of 2.1.7 and later. */
    pcmk_multiply_active_restart = recovery_stop_start,
    pcmk_multiply_active_stop = recovery_stop_only,
    pcmk_multiply_active_block = recovery_block,
    pcmk_multiply_active_unexpected = recovery_stop_unexpected,
};

/* What a start needs (requires). */
enum rsc_start_requirement {
    rsc_req_nothing,
    rsc_req_quorum,
    rsc_req_stonith,
    /* The names of 2.1.7 and later. */
    pcmk_requires_nothing = rsc_req_nothing,
    pcmk_requires_quorum = rsc_req_quorum,
    pcmk_requires_fencing = rsc_req_stonith,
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
    /* The names of 2.1.7 and later. */
    pcmk_rsc_match_history = pe_find_renamed,
    pcmk_rsc_match_anon_basename = pe_find_anon,
    pcmk_rsc_match_clone_only = pe_find_clone,
    pcmk_rsc_match_current_node = pe_find_current,
    pcmk_rsc_match_basename = pe_find_any,
};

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

/* Flags of a resource. crm/pengine/pe_types.h describes them under their older names. */
enum pcmk_rsc_flags {
    pcmk_no_rsc_flags = 0,
    pcmk_rsc_removed = 1 << 0,
    pcmk_rsc_managed = 1 << 1,
    pcmk_rsc_blocked = 1 << 2,
    pcmk_rsc_removed_filler = 1 << 3,
    pcmk_rsc_notify = 1 << 4,
    pcmk_rsc_unique = 1 << 5,
    pcmk_rsc_fence_device = 1 << 6,
    pcmk_rsc_promotable = 1 << 7,
    pcmk_rsc_unassigned = 1 << 8,
    pcmk_rsc_assigning = 1 << 9,
    pcmk_rsc_updating_nodes = 1 << 10,
    pcmk_rsc_restarting = 1 << 11,
    pcmk_rsc_stop_if_failed = 1 << 12,
    pcmk_rsc_reload = 1 << 13,
    pcmk_rsc_remote_nesting_allowed = 1 << 14,
    pcmk_rsc_critical = 1 << 15,
    pcmk_rsc_failed = 1 << 16,
    pcmk_rsc_detect_loop = 1 << 17,
    pcmk_rsc_runnable = 1 << 18,
    pcmk_rsc_start_pending = 1 << 19,
    pcmk_rsc_starting = 1 << 20,
    pcmk_rsc_stopping = 1 << 21,
    pcmk_rsc_stop_unexpected = 1 << 22,
    pcmk_rsc_migratable = 1 << 23,
    pcmk_rsc_ignore_failure = 1 << 24,
    pcmk_rsc_replica_container = 1 << 25,
    pcmk_rsc_maintenance = 1 << 26,
    pcmk_rsc_has_filler = 1 << 27,
    pcmk_rsc_needs_quorum = 1 << 28,
    pcmk_rsc_needs_fencing = 1 << 29,
    pcmk_rsc_needs_unfencing = 1 << 30,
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
#if SYSTOLE_PACEMAKER_API >= 20106
    gboolean (*is_filtered)(const pe_resource_t *, GList *, gboolean);
#else
    gboolean (*is_filtered)(pe_resource_t *, GList *, gboolean);
#endif

    /*
     * Returns a node on which the resource is active, or NULL. Prefers the source of a migration, and a clean node unless the
     * resource requires fencing. Stores the numbers of all such nodes and of the clean ones, where the places are not NULL.
     */
    pe_node_t *(*active_node)(const pe_resource_t *rsc, unsigned int *count_all, unsigned int *count_clean);

    /* Returns how many instances or replicas may run on one node. That is 1 for primitives and groups. */
    unsigned int (*max_per_node)(const pe_resource_t *rsc);
} resource_object_functions_t;
typedef struct resource_object_functions_s pcmk_rsc_methods_t;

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

/* Returns a resource's id, for an instance with its number. Returns NULL for NULL. */
const char *pcmk_resource_id(const pcmk_resource_t *rsc);

/* Returns whether the cluster may start and stop a resource. Returns false for NULL. */
bool pcmk_resource_is_managed(const pcmk_resource_t *rsc);

#ifdef __cplusplus
}
#endif

#endif
