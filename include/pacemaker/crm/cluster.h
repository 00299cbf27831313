/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcluster: a connection to corosync's process groups (CPG), messages, and the nodes that a process knows.
 *
 * A program joins the group that has its name (crm_system_name). Its callbacks run in GLib's default main loop. Only one thread at a
 * time may use the library.
 */
#ifndef PACEMAKER_CRM_CLUSTER_H_DEFINED
#define PACEMAKER_CRM_CLUSTER_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>
#include <stdint.h>

#include <crm/common/util.h>
#include <crm/common/xml.h>

#if SUPPORT_COROSYNC
#include <corosync/cpg.h>
#endif

#ifdef __cplusplus
extern "C" {
#endif

/* The cluster layers. */
enum cluster_type_e {
	pcmk_cluster_unknown = 1,
	pcmk_cluster_invalid = 2,
	pcmk_cluster_corosync = 32,
};

/*
 * Returns the cluster layer that PCMK_cluster_type names, or else the one that is running. An unknown layer is checked again at the
 * next call. An invalid name ends the process.
 */
enum cluster_type_e get_cluster_type(void);
gboolean is_corosync_cluster(void);

/* Returns a layer's name. */
const char *name_for_cluster_type(enum cluster_type_e type);

/* Their names in 2.1.8 and later, with the same functions. */
enum pcmk_cluster_layer {
	pcmk_cluster_layer_unknown = 1,
	pcmk_cluster_layer_invalid = 2,
	pcmk_cluster_layer_corosync = 32,
};
enum pcmk_cluster_layer pcmk_get_cluster_layer(void);
const char *pcmk_cluster_layer_text(enum pcmk_cluster_layer layer);

/* Returns the name of a node in corosync's list for free(3), or NULL. 0 is the local node, whose default is the host's name. */
char *get_node_name(uint32_t nodeid);

/* Returns the local node's name, which stays valid. */
const char *get_local_node_name(void);

/* A connection. The caller allocates and clears it, and sets the callbacks, which may be NULL. */
typedef struct crm_cluster_s {
	/* The local node. Each crm_cluster_connect() stores new strings, which the caller frees with free(3). */
	char *uuid;
	char *uname;
	uint32_t nodeid;

	/* Called with this structure when the connection has ended. It may connect again. */
	void (*destroy)(gpointer);

#if SUPPORT_COROSYNC
	struct cpg_name group;
	cpg_callbacks_t cpg;
	/* For libcpg's functions; 0 without a connection. */
	cpg_handle_t cpg_handle;
#endif
} crm_cluster_t;
typedef struct crm_cluster_s pcmk_cluster_t;

/* Joins the group, and returns whether it could. */
gboolean crm_cluster_connect(crm_cluster_t *cluster);

/* Leaves the group, and frees all nodes. The main loop then calls `destroy`, unless the caller connects again before. */
void crm_cluster_disconnect(crm_cluster_t *cluster);

/* Create a connection that is not connected yet, and free it. */
pcmk_cluster_t *pcmk_cluster_new(void);
void pcmk_cluster_free(pcmk_cluster_t *cluster);

/* Sets the function that is called with the connection when that has ended. It may connect again. Returns a standard code. */
int pcmk_cluster_set_destroy_fn(pcmk_cluster_t *cluster, void (*fn)(gpointer));

#if SUPPORT_COROSYNC
/* Set the callbacks for messages and for changes of the group, from the next connection on. Return a standard code. */
int pcmk_cpg_set_deliver_fn(pcmk_cluster_t *cluster, cpg_deliver_fn_t fn);
int pcmk_cpg_set_confchg_fn(pcmk_cluster_t *cluster, cpg_confchg_fn_t fn);
#endif

/* Join and leave the group. Return a standard code. */
int pcmk_cluster_connect(pcmk_cluster_t *cluster);
int pcmk_cluster_disconnect(pcmk_cluster_t *cluster);

/* The states of a node. */
#define CRM_NODE_MEMBER "member"
#define CRM_NODE_LOST "lost"

/* The progress of a controller that joins the DC. */
enum crm_join_phase {
	crm_join_nack_quiet = -2,
	crm_join_nack = -1,
	crm_join_none = 0,
	crm_join_welcomed = 1,
	crm_join_integrated = 2,
	crm_join_finalized = 3,
	crm_join_confirmed = 4,
};

/* Returns a phase's name. */
static inline const char *crm_join_phase_str(enum crm_join_phase phase)
{
	static const char *const names[] = { "nack_quiet", "nack", "none", "welcomed", "integrated", "finalized", "confirmed" };

	return (phase < crm_join_nack_quiet || phase > crm_join_confirmed) ? "invalid" : names[phase - crm_join_nack_quiet];
}

/* The flags of a node. */
enum crm_node_flags {
	crm_remote_node = 0x01,
	/* Only used during crm_remote_peer_cache_refresh(). */
	crm_node_dirty = SYSTOLE_PACEMAKER_API >= 20108 ? 0x02 : 0x10,
};

/* A node. It belongs to one of the tables below, which frees it and its strings with free(3). Unknown strings are NULL. */
typedef struct crm_peer_node_s {
	char *uname;
	/* The id in the CIB. */
	char *uuid;
	char *state;
	uint64_t flags;
	/* For the program's own use. */
	uint64_t last_seen;
	/* Has the bit 0x04000000 while the node has a process in the group. */
	uint32_t processes;
	/* The id in corosync, or 0. */
	uint32_t id;
	/* Since when the node is in the group although its state is not "member", or 0. */
	time_t when_lost;
	/* For the program's own use. */
	enum crm_join_phase join;
	char *expected;
	time_t peer_lost;
	char *conn_host;
	/* Since when its state is "member", and since when it has a process in the group, or 0. */
	time_t when_member;
	time_t when_online;
} crm_node_t;

/* The cluster's nodes with arbitrary keys, and the remote nodes by name. NULL before crm_peer_init(). */
extern GHashTable *crm_peer_cache;
extern GHashTable *crm_remote_peer_cache;

/* For the program's own use. */
extern gboolean crm_have_quorum;
extern unsigned long long crm_peer_seq;

/* Create the tables unless they exist, and free them. */
void crm_peer_init(void);
void crm_peer_destroy(void);

/* Returns the cluster's node with an id or a name, and adds it if it is new. One of the two may be 0 or NULL. */
crm_node_t *crm_get_peer(unsigned int id, const char *uname);

/* The tables in which crm_get_peer_full() searches. */
enum crm_get_peer_flags {
	CRM_GET_PEER_CLUSTER = 1,
	CRM_GET_PEER_REMOTE = 2,
	CRM_GET_PEER_ANY = 3,
};

/* Returns a known remote node, or else does as crm_get_peer(), as far as the flags allow. */
crm_node_t *crm_get_peer_full(unsigned int id, const char *uname, int flags);

/* Convert between nodes and their ids in the CIB. They return NULL if it is unknown. */
const char *crm_peer_uuid(crm_node_t *node);
const char *crm_peer_uname(const char *uuid);

/* Sets an attribute to that id. */
void set_uuid(xmlNode *xml, const char *attr, crm_node_t *node);

/* Returns whether a node is a member of the cluster and has a process in the group. */
gboolean crm_is_peer_active(const crm_node_t *node);

/* Returns the number of such nodes. */
guint crm_active_peers(void);

/* Frees the inactive nodes with an id, or with a name if `id` is 0. Returns their number. */
guint reap_crm_member(uint32_t id, const char *name);

/* Sets whether the state of nodes follows the group, and lost nodes are freed. That is the default. */
void crm_set_autoreap(gboolean autoreap);

/* A change of a node. The callback's last argument is NULL, the former state, or a pointer to the former processes. */
enum crm_status_type {
	crm_status_uname = 0,
	crm_status_nstate = 1,
	crm_status_processes = 2,
};

/* Sets the function that is called after each change. */
void crm_set_status_callback(void (*dispatch)(enum crm_status_type, crm_node_t *, const void *));

/* Returns a remote node, and adds it if it is new. */
crm_node_t *crm_remote_peer_get(const char *node_name);

/* Frees a remote node. */
void crm_remote_peer_cache_remove(const char *node_name);

/* Makes the table hold exactly the remote and guest nodes of a CIB, with their states. */
void crm_remote_peer_cache_refresh(xmlNode *cib);

/* Returns the number of remote nodes. */
int crm_remote_peer_cache_size(void);

/* The only class of messages. */
enum crm_ais_msg_class {
	crm_class_cluster = 0,
};

/* The kind of daemon that a message is for. */
enum crm_ais_msg_types {
	crm_msg_none = 0,
	crm_msg_ais = 1,
	crm_msg_lrmd = 2,
	crm_msg_cib = 3,
	crm_msg_crmd = 4,
	crm_msg_attrd = 5,
	crm_msg_stonithd = 6,
	crm_msg_te = 7,
	crm_msg_pe = 8,
	crm_msg_stonith_ng = 9,
};

/* Returns the kind for a daemon's name. A number above 9 stands for itself. */
enum crm_ais_msg_types text2msg_type(const char *text);

/* Queues XML for a node, or for all if `node` is NULL. All messages are ordered. */
gboolean send_cluster_message(const crm_node_t *node, enum crm_ais_msg_types service, const xmlNode *data, gboolean ordered);

#if SUPPORT_COROSYNC
/* Does the same for any text. */
gboolean send_cluster_text(
	enum crm_ais_msg_class msg_class,
	const char *data,
	gboolean local,
	const crm_node_t *node,
	enum crm_ais_msg_types dest);

/*
 * Returns the text of a delivered message for free(3). Returns NULL if it is invalid or for another node. Stores its class, and
 * the sender's name, which belongs to `msg` or to its node. With the handle 0, messages for any node are accepted.
 */
char *pcmk_message_common_cs(
	cpg_handle_t handle,
	uint32_t nodeid,
	uint32_t pid,
	void *msg,
	uint32_t *kind,
	const char **from);

/* A callback for changes of the group that updates the nodes. It ends the connection if the local node has left the group. */
void pcmk_cpg_membership(
	cpg_handle_t handle,
	const struct cpg_name *groupName,
	const struct cpg_address *member_list,
	size_t member_list_entries,
	const struct cpg_address *left_list,
	size_t left_list_entries,
	const struct cpg_address *joined_list,
	size_t joined_list_entries);

/* Join and leave the group only. `uuid`, `uname` and the tables stay as they are. */
gboolean cluster_connect_cpg(crm_cluster_t *cluster);
void cluster_disconnect_cpg(crm_cluster_t *cluster);

/* Returns the local node's id, or 0. With the handle 0, it uses a connection of its own. */
uint32_t get_local_nodeid(cpg_handle_t handle);

/* Like crm_is_peer_active(), without a check of the cluster layer and the kind of node. */
gboolean crm_is_corosync_peer_active(const crm_node_t *node);
#endif

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/cluster/compat.h>
#endif

#endif
