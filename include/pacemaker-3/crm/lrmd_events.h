/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The events of liblrmd. libcrmcommon uses them, too.
 */
#ifndef PACEMAKER_CRM_LRMD_EVENTS_H_DEFINED
#define PACEMAKER_CRM_LRMD_EVENTS_H_DEFINED

#include <glib.h>
#include <sys/types.h>

#include <crm/common/results.h>
#include <crm_config.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The type of an event. */
enum lrmd_callback_event {
	lrmd_event_register,
	lrmd_event_unregister,
	lrmd_event_exec_complete,
	lrmd_event_disconnect,
	lrmd_event_connect,
	lrmd_event_poke,
	lrmd_event_new_client,
};

/* The strings of an event are constant before 3.0.4. */
#if SYSTOLE_PACEMAKER_API >= 30004
#define SYSTOLE_EVENT_TEXT char
#else
#define SYSTOLE_EVENT_TEXT const char
#endif

/* An event. Its strings are valid as long as the event; those of a copy are freed with it. */
typedef struct lrmd_event_data_s {
	enum lrmd_callback_event type;
	SYSTOLE_EVENT_TEXT *rsc_id;
	SYSTOLE_EVENT_TEXT *op_type;
	/* The user data of exec(). */
	SYSTOLE_EVENT_TEXT *user_data;
	/* The call id that exec() returned. */
	int call_id;
	/* Milliseconds, as are the next two fields. */
	int timeout;
	guint interval_ms;
	int start_delay;
	/* Whether the resource was unregistered meanwhile. */
	int rsc_deleted;
	/* The agent's result as an OCF exit status. */
	enum ocf_exitcode rc;
	/* The execution status, an `enum pcmk_exec_status`. */
	int op_status;
	/* The agent's standard error, or else its standard output. */
	SYSTOLE_EVENT_TEXT *output;
	/* The times of the start and of the last change of the result, in seconds since 1970. */
	time_t t_run;
	time_t t_rcchange;
	/* The run time, and the waiting time before, in milliseconds. */
	unsigned int exec_time;
	unsigned int queue_time;
	/* For connections: 0 or an error. */
	int connection_rc;
	/* The action's parameters: a GHashTable of strings. */
	void *params;
	/* The remote node's name, if the executor is a remote one. */
	SYSTOLE_EVENT_TEXT *remote_nodename;
	/* The agent's reason for its result. */
	SYSTOLE_EVENT_TEXT *exit_reason;
} lrmd_event_data_t;

/* Creates an event for a finished action, with copies of the strings. Null strings stay null. Free it with lrmd_free_event(). */
lrmd_event_data_t *lrmd_new_event(const char *rsc_id, const char *task, guint interval_ms);

/* Copies an event with its strings and parameters. Free the copy with lrmd_free_event(). */
lrmd_event_data_t *lrmd_copy_event(const lrmd_event_data_t *event);

/* Frees an event of lrmd_new_event() or lrmd_copy_event(), with its strings and parameters. Does nothing for null. */
void lrmd_free_event(lrmd_event_data_t *event);

#ifdef __cplusplus
}
#endif

#endif
