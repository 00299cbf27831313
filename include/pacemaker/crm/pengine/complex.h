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

/* The methods for each enum pe_obj_types. The library's symbol with the shorter name has only those of 2.1.5. */
extern resource_object_functions_t systole_resource_class_functions[];
#define resource_class_functions systole_resource_class_functions

/* Returns a resource's parameters on a node. Without a node, rules about nodes are false. The resource owns the table. */
GHashTable *pe_rsc_params(pe_resource_t *rsc, const pe_node_t *node, pe_working_set_t *data_set);

/*
 * Add a resource's meta-attributes or its parameters to a table that frees its strings with free(). Names that the table has keep
 * their values. `node` may be NULL.
 */
void get_meta_attributes(GHashTable *meta_hash, pe_resource_t *rsc, pe_node_t *node, pe_working_set_t *data_set);
void get_rsc_attributes(GHashTable *meta_hash, const pe_resource_t *rsc, const pe_node_t *node, pe_working_set_t *data_set);

/* Returns whether `child` is inside `rsc`, at any depth. */
gboolean is_parent(pe_resource_t *child, pe_resource_t *rsc);

/* Returns the outermost group or clone that contains a resource, or else the resource. */
pe_resource_t *uber_parent(pe_resource_t *rsc);

#ifdef __cplusplus
}
#endif

#endif
