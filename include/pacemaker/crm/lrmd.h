/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * liblrmd: a client of the executor, pacemaker's daemon that runs resource agents. See lrmd_overview(3).
 *
 * Unless a comment says otherwise, the caller keeps what it passes, and the library needs it only during the call. The event that
 * a callback gets belongs to the library, which frees it when the callback returns; lrmd_copy_event() keeps it.
 */
#ifndef PACEMAKER_CRM_LRMD_H_DEFINED
#define PACEMAKER_CRM_LRMD_H_DEFINED

#include <glib.h>
#include <stdbool.h>

#include <crm/lrmd_events.h>
#include <crm/services.h>
#include <crm_config.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A client. */
typedef struct lrmd_s lrmd_t;

/* A list of names and values. Methods that accept one free it, even if they fail. */
typedef struct lrmd_key_value_s {
	char *key;
	char *value;
	struct lrmd_key_value_s *next;
} lrmd_key_value_t;

/* The client's protocol version, and the oldest version that an executor accepts. */
#if SYSTOLE_PACEMAKER_API >= 20108
#define LRMD_PROTOCOL_VERSION "1.2"
#else
#define LRMD_PROTOCOL_VERSION "1.1"
#endif
#define LRMD_MIN_PROTOCOL_VERSION "1.0"

/* The major version that both ends must have. */
#define LRMD_COMPATIBLE_PROTOCOL "1"

/* Whether a peer with this protocol version can transfer schemas. */
#define LRMD_SUPPORTS_SCHEMA_XFER(x) (compare_version("1.2", (x)) <= 0)

/* Remote executors: the locations of the TLS key, the port, and the client's TLS identity. */
#define DEFAULT_REMOTE_KEY_LOCATION PACEMAKER_CONFIG_DIR "/authkey"
#define ALT_REMOTE_KEY_LOCATION "/etc/corosync/authkey"
#define DEFAULT_REMOTE_PORT 3121
#define DEFAULT_REMOTE_USERNAME "lrmd"

/* Attributes of messages. */
#define F_LRMD_OPERATION        "lrmd_op"
#define F_LRMD_CLIENTNAME       "lrmd_clientname"
#define F_LRMD_IS_IPC_PROVIDER  "lrmd_is_ipc_provider"
#define F_LRMD_CLIENTID         "lrmd_clientid"
#define F_LRMD_PROTOCOL_VERSION "lrmd_protocol_version"
#define F_LRMD_REMOTE_MSG_TYPE  "lrmd_remote_msg_type"
#define F_LRMD_REMOTE_MSG_ID    "lrmd_remote_msg_id"
#define F_LRMD_CALLBACK_TOKEN   "lrmd_async_id"
#define F_LRMD_CALLID           "lrmd_callid"
#define F_LRMD_CALLOPTS         "lrmd_callopt"
#define F_LRMD_CALLDATA         "lrmd_calldata"
#define F_LRMD_RC               "lrmd_rc"
#define F_LRMD_EXEC_RC          "lrmd_exec_rc"
#define F_LRMD_OP_STATUS        "lrmd_exec_op_status"
#define F_LRMD_TIMEOUT          "lrmd_timeout"
#define F_LRMD_WATCHDOG         "lrmd_watchdog"
#define F_LRMD_CLASS            "lrmd_class"
#define F_LRMD_PROVIDER         "lrmd_provider"
#define F_LRMD_TYPE             "lrmd_type"
#define F_LRMD_ORIGIN           "lrmd_origin"

/* Attributes for resources and their actions. */
#define F_LRMD_RSC_RUN_TIME      "lrmd_run_time"
#define F_LRMD_RSC_RCCHANGE_TIME "lrmd_rcchange_time"
#define F_LRMD_RSC_EXEC_TIME     "lrmd_exec_time"
#define F_LRMD_RSC_QUEUE_TIME    "lrmd_queue_time"
#define F_LRMD_RSC_ID            "lrmd_rsc_id"
#define F_LRMD_RSC_ACTION        "lrmd_rsc_action"
#define F_LRMD_RSC_USERDATA_STR  "lrmd_rsc_userdata_str"
#define F_LRMD_RSC_OUTPUT        "lrmd_rsc_output"
#define F_LRMD_RSC_EXIT_REASON   "lrmd_rsc_exit_reason"
#define F_LRMD_RSC_START_DELAY   "lrmd_rsc_start_delay"
#define F_LRMD_RSC_INTERVAL      "lrmd_rsc_interval"
#define F_LRMD_RSC_DELETED       "lrmd_rsc_deleted"
#define F_LRMD_RSC               "lrmd_rsc"

/* Attributes for alerts. */
#define F_LRMD_ALERT_ID   "lrmd_alert_id"
#define F_LRMD_ALERT_PATH "lrmd_alert_path"
#define F_LRMD_ALERT      "lrmd_alert"

/* The operations of an executor. */
#define LRMD_OP_RSC_REG       "lrmd_rsc_register"
#define LRMD_OP_RSC_EXEC      "lrmd_rsc_exec"
#define LRMD_OP_RSC_CANCEL    "lrmd_rsc_cancel"
#define LRMD_OP_RSC_UNREG     "lrmd_rsc_unregister"
#define LRMD_OP_RSC_INFO      "lrmd_rsc_info"
#define LRMD_OP_RSC_METADATA  "lrmd_rsc_metadata"
#define LRMD_OP_POKE          "lrmd_rsc_poke"
#define LRMD_OP_NEW_CLIENT    "lrmd_rsc_new_client"
#define LRMD_OP_CHECK         "lrmd_check"
#define LRMD_OP_ALERT_EXEC    "lrmd_alert_exec"
#define LRMD_OP_GET_RECURRING "lrmd_get_recurring"

/* Operations for the connections that a remote executor relays, and attributes of their messages. */
#define LRMD_IPC_OP_NEW           "new"
#define LRMD_IPC_OP_DESTROY       "destroy"
#define LRMD_IPC_OP_EVENT         "event"
#define LRMD_IPC_OP_REQUEST       "request"
#define LRMD_IPC_OP_RESPONSE      "response"
#define LRMD_IPC_OP_SHUTDOWN_REQ  "shutdown_req"
#define LRMD_IPC_OP_SHUTDOWN_ACK  "shutdown_ack"
#define LRMD_IPC_OP_SHUTDOWN_NACK "shutdown_nack"

#define F_LRMD_IPC_OP         "lrmd_ipc_op"
#define F_LRMD_IPC_IPC_SERVER "lrmd_ipc_server"
#define F_LRMD_IPC_SESSION    "lrmd_ipc_session"
#define F_LRMD_IPC_CLIENT     "lrmd_ipc_client"
#define F_LRMD_IPC_USER       "lrmd_ipc_user"
#define F_LRMD_IPC_MSG        "lrmd_ipc_msg"
#define F_LRMD_IPC_MSG_ID     "lrmd_ipc_msg_id"
#define F_LRMD_IPC_MSG_FLAGS  "lrmd_ipc_msg_flags"

/* Elements of messages. */
#define T_LRMD           "lrmd"
#define T_LRMD_REPLY     "lrmd_reply"
#define T_LRMD_NOTIFY    "lrmd_notify"
#define T_LRMD_IPC_PROXY "lrmd_ipc_proxy"
#define T_LRMD_RSC_OP    "lrmd_rsc_op"

/*
 * Creates a client of the local executor, which is not connected yet. Free it with lrmd_api_delete(). Returns null if there is no
 * memory.
 */
lrmd_t *lrmd_api_new(void);

/*
 * Creates a client of a remote node's executor, over TLS. The arguments are the node's name, its address, and its port (0 stands
 * for the default). Free it with lrmd_api_delete().
 */
lrmd_t *lrmd_remote_api_new(const char *nodename, const char *server, int port);

/* Handles waiting events, for callers without a main loop. Returns whether the connection is still open. */
bool lrmd_dispatch(lrmd_t *lrmd);

/*
 * Checks for an event, for callers without a main loop. It never waits, and ignores `timeout`. Returns a positive number if an
 * event is waiting, 0 if not, or a negative error.
 */
int lrmd_poll(lrmd_t *lrmd, int timeout);

/* Disconnects a client and frees it. Does nothing for null. */
void lrmd_api_delete(lrmd_t *lrmd);

/*
 * Adds copies of a name and a value to a list, which may be null. Returns the list. Pass it to one method, which frees it, or free
 * it with lrmd_key_value_freeall().
 */
lrmd_key_value_t *lrmd_key_value_add(lrmd_key_value_t *kvp, const char *key, const char *value);

/* Options of a request. */
enum lrmd_call_options {
	lrmd_opt_none = 0,
	/* Only the client that sent the request is notified of the result. */
	lrmd_opt_notify_orig_only = (1 << 1),
	/* For registrations: recurring actions end when the client that requested them disconnects. */
	lrmd_opt_drop_recurring = 0x00000003,
	/* For recurring actions, only results that differ from the previous one are reported. */
	lrmd_opt_notify_changes_only = (1 << 2),
};

/* The description of a resource. */
typedef struct lrmd_rsc_info_s {
	char *id;
	char *type;
	char *standard;
	char *provider;
} lrmd_rsc_info_t;

/* A recurring action. The times are strings, in milliseconds. */
typedef struct lrmd_op_info_s {
	char *rsc_id;
	char *action;
	char *interval_ms_s;
	char *timeout_ms_s;
} lrmd_op_info_t;

/*
 * Create, copy and free descriptions of resources. A description has its own copies of the strings, and the caller frees it with
 * lrmd_free_rsc_info().
 */
lrmd_rsc_info_t *lrmd_new_rsc_info(const char *rsc_id, const char *standard, const char *provider, const char *type);
lrmd_rsc_info_t *lrmd_copy_rsc_info(lrmd_rsc_info_t *rsc_info);
void lrmd_free_rsc_info(lrmd_rsc_info_t *rsc_info);

/* Frees an element of the list of get_recurring_ops(). */
void lrmd_free_op_info(lrmd_op_info_t *op_info);

/* A callback for events, which are valid until it returns. */
typedef void (*lrmd_event_callback)(lrmd_event_data_t *event);

/* A list of strings. */
typedef struct lrmd_list_s {
	const char *val;
	struct lrmd_list_s *next;
} lrmd_list_t;

/* Free lists and their elements. Do nothing for null. */
void lrmd_list_freeall(lrmd_list_t *head);
void lrmd_key_value_freeall(lrmd_key_value_t *head);

/* The methods of a client of the executor. */
typedef struct lrmd_api_operations_s {
	/*
	 * Connects and waits for the result. If `fd` is null, GLib's main loop handles events. Otherwise it receives a descriptor
	 * that the caller polls before it calls lrmd_dispatch(). The library owns that descriptor: do not read or close it.
	 */
	int (*connect)(lrmd_t *lrmd, const char *client_name, int *fd);

	/* Starts to connect. `timeout` is in milliseconds. An event reports the result. */
	int (*connect_async)(lrmd_t *lrmd, const char *client_name, int timeout);

	/* Returns 1 if the client is connected, else 0. */
	int (*is_connected)(lrmd_t *lrmd);

	/* Checks whether an executor responds. An event reports the reply. */
	int (*poke_connection)(lrmd_t *lrmd);

	/* Disconnects. If the main loop handles events, the callback gets lrmd_event_disconnect. */
	int (*disconnect)(lrmd_t *lrmd);

	/* Registers a resource. Replaces an older resource with the same id. */
	int (*register_rsc)(lrmd_t *lrmd, const char *rsc_id, const char *standard, const char *provider,
			    const char *agent, enum lrmd_call_options options);

	/* Returns the description of a resource, or null if it is unknown. Free it with lrmd_free_rsc_info(). */
	lrmd_rsc_info_t *(*get_rsc_info)(lrmd_t *lrmd, const char *rsc_id, enum lrmd_call_options options);

	/*
	 * Returns the recurring actions of a resource, or of all resources if `rsc_id` is null, as a list of `lrmd_op_info_t`.
	 * Overwrites `*output` without freeing it. The caller frees each element with lrmd_free_op_info(), and the list with
	 * g_list_free().
	 */
	int (*get_recurring_ops)(lrmd_t *lrmd, const char *rsc_id, int timeout_ms, enum lrmd_call_options options,
				 GList **output);

	/*
	 * Unregisters a resource and ends its recurring actions. Returns -EINPROGRESS if an action is still running; the resource
	 * is removed when it has ended.
	 */
	int (*unregister_rsc)(lrmd_t *lrmd, const char *rsc_id, enum lrmd_call_options options);

	/* Sets the callback for events. */
	void (*set_callback)(lrmd_t *lrmd, lrmd_event_callback callback);

	/*
	 * Runs an action, once or at an interval. All times are in milliseconds. Frees the list. Returns the call id, which the
	 * events contain, too.
	 */
	int (*exec)(lrmd_t *lrmd, const char *rsc_id, const char *action, const char *userdata, guint interval_ms,
		    int timeout, int start_delay, enum lrmd_call_options options, lrmd_key_value_t *params);

	/* Cancels a pending or recurring action. */
	int (*cancel)(lrmd_t *lrmd, const char *rsc_id, const char *action, guint interval_ms);

	/*
	 * Returns the meta-data of an agent on this host. A success overwrites `*output` without freeing it. The caller frees the
	 * text with free(3).
	 */
	int (*get_metadata)(lrmd_t *lrmd, const char *standard, const char *provider, const char *agent, char **output,
			    enum lrmd_call_options options);

	/*
	 * Appends the agents on this host to a list, for one or all standards and providers. Returns their number, or
	 * -EPROTONOSUPPORT if there are none. `*agents` must be null or a list, which the caller frees with lrmd_list_freeall().
	 */
	int (*list_agents)(lrmd_t *lrmd, lrmd_list_t **agents, const char *standard, const char *provider);

	/*
	 * Appends the providers of OCF agents on this host, or of agents with one name, to a list. Returns their number.
	 * `*providers` must be null or a list, which the caller frees with lrmd_list_freeall().
	 */
	int (*list_ocf_providers)(lrmd_t *lrmd, const char *agent, lrmd_list_t **providers);

	/*
	 * Appends the standards that agents on this host can have to a list. Returns their number. `*standards` must be null or a
	 * list, which the caller frees with lrmd_list_freeall().
	 */
	int (*list_standards)(lrmd_t *lrmd, lrmd_list_t **standards);

	/* Runs an alert agent with the list as its environment. `timeout` is in milliseconds. Frees the list. */
	int (*exec_alert)(lrmd_t *lrmd, const char *alert_id, const char *alert_path, int timeout,
			  lrmd_key_value_t *params);

	/* Like get_metadata(), with parameters in the agent's environment. Frees the list. */
	int (*get_metadata_params)(lrmd_t *lrmd, const char *standard, const char *provider, const char *agent,
				   char **output, enum lrmd_call_options options, lrmd_key_value_t *params);
} lrmd_api_operations_t;

struct lrmd_s {
	lrmd_api_operations_t *cmds;
	void *lrmd_private;
};

/* Returns the name of an event's type. The string is static. */
static inline const char *lrmd_event_type2str(enum lrmd_callback_event type)
{
	static const char *const names[] = { "register", "unregister", "exec_complete", "disconnect",
					     "connect",  "poke",       "new_client" };

	return (unsigned int) type < sizeof(names) / sizeof(names[0]) ? names[type] : "unknown";
}

#ifdef __cplusplus
}
#endif

#endif
