/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libstonithd: a client of the fencer, pacemaker's daemon that runs fence devices. See stonith_overview(3). Programs may load the
 * library at run time, so this header includes no other header of pacemaker.
 *
 * Unless a comment says otherwise, the caller keeps what it passes, and the library needs it only during the call. This includes
 * lists of keys and values. The event or result that a callback gets belongs to the library, which frees it when the callback
 * returns.
 */
#ifndef PACEMAKER_CRM_STONITH_NG_H_DEFINED
#define PACEMAKER_CRM_STONITH_NG_H_DEFINED

#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Events: the connection ended, a node was fenced or could not be, the history changed, all fencers exchanged their histories. */
#define T_STONITH_NOTIFY_DISCONNECT     "st_notify_disconnect"
#define T_STONITH_NOTIFY_FENCE          "st_notify_fence"
#define T_STONITH_NOTIFY_HISTORY        "st_notify_history"
#define T_STONITH_NOTIFY_HISTORY_SYNCED "st_notify_history_synced"

enum stonith_state {
	stonith_connected_command,
	stonith_connected_query,
	stonith_disconnected,
};

enum stonith_call_options {
	st_opt_none = 0x0,
	st_opt_verbose = 0x1,
	/* The target may run the fence device itself. */
	st_opt_allow_self_fencing = 0x2,
	st_opt_allow_suicide = st_opt_allow_self_fencing,
	/* A person confirms that the target is off. */
	st_opt_manual_ack = 0x8,
	st_opt_discard_reply = 0x10,
	st_opt_topology = 0x40,
	st_opt_scope_local = 0x100,
	/* The target is given as a node id of corosync. */
	st_opt_cs_nodeid = 0x200,
	st_opt_sync_call = 0x1000,
	/* For callbacks: the time limit follows the time that the fencer needs. */
	st_opt_timeout_updates = 0x2000,
	/* For callbacks: only report a success. */
	st_opt_report_only_success = 0x4000,
	/* With history(): delete the history. */
	st_opt_cleanup = 0x80000,
	/* With history(): exchange the histories of all fencers first. */
	st_opt_broadcast = 0x100000,
};

/* The state of an operation in the history. */
enum op_state {
	st_query,
	st_exec,
	st_done,
	st_duplicate,
	st_failed,
};

/*
 * The kind of a fence agent: pacemaker's own, a program `fence_*` ("stonith-ng", "redhat"), or a Linux-HA plugin ("heartbeat").
 */
enum stonith_namespace {
	st_namespace_invalid,
	st_namespace_any,
	st_namespace_internal,
	st_namespace_rhcs,
	st_namespace_lha,
};

/* Returns the namespace with a name. Null stands for any. */
enum stonith_namespace stonith_text2namespace(const char *namespace_s);

/* Returns a namespace's name. The string is static. */
const char *stonith_namespace2text(enum stonith_namespace st_namespace);

/* Returns the namespace in which an agent exists. `namespace_s` only counts if it is "internal". */
enum stonith_namespace stonith_get_namespace(const char *agent, const char *namespace_s);

/* A list of keys and values. Lists of names have them as values, and null as keys. */
typedef struct stonith_key_value_s {
	char *key;
	char *value;
	struct stonith_key_value_s *next;
} stonith_key_value_t;

/* A list of operations. */
typedef struct stonith_history_s {
	char *target;
	char *action;
	/* The node whose fencer was asked, and the one that ran the device. */
	char *origin;
	char *delegate;
	/* The client that asked. */
	char *client;
	/* enum op_state */
	int state;
	/* When it ended. */
	time_t completed;
	struct stonith_history_s *next;
	long completed_nsec;
	char *exit_reason;
} stonith_history_t;

/* A client. */
typedef struct stonith_s stonith_t;

/* An event. It is valid until the callback returns. */
typedef struct stonith_event_s {
	char *id;
	/* Not used. */
	char *type;
	char *message;
	/* The event's name, such as T_STONITH_NOTIFY_FENCE; null at the end of the connection. */
	char *operation;
	/* 0 or a negative errno. */
	int result;
	/* The node whose fencer was asked. */
	char *origin;
	char *target;
	char *action;
	/* The node that ran the device. */
	char *executioner;
	char *device;
	/* The client that asked. */
	char *client_origin;
	/* Pacemaker's own. */
	void *opaque;
} stonith_event_t;

/* The result of a call. It is valid until the callback returns. */
typedef struct stonith_callback_data_s {
	/* 0 or a negative errno. */
	int rc;
	int call_id;
	void *userdata;
	/* Pacemaker's own. */
	void *opaque;
} stonith_callback_data_t;

/*
 * The methods of a client of the fencer. `options` and `call_options` consist of enum stonith_call_options. Timeouts and delays
 * are in seconds.
 */
typedef struct stonith_api_operations_s {
	/* Disconnects and frees the client. */
	int (*free)(stonith_t *st);

	/*
	 * Connects to this host's fencer. If `stonith_fd` is null, GLib's main loop handles results and events. Otherwise it
	 * receives a descriptor. When that is readable, call stonith_dispatch(). The library owns the descriptor: do not read or
	 * close it.
	 */
	int (*connect)(stonith_t *st, const char *name, int *stonith_fd);

	/* Disconnects. Callbacks stay registered, but the fencer forgets the subscriptions to events. */
	int (*disconnect)(stonith_t *st);

	/* Removes a device. Returns 0 if there is none. */
	int (*remove_device)(stonith_t *st, int options, const char *name);

	/* Adds a device, or replaces it. `params` has its parameters. */
	int (*register_device)(stonith_t *st, int options, const char *id, const char *name_space, const char *agent,
	                       const stonith_key_value_t *params);

	/* Removes a level of a node's fencing topology; 0 stands for all levels. */
	int (*remove_level)(stonith_t *st, int options, const char *node, int level);

	/* Adds a level, or replaces it. `device_list` has the ids of its devices as values. */
	int (*register_level)(stonith_t *st, int options, const char *node, int level, const stonith_key_value_t *device_list);

	/*
	 * Gets an agent's metadata. Does not need a connection. A success overwrites `*output` without freeing it. The caller
	 * frees the text with free(3).
	 */
	int (*metadata)(stonith_t *stonith, int call_options, const char *agent, const char *name_space, char **output,
	                int timeout_sec);

	/*
	 * Appends this host's agents to a list. Does not need a connection. Returns their number. `timeout` is ignored. `*devices`
	 * must be null or a list, which the caller frees with stonith_key_value_freeall(list, 1, 1).
	 */
	int (*list_agents)(stonith_t *stonith, int call_options, const char *name_space, stonith_key_value_t **devices,
	                   int timeout);

	/*
	 * Gets the output of a device's action `list`: the names that it can fence. Set `*list_info` to null first, because only a
	 * synchronous call with output overwrites it. The caller frees the text with free(3).
	 */
	int (*list)(stonith_t *stonith, int call_options, const char *id, char **list_info, int timeout);

	/* Checks a device. */
	int (*monitor)(stonith_t *stonith, int call_options, const char *id, int timeout);

	/* Checks what a device says about one of its targets. */
	int (*status)(stonith_t *stonith, int call_options, const char *id, const char *port, int timeout);

	/*
	 * Appends the devices that can fence a node, or all devices for null, to a list. Returns their number. `*devices` must be
	 * null or a list, which the caller frees with stonith_key_value_freeall(list, 1, 1).
	 */
	int (*query)(stonith_t *stonith, int call_options, const char *target, stonith_key_value_t **devices, int timeout);

	/*
	 * Fences a node: `action` is "off", "reboot" or "on". If the same was done less than `tolerance` seconds ago, returns that
	 * result. `timeout` is that of each device without its own.
	 */
	int (*fence)(stonith_t *stonith, int call_options, const char *node, const char *action, int timeout, int tolerance);

	/* Confirms that a person has turned a node off. */
	int (*confirm)(stonith_t *stonith, int call_options, const char *target);

	/*
	 * Gets the operations on a node, or all for null. Always waits. Overwrites `*history` without freeing it. The caller frees
	 * the list with stonith_history_free().
	 */
	int (*history)(stonith_t *stonith, int call_options, const char *node, stonith_history_t **history, int timeout);

	/*
	 * Registers a callback for an event. Fails with -ENOTUNIQ if the event has it already. The string `event` must stay valid
	 * until the callback is removed.
	 */
	int (*register_notification)(stonith_t *stonith, const char *event,
	                             void (*callback)(stonith_t *st, stonith_event_t *e));

	/* Removes the first callback for an event, after which no callback gets it; for null, removes all callbacks for events. */
	int (*remove_notification)(stonith_t *stonith, const char *event);

	/*
	 * Registers a callback for the result of a call, or of all calls if `call_id` is 0. If no result arrives within `timeout`
	 * and another minute, the callback gets -ETIME; 0 stands for no limit. If `call_id` is negative, the call has failed
	 * already: the callback is called at once, and the function returns 0. Otherwise it returns 1. `callback_name` is for the
	 * log. The caller keeps that string and `user_data`, which must stay valid until the callback has run or is removed.
	 */
	int (*register_callback)(stonith_t *stonith, int call_id, int timeout, int options, void *user_data,
	                         const char *callback_name,
	                         void (*callback)(stonith_t *st, stonith_callback_data_t *data));

	/* Removes the callback for a call, the one for all calls if `call_id` is 0, or all callbacks. */
	int (*remove_callback)(stonith_t *stonith, int call_id, bool all_callbacks);

	/*
	 * Like remove_level() and register_level(), for nodes that are given by a name, an extended regular expression, or the name
	 * and value of a node attribute. The others are null.
	 */
	int (*remove_level_full)(stonith_t *st, int options, const char *node, const char *pattern, const char *attr,
	                         const char *value, int level);
	int (*register_level_full)(stonith_t *st, int options, const char *node, const char *pattern, const char *attr,
	                           const char *value, int level, const stonith_key_value_t *device_list);

	/*
	 * Lets an agent check parameters. Does not need a connection. `rsc_id` is the resource whose secrets to use, or null. Set
	 * `*output` and `*error_output` to null first, and free both with free(3) whatever the result is.
	 */
	int (*validate)(stonith_t *st, int call_options, const char *rsc_id, const char *namespace_s, const char *agent,
	                const stonith_key_value_t *params, int timeout, char **output, char **error_output);

	/* Like fence(). The first device is delayed by `delay` in addition to its own delay; -1 stands for no delay at all. */
	int (*fence_with_delay)(stonith_t *stonith, int call_options, const char *node, const char *action, int timeout,
	                        int tolerance, int delay);
} stonith_api_operations_t;

struct stonith_s {
	enum stonith_state state;
	/* The number of the last call. */
	int call_id;
	/* Not used. */
	int call_timeout;
	void *st_private;
	stonith_api_operations_t *cmds;
};

/* Creates a client, which is not connected yet. Returns null if there is no memory. Free it with stonith_api_delete(). */
stonith_t *stonith_api_new(void);

/* Disconnects a client and frees it. Does nothing for null. */
void stonith_api_delete(stonith_t *st);

/* Logs the calls whose callbacks are waiting for a result. */
void stonith_dump_pending_callbacks(stonith_t *st);

/* Handles waiting results and events, for callers without a main loop. Returns whether the connection is still open. */
bool stonith_dispatch(stonith_t *st);

/*
 * Adds copies of a key and a value, which may be null, to a list, which may be null. Returns the list. The caller frees it with
 * stonith_key_value_freeall().
 */
stonith_key_value_t *stonith_key_value_add(stonith_key_value_t *kvp, const char *key, const char *value);

/* Frees a list, its keys if `keys` is not 0, and its values if `values` is not 0. */
void stonith_key_value_freeall(stonith_key_value_t *kvp, int keys, int values);

/* Frees a list of operations with their strings. */
void stonith_history_free(stonith_history_t *history);

/* Connects with the main loop. Tries it at most `max_attempts` times, every two seconds. */
int stonith_api_connect_retry(stonith_t *st, const char *name, int max_attempts);

/* Returns the name of a state. The string is static. */
const char *stonith_op_state_str(enum op_state state);

/*
 * Turns a node off, or reboots it, and waits for the end. The node is given by its name, or by its id of corosync if `uname` is
 * null. Writes to syslog.
 */
int stonith_api_kick(uint32_t nodeid, const char *uname, int timeout, bool off);

/*
 * Returns when a node was last fenced, or 0. If `in_progress` is set, returns the current time if it is being fenced, and else 0.
 */
time_t stonith_api_time(uint32_t nodeid, const char *uname, bool in_progress);

/* The library that the following functions load. */
#define STONITH_LIBRARY "libstonithd.so.26"

typedef int (*st_api_kick_fn)(int nodeid, const char *uname, int timeout, bool off);
typedef time_t (*st_api_time_fn)(int nodeid, const char *uname, bool in_progress);

/* Like stonith_api_kick(). Returns -ELIBACC if the library can't be loaded. */
static inline int stonith_api_kick_helper(uint32_t nodeid, int timeout, bool off)
{
	void *library = dlopen(STONITH_LIBRARY, RTLD_LAZY);
	st_api_kick_fn kick = library ? (st_api_kick_fn)dlsym(library, "stonith_api_kick") : 0;

	return kick ? kick((int)nodeid, 0, timeout, off) : -ELIBACC;
}

/* Like stonith_api_time(). Returns 0 if the library can't be loaded. */
static inline time_t stonith_api_time_helper(uint32_t nodeid, bool in_progress)
{
	void *library = dlopen(STONITH_LIBRARY, RTLD_LAZY);
	st_api_time_fn last = library ? (st_api_time_fn)dlsym(library, "stonith_api_time") : 0;

	return last ? last((int)nodeid, 0, in_progress) : 0;
}

/* Returns whether an agent is installed. `timeout` is ignored. */
bool stonith_agent_exists(const char *agent, int timeout);

/* Returns a more readable name of an action, such as "turning off" for "off". The result is static, or `action` itself. */
const char *stonith_action_str(const char *action);

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
/* Returns the name of an agent's namespace. The string is static. Deprecated: use stonith_get_namespace(). */
const char *get_stonith_provider(const char *agent, const char *provider);
#endif

#ifdef __cplusplus
}
#endif

#endif
