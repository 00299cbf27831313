/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libvotequorum: quorum by votes: the votes of nodes, the expected votes, and the quorum device, which may add its own.
 */
#ifndef COROSYNC_VOTEQUORUM_H_DEFINED
#define COROSYNC_VOTEQUORUM_H_DEFINED

#include <corosync/corotypes.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef uint64_t votequorum_handle_t;

/* Flags of struct votequorum_info: active options, the node's state, and the quorum device's state. */
#define VOTEQUORUM_INFO_TWONODE 1
#define VOTEQUORUM_INFO_QUORATE 2
#define VOTEQUORUM_INFO_WAIT_FOR_ALL 4
#define VOTEQUORUM_INFO_LAST_MAN_STANDING 8
#define VOTEQUORUM_INFO_AUTO_TIE_BREAKER 16
#define VOTEQUORUM_INFO_ALLOW_DOWNSCALE 32
#define VOTEQUORUM_INFO_QDEVICE_REGISTERED 64
#define VOTEQUORUM_INFO_QDEVICE_ALIVE 128
#define VOTEQUORUM_INFO_QDEVICE_CAST_VOTE 256
#define VOTEQUORUM_INFO_QDEVICE_MASTER_WINS 512

/* The quorum device's node id, the maximum length of its name, and the maximum times between its polls in milliseconds. */
#define VOTEQUORUM_QDEVICE_NODEID 0
#define VOTEQUORUM_QDEVICE_MAX_NAME_LEN 255
#define VOTEQUORUM_QDEVICE_DEFAULT_TIMEOUT 10000
#define VOTEQUORUM_QDEVICE_DEFAULT_SYNC_TIMEOUT 30000

/* node_state */
#define VOTEQUORUM_NODESTATE_MEMBER 1
#define VOTEQUORUM_NODESTATE_DEAD 2
#define VOTEQUORUM_NODESTATE_LEAVING 3

/* A node, and the cluster as that node sees it. */
struct votequorum_info {
	unsigned int node_id;
	unsigned int node_state;
	unsigned int node_votes;
	unsigned int node_expected_votes;
	unsigned int highest_expected;
	unsigned int total_votes;
	unsigned int quorum; /* number of votes needed */
	unsigned int flags;
	unsigned int qdevice_votes;
	char qdevice_name[VOTEQUORUM_QDEVICE_MAX_NAME_LEN];
};

typedef struct {
	uint32_t nodeid;
	uint32_t state;
} votequorum_node_t;

/* The id of a ring: the node that formed it, and a number that always increases. */
typedef struct {
	uint32_t nodeid;
	uint64_t seq;
} votequorum_ring_id_t;

/* Reports a change of quorum. `context` is that of votequorum_trackstart(). Lists are valid until the callback returns. */
typedef void (*votequorum_quorum_notification_fn_t)(
	votequorum_handle_t handle,
	uint64_t context,
	uint32_t quorate,
	uint32_t node_list_entries,
	votequorum_node_t node_list[]);

/* Reports a change of members. */
typedef void (*votequorum_nodelist_notification_fn_t)(
	votequorum_handle_t handle,
	uint64_t context,
	votequorum_ring_id_t ring_id,
	uint32_t node_list_entries,
	uint32_t node_list[]);

/* Reports a change of the expected votes. */
typedef void (*votequorum_expectedvotes_notification_fn_t)(
	votequorum_handle_t handle,
	uint64_t context,
	uint32_t expected_votes);

typedef struct {
	votequorum_quorum_notification_fn_t votequorum_quorum_notify_fn;
	votequorum_expectedvotes_notification_fn_t votequorum_expectedvotes_notify_fn;
	votequorum_nodelist_notification_fn_t votequorum_nodelist_notify_fn;
} votequorum_callbacks_t;

/*
 * Connects to the daemon. `callbacks` are copied; null stands for none. When a ring has formed, the members are reported before
 * the votes are counted; votequorum_qdevice_poll() needs the ring id of that event. Quorum is reported afterwards, with all known
 * nodes, whether up or down.
 *
 * CS_ERR_LIBRARY: the daemon does not respond.
 * CS_ERR_TRY_AGAIN: the daemon is not ready yet; call again later.
 * CS_ERR_ACCESS: this user may not connect; see uidgid in corosync.conf(5).
 * CS_ERR_INVALID_PARAM: `handle` is null.
 */
cs_error_t votequorum_initialize(
	votequorum_handle_t *handle,
	votequorum_callbacks_t *callbacks);

/*
 * Ends the connection. It may be called within a callback.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 */
cs_error_t votequorum_finalize(
	votequorum_handle_t handle);

/*
 * Calls the callbacks for waiting events. `dispatch_types` selects one event, all waiting events, or, blocking, all events until
 * the handle is finalized. Callbacks run in the calling thread and may call the library, including votequorum_finalize(). There
 * are no events before votequorum_trackstart().
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_TRY_AGAIN: no event is waiting, with CS_DISPATCH_ONE_NONBLOCKING.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_dispatch(
	votequorum_handle_t handle,
	cs_dispatch_flags_t dispatch_types);

/*
 * Returns a descriptor to poll. It is readable when events wait for votequorum_dispatch(). The library owns it: do not read or
 * close it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `fd` is null.
 */
cs_error_t votequorum_fd_get(
	votequorum_handle_t handle,
	int *fd);

/*
 * Returns the votes of a node and of the cluster. `nodeid` 0 is the local node. The fields that start with node_ belong to the
 * queried node.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `info` is null.
 * CS_ERR_NOT_EXIST: the node does not exist.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_getinfo(
	votequorum_handle_t handle,
	unsigned int nodeid,
	struct votequorum_info *info);

/*
 * Sets the expected votes of the whole cluster. Quorum is recalculated as more than half of them. A partition that has quorum
 * does not lose it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: quorum would be lost, or more votes are present than expected.
 * CS_ERR_NO_RESOURCES: the ring has no room for the message now.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_setexpected(
	votequorum_handle_t handle,
	unsigned int expected_votes);

/*
 * Sets the votes of a node. `nodeid` 0 is the quorum device. A partition that has quorum does not lose it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: quorum would be lost.
 * CS_ERR_NAME_NOT_FOUND: the node does not exist.
 * CS_ERR_NO_RESOURCES: the ring has no room for the message now.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_setvotes(
	votequorum_handle_t handle,
	unsigned int nodeid,
	unsigned int votes);

/*
 * Subscribes to changes of votes and members. `flags` is CS_TRACK_CURRENT for the current state, CS_TRACK_CHANGES for the current
 * state and every change, or CS_TRACK_CHANGES_ONLY for changes only. votequorum_dispatch() calls the callbacks with `context`.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_EXIST: the connection is already subscribed to changes.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_trackstart(
	votequorum_handle_t handle,
	uint64_t context,
	unsigned int flags);

/*
 * Ends the subscription of votequorum_trackstart().
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_NOT_EXIST: there is no subscription.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_trackstop(
	votequorum_handle_t handle);

/*
 * Returns the context pointer of a handle. It is null until votequorum_context_set() sets it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `context` is null.
 */
cs_error_t votequorum_context_get(
	votequorum_handle_t handle,
	void **context);

/*
 * Sets the context pointer of a handle. The library never dereferences it; votequorum_context_get() returns it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 */
cs_error_t votequorum_context_set(
	votequorum_handle_t handle,
	void *context);

/*
 * Registers this node's quorum device. Only the device's daemon needs this. The device has quorum.device.votes votes; they count
 * once votequorum_qdevice_poll() casts them. Tools display `name`.
 *
 * CS_ERR_INVALID_PARAM: `name` is null, empty or longer than 254 bytes.
 * CS_ERR_EXIST: a device with another name is registered.
 * CS_ERR_ACCESS: the configuration does not allow a device; the log has the reason.
 * CS_ERR_TRY_AGAIN: another registration is in progress, or the ring has no room now.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_qdevice_register(
	votequorum_handle_t handle,
	const char *name);

/*
 * Unregisters the quorum device. Its votes do not count any more, so that quorum may be lost.
 *
 * CS_ERR_INVALID_PARAM: `name` is null, empty, longer than 254 bytes, or not the registered device's.
 * CS_ERR_NOT_EXIST: no device is registered.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_qdevice_unregister(
	votequorum_handle_t handle,
	const char *name);

/*
 * Renames the quorum device. Its votes do not change.
 *
 * CS_ERR_INVALID_PARAM: `oldname` is null, empty, longer than 254 bytes, or not the registered device's.
 * CS_ERR_NOT_EXIST: no device is registered.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_qdevice_update(
	votequorum_handle_t handle,
	const char *oldname,
	const char *newname);

/*
 * Reports that the quorum device is alive, and whether it casts its votes. `cast_vote` is 1 if it does. `ring_id` must be that of
 * the current ring, which the list of members includes; other polls are not counted. Without a poll for quorum.device.timeout
 * milliseconds, or quorum.device.sync_timeout while a ring forms, the device counts as dead until the next poll.
 *
 * CS_ERR_INVALID_PARAM: `name` is null, empty, longer than 254 bytes, or not the registered device's.
 * CS_ERR_NOT_EXIST: no device is registered.
 * CS_ERR_MESSAGE_ERROR: `ring_id` is not that of the current ring.
 * CS_ERR_ACCESS: the configuration does not allow a device.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_qdevice_poll(
	votequorum_handle_t handle,
	const char *name,
	unsigned int cast_vote,
	votequorum_ring_id_t ring_id);

/*
 * Sets whether the quorum device alone provides quorum. With `allow` 1, the partition in which the device is alive and casts its
 * vote has quorum, however few votes there are. Use it only for devices that vote for one partition only.
 *
 * CS_ERR_INVALID_PARAM: `name` is null, empty, longer than 254 bytes, or not the registered device's.
 * CS_ERR_NOT_EXIST: no device is registered.
 * CS_ERR_ACCESS: the configuration does not allow a device.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_qdevice_master_wins(
	votequorum_handle_t handle,
	const char *name,
	unsigned int allow);

/* The rest came with Corosync 3.2. */
#ifndef SYSTOLE_ONLY_3_1

/* A flag of struct votequorum_info, and the maximum length of extra information in bytes. */
#define VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO 1024
#define VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE 4096

/* Reports a node's extra information, which is valid until the callback returns. `ei_size` is 0 if it was removed. */
typedef void (*votequorum_qdevice_extra_info_fn_t)(
	votequorum_handle_t handle,
	uint64_t context,
	uint32_t nodeid,
	uint32_t ei_size,
	void *extra_info);

typedef enum {
	VOTEQUORUM_MODEL_V1 = 1,
} votequorum_model_t;

typedef struct {
	votequorum_model_t model;
	votequorum_quorum_notification_fn_t votequorum_quorum_notify_fn;
	votequorum_expectedvotes_notification_fn_t votequorum_expectedvotes_notify_fn;
	votequorum_nodelist_notification_fn_t votequorum_nodelist_notify_fn;
	votequorum_qdevice_extra_info_fn_t votequorum_qdevice_extra_info_fn;
} votequorum_model_v1_data_t;

/*
 * Connects to the daemon, with a callback for extra information. Otherwise it works like votequorum_initialize(). `model` is
 * copied; null stands for no callbacks. Extra information is reported at the start of tracking, after each change, and in each new
 * ring.
 *
 * CS_ERR_LIBRARY: the daemon does not respond.
 * CS_ERR_TRY_AGAIN: the daemon is not ready yet; call again later.
 * CS_ERR_ACCESS: this user may not connect; see uidgid in corosync.conf(5).
 * CS_ERR_INVALID_PARAM: `handle` is null.
 */
cs_error_t votequorum_model_initialize(
	votequorum_handle_t *handle,
	const votequorum_model_v1_data_t *model);

/*
 * Returns the extra information of a node's quorum device. `extra_info` must have room for
 * VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE bytes. `ei_size` gets the length, or 0 if there is none. `nodeid` 0 does not stand for
 * the local node here.
 *
 * CS_ERR_INVALID_PARAM: a pointer is null, or the daemon is upstream's before 3.2.
 * CS_ERR_NOT_EXIST: the node does not exist.
 * CS_ERR_ACCESS: the configuration does not allow a device.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_get_qdevice_extra_info(
	votequorum_handle_t handle,
	unsigned int nodeid,
	uint32_t *ei_size,
	void *extra_info);

/*
 * Publishes extra information for this node's quorum device. All members get the `ei_size` bytes at `extra_info`; they have no
 * effect on votes. A null pointer, a length of 0, and votequorum_qdevice_unregister() remove the information. Members that run
 * upstream's daemon before 3.2 discard it with a warning.
 *
 * CS_ERR_INVALID_PARAM: `ei_size` is above VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE, or the daemon is upstream's before 3.2.
 * CS_ERR_NOT_EXIST: no device is registered.
 * CS_ERR_ACCESS: the configuration does not allow a device.
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t votequorum_set_qdevice_extra_info(
	votequorum_handle_t handle,
	uint32_t ei_size,
	const void *extra_info);

#endif

#ifdef __cplusplus
}
#endif

#endif
