/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcpg: closed process groups. Processes on any node of the cluster join a group by its name. A message from one member is
 * delivered to all members, including the sender. All members receive messages, joins and leaves in the same order.
 */
#ifndef COROSYNC_CPG_H_DEFINED
#define COROSYNC_CPG_H_DEFINED

#include <netinet/in.h>
#include <sys/socket.h>
#include <corosync/corotypes.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A connection of a process, which can join one group. */
typedef uint64_t cpg_handle_t;

/* An iteration over groups and members. */
typedef uint64_t cpg_iteration_handle_t;

/* The delivery order of messages. All messages are delivered as CPG_TYPE_AGREED. */
typedef enum {
	CPG_TYPE_UNORDERED,
	CPG_TYPE_FIFO,
	CPG_TYPE_AGREED,
	CPG_TYPE_SAFE
} cpg_guarantee_t;

/* Flow control. While it is enabled, the daemon is overloaded and cpg_mcast_joined() returns CS_ERR_TRY_AGAIN. */
typedef enum {
	CPG_FLOW_CONTROL_DISABLED,
	CPG_FLOW_CONTROL_ENABLED
} cpg_flow_control_state_t;

/* The reason why a process is in a list of joined or left members. */
typedef enum {
	CPG_REASON_UNDEFINED = 0, /* unchanged member */
	CPG_REASON_JOIN = 1,      /* the process called cpg_join() */
	CPG_REASON_LEAVE = 2,     /* the process called cpg_leave() */
	CPG_REASON_NODEDOWN = 3,  /* its node left the ring */
	CPG_REASON_NODEUP = 4,    /* its node joined the ring */
	CPG_REASON_PROCDOWN = 5   /* the process ended without leaving */
} cpg_reason_t;

/* The objects of an iteration. */
typedef enum {
	CPG_ITERATION_NAME_ONLY = 1, /* each group once; only `group` is set */
	CPG_ITERATION_ONE_GROUP = 2, /* the members of one group */
	CPG_ITERATION_ALL = 3,       /* the members of all groups */
} cpg_iteration_type_t;

/* The version of the callbacks. */
typedef enum {
	CPG_MODEL_V1 = 1,
} cpg_model_t;

/* A member: the process `pid` on node `nodeid`. `reason` is a cpg_reason_t. */
struct cpg_address {
	uint32_t nodeid;
	uint32_t pid;
	uint32_t reason;
};

/* Maximum length of a group name in bytes. */
#define CPG_MAX_NAME_LENGTH 128

/* A group's name: `length` bytes of `value`, which may have any values. */
struct cpg_name {
	uint32_t length;
	char value[CPG_MAX_NAME_LENGTH];
};

/* Maximum number of members in the lists of cpg_membership_get() and configuration changes. */
#define CPG_MEMBERS_MAX 128

/* An element of an iteration. */
struct cpg_iteration_description_t {
	struct cpg_name group;
	uint32_t nodeid;
	uint32_t pid;
};

/* The id of a ring: the node that formed it, and a number that always increases. */
struct cpg_ring_id {
	uint32_t nodeid;
	uint64_t seq;
};

/* Delivers a message. `msg` is valid until the callback returns, which may change it. */
typedef void (*cpg_deliver_fn_t)(
	cpg_handle_t handle,
	const struct cpg_name *group_name,
	uint32_t nodeid,
	uint32_t pid,
	void *msg,
	size_t msg_len);

/* Reports a change of the group. The lists are valid until the callback returns. */
typedef void (*cpg_confchg_fn_t)(
	cpg_handle_t handle,
	const struct cpg_name *group_name,
	const struct cpg_address *member_list, size_t member_list_entries,
	const struct cpg_address *left_list, size_t left_list_entries,
	const struct cpg_address *joined_list, size_t joined_list_entries);

/* Reports a change of the ring, with its members' node ids. */
typedef void (*cpg_totem_confchg_fn_t)(
	cpg_handle_t handle,
	struct cpg_ring_id ring_id,
	uint32_t member_list_entries,
	const uint32_t *member_list);

/* Callbacks of cpg_initialize(). Each one may be null. */
typedef struct {
	cpg_deliver_fn_t cpg_deliver_fn;
	cpg_confchg_fn_t cpg_confchg_fn;
} cpg_callbacks_t;

/* The first fields of every model. */
typedef struct {
	cpg_model_t model;
} cpg_model_data_t;

/* A value for `flags`: calls cpg_totem_confchg_fn once after joining, with the current ring. */
#define CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF 0x01

/* Callbacks of model 1. Each one may be null. */
typedef struct {
	cpg_model_t model;
	cpg_deliver_fn_t cpg_deliver_fn;
	cpg_confchg_fn_t cpg_confchg_fn;
	cpg_totem_confchg_fn_t cpg_totem_confchg_fn;
	unsigned int flags;
} cpg_model_v1_data_t;

/*
 * Connects to the daemon. This is cpg_model_initialize() with model CPG_MODEL_V1, two callbacks and no context. `callbacks` are
 * copied; null stands for none. A process may have several connections, each for one group.
 *
 * CS_ERR_LIBRARY: the daemon does not respond.
 * CS_ERR_TRY_AGAIN: the daemon is not ready yet; call again later.
 * CS_ERR_ACCESS: this user may not connect; see uidgid in corosync.conf(5).
 * CS_ERR_INVALID_PARAM: `handle` is null.
 */
cs_error_t cpg_initialize(
	cpg_handle_t *handle,
	cpg_callbacks_t *callbacks);

/*
 * Connects to the daemon, with callbacks of a model. CPG_MODEL_V1 is the only one; its `model_data` is a cpg_model_v1_data_t,
 * which is copied. Null stands for no callbacks. With the flag CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF, the current ring is
 * reported once, after the first configuration change of the group. cpg_context_get() returns `context`.
 *
 * CS_ERR_LIBRARY: the daemon does not respond.
 * CS_ERR_TRY_AGAIN: the daemon is not ready yet; call again later.
 * CS_ERR_ACCESS: this user may not connect; see uidgid in corosync.conf(5).
 * CS_ERR_INVALID_PARAM: `handle` is null, or the model or a flag is unknown.
 */
cs_error_t cpg_model_initialize(
	cpg_handle_t *handle,
	cpg_model_t model,
	cpg_model_data_t *model_data,
	void *context);

/*
 * Ends the connection and its membership in the group. Its iterations end and its buffers are released. It may be called within a
 * callback; the running dispatch then ends after that callback.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 */
cs_error_t cpg_finalize(
	cpg_handle_t handle);

/*
 * Returns a descriptor to poll. It is readable when events wait for cpg_dispatch(). The library owns it: do not read or close it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `fd` is null.
 */
cs_error_t cpg_fd_get(
	cpg_handle_t handle,
	int *fd);

/*
 * Returns the maximum size of a message that is sent without fragmentation. `size` is in bytes. Longer messages are sent in
 * fragments and reassembled before delivery. Their size is only limited by the daemon's memory.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `size` is null.
 */
cs_error_t cpg_max_atomic_msgsize_get(
	cpg_handle_t handle,
	uint32_t *size);

/*
 * Returns the context pointer of a handle. It is null unless cpg_model_initialize() or cpg_context_set() has set it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `context` is null.
 */
cs_error_t cpg_context_get(
	cpg_handle_t handle,
	void **context);

/*
 * Sets the context pointer of a handle. The library never dereferences it; cpg_context_get() returns it.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 */
cs_error_t cpg_context_set(
	cpg_handle_t handle,
	void *context);

/*
 * Calls the callbacks for waiting events. `dispatch_types` selects one event, all waiting events, or, blocking, all events until
 * the handle is finalized. Callbacks run in the calling thread and may call the library, including cpg_finalize().
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_TRY_AGAIN: no event is waiting, with CS_DISPATCH_ONE_NONBLOCKING.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_dispatch(
	cpg_handle_t handle,
	cs_dispatch_flags_t dispatch_types);

/*
 * Joins a group. The call returns before the process is a member. The join is complete when a configuration change lists the
 * process as joined. From then on, cpg_dispatch() delivers all messages to the group and all changes of its members. A connection
 * can join one group, and only once. Several processes of a node may join the same group.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `group` is null.
 * CS_ERR_NAME_TOO_LONG: the name's length is over CPG_MAX_NAME_LENGTH.
 * CS_ERR_EXIST: this connection or process is or was already a member.
 * CS_ERR_BUSY: the connection has left a group, and upstream's daemon does not let it join another.
 * CS_ERR_NO_RESOURCES: this node has too many members.
 * CS_ERR_TRY_AGAIN: a ring is forming, or the daemon has no room now; call again later.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_join(
	cpg_handle_t handle,
	const struct cpg_name *group);

/*
 * Leaves the group. The leave is complete when a configuration change lists the process as left. The connection leaves the group
 * that it joined, whatever the name in `group`.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `group` is null.
 * CS_ERR_NOT_EXIST: this connection is not a member.
 * CS_ERR_BUSY: the connection is joining.
 * CS_ERR_TRY_AGAIN: the daemon has no room now; call again later.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_leave(
	cpg_handle_t handle,
	const struct cpg_name *group);

/*
 * Sends a message to the group that this connection joined. The message consists of the `iov_len` pieces of `iovec`, at most 63.
 * All members, including the sender, receive it in the same order as all other messages and changes of the group. Every
 * `guarantee` is delivered as CPG_TYPE_AGREED. For a message without fragmentation, see cpg_max_atomic_msgsize_get(), the call
 * does not wait for a reply from the daemon.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_TRY_AGAIN: the daemon has no room now, or a ring is forming; send it again later.
 * CS_ERR_INVALID_PARAM: `iovec` is null, or there are too many pieces.
 * CS_ERR_INTERRUPT: the group changed between the fragments of a long message; it was not delivered.
 * CS_ERR_NOT_EXIST: this connection is not a member.
 * CS_ERR_TOO_BIG: the message has 4 GiB or more.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_mcast_joined(
	cpg_handle_t handle,
	cpg_guarantee_t guarantee,
	const struct iovec *iovec,
	unsigned int iov_len);

/*
 * Returns the members of a group. `member_list` must have room for CPG_MEMBERS_MAX; `member_list_entries` receives their number.
 * Any group may be queried. Prefer the callbacks, which report members in order with messages.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: a pointer is null.
 * CS_ERR_NAME_TOO_LONG: the name's length is over CPG_MAX_NAME_LENGTH.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_membership_get(
	cpg_handle_t handle,
	struct cpg_name *groupName,
	struct cpg_address *member_list,
	int *member_list_entries);

/*
 * Returns the local node's id.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `local_nodeid` is null.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_local_get(
	cpg_handle_t handle,
	unsigned int *local_nodeid);

/*
 * Returns whether flow control is enabled. It always returns CPG_FLOW_CONTROL_DISABLED, as corosync's library does. If the daemon
 * is overloaded, cpg_mcast_joined() returns CS_ERR_TRY_AGAIN.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `flow_control_enabled` is null.
 */
cs_error_t cpg_flow_control_state_get(
	cpg_handle_t handle,
	cpg_flow_control_state_t *flow_control_enabled);

/*
 * Allocates a buffer for cpg_zcb_mcast_joined(). It has room for `size` bytes. As in Corosync 3.2, it is ordinary memory, so new
 * programs should use cpg_mcast_joined().
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `buffer` is null.
 * CS_ERR_NO_MEMORY: there is no memory.
 */
cs_error_t cpg_zcb_alloc(
	cpg_handle_t handle,
	size_t size,
	void **buffer);

/*
 * Frees a buffer of cpg_zcb_alloc().
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `buffer` does not belong to this connection.
 */
cs_error_t cpg_zcb_free(
	cpg_handle_t handle,
	void *buffer);

/*
 * Sends the message in a buffer of cpg_zcb_alloc(). The first `msg_len` bytes at `msg` are sent to the group, as with
 * cpg_mcast_joined(). The buffer may be reused when the call returns.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `msg` is null, or a buffer that is smaller than `msg_len`.
 * CS_ERR_TOO_BIG: the message has 4 GiB or more, or is longer than both 1 MiB and its buffer.
 * CS_ERR_NOT_EXIST: this connection is not a member of a group.
 * CS_ERR_TRY_AGAIN: the daemon has no room now; call again later.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_zcb_mcast_joined(
	cpg_handle_t handle,
	cpg_guarantee_t guarantee,
	void *msg,
	size_t msg_len);

/*
 * Starts an iteration over groups and members. It returns those that exist at this moment. `group` is required for
 * CPG_ITERATION_ONE_GROUP and must be null otherwise. End it with cpg_iteration_finalize(); it also ends with the connection.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `cpg_iteration_handle` is null, or `group` does not match the iteration's type.
 * CS_ERR_NAME_TOO_LONG: the name's length is over CPG_MAX_NAME_LENGTH.
 * CS_ERR_NO_MEMORY: this connection has too many open iterations.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_iteration_initialize(
	cpg_handle_t handle,
	cpg_iteration_type_t iteration_type,
	const struct cpg_name *group,
	cpg_iteration_handle_t *cpg_iteration_handle);

/*
 * Returns the next element of an iteration. With CPG_ITERATION_NAME_ONLY, only `group` is set, and node id and pid are 0. After
 * the end, the iteration restarts.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_INVALID_PARAM: `description` is null.
 * CS_ERR_NO_SECTIONS: there are no more elements.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_iteration_next(
	cpg_iteration_handle_t handle,
	struct cpg_iteration_description_t *description);

/*
 * Ends an iteration that cpg_iteration_initialize() started.
 *
 * CS_ERR_BAD_HANDLE: `handle` is invalid or was finalized.
 * CS_ERR_LIBRARY: the connection was lost, usually because the daemon has ended.
 */
cs_error_t cpg_iteration_finalize(
	cpg_iteration_handle_t handle);

#ifdef __cplusplus
}
#endif

#endif
