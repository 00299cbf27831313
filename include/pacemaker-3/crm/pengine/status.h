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
pcmk_scheduler_t *pe_new_working_set(void);

/* Frees a working set with its content, including its input. Ignores NULL. */
void pe_free_working_set(pcmk_scheduler_t *scheduler);

/* Makes a structure an empty working set, without freeing anything. Keeps `priv`. */
void set_working_set_defaults(pcmk_scheduler_t *scheduler);

/* Free the content of a working set, including its input, and make it empty. Ignore NULL. */
void pe_reset_working_set(pcmk_scheduler_t *scheduler);
void cleanup_calculations(pcmk_scheduler_t *scheduler);

/*
 * Fills a working set from its input. Returns FALSE without an input, and for one that is too complex or has a newer feature set.
 */
gboolean cluster_status(pcmk_scheduler_t *scheduler);

/* Returns the id of a resource, without the number of an anonymous instance. */
const char *rsc_printable_id(const pcmk_resource_t *rsc);

/* Find a resource among those in a list and their parts. Without `flags`, its name in the history counts, too. */
pcmk_resource_t *pe_find_resource(GList *rsc_list, const char *id);
pcmk_resource_t *pe_find_resource_with_flags(GList *rsc_list, const char *id, enum pe_find flags);

/* Find a node by id, or by id and then by name. Case is ignored. Return NULL if there is none. */
pcmk_node_t *pe_find_node_id(const GList *node_list, const char *id);
pcmk_node_t *pe_find_node_any(const GList *node_list, const char *id, const char *node_name);

/*
 * Returns the lrm_rsc_op elements of a resource on a node, oldest first. NULL stands for all resources or nodes. With
 * `active_filter`, only those since the last start of an active resource count. The elements belong to the input, and get the
 * attributes `resource` and `uname`. Free the list with g_list_free().
 */
GList *find_operations(const char *rsc, const char *node, gboolean active_filter, pcmk_scheduler_t *scheduler);

/* Returns the number of a bundle's replicas, or 0 for other resources. */
int pe_bundle_replicas(const pcmk_resource_t *rsc);

/* Finds the places of the last start and the last stop in a list of lrm_rsc_op, oldest first. -1 means none. */
void calculate_active_ops(const GList *sorted_op_list, int *start_index, int *stop_index);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/status_compat.h>
#endif

#endif
