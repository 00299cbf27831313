/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcfg: the daemon's own administration: status of links, shutdown with the consent of clients, removal of nodes, reload of the
 * configuration. See cfg_overview(3).
 *
 * Unless a comment says otherwise, the caller keeps what it passes, and the library needs it only during the call. The caller also
 * provides the memory for results.
 */
#ifndef COROSYNC_CFG_H_DEFINED
#define COROSYNC_CFG_H_DEFINED

#include <netinet/in.h>
#include <corosync/corotypes.h>

typedef uint64_t corosync_cfg_handle_t;

/* The modes of a shutdown. */
typedef enum {
	COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST = 0,    /* every tracking client may refuse */
	COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS = 1, /* tracking clients are notified and awaited, but cannot refuse */
	COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE = 2,  /* clients are not notified */
} corosync_cfg_shutdown_flags_t;

/* A client's reply to a shutdown request. */
typedef enum {
	COROSYNC_CFG_SHUTDOWN_FLAG_NO = 0,
	COROSYNC_CFG_SHUTDOWN_FLAG_YES = 1,
} corosync_cfg_shutdown_reply_flags_t;

/* A shutdown request. Reply with corosync_cfg_replyto_shutdown(). */
typedef void (*corosync_cfg_shutdown_callback_t)(
	corosync_cfg_handle_t cfg_handle,
	corosync_cfg_shutdown_flags_t flags);

typedef struct {
	corosync_cfg_shutdown_callback_t corosync_cfg_shutdown_callback;
} corosync_cfg_callbacks_t;

/* A sockaddr of `address_length` bytes. */
typedef struct {
	int address_length;
	char address[sizeof(struct sockaddr_in6)];
} corosync_cfg_node_address_t;

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Connects to the daemon. `cfg_callbacks` are copied; null stands for none.
 *
 * CS_ERR_LIBRARY: the daemon does not respond.
 * CS_ERR_TRY_AGAIN: the daemon is not ready yet; call again later.
 * CS_ERR_ACCESS: this user may not connect; see uidgid in corosync.conf(5).
 * CS_ERR_INVALID_PARAM: `cfg_handle` is null.
 */
cs_error_t corosync_cfg_initialize(
	corosync_cfg_handle_t *cfg_handle,
	const corosync_cfg_callbacks_t *cfg_callbacks);

/*
 * Returns a descriptor to poll. It is readable when events wait for corosync_cfg_dispatch(). The library owns it: do not read or
 * close it.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `selection_fd` is null.
 */
cs_error_t corosync_cfg_fd_get(
	corosync_cfg_handle_t cfg_handle,
	int32_t *selection_fd);

/*
 * Calls the callbacks for waiting events. `dispatch_flags` selects one event, all waiting events, or, blocking, all events until
 * the handle is finalized. Callbacks run in the calling thread and may call the library, including corosync_cfg_finalize().
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_TRY_AGAIN: no event is waiting, with CS_DISPATCH_ONE_NONBLOCKING.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_dispatch(
	corosync_cfg_handle_t cfg_handle,
	cs_dispatch_flags_t dispatch_flags);

/*
 * Ends the connection. If a shutdown request waits for this client's reply, this counts as consent. It may be called within a
 * callback.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 */
cs_error_t corosync_cfg_finalize(
	corosync_cfg_handle_t cfg_handle);

/*
 * Returns names and states of this node's links. They are two arrays of `interface_count` strings. The library allocates them.
 * After a success, the caller frees each string and both arrays with free(3).
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: a pointer is null.
 * CS_ERR_NO_MEMORY: there is not enough memory.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_ring_status_get(
	corosync_cfg_handle_t cfg_handle,
	char ***interface_names,
	char ***status,
	unsigned int *interface_count);

/* Versions of struct corosync_cfg_node_status_v*. */
typedef enum {
	CFG_NODE_STATUS_V1 = 1,
} corosync_cfg_node_status_version_t;

/* The limits of knet. */
#define CFG_MAX_HOST_LEN 256
#define CFG_MAX_LINKS 8

/* A link to a node. */
struct corosync_knet_link_status_v1 {
	uint8_t enabled;      /* configured and in use */
	uint8_t connected;    /* the other end replies */
	uint8_t dynconnected; /* the address is learnt from received packets */
	unsigned int mtu;     /* maximum payload of a packet in bytes */
	char src_ipaddr[CFG_MAX_HOST_LEN];
	char dst_ipaddr[CFG_MAX_HOST_LEN];
};

/* A node as the local node sees it. */
struct corosync_cfg_node_status_v1 {
	corosync_cfg_node_status_version_t version;
	unsigned int nodeid;
	uint8_t reachable;
	uint8_t remote;     /* not connected directly */
	uint8_t external;   /* outside the cluster */
	uint8_t onwire_min; /* versions of knet's protocol that the node supports, and the one in use */
	uint8_t onwire_max;
	uint8_t onwire_ver;
	struct corosync_knet_link_status_v1 link_status[CFG_MAX_LINKS];
};

/*
 * Returns the status of a node's links. `node_status` receives the struct for `version`; for CFG_NODE_STATUS_V1, this is struct
 * corosync_cfg_node_status_v1. Only transport knet provides this information.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `node_status` is null, or the version is unknown.
 * CS_ERR_FAILED_OPERATION: the node does not exist.
 * CS_ERR_NOT_SUPPORTED: the daemon does not know that version.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_node_status_get(
	corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid,
	corosync_cfg_node_status_version_t version,
	void *node_status);

/*
 * Ends corosync on a node. `reason` is logged there.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `reason` is null.
 * CS_ERR_NAME_TOO_LONG: `reason` is too long.
 * CS_ERR_NOT_EXIST: the node is not a member.
 * CS_ERR_TRY_AGAIN: the daemon has no room now; call again later.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_kill_node(
	corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid,
	const char *reason);

/*
 * Subscribes to shutdown requests. Each request then calls corosync_cfg_shutdown_callback. `track_flags` is ignored.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_trackstart(
	corosync_cfg_handle_t cfg_handle,
	uint8_t track_flags);

/*
 * Ends the subscription of corosync_cfg_trackstart(). The client gets no more shutdown requests.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_trackstop(
	corosync_cfg_handle_t cfg_handle);

/*
 * Shuts this node's daemon down. With COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST, all clients of corosync_cfg_trackstart() may refuse
 * within cfg.shutdown_timeout milliseconds (see cmap_keys(7)).
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_BUSY: a client refused or did not reply.
 * CS_ERR_EXIST: a shutdown is already in progress.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_try_shutdown(
	corosync_cfg_handle_t cfg_handle,
	corosync_cfg_shutdown_flags_t flags);

/*
 * Replies to a shutdown request. Call it after corosync_cfg_shutdown_callback.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_replyto_shutdown(
	corosync_cfg_handle_t cfg_handle,
	corosync_cfg_shutdown_reply_flags_t flags);

/*
 * Returns a node's addresses, one per link. `nodeid` 0 is the local node. At most `max_addrs` are stored in `addrs`; `num_addrs`
 * receives the number of all addresses.
 *
 * CS_ERR_BAD_HANDLE: `cfg_handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `num_addrs` is null, or `addrs` is null and `max_addrs` is not 0.
 * CS_ERR_NOT_EXIST: the node does not exist.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_get_node_addrs(
	corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid,
	size_t max_addrs,
	int *num_addrs,
	corosync_cfg_node_address_t *addrs);

/*
 * Returns the local node's id.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `local_nodeid` is null.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_local_get(
	corosync_cfg_handle_t handle,
	unsigned int *local_nodeid);

/*
 * Makes every node of the ring reload its corosync.conf. The result is that of the local node.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: the file or a setting in it is invalid; the log has the reason.
 * CS_ERR_TRY_AGAIN: too many reloads wait, or the ring has no room now.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_reload_config(
	corosync_cfg_handle_t handle);

/*
 * Makes the local daemon reopen its log files. Call it after they were moved, as logrotate(8) does.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t corosync_cfg_reopen_log_files(
	corosync_cfg_handle_t handle);

#ifdef __cplusplus
}
#endif

#endif
