/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Common functions for a CIB: attributes, nodes, versions and changes.
 */
#ifndef PACEMAKER_CRM_CIB_UTIL_H_DEFINED
#define PACEMAKER_CRM_CIB_UTIL_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/cib/cib_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Creates an empty CIB with an epoch and the newest schema. The caller frees it. */
xmlNode *createEmptyCib(int cib_epoch);

/* Returns the three numbers of a CIB's version. Missing numbers become -1. */
gboolean cib_version_details(xmlNode *cib, int *admin_epoch, int *epoch, int *updates);

/*
 * Sets an attribute, and creates it if necessary.
 *
 * An attribute is identified by its section (`crm_config`, `nodes`, `status`, `tickets`, ...), the node's id, the type and id of
 * its set, and its own id and name. Except for the section, NULL matches any value. For unprivileged users, the access rules
 * apply. With `to_console`, messages are printed on standard output instead of logged.
 */
int update_attr_delegate(
	cib_t *the_cib,
	int call_options,
	const char *section,
	const char *node_uuid,
	const char *set_type,
	const char *set_name,
	const char *attr_id,
	const char *attr_name,
	const char *attr_value,
	gboolean to_console,
	const char *user_name,
	const char *node_type);

/*
 * Returns the field `attr` of an attribute's element, such as its id. The arguments identify the attribute as for
 * update_attr_delegate().
 *
 * `*value` must be NULL or a string from malloc(3), because a success frees it before it stores the new string. The caller frees
 * that with free(3). A failure leaves `*value` unchanged.
 */
int find_nvpair_attr_delegate(
	cib_t *the_cib,
	const char *attr,
	const char *section,
	const char *node_uuid,
	const char *set_type,
	const char *set_name,
	const char *attr_id,
	const char *attr_name,
	gboolean to_console,
	char **value,
	const char *user_name);

/*
 * Returns an attribute's value. The arguments identify the attribute as for update_attr_delegate().
 *
 * `*attr_value` must be NULL or a string from malloc(3), because a success frees it before it stores the new string. The caller
 * frees that with free(3). A failure leaves `*attr_value` unchanged.
 */
int read_attr_delegate(
	cib_t *the_cib,
	const char *section,
	const char *node_uuid,
	const char *set_type,
	const char *set_name,
	const char *attr_id,
	const char *attr_name,
	char **attr_value,
	gboolean to_console,
	const char *user_name);

/* Deletes an attribute. The arguments identify the attribute as for update_attr_delegate(). */
int delete_attr_delegate(
	cib_t *the_cib,
	int options,
	const char *section,
	const char *node_uuid,
	const char *set_type,
	const char *set_name,
	const char *attr_id,
	const char *attr_name,
	const char *attr_value,
	gboolean to_console,
	const char *user_name);

/*
 * Returns a node's id by its name, and whether it is a remote or guest node. Overwrites `*uuid` without freeing it. The caller
 * frees the id with free(3).
 */
int query_node_uuid(cib_t *the_cib, const char *uname, char **uuid, int *is_remote_node);

/* Returns a node's name by its id. Overwrites `*uname` without freeing it. The caller frees the name with free(3). */
int query_node_uname(cib_t *the_cib, const char *uuid, char **uname);

/* Sets a node's standby mode, until it restarts with the scope `reboot`, else permanently. */
int set_standby(cib_t *the_cib, const char *uuid, const char *scope, const char *standby_value);

/* Returns an element with the attributes of the CIB's root, including the version. The caller frees it. */
xmlNode *cib_get_generation(cib_t *cib);

/* Prints the manager's options as XML on standard output. */
void cib_metadata(void);

/*
 * Returns the value or default of one of the manager's options. A default is also added to `options`, which must free its keys and
 * values with free(3). The result belongs to the table, or to the library if `options` is NULL.
 */
const char *cib_pref(GHashTable *options, const char *name);

/*
 * Applies an event of T_CIB_DIFF_NOTIFY to a copy of the CIB `input`. `level` is the log level for the change. Succeeds if `input`
 * has the change already.
 *
 * `*output` must be NULL or XML other than `input`, because it is freed before it receives the copy. The caller frees that copy.
 * If the patchset does not apply, `*output` becomes NULL. An event without a patchset leaves it unchanged, and returns the event's
 * own result, which may be 0.
 */
int cib_apply_patch_event(xmlNode *event, xmlNode *input, xmlNode **output, int level);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/cib/util_compat.h>
#endif

#endif
