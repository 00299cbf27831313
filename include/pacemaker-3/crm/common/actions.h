/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: the names, keys and results of actions.
 */
#ifndef PACEMAKER_CRM_COMMON_ACTIONS_H_DEFINED
#define PACEMAKER_CRM_COMMON_ACTIONS_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>
#include <stdbool.h>
#include <strings.h>

#include <crm/common/nodes.h>
#include <crm/common/probes.h>
#include <crm/lrmd_events.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The timeout of an action that has none in the configuration. */
#define PCMK_DEFAULT_ACTION_TIMEOUT_MS 20000

/* Actions of resource agents. */
#define PCMK_ACTION_START "start"
#define PCMK_ACTION_STOP "stop"
#define PCMK_ACTION_MONITOR "monitor"
#define PCMK_ACTION_STATUS "status"
#define PCMK_ACTION_PROMOTE "promote"
#define PCMK_ACTION_DEMOTE "demote"
#define PCMK_ACTION_MIGRATE_TO "migrate_to"
#define PCMK_ACTION_MIGRATE_FROM "migrate_from"
#define PCMK_ACTION_NOTIFY "notify"
#define PCMK_ACTION_RELOAD "reload"
#define PCMK_ACTION_RELOAD_AGENT "reload-agent"
#define PCMK_ACTION_META_DATA "meta-data"
#define PCMK_ACTION_VALIDATE_ALL "validate-all"

/* Further actions of fence agents. */
#define PCMK_ACTION_ON "on"
#define PCMK_ACTION_OFF "off"
#define PCMK_ACTION_REBOOT "reboot"
#define PCMK_ACTION_LIST "list"
#define PCMK_ACTION_METADATA "metadata"

/* Actions of the cluster itself. */
#define PCMK_ACTION_CANCEL "cancel"
#define PCMK_ACTION_CLEAR_FAILCOUNT "clear_failcount"
#define PCMK_ACTION_DELETE "delete"
#define PCMK_ACTION_LRM_DELETE "lrm_delete"
#define PCMK_ACTION_DO_SHUTDOWN "do_shutdown"
#define PCMK_ACTION_STONITH "stonith"
#define PCMK_ACTION_MAINTENANCE_NODES "maintenance_nodes"

/* Points in a transition that other actions wait for. */
#define PCMK_ACTION_RUNNING "running"
#define PCMK_ACTION_STOPPED "stopped"
#define PCMK_ACTION_PROMOTED "promoted"
#define PCMK_ACTION_DEMOTED "demoted"
#define PCMK_ACTION_NOTIFIED "notified"
#define PCMK_ACTION_LOAD_STOPPED "load_stopped"
#define PCMK_ACTION_ONE_OR_MORE "one-or-more"
#define PCMK_ACTION_CLONE_ONE_OR_MORE "clone-one-or-more"

/*
 * These functions split a text and return whether it is valid. Results that are NULL are left out. The caller frees the strings
 * with free(3).
 *   key of an operation  RESOURCE_ACTION_INTERVAL
 *   transition key       ACTION:TRANSITION:EXPECTED_CODE:UUID
 *   transition magic     STATUS:CODE;TRANSITION_KEY
 */
gboolean parse_op_key(const char *key, char **rsc_id, char **op_type, guint *interval_ms);
gboolean decode_transition_key(const char *key, char **uuid, int *transition_id, int *action_id, int *target_rc);
gboolean decode_transition_magic(
	const char *magic,
	char **uuid,
	int *transition_id,
	int *action_id,
	int *op_status,
	int *op_rc,
	int *target_rc);

/* Returns the expected code of the transition key in `user_data`: 0 without a key, and -1 for an invalid one. */
int rsc_op_expected_rc(const lrmd_event_data_t *event);

/* Returns whether an operation has failed. Pending and cancelled ones have not. */
gboolean did_rsc_op_fail(const lrmd_event_data_t *event, int target_rc);

/* Returns whether an operation's entry in the history needs the agent's metadata. One argument may be NULL, for any. */
bool crm_op_needs_metadata(const char *rsc_class, const char *op);

/* Creates an <op> element with the id PREFIX-TASK-INTERVAL. `parent` and `timeout` may be NULL. */
xmlNode *crm_create_op_xml(
	xmlNode *parent,
	const char *prefix,
	const char *task,
	const char *interval_spec,
	const char *timeout);

#ifdef __cplusplus
}
#endif

#endif
