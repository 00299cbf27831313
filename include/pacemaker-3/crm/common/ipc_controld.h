/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Requests to the controller, on a pcmk_ipc_api_t for pcmk_ipc_controld (crm/common/ipc.h).
 *
 * `target_node` is the node that a request is about, by default the local one. For a remote node, `router_node` is the cluster node
 * that holds its connection.
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_CONTROLD_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_CONTROLD_H_DEFINED

#include <stdbool.h>

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

enum pcmk_controld_api_reply {
	pcmk_controld_reply_unknown,
	pcmk_controld_reply_reprobe,
	pcmk_controld_reply_info,
	pcmk_controld_reply_resource,
	pcmk_controld_reply_ping,
	pcmk_controld_reply_nodes,
};

/* A node in a list. Its state is "member" or "lost". */
typedef struct {
	uint32_t id;
	const char *uname;
	const char *state;
} pcmk_controld_api_node_t;

/* The callback's `event_data`. */
typedef struct {
	enum pcmk_controld_api_reply reply_type;
	/* The feature set and the node of the controller that replies. */
	const char *feature_set;
	const char *host_from;

	union {
		/* For pcmk_controld_reply_info. */
		struct {
			bool have_quorum;
			bool is_remote;
			int id;
			const char *uuid;
			const char *uname;
			const char *state;
		} node_info;

		/* For pcmk_controld_reply_resource: the operation's result. */
		struct {
			xmlNode *node_state;
		} resource;

		/* For pcmk_controld_reply_ping. */
		struct {
			const char *sys_from;
			const char *fsa_state;
			const char *result;
		} ping;

		/* For pcmk_controld_reply_nodes: a list of pcmk_controld_api_node_t. */
		GList *nodes;
	} data;
} pcmk_controld_api_reply_t;

/* Asks for the state of a node's controller; NULL stands for the DC. */
int pcmk_controld_api_ping(pcmk_ipc_api_t *api, const char *node_name);

/* Asks about the node with corosync's id; 0 stands for the local node. */
int pcmk_controld_api_node_info(pcmk_ipc_api_t *api, uint32_t nodeid);

/* Asks for all nodes that the controller knows from corosync. */
int pcmk_controld_api_list_nodes(pcmk_ipc_api_t *api);

/* Has a node forget and probe all resources. */
int pcmk_controld_api_reprobe(pcmk_ipc_api_t *api, const char *target_node, const char *router_node);

/* Records a failure of a resource on a node. */
int pcmk_controld_api_fail(
	pcmk_ipc_api_t *api,
	const char *target_node,
	const char *router_node,
	const char *rsc_id,
	const char *rsc_long_id,
	const char *standard,
	const char *provider,
	const char *type);

/* Removes a resource's history on a node. With `cib_only`, the node's executor keeps the resource. */
int pcmk_controld_api_refresh(
	pcmk_ipc_api_t *api,
	const char *target_node,
	const char *router_node,
	const char *rsc_id,
	const char *rsc_long_id,
	const char *standard,
	const char *provider,
	const char *type,
	bool cib_only);

/* Returns the number of requests whose replies the callback has not had yet. */
unsigned int pcmk_controld_api_replies_expected(const pcmk_ipc_api_t *api);

#ifdef __cplusplus
}
#endif

#endif
