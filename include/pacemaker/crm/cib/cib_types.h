/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The types of libcib: a connection, its functions, and their options.
 */
#ifndef PACEMAKER_CRM_CIB_CIB_TYPES_H_DEFINED
#define PACEMAKER_CRM_CIB_CIB_TYPES_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/ipc.h>
#include <crm/common/xml.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The location of a connection's CIB. */
enum cib_variant {
	cib_undefined = 0,
	cib_native = 1, /* the local manager */
	cib_file = 2, /* a file or a shadow copy */
	cib_remote = 3, /* another host's manager */
	cib_database = 4, /* never used */
};

enum cib_state {
	cib_connected_command = 0,
	cib_connected_query = 1, /* to the local manager, with cib_query */
	cib_disconnected = 2,
};

/*
 * The purpose of a connection. Files and remote managers ignore it. Systole's local manager denies changes with cib_query, except
 * dry runs, but upstream's carries them out.
 */
enum cib_conn_type {
	cib_command = 0,
	cib_query = 1,
	cib_no_connection = 2,
	cib_command_nonblocking = 3,
};

/* Options of a call, which can be combined. */
enum cib_call_options {
	cib_none = 0x00000000,
	cib_verbose = 0x00000001, /* print messages on standard error instead of logging them */
	cib_xpath = 0x00000002, /* `section` is an XPath */
	cib_multiple = 0x00000004, /* all elements that an XPath finds, not only the first one */
	cib_can_create = 0x00000008, /* a modify creates missing elements */
	cib_discard_reply = 0x00000010, /* the caller does not need the reply */
	cib_no_children = 0x00000020, /* return elements without their children */
	cib_xpath_address = 0x00000040, /* return the path of each element */
	cib_mixed_update = 0x00000080,
	cib_scope_local = 0x00000100, /* use the local replica, even if it is not the primary */
	cib_dryrun = 0x00000200, /* return the result without changing the CIB */
	cib_transaction = 0x00000400, /* add the request to the open transaction instead of sending it */
	cib_score_update = 0x00000800, /* a modify evaluates values such as `name++` and `name+=2` */
	cib_sync_call = 0x00001000, /* wait for the reply */
	cib_no_mtime = 0x00002000, /* keep the time of the last change */
	cib_zero_copy = 0x00004000,
	cib_inhibit_notify = 0x00010000, /* do not notify clients of the change */
	cib_quorum_override = 0x00100000, /* works without quorum, too */
	cib_inhibit_bcast = 0x01000000, /* deprecated */
	cib_force_diff = 0x10000000,
};

typedef struct cib_s cib_t;

/*
 * The methods of a connection to the CIB. `call_options` is a combination of enum cib_call_options. `section` is a section's name,
 * an XPath with cib_xpath, or NULL for the whole CIB. An unknown name stands for the whole CIB, too.
 *
 * The caller keeps `data`, also of an asynchronous call. A synchronous call overwrites `*output_data` without freeing it, and the
 * caller owns the new XML. A failed call may return XML, too, or leave the pointer unchanged: set it to NULL first, and free it
 * whatever the result is.
 */
typedef struct cib_api_operations_s {
	/* Connects. `name` is the caller's name for logs. */
	int (*signon)(cib_t *cib, const char *name, enum cib_conn_type type);
	/*
	 * Like signon(), but keeps the connection out of the main loop if `event_fd` is not NULL. `*event_fd` then receives the
	 * library's descriptor; do not read or close it. No public function dispatches such a connection, so no callback for
	 * replies, events or a lost connection is ever called: use it only with cib_sync_call. The method is NULL unless the
	 * manager is local.
	 */
	int (*signon_raw)(cib_t *cib, const char *name, enum cib_conn_type type, int *event_fd);
	/*
	 * Disconnects, and writes a changed file. For the local manager, also removes the connection's callbacks for events, and
	 * the callbacks for asynchronous calls of all connections.
	 */
	int (*signoff)(cib_t *cib);
	/* Frees the connection; cib_delete() calls it. */
	int (*free)(cib_t *cib);

	/* Sets the callback for all replies to asynchronous calls. */
	int (*set_op_callback)(
		cib_t *cib,
		void (*callback)(const xmlNode *msg, int callid, int rc, xmlNode *output));
	/*
	 * Add or remove a callback for an event, such as T_CIB_DIFF_NOTIFY. The library does not copy `event`: the string must
	 * stay valid until the callback is removed. Adding the same callback twice fails with -EINVAL.
	 */
	int (*add_notify_callback)(
		cib_t *cib,
		const char *event,
		void (*callback)(const char *event, xmlNode *msg));
	int (*del_notify_callback)(
		cib_t *cib,
		const char *event,
		void (*callback)(const char *event, xmlNode *msg));
	/*
	 * Sets the callback for the end of a connection to the local manager. Its argument is the cib_t. signoff() calls it, too.
	 */
	int (*set_connection_dnotify)(cib_t *cib, void (*dnotify)(gpointer user_data));

	/* Returns the library's descriptor of a connection to a remote manager. The method is NULL for the local manager. */
	int (*inputfd)(cib_t *cib);
	/* Sends a request without an effect. */
	int (*noop)(cib_t *cib, int call_options);
	/* Returns the CIB's version and digest. */
	int (*ping)(cib_t *cib, xmlNode **output_data, int call_options);
	/* Return a part of the CIB; query_from() asks the manager on `host`. */
	int (*query)(cib_t *cib, const char *section, xmlNode **output_data, int call_options);
	int (*query_from)(
		cib_t *cib,
		const char *host,
		const char *section,
		xmlNode **output_data,
		int call_options);

	/* Deprecated: use set_primary() and set_secondary() instead. */
	int (*is_master)(cib_t *cib);
	int (*set_master)(cib_t *cib, int call_options);
	int (*set_slave)(cib_t *cib, int call_options);
	int (*set_slave_all)(cib_t *cib, int call_options);

	/* Replaces all replicas with the primary's CIB, or with that of a node. */
	int (*sync)(cib_t *cib, const char *section, int call_options);
	int (*sync_from)(cib_t *cib, const char *host, const char *section, int call_options);
	/* Upgrades the CIB to the newest known schema. */
	int (*upgrade)(cib_t *cib, int call_options);
	/* Increments the CIB's epoch. */
	int (*bump_epoch)(cib_t *cib, int call_options);
	/* Adds `data` to a section. Fails if an element with its id exists. */
	int (*create)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* Merges the attributes and children of `data` into the element with its name and id. */
	int (*modify)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* The same as modify(). */
	int (*update)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* Replaces the element that has the name and id of `data`, a section, or the whole CIB. */
	int (*replace)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* Removes the element that matches `data`. Succeeds if there is none. */
	int (*remove)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* Empties the CIB. */
	int (*erase)(cib_t *cib, xmlNode **output_data, int call_options);
	/* Deprecated. */
	int (*delete_absolute)(cib_t *cib, const char *section, xmlNode *data, int call_options);
	/* Ends the manager. */
	int (*quit)(cib_t *cib, int call_options);

	/* Subscribes the connection to an event, or unsubscribes it. add_notify_callback() calls this. */
	int (*register_notification)(cib_t *cib, const char *callback, int enabled);
	/*
	 * Sets the callback for the reply to one call. Its arguments are the reply, the call id, the result, the output and
	 * `user_data`. If `timeout` is above 0, it limits the wait to that many seconds; the result is then -ETIME, without XML. A
	 * negative `call_id` is reported at once. The caller keeps `user_data` and `callback_name`, which must stay valid until
	 * the callback has run or is removed.
	 */
	gboolean (*register_callback)(
		cib_t *cib,
		int call_id,
		int timeout,
		gboolean only_success,
		void *user_data,
		const char *callback_name,
		void (*callback)(xmlNode *, int, int, xmlNode *, void *));
	/*
	 * Like register_callback(), but takes ownership of `user_data`. Unless that is NULL, the library calls `free_func` with it
	 * when the callback has run or is removed, and at once if this method returns FALSE.
	 */
	gboolean (*register_callback_full)(
		cib_t *cib,
		int call_id,
		int timeout,
		gboolean only_success,
		void *user_data,
		const char *callback_name,
		void (*callback)(xmlNode *, int, int, xmlNode *, void *),
		void (*free_func)(void *));

	/* Makes the local manager the primary or a secondary one. */
	int (*set_primary)(cib_t *cib, int call_options);
	int (*set_secondary)(cib_t *cib, int call_options);

	/*
	 * Returns the ids under which the manager knows this client, for asynchronous and for synchronous calls. Both places may
	 * be NULL. The strings belong to the connection, and are NULL before it has signed on to a manager. They are valid until
	 * it signs off.
	 */
	int (*client_id)(const cib_t *cib, const char **async_id, const char **sync_id);

	/*
	 * Opens a transaction. Changes with cib_transaction are then collected, and return 0. They may not name a host. A connection
	 * has at most one transaction, which signoff() drops.
	 */
	int (*init_transaction)(cib_t *cib);
	/* Closes the transaction. With `commit`, its changes are made in their order, either all of them or none. */
	int (*end_transaction)(cib_t *cib, bool commit, int call_options);

	/*
	 * Sets the user whose access rules apply to later calls. NULL stands for CIB_user, or else the caller. The library copies
	 * the name.
	 */
	void (*set_user)(cib_t *cib, const char *user);

	/* Returns the manager's schemas and stylesheets that are newer than `after_ver`, such as "pacemaker-3.9". */
	int (*fetch_schemas)(cib_t *cib, xmlNode **output_data, const char *after_ver, int call_options);
} cib_api_operations_t;

/* A connection. Callers may read all fields, and set `call_timeout` (seconds). The library owns all pointers in it. */
struct cib_s {
	enum cib_state state;
	enum cib_conn_type type;
	enum cib_variant variant;

	int call_id;
	int call_timeout;
	void *variant_opaque;
	void *delegate_fn;

	GList *notify_list;
	void (*op_callback)(const xmlNode *msg, int call_id, int rc, xmlNode *output);
	cib_api_operations_t *cmds;

	xmlNode *transaction; /* NULL unless one is open */
	char *user; /* that of set_user() */
};

#ifdef __cplusplus
}
#endif

#endif
