/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The nodes that cluster_status() creates. See crm/pengine/pe_types.h for who owns them. */
#ifndef PACEMAKER_CRM_COMMON_NODES_H_DEFINED
#define PACEMAKER_CRM_COMMON_NODES_H_DEFINED

#include <stdbool.h>
#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/scheduler_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Node attributes with a meaning for the cluster. */
#define PCMK_NODE_ATTR_MAINTENANCE "maintenance"
#define PCMK_NODE_ATTR_STANDBY "standby"
#define PCMK_NODE_ATTR_TERMINATE "terminate"

/* The kinds of nodes. Guests are remote nodes, too. */
enum node_type {
    node_ping, /* deprecated */
    node_member,
    node_remote,
    /* The names of 2.1.7 and later. */
    pcmk_node_variant_cluster = node_member,
    pcmk_node_variant_remote = node_remote,
};

/* Where a resource is probed (resource-discovery). */
enum pe_discover_e {
    pe_discover_always = 0,
    pe_discover_never,
    pe_discover_exclusive,
    /* The names of 2.1.7 and later. */
    pcmk_probe_always = pe_discover_always,
    pcmk_probe_never = pe_discover_never,
    pcmk_probe_exclusive = pe_discover_exclusive,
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

/* Return the state of a node, or false for NULL. A pending node is joining. A clean node needs no fencing. */
bool pcmk_node_is_online(const pcmk_node_t *node);
bool pcmk_node_is_pending(const pcmk_node_t *node);
bool pcmk_node_is_clean(const pcmk_node_t *node);
bool pcmk_node_is_shutting_down(const pcmk_node_t *node);
bool pcmk_node_is_in_maintenance(const pcmk_node_t *node);

/* Calls `fn` for a node's active primitives until it returns false. Returns its last result, or false if it was not called. */
bool pcmk_foreach_active_resource(pcmk_node_t *node, bool (*fn)(pcmk_resource_t *, void *), void *user_data);

/* Returns the transient attribute `shutdown` of the node with this name, or NULL. The CIB owns the value. */
const char *pcmk_cib_node_shutdown(xmlNode *cib, const char *node);

/* Returns a word for a node in log lines, even if it is NULL or has no name. */
static inline const char *
pcmk__node_name(const pcmk_node_t *node)
{
    const char *name;

    if (node == NULL)
        return "unspecified node";
    name = node->details->uname ? node->details->uname : node->details->id;
    return name ? name : "unidentified node";
}

/* Returns whether both are copies of one node. Returns false for NULL. */
static inline bool
pcmk__same_node(const pcmk_node_t *node1, const pcmk_node_t *node2)
{
    return node1 && node2 && node1->details == node2->details;
}

#ifdef __cplusplus
}
#endif

#endif
