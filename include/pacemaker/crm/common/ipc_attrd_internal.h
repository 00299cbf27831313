/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Requests to the attribute daemon, on a pcmk_ipc_api_t for pcmk_ipc_attrd (crm/common/ipc.h). Pacemaker 3.0 has no such header.
 *
 * Except for a query, a request connects if necessary, and `api` may be NULL. In an agent, the nodes NULL, "auto" and "localhost"
 * stand for the agent's node. The bits of `options` are: 1, the node is a remote node; 2, keep the attribute out of the CIB; 4,
 * `name` is a regular expression; 8, set the value; 16, set the dampening.
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_ATTRD_INTERNAL_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_ATTRD_INTERNAL_H_DEFINED

#include <glib.h>

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

enum pcmk__attrd_api_reply {
	pcmk__attrd_reply_unknown,
	pcmk__attrd_reply_query,
};

/* An attribute's value on a node. */
typedef struct {
	const char *node;
	const char *name;
	const char *value;
} pcmk__attrd_query_pair_t;

/* The callback's `event_data`. Its `status` is ENXIO for an unknown attribute. */
typedef struct {
	enum pcmk__attrd_api_reply reply_type;

	union {
		/* A list of pcmk__attrd_query_pair_t. */
		GList *pairs;
	} data;
} pcmk__attrd_api_reply_t;

/* Asks for an attribute's value on a node, or on all. */
int pcmk__attrd_api_query(pcmk_ipc_api_t *api, const char *node, const char *name, uint32_t options);

/* Changes an attribute. `dampen` delays writing it to the CIB, `set` is the id of its set there. */
int pcmk__attrd_api_update(
	pcmk_ipc_api_t *api,
	const char *node,
	const char *name,
	const char *value,
	const char *dampen,
	const char *set,
	const char *user_name,
	uint32_t options);

/* Does the same for a list of pcmk__attrd_query_pair_t. */
int pcmk__attrd_api_update_list(
	pcmk_ipc_api_t *api,
	GList *attrs,
	const char *dampen,
	const char *set,
	const char *user_name,
	uint32_t options);

/* Removes an attribute's value on a node. */
int pcmk__attrd_api_delete(pcmk_ipc_api_t *api, const char *node, const char *name, uint32_t options);

/* Removes fail counts. NULL stands for all nodes, resources or operations. */
int pcmk__attrd_api_clear_failures(
	pcmk_ipc_api_t *api,
	const char *node,
	const char *resource,
	const char *operation,
	const char *interval_spec,
	const char *user_name,
	uint32_t options);

/* Removes a node with all its values. */
int pcmk__attrd_api_purge(pcmk_ipc_api_t *api, const char *node);

/* Has all values written to the CIB. */
int pcmk__attrd_api_refresh(pcmk_ipc_api_t *api, const char *node);

#ifdef __cplusplus
}
#endif

#endif
