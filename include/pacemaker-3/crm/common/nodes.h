/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The nodes that cluster_status() creates. */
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

typedef struct pcmk__node_private pcmk__node_private_t;

/* Use the functions below in place of the fields of these two structures. */
struct pcmk__node_details {
    gboolean online;
    gboolean pending;
    gboolean unclean;
    gboolean shutdown;
    gboolean maintenance;
    GList *running_rsc; /* active primitives, as pcmk_resource_t */
};

struct pcmk__scored_node {
    struct pcmk__node_assignment *assign; /* always NULL */
    struct pcmk__node_details *details;
    pcmk__node_private_t *priv;           /* belongs to the library */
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

#ifdef __cplusplus
}
#endif

#endif
