/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: names that pacemaker's programs share. Includes the log and the general functions.
 *
 * Only one thread at a time may use the library.
 */
#ifndef PACEMAKER_CRM_CRM_H_DEFINED
#define PACEMAKER_CRM_CRM_H_DEFINED

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/options.h>
#include <crm_config.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Define this as 0 to hide deprecated names. */
#ifndef PCMK_ALLOW_DEPRECATED
#define PCMK_ALLOW_DEPRECATED 1
#endif

/* The version of the messages between nodes, and of what the CIB may contain. */
#if SYSTOLE_PACEMAKER_API >= 20109
#define CRM_FEATURE_SET "3.19.6"
#elif SYSTOLE_PACEMAKER_API >= 20108
#define CRM_FEATURE_SET "3.19.5"
#elif SYSTOLE_PACEMAKER_API >= 20107
#define CRM_FEATURE_SET "3.19.0"
#elif SYSTOLE_PACEMAKER_API >= 20106
#define CRM_FEATURE_SET "3.17.4"
#else
#define CRM_FEATURE_SET "3.16.1"
#endif

/* Room for the name of a node, in bytes. */
#define MAX_NAME 256

/* How the names of meta-attributes begin among an agent's parameters. */
#define CRM_META "CRM_meta"

/* The program's name in logs and messages. crm_log_preinit() sets it, unless the program has. */
extern char *crm_system_name;

/* The highest score, as a number and as text. */
#define CRM_SCORE_INFINITY 1000000
#define CRM_INFINITY_S "INFINITY"
#define CRM_PLUS_INFINITY_S "+" CRM_INFINITY_S
#define CRM_MINUS_INFINITY_S "-" CRM_INFINITY_S

/* Older names for it. The first one replaces that of math.h. */
#undef INFINITY
#define INFINITY 1000000
#define INFINITY_S "INFINITY"
#define MINUS_INFINITY_S "-INFINITY"

/* Senders and recipients of messages. */
#define CRM_SYSTEM_CIB "cib"
#define CRM_SYSTEM_CRMD "crmd"
#define CRM_SYSTEM_DC "dc"
#define CRM_SYSTEM_DCIB "dcib"
#define CRM_SYSTEM_LRMD "lrmd"
#define CRM_SYSTEM_MCP "pacemakerd"
#define CRM_SYSTEM_PENGINE "pengine"
#define CRM_SYSTEM_STONITHD "stonithd"
#define CRM_SYSTEM_TENGINE "tengine"

/* Node attributes that the cluster sets itself. */
#define CRM_ATTR_CLUSTER_NAME "#cluster-name"
#define CRM_ATTR_DIGESTS_ALL "#digests-all"
#define CRM_ATTR_DIGESTS_SECURE "#digests-secure"
#define CRM_ATTR_FEATURE_SET "#feature-set"
#define CRM_ATTR_ID "#id"
#define CRM_ATTR_IS_DC "#is_dc"
#define CRM_ATTR_KIND "#kind"
#define CRM_ATTR_PROTOCOL "#attrd-protocol"
#define CRM_ATTR_ROLE "#role"
#define CRM_ATTR_SITE_NAME "#site-name"
#define CRM_ATTR_UNAME "#uname"
#define CRM_ATTR_UNFENCED "#node-unfenced"

/* Tasks of messages that elect the DC, and that let a node join it. */
#define CRM_OP_VOTE "vote"
#define CRM_OP_NOVOTE "no-vote"
#define CRM_OP_JOIN_ANNOUNCE "join_announce"
#define CRM_OP_JOIN_OFFER "join_offer"
#define CRM_OP_JOIN_REQUEST "join_request"
#define CRM_OP_JOIN_ACKNAK "join_ack_nack"
#define CRM_OP_JOIN_CONFIRM "join_confirm"

/* Tasks that stop a node. */
#define CRM_OP_QUIT "quit"
#define CRM_OP_SHUTDOWN_REQ "req_shutdown"
#define CRM_OP_LOCAL_SHUTDOWN "start_shutdown"
#define CRM_OP_SHUTDOWN "do_shutdown"
#define CRM_OP_FENCE "stonith"

/* Tasks that concern resources and their history. */
#define CRM_OP_INVOKE_LRM "lrm_invoke"
#define CRM_OP_LRM_FAIL "lrm_fail"
#define CRM_OP_PROBED "probe_complete"
#define CRM_OP_REPROBE "probe_again"
#define CRM_OP_LRM_DELETE "lrm_delete"
#define CRM_OP_LRM_REFRESH "lrm_refresh"
#define CRM_OP_CLEAR_FAILCOUNT "clear_failcount"
#define CRM_OP_RELAXED_CLONE "clone-one-or-more"
#define CRM_OP_RELAXED_SET "one-or-more"

/* Other tasks. */
#define CRM_OP_HELLO "hello"
#define CRM_OP_IPC_FWD "ipc_fwd"
#define CRM_OP_MAINTENANCE_NODES "maintenance_nodes"
#define CRM_OP_NODE_INFO "node-info"
#define CRM_OP_NOOP "noop"
#define CRM_OP_PECALC "pe_calc"
#define CRM_OP_PING "ping"
#define CRM_OP_REGISTER "register"
#define CRM_OP_REMOTE_STATE "remote_state"
#define CRM_OP_RM_NODE_CACHE "rm_node_cache"
#define CRM_OP_THROTTLE "throttle"

/* How far a node has joined the DC. */
#define CRMD_JOINSTATE_DOWN "down"
#define CRMD_JOINSTATE_PENDING "pending"
#define CRMD_JOINSTATE_MEMBER "member"
#define CRMD_JOINSTATE_NACK "banned"

/* Actions of resources. */
#define CRMD_ACTION_CANCEL "cancel"
#define CRMD_ACTION_DELETE "delete"
#define CRMD_ACTION_DEMOTE "demote"
#define CRMD_ACTION_METADATA "meta-data"
#define CRMD_ACTION_MIGRATE "migrate_to"
#define CRMD_ACTION_MIGRATED "migrate_from"
#define CRMD_ACTION_NOTIFY "notify"
#define CRMD_ACTION_PROMOTE "promote"
#define CRMD_ACTION_RELOAD "reload"
#define CRMD_ACTION_RELOAD_AGENT "reload-agent"
#define CRMD_ACTION_START "start"
#define CRMD_ACTION_STATUS "monitor"
#define CRMD_ACTION_STOP "stop"

/* Steps of a transition that mark the end of such an action in all members of a group or clone. */
#define CRMD_ACTION_DEMOTED "demoted"
#define CRMD_ACTION_NOTIFIED "notified"
#define CRMD_ACTION_PROMOTED "promoted"
#define CRMD_ACTION_STARTED "running"
#define CRMD_ACTION_STOPPED "stopped"

/* Shorter names for both. */
#define RSC_CANCEL CRMD_ACTION_CANCEL
#define RSC_DELETE CRMD_ACTION_DELETE
#define RSC_DEMOTE CRMD_ACTION_DEMOTE
#define RSC_DEMOTED CRMD_ACTION_DEMOTED
#define RSC_METADATA CRMD_ACTION_METADATA
#define RSC_MIGRATE CRMD_ACTION_MIGRATE
#define RSC_MIGRATED CRMD_ACTION_MIGRATED
#define RSC_NOTIFIED CRMD_ACTION_NOTIFIED
#define RSC_NOTIFY CRMD_ACTION_NOTIFY
#define RSC_PROMOTE CRMD_ACTION_PROMOTE
#define RSC_PROMOTED CRMD_ACTION_PROMOTED
#define RSC_START CRMD_ACTION_START
#define RSC_STARTED CRMD_ACTION_STARTED
#define RSC_STATUS CRMD_ACTION_STATUS
#define RSC_STOP CRMD_ACTION_STOP
#define RSC_STOPPED CRMD_ACTION_STOPPED

/* The time that an agent has to print its metadata, in milliseconds. */
#define CRMD_METADATA_CALL_TIMEOUT 30000

#ifdef __cplusplus
}
#endif

/* These need the names above. */
#include <crm/common/cib.h>
#include <crm/common/logging.h>
#include <crm/common/util.h>

/* Returns an action's name for users: a monitor without an interval is a "probe". */
static inline const char *crm_action_str(const char *task, guint interval_ms)
{
	bool is_monitor = task != NULL && g_ascii_strcasecmp(task, RSC_STATUS) == 0;

	return is_monitor && interval_ms == 0 ? "probe" : task;
}

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/crm_compat.h>
#endif

#endif
