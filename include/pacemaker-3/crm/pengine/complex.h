/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libpe_status: the settings of resources, and how resources are nested. */
#ifndef PACEMAKER_CRM_PENGINE_COMPLEX_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMPLEX_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/pengine/pe_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns a resource's parameters on a node. Without a node, rules about nodes are false. The resource owns the table. */
GHashTable *pe_rsc_params(pcmk_resource_t *rsc, const pcmk_node_t *node, pcmk_scheduler_t *scheduler);

/*
 * Add a resource's meta-attributes or its parameters to a table that frees its strings with free(). Names that the table has keep
 * their values. `node` may be NULL.
 */
void get_meta_attributes(GHashTable *meta_hash, const pcmk_resource_t *rsc, pcmk_node_t *node, pcmk_scheduler_t *scheduler);
void get_rsc_attributes(GHashTable *meta_hash, const pcmk_resource_t *rsc, const pcmk_node_t *node, pcmk_scheduler_t *scheduler);

/* Returns whether `child` is inside `rsc`, at any depth. */
gboolean is_parent(pcmk_resource_t *child, pcmk_resource_t *rsc);

/* Returns the outermost group or clone that contains a resource, or else the resource. */
pcmk_resource_t *uber_parent(pcmk_resource_t *rsc);

#ifdef __cplusplus
}
#endif

#endif
