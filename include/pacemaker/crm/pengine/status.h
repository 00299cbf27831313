/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libpe_status: the state of a cluster, as a CIB describes it.
 *
 * Create a working set, give it a CIB in the newest schema as its `input`, and call cluster_status(). Nodes and resources are
 * valid until the working set is reset. Treat them as read-only: the library's functions do not see changes. Only one thread at a
 * time may use the library.
 */
#ifndef PACEMAKER_CRM_PENGINE_STATUS_H_DEFINED
#define PACEMAKER_CRM_PENGINE_STATUS_H_DEFINED

#include <glib.h>
#include <stdbool.h>

#include <crm/common/util.h>
#include <crm/common/iso8601.h>
#include <crm/pengine/common.h>
#include <crm/pengine/pe_types.h>
#include <crm/pengine/complex.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Creates an empty working set. Returns NULL if there is no memory. */
pe_working_set_t *pe_new_working_set(void);

/* Frees a working set with its content, including its input. Ignores NULL. */
void pe_free_working_set(pe_working_set_t *data_set);

/* Makes a structure an empty working set, without freeing anything. Keeps `priv`. */
void set_working_set_defaults(pe_working_set_t *data_set);

/* Free the content of a working set, including its input, and make it empty. Ignore NULL. */
void pe_reset_working_set(pe_working_set_t *data_set);
void cleanup_calculations(pe_working_set_t *data_set);

/* Fills a working set from its input. Returns FALSE without an input, and for one that is too complex. */
gboolean cluster_status(pe_working_set_t *data_set);

/* Returns the id of a resource, without the number of an anonymous instance. */
const char *rsc_printable_id(const pe_resource_t *rsc);

/* Find a resource among those in a list and their parts. Without `flags`, its name in the history counts, too. */
pe_resource_t *pe_find_resource(GList *rsc_list, const char *id_rh);
pe_resource_t *pe_find_resource_with_flags(GList *rsc_list, const char *id, enum pe_find flags);

/* Find a node by name, by id, or by id and then by name. Case is ignored. Return NULL if there is none. */
pe_node_t *pe_find_node(const GList *node_list, const char *uname);
pe_node_t *pe_find_node_id(const GList *node_list, const char *id);
pe_node_t *pe_find_node_any(const GList *node_list, const char *id, const char *uname);

/*
 * Returns the lrm_rsc_op elements of a resource on a node, oldest first. NULL stands for all resources or nodes. With
 * `active_filter`, only those since the last start of an active resource count. The elements belong to the input, and get the
 * attributes `resource` and `uname`. Free the list with g_list_free().
 */
GList *find_operations(const char *rsc, const char *node, gboolean active_filter, pe_working_set_t *data_set);

/* Returns the number of a bundle's replicas, or 0 for other resources. */
int pe_bundle_replicas(const pe_resource_t *rsc);

/* Return whether a resource is a clone, one whose instances differ, or one whose instances are interchangeable. */
static inline bool
pe_rsc_is_clone(const pe_resource_t *rsc)
{
    return (rsc != NULL) && (rsc->variant == pe_clone);
}

static inline bool
pe_rsc_is_unique_clone(const pe_resource_t *rsc)
{
    return pe_rsc_is_clone(rsc) && ((rsc->flags & pe_rsc_unique) != 0);
}

static inline bool
pe_rsc_is_anon_clone(const pe_resource_t *rsc)
{
    return pe_rsc_is_clone(rsc) && !pe_rsc_is_unique_clone(rsc);
}

/* Returns whether a resource is inside a bundle. */
static inline bool
pe_rsc_is_bundled(const pe_resource_t *rsc)
{
    const pe_resource_t *bundle = uber_parent((pe_resource_t *) rsc)->parent;

    return bundle != NULL;
}

#ifdef __cplusplus
}
#endif

#endif
