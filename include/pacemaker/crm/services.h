/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmservice: runs resource agents, alert agents and other programs as actions, and lists the installed agents. See
 * services_overview(3).
 *
 * Unless a comment says otherwise, the caller keeps what it passes, and the library needs it only during the call. A returned list
 * is GLib's and contains strings; the caller frees it with g_list_free_full(list, free). An action owns all its fields except
 * `cb_data`.
 */
#ifndef PACEMAKER_CRM_SERVICES_H_DEFINED
#define PACEMAKER_CRM_SERVICES_H_DEFINED

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>

#include <crm_config.h>
#include <crm/common/agents.h>
#include <crm/common/results.h>

#ifdef __cplusplus
extern "C" {
#endif

#ifndef SYSTEMCTL
#define SYSTEMCTL "/bin/systemctl"
#endif

/* The prefix of the line on standard error in which an OCF agent gives the reason for its result. */
#define PCMK_OCF_REASON_PREFIX "ocf-exit-reason:"

/* The version of agents that do not declare one. */
#define PCMK_DEFAULT_AGENT_VERSION "0.1"

/* Exit codes of init scripts, except for the action "status". */
enum lsb_exitcode {
	PCMK_LSB_OK = 0,
	PCMK_LSB_UNKNOWN_ERROR = 1,
	PCMK_LSB_INVALID_PARAM = 2,
	PCMK_LSB_UNIMPLEMENT_FEATURE = 3,
	PCMK_LSB_INSUFFICIENT_PRIV = 4,
	PCMK_LSB_NOT_INSTALLED = 5,
	PCMK_LSB_NOT_CONFIGURED = 6,
	PCMK_LSB_NOT_RUNNING = 7,
};

/* Exit codes of init scripts for the action "status". The library defines the last two. */
enum lsb_status_exitcode {
	PCMK_LSB_STATUS_OK = 0,
	PCMK_LSB_STATUS_VAR_PID = 1,
	PCMK_LSB_STATUS_VAR_LOCK = 2,
	PCMK_LSB_STATUS_NOT_RUNNING = 3,
	PCMK_LSB_STATUS_UNKNOWN = 4,
	PCMK_LSB_STATUS_NOT_INSTALLED = 150,
	PCMK_LSB_STATUS_INSUFFICIENT_PRIV = 151,
};

/* Exit codes of Nagios plugins. The library defines those from 100 on. */
enum nagios_exitcode {
	NAGIOS_STATE_OK = 0,
	NAGIOS_STATE_WARNING = 1,
	NAGIOS_STATE_CRITICAL = 2,
	NAGIOS_STATE_UNKNOWN = 3,
	NAGIOS_INSUFFICIENT_PRIV = 100,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
	NAGIOS_STATE_DEPENDENT = 4, /* deprecated: no use */
	NAGIOS_NOT_INSTALLED = 101, /* deprecated: no use */
#endif
};

enum svc_action_flags {
	/* A timeout kills only the process itself, not its process group. */
	SVC_ACTION_LEAVE_GROUP = 0x01,
	/* The action does not wait for other actions on its resource. */
	SVC_ACTION_NON_BLOCKED = 0x02,
};

typedef struct svc_action_private_s svc_action_private_t;

/* An action. Only the library creates one. Its strings are allocated with malloc(3). */
typedef struct svc_action_s {
	char *id;          /* NAME_ACTION_INTERVAL, or an alert's id; NULL for other programs */
	char *rsc;         /* the resource, if there is one */
	char *action;      /* the agent's action */
	guint interval_ms; /* milliseconds between two runs; 0 for a single run */
	char *standard;    /* the agent's class */
	char *provider;    /* the agent's provider, if its class has providers */
	char *agent;       /* the agent's name */
	int timeout;       /* milliseconds */

	/*
	 * Names and values for the environment of OCF and alert agents, or for the input of fence agents. The action owns them.
	 */
	GHashTable *params;

	int rc;            /* the exit code */
	int pid;           /* internal: the running process */
	int cancel;        /* internal: whether the action was cancelled */
	int status;        /* the execution status (enum pcmk_exec_status) */
	int sequence;      /* a number, set by the library for actions of resources, else by the caller */
	int expected_rc;   /* unused */
	int synchronous;   /* internal: whether a caller waits for the end */
	enum svc_action_flags flags;
	char *stderr_data; /* the program's output */
	char *stdout_data;
	void *cb_data;     /* the caller's data */
	svc_action_private_t *opaque;
} svc_action_t;

/* Lists the entries of the folders in a colon-separated list: folders, files, or only executable files. */
GList *get_directory_list(const char *root, gboolean files, gboolean executable);

/* Lists the providers of a class's agents. Returns NULL if the class has no providers. */
GList *resources_list_providers(const char *standard);

/* Lists the agents of a class and a provider. NULL stands for all. */
GList *resources_list_agents(const char *standard, const char *provider);

/* Lists the classes that agents on this host can have. */
GList *resources_list_standards(void);

/* Returns whether this host has the agent. */
gboolean resources_agent_exists(const char *standard, const char *provider, const char *agent);

/*
 * Creates an action on a resource. Returns NULL if it cannot be carried out. The caller frees the action with
 * services_action_free(), unless it runs it asynchronously.
 *
 * Even if it fails, the function takes ownership of `params`, which is NULL or a table that frees its own keys and values. For a
 * class without parameters, it destroys the table at once.
 */
svc_action_t *resources_action_create(
	const char *name,
	const char *standard,
	const char *provider,
	const char *agent,
	const char *action,
	guint interval_ms,
	int timeout,
	GHashTable *params,
	enum svc_action_flags flags);

/* Runs a recurring action now, unless it is running. Returns FALSE if it does not exist. */
gboolean services_action_kick(const char *name, const char *action, guint interval_ms);

/* Returns the class of a service, "lsb" or "systemd", or NULL if the service does not exist. The string is static. */
const char *resources_find_service_class(const char *agent);

/*
 * Creates an action that runs a program. `args` are its arguments without its name, terminated by NULL. The caller frees the
 * action with services_action_free(), unless it runs it asynchronously.
 */
svc_action_t *services_action_create_generic(const char *exec, const char *args[]);

/* Stops reading an action's output and waiting for systemd's reply. */
void services_action_cleanup(svc_action_t *op);

/* Frees an action, unless it is running on a resource, waiting or recurring. */
void services_action_free(svc_action_t *op);

/* Sets the user that an action runs as. Has an effect only if this process runs as root. Returns 0 or a negative errno. */
int services_action_user(svc_action_t *op, const char *user);

/* Runs an action and waits for its end. Returns TRUE if it succeeded. The caller keeps the action. */
gboolean services_action_sync(svc_action_t *op);

/*
 * Runs an action beside the main loop. `action_callback` is called after each run, `action_fork_callback` when the process has
 * started. NULL keeps the callback that was set before. Returns FALSE if a recurring action could not start; the callback has
 * reported this, and the action is retried after its interval.
 *
 * The library takes ownership of the action, and frees it after its last callback. That can be before this function returns, so
 * use the action only inside the callbacks.
 */
gboolean services_action_async_fork_notify(
	svc_action_t *op,
	void (*action_callback)(svc_action_t *),
	void (*action_fork_callback)(svc_action_t *));

/* Runs an action beside the main loop, and takes ownership of it. See services_action_async_fork_notify() for the details. */
gboolean services_action_async(svc_action_t *op, void (*action_callback)(svc_action_t *));

/* Cancels a recurring action, and reports this as its end. Returns FALSE if it does not exist. The library frees the action. */
gboolean services_action_cancel(const char *name, const char *action, guint interval_ms);

/*
 * Creates an action that runs an alert agent. Takes ownership of `params`, as resources_action_create() does. The caller keeps
 * `cb_data`. The caller frees the action with services_action_free(), unless it runs it asynchronously.
 */
svc_action_t *services_alert_create(
	const char *id,
	const char *exec,
	int timeout,
	GHashTable *params,
	int sequence,
	void *cb_data);

/*
 * Runs an alert agent beside the main loop. The library takes ownership of the action, as in services_action_async_fork_notify().
 */
gboolean services_alert_async(svc_action_t *action, void (*cb)(svc_action_t *op));

/* Converts an agent's exit status to an OCF exit status. */
enum ocf_exitcode services_result2ocf(const char *standard, const char *action, int exit_status);

/* Describes an OCF exit status. The string is static. */
static inline const char *services_ocf_exitcode_str(enum ocf_exitcode code)
{
	switch (code) {
	case PCMK_OCF_OK: return "ok";
	case PCMK_OCF_UNKNOWN_ERROR: return "error";
	case PCMK_OCF_INVALID_PARAM: return "invalid parameter";
	case PCMK_OCF_UNIMPLEMENT_FEATURE: return "unimplemented feature";
	case PCMK_OCF_INSUFFICIENT_PRIV: return "insufficient privileges";
	case PCMK_OCF_NOT_INSTALLED: return "not installed";
	case PCMK_OCF_NOT_CONFIGURED: return "not configured";
	case PCMK_OCF_NOT_RUNNING: return "not running";
	case PCMK_OCF_RUNNING_PROMOTED: return "promoted";
	case PCMK_OCF_FAILED_PROMOTED: return "promoted (failed)";
	case PCMK_OCF_DEGRADED: return "OCF_DEGRADED";
	case PCMK_OCF_DEGRADED_PROMOTED: return "promoted (degraded)";
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
	case PCMK_OCF_NOT_SUPPORTED: return "not supported (DEPRECATED STATUS)";
	case PCMK_OCF_CANCELLED: return "cancelled (DEPRECATED STATUS)";
	case PCMK_OCF_OTHER_ERROR: return "other error (DEPRECATED STATUS)";
	case PCMK_OCF_SIGNAL: return "interrupted by signal (DEPRECATED STATUS)";
	case PCMK_OCF_PENDING: return "pending (DEPRECATED STATUS)";
	case PCMK_OCF_TIMEOUT: return "timeout (DEPRECATED STATUS)";
#endif
	default: return "unknown";
	}
}

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/services_compat.h>
#endif

#endif
