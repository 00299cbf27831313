/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcib: a cluster's configuration and status (the CIB), in the cluster itself, in a file, or in a shadow copy. See
 * cib_overview(3).
 *
 * Unless a comment says otherwise, the caller keeps what it passes, and the library needs it only during the call. The XML and
 * strings that a callback gets belong to the library, which frees them when the callback returns. XML that the library hands over
 * is freed with xmlFreeDoc(xml->doc).
 */
#ifndef PACEMAKER_CRM_CIB_H_DEFINED
#define PACEMAKER_CRM_CIB_H_DEFINED

#include <glib.h>

#include <crm/cib/cib_types.h>
#include <crm/cib/util.h>
#include <crm/common/ipc.h>
#include <crm/common/xml.h>
#include <crm_config.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CIB_FEATURE_SET "2.0"

/* The library's name for dlopen(3). Upstream's 3.0.0 defines that of the older library. */
#if SYSTOLE_PACEMAKER_API >= 30001
#define CIB_LIBRARY "libcib.so.54"
#else
#define CIB_LIBRARY "libcib.so.27"
#endif

/*
 * Creates a connection to the CIB that the environment selects. That is the shadow copy CIB_shadow, else the file CIB_file, else
 * the manager at CIB_server and CIB_port, else the local manager. For a remote manager, CIB_user and CIB_passwd are the login
 * data. That connection is encrypted unless CIB_encrypted disables it. The caller frees the connection with cib_delete().
 */
cib_t *cib_new(void);

/* Creates a connection to the local manager. The caller frees the connection with cib_delete(). */
cib_t *cib_native_new(void);

/* Creates a connection to a file. NULL stands for the file in CIB_file. The caller frees the connection with cib_delete(). */
cib_t *cib_file_new(const char *filename);

/*
 * Creates a connection to another host's manager, at its remote-tls-port if `encrypted`, else at its remote-clear-port. The caller
 * frees the connection with cib_delete().
 */
cib_t *cib_remote_new(
	const char *server,
	const char *user,
	const char *passwd,
	int port,
	gboolean encrypted);

/* Like cib_new(), but ignores CIB_shadow. */
cib_t *cib_new_no_shadow(void);

/* Returns the path of a shadow copy. The caller frees it with free(3). */
char *get_shadow_file(const char *name);

/* Creates a connection to a shadow copy. Returns NULL without a name. The caller frees the connection with cib_delete(). */
cib_t *cib_shadow_new(const char *name);

/* Removes the callbacks for a connection's events. */
void cib_free_notify(cib_t *cib);

/* Like cib_free_notify(), and removes the callbacks for asynchronous calls of all connections. */
void cib_free_callbacks(cib_t *cib);

/* Signs off and frees a connection. Also removes the callbacks for asynchronous calls of all connections. */
void cib_delete(cib_t *cib);

/* Logs the asynchronous calls that wait for a reply, or returns their number. */
void cib_dump_pending_callbacks(void);
int num_cib_op_callbacks(void);

/* Removes the callback of one asynchronous call, or of all. */
void remove_cib_op_callback(int call_id, gboolean all_callbacks);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/cib_compat.h>
#endif

#endif
