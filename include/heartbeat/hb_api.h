/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libhbclient: the state of a Heartbeat cluster, and messages between the clients that have the same name on its nodes.
 * Messages and channels are those of cluster-glue's libplumb. See ll_cluster_new(3).
 */
#ifndef __HB_API_H
#define __HB_API_H 1

#include <ha_msg.h>
#include <clplumbing/cl_uuid.h>
#include <clplumbing/ipc.h>

#define LLC_PROTOCOL_VERSION 2

/* Modes for setfmode. Each adds to the one before it. */
#define LLC_FILTER_DEFAULT 0 /* changes, and messages for this node */
#define LLC_FILTER_PMODE 1   /* copies, and messages for other nodes */
#define LLC_FILTER_ALLHB 2   /* heartbeats that change nothing */
#define LLC_FILTER_RAW 3     /* requests of clients, and requests for retransmission */

/* Callbacks run within rcvmsg and readmsg, and may use the handle. Their arguments are valid until they return. */
typedef void (*llc_msg_callback_t)(struct ha_msg *message, void *data);
typedef void (*llc_nstatus_callback_t)(const char *node, const char *status, void *data);
typedef void (*llc_ifstatus_callback_t)(const char *node, const char *link, const char *status, void *data);
typedef void (*llc_cstatus_callback_t)(const char *node, const char *client, const char *status, void *data);

/* A handle. One thread at a time may use it. */
typedef struct ll_cluster {
	void *ll_cluster_private;
	struct llc_ops *llc_ops;
} ll_cluster_t;

/*
 * The functions of a handle. Unless a comment says otherwise, an int is HA_OK or HA_FAIL, a pointer is NULL after a failure, and a
 * returned string belongs to the library.
 */
struct llc_ops {
	/* Connects to the daemon. A name is unique on its node. Without one (NULL), the client can't send messages. */
	int (*signon)(ll_cluster_t *hb, const char *name);
	/* Ends the connection. With FALSE, the pointer from ipcchan stays valid. */
	int (*signoff)(ll_cluster_t *hb, gboolean destroy_channel);
	/* Signs off and frees the handle. */
	int (*delete)(ll_cluster_t *hb);

	/* Set the callback for a type of messages, and for changes of nodes, links and clients. NULL removes it. */
	int (*set_msg_callback)(ll_cluster_t *hb, const char *type, llc_msg_callback_t callback, void *data);
	int (*set_nstatus_callback)(ll_cluster_t *hb, llc_nstatus_callback_t callback, void *data);
	int (*set_ifstatus_callback)(ll_cluster_t *hb, llc_ifstatus_callback_t callback, void *data);
	/* This one fails before signon. */
	int (*set_cstatus_callback)(ll_cluster_t *hb, llc_cstatus_callback_t callback, void *data);

	/* List all nodes, ping nodes included. nextnode returns NULL after the last. */
	int (*init_nodewalk)(ll_cluster_t *hb);
	const char *(*nextnode)(ll_cluster_t *hb);
	int (*end_nodewalk)(ll_cluster_t *hb);
	/* Returns "init", "up", "active", "ping" or "dead". */
	const char *(*node_status)(ll_cluster_t *hb, const char *node);
	/* Returns the weight of a node, or -1. */
	int (*node_weight)(ll_cluster_t *hb, const char *node);
	/* Returns the site of a node, which may be empty. */
	const char *(*node_site)(ll_cluster_t *hb, const char *node);
	/* Returns "normal" or "ping". */
	const char *(*node_type)(ll_cluster_t *hb, const char *node);
	/* Returns the number of normal nodes, or -1. */
	int (*num_nodes)(ll_cluster_t *hb);

	/* List the links to a node. nextif returns NULL after the last. */
	int (*init_ifwalk)(ll_cluster_t *hb, const char *node);
	const char *(*nextif)(ll_cluster_t *hb);
	int (*end_ifwalk)(ll_cluster_t *hb);
	/* Returns "up" or "dead". */
	const char *(*if_status)(ll_cluster_t *hb, const char *node, const char *link);

	/*
	 * Returns "online" or "offline". NULL as client stands for the caller's name. A negative timeout stands for that of other
	 * requests. With NULL as node, it returns NULL at once, and the callback for clients gets the reply of each node.
	 */
	const char *(*client_status)(ll_cluster_t *hb, const char *node, const char *client, int timeout_ms);
	/* Convert between a node's name and its UUID. A name is cut to fit the buffer, and always ends with NUL. */
	int (*get_uuid_by_name)(ll_cluster_t *hb, const char *node, cl_uuid_t *uuid);
	int (*get_name_by_uuid)(ll_cluster_t *hb, cl_uuid_t *uuid, char *buffer, size_t size);

	/*
	 * Send a message with F_TYPE to all nodes, this one included, or to one. The message stays the caller's, and keeps the
	 * destination and the order number that these functions add.
	 */
	int (*sendclustermsg)(ll_cluster_t *hb, struct ha_msg *message);
	int (*sendnodemsg)(ll_cluster_t *hb, struct ha_msg *message, const char *node);
	int (*sendnodemsg_byuuid)(ll_cluster_t *hb, struct ha_msg *message, cl_uuid_t *uuid);
	/* Receivers get these in the order in which this client has sent them to the same destination. */
	int (*send_ordered_clustermsg)(ll_cluster_t *hb, struct ha_msg *message);
	int (*send_ordered_nodemsg)(ll_cluster_t *hb, struct ha_msg *message, const char *node);

	/* Return the socket (or -1) and its channel. Before you wait for them, read until msgready returns 0. */
	int (*inputfd)(ll_cluster_t *hb);
	IPC_Channel *(*ipcchan)(ll_cluster_t *hb);
	/* Returns 1 if a read would find a message or the end of the connection, or else 0. */
	int (*msgready)(ll_cluster_t *hb);
	/* Selects a signal with which the daemon announces each message, or 0 for none. */
	int (*setmsgsignal)(ll_cluster_t *hb, int number);
	/* Like readmsg, but frees the message. Returns 1 if there was one, or else 0. */
	int (*rcvmsg)(ll_cluster_t *hb, int blocking);
	/* Passes messages to their callbacks, and returns the first one that has none. Free it with ha_msg_del. */
	struct ha_msg *(*readmsg)(ll_cluster_t *hb, int blocking);
	/* Selects one of the LLC_FILTER_ modes. */
	int (*setfmode)(ll_cluster_t *hb, unsigned mode);

	/* Returns the value of one of the KEY_ names. Free it with free. */
	char *(*get_parameter)(ll_cluster_t *hb, const char *name);
	/* Return values of the last signon: times in milliseconds, this node's name, and the facility of syslog or -1. */
	long (*get_deadtime)(ll_cluster_t *hb);
	long (*get_keepalive)(ll_cluster_t *hb);
	const char *(*get_mynodeid)(ll_cluster_t *hb);
	int (*get_logfacility)(ll_cluster_t *hb);
	/* Returns the groups that this node holds: "none", "local", "foreign", "all" or "transition". */
	const char *(*get_resources)(ll_cluster_t *hb);

	/* Returns FALSE once the library has noticed the end of the connection. */
	gboolean (*chan_is_connected)(ll_cluster_t *hb);
	/* Sets the number of messages that the daemon queues for this client. */
	int (*set_sendq_len)(ll_cluster_t *hb, int length);
	/* Selects whether sending waits (the default) or fails while the client's queue is full. */
	int (*set_send_block_mode)(ll_cluster_t *hb, gboolean blocking);
	/* Returns the reason why this thread's last call has failed, or an empty string. */
	const char *(*errmsg)(ll_cluster_t *hb);
};

/* Returns a new handle. The only kind is "heartbeat". */
ll_cluster_t *ll_cluster_new(const char *kind);

typedef struct GLLclusterSource_s GLLclusterSource;

/*
 * Adds a handle that has signed on to GLib's default main loop. dispatch is called while msgready returns 1, until it returns FALSE
 * or the connection ends. The caller gets a reference to the source. Freeing the source calls notify and deletes the handle.
 */
GLLclusterSource *G_main_add_ll_cluster(int priority, ll_cluster_t *hb, gboolean can_recurse,
	gboolean (*dispatch)(ll_cluster_t *hb, gpointer data), gpointer data, GDestroyNotify notify);

/* Names for get_parameter. ha.cf(5) explains them. */
#define KEY_APIPERM "apiauth"
#define KEY_AUTOFAIL "auto_failback"
#define KEY_AUTOJOIN "autojoin"
#define KEY_BADPACK "log_badpack"
#define KEY_BAUDRATE "baud"
#define KEY_CLIENT_CHILD "respawn"
#define KEY_CLUSTER "cluster"
#define KEY_COMPRESSION "compression"
#define KEY_COMPRESSION_THRESHOLD "compression_threshold"
#define KEY_CONFIG_WRITES_ENABLED "enable_config_writes"
#define KEY_CONNINTVAL "conn_logd_time"
#define KEY_COREDUMP "coredumps"
#define KEY_COREROOTDIR "coreroot"
#define KEY_CRM_DAEMON_DIR "crm_daemon_dir"
#define KEY_DBGFILE "debugfile"
#define KEY_DEADPING "deadping"
#define KEY_DEADTIME "deadtime"
#define KEY_DEBUGLEVEL "debug"
#define KEY_ENV "env"
#define KEY_FACILITY "logfacility"
#define KEY_FAILBACK "nice_failback"
#define KEY_FAILFAST "failfast"
#define KEY_GEN_METH "hbgenmethod"
#define KEY_HBVERSION "hbversion"
#define KEY_HOPS "hopfudge"
#define KEY_HOST "node"
#define KEY_INITDEAD "initdead"
#define KEY_KEEPALIVE "keepalive"
#define KEY_LOGDAEMON "use_logd"
#define KEY_LOGFILE "logfile"
#define KEY_LOG_CONFIG_CHANGES "record_config_changes"
#define KEY_LOG_PENGINE_INPUTS "record_pengine_inputs"
#define KEY_MAX_REXMIT_DELAY "max_rexmit_delay"
#define KEY_MEMRESERVE "memreserve"
#define KEY_MSGFMT "msgfmt"
#define KEY_NORMALPOLL "normalpoll"
#define KEY_PACEMAKER "pacemaker"
#define KEY_PENGINE_BY_CRM "crmd_spawns_pengine"
#define KEY_QSERVER "quorum_server"
#define KEY_REALTIME "realtime"
#define KEY_REGAPPHBD "use_apphbd"
#define KEY_REL2 "crm"
#define KEY_RT_PRIO "rtprio"
#define KEY_STONITH "stonith"
#define KEY_STONITHHOST "stonith_host"
#define KEY_SYSLOGFMT "syslogmsgfmt"
#define KEY_TRADITIONAL_COMPRESSION "traditional_compression"
#define KEY_UDPPORT "udpport"
#define KEY_UUIDFROM "uuidfrom"
#define KEY_WARNTIME "warntime"
#define KEY_WATCHDOG "watchdog"

#endif
