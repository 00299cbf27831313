/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libcrmcommon: the names, keys and results of actions. */
#ifndef PACEMAKER_CRM_COMMON_ACTIONS_H_DEFINED
#define PACEMAKER_CRM_COMMON_ACTIONS_H_DEFINED

#include <stdbool.h>
#include <strings.h>
#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/nodes.h>
#include <crm/common/resources.h>
#include <crm/common/scheduler_types.h>
#include <crm/lrmd_events.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The timeout of an action that has none in the configuration. */
#define PCMK_DEFAULT_ACTION_TIMEOUT_MS 20000

/* The timeout for an agent's metadata. */
#define PCMK_DEFAULT_METADATA_TIMEOUT_MS 30000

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
gboolean did_rsc_op_fail(lrmd_event_data_t *event, int target_rc);

/* Returns whether an operation's entry in the history needs the agent's metadata. One argument may be NULL, for any. */
bool crm_op_needs_metadata(const char *rsc_class, const char *op);

/* Creates an <op> element with the id PREFIX-TASK-INTERVAL. `parent` and `timeout` may be NULL. */
xmlNode *crm_create_op_xml(
	xmlNode *parent,
	const char *prefix,
	const char *task,
	const char *interval_spec,
	const char *timeout);

/* Return whether an action, or an entry of a resource's history, is a monitor without an interval. */
bool pcmk_is_probe(const char *task, guint interval);
bool pcmk_xe_is_probe(const xmlNode *xml_op);

/* Returns whether an entry is a probe whose failure only shows that the resource cannot run on its node. */
bool pcmk_xe_mask_probe_failure(const xmlNode *xml_op);

/* Reactions to a failed operation. The numbers do not follow their severity. */
enum action_fail_response {
    action_fail_ignore,
    action_fail_recover,
    action_fail_migrate,
    action_fail_block,
    action_fail_stop,
    action_fail_standby,
    action_fail_fence,
    action_fail_restart_container,
    action_fail_reset_remote, /* connects to a remote node again, after fencing it if possible */
    action_fail_demote,
    /* The names of 2.1.7 and later. */
    pcmk_on_fail_ignore = action_fail_ignore,
    pcmk_on_fail_restart = action_fail_recover,
    pcmk_on_fail_ban = action_fail_migrate,
    pcmk_on_fail_block = action_fail_block,
    pcmk_on_fail_stop = action_fail_stop,
    pcmk_on_fail_standby_node = action_fail_standby,
    pcmk_on_fail_fence_node = action_fail_fence,
    pcmk_on_fail_restart_container = action_fail_restart_container,
    pcmk_on_fail_reset_remote = action_fail_reset_remote,
    pcmk_on_fail_demote = action_fail_demote,
};

/* What actions do. The task that marks the end of another one comes right after it. */
enum action_tasks {
    no_action,
    monitor_rsc,
    stop_rsc,
    stopped_rsc,
    start_rsc,
    started_rsc,
    action_notify,
    action_notified,
    action_promote,
    action_promoted,
    action_demote,
    action_demoted,
    shutdown_crm,
    stonith_node,
    /* The names of 2.1.7 and later. */
    pcmk_action_unspecified = no_action,
    pcmk_action_monitor = monitor_rsc,
    pcmk_action_stop = stop_rsc,
    pcmk_action_stopped = stopped_rsc,
    pcmk_action_start = start_rsc,
    pcmk_action_started = started_rsc,
    pcmk_action_notify = action_notify,
    pcmk_action_notified = action_notified,
    pcmk_action_promote = action_promote,
    pcmk_action_promoted = action_promoted,
    pcmk_action_demote = action_demote,
    pcmk_action_demoted = action_demoted,
    pcmk_action_shutdown = shutdown_crm,
    pcmk_action_fence = stonith_node,
};

/* Convert between numbers and constant names. Case is ignored. An unknown name gives pcmk_action_unspecified. */
const char *pcmk_action_text(enum action_tasks action);
enum action_tasks pcmk_parse_action(const char *action_name);
const char *pcmk_on_fail_text(enum action_fail_response on_fail);

/* The rest describes the actions of pacemaker's scheduler. It is only here so that programs compile. */

enum pe_action_flags {
    pe_action_pseudo = 1 << 0,
    pe_action_runnable = 1 << 1,
    pe_action_optional = 1 << 2,
    pe_action_print_always = 1 << 3,
    pe_action_have_node_attrs = 1 << 4,
    pe_action_implied_by_stonith = 1 << 6,
    pe_action_migrate_runnable = 1 << 7,
    pe_action_dumped = 1 << 8,
    pe_action_processed = 1 << 9,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    pe_action_clear = 1 << 10,
#endif
    pe_action_dangle = 1 << 11,
    pe_action_requires_any = 1 << 12,
    pe_action_reschedule = 1 << 13,
    pe_action_tracking = 1 << 14,
    pe_action_dedup = 1 << 15,
    pe_action_dc = 1 << 16,
    /* The names of 2.1.7 and later. */
    pcmk_no_action_flags = 0,
    pcmk_action_pseudo = pe_action_pseudo,
    pcmk_action_runnable = pe_action_runnable,
    pcmk_action_optional = pe_action_optional,
    pcmk_action_always_in_graph = pe_action_print_always,
    pcmk_action_attrs_evaluated = pe_action_have_node_attrs,
    pcmk_action_migratable = pe_action_migrate_runnable,
    pcmk_action_added_to_graph = pe_action_dumped,
    pcmk_action_migration_abort = pe_action_dangle,
    pcmk_action_min_runnable = pe_action_requires_any,
    pcmk_action_reschedule = pe_action_reschedule,
    pcmk_action_detect_loop = pe_action_tracking,
    pcmk_action_inputs_deduplicated = pe_action_dedup,
    pcmk_action_on_dc = pe_action_dc,
};

struct pe_action_s {
    int id;
    int priority;
    pe_resource_t *rsc;
    pe_node_t *node;
    xmlNode *op_entry;
    char *task;
    char *uuid;
    char *cancel_task;
    char *reason;
    enum pe_action_flags flags;
    enum rsc_start_requirement needs;
    enum action_fail_response on_fail;
    enum rsc_role_e fail_role;
    GHashTable *meta;
    GHashTable *extra;
    int runnable_before;
    int required_runnable_before;
    GList *actions_before;
    GList *actions_after;
    void *action_details;
};

enum pe_link_state {
    pe_link_not_dumped,
    pe_link_dumped,
    pe_link_dup,
};

enum pe_ordering {
    pe_order_none = 0,
    pe_order_optional = 1 << 0,
    pe_order_apply_first_non_migratable = 1 << 1,
    pe_order_implies_first = 1 << 4,
    pe_order_implies_then = 1 << 5,
    pe_order_promoted_implies_first = 1 << 6,
    pe_order_implies_first_migratable = 1 << 7,
    pe_order_runnable_left = 1 << 8,
    pe_order_pseudo_left = 1 << 9,
    pe_order_implies_then_on_node = 1 << 10,
    pe_order_probe = 1 << 11,
    pe_order_restart = 1 << 12,
    pe_order_stonith_stop = 1 << 13,
    pe_order_serialize_only = 1 << 14,
    pe_order_same_node = 1 << 15,
    pe_order_implies_first_printed = 1 << 16,
    pe_order_implies_then_printed = 1 << 17,
    pe_order_asymmetrical = 1 << 20,
    pe_order_load = 1 << 21,
    pe_order_one_or_more = 1 << 22,
    pe_order_anti_colocation = 1 << 23,
    pe_order_preserve = 1 << 24,
    pe_order_then_cancels_first = 1 << 25,
    pe_order_trace = 1 << 26,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    pe_order_implies_first_master = pe_order_promoted_implies_first,
#endif
};

typedef struct pe_action_wrapper_s {
    enum pe_ordering type;
    enum pe_link_state state;
    pe_action_t *action;
} pe_action_wrapper_t;

#ifdef __cplusplus
}
#endif

#endif
