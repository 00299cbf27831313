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

#include <crm_config.h>
#include <crm/common/options.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Define this as 0 to hide deprecated names. */
#ifndef PCMK_ALLOW_DEPRECATED
#define PCMK_ALLOW_DEPRECATED 1
#endif

/* The version of the messages between nodes, and of what the CIB may contain. */
#if SYSTOLE_PACEMAKER_API >= 30002
#define CRM_FEATURE_SET "3.20.5"
#elif SYSTOLE_PACEMAKER_API >= 30001
#define CRM_FEATURE_SET "3.20.1"
#else
#define CRM_FEATURE_SET "3.20.0"
#endif

/* Room for the name of a node, in bytes. */
#define MAX_NAME 256

/* How the names of meta-attributes begin among an agent's parameters. */
#define CRM_META "CRM_meta"

/* The program's name in logs and messages. crm_log_preinit() sets it, unless the program has. */
extern char *crm_system_name;

/* Senders and recipients of messages. */
#define CRM_SYSTEM_CIB "cib"
#define CRM_SYSTEM_CRMD "crmd"
#define CRM_SYSTEM_DC "dc"
#define CRM_SYSTEM_DCIB "dcib"
#define CRM_SYSTEM_LRMD "lrmd"
#define CRM_SYSTEM_MCP "pacemakerd"
#define CRM_SYSTEM_PENGINE "pengine"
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
#define CRM_OP_SHUTDOWN PCMK_ACTION_DO_SHUTDOWN

/* Tasks that concern resources and their history. */
#define CRM_OP_INVOKE_LRM "lrm_invoke"
#define CRM_OP_LRM_FAIL "lrm_fail"
#define CRM_OP_PROBED "probe_complete"
#define CRM_OP_REPROBE "probe_again"
#define CRM_OP_LRM_DELETE PCMK_ACTION_LRM_DELETE
#define CRM_OP_CLEAR_FAILCOUNT PCMK_ACTION_CLEAR_FAILCOUNT

/* Other tasks. */
#define CRM_OP_HELLO "hello"
#define CRM_OP_IPC_FWD "ipc_fwd"
#define CRM_OP_MAINTENANCE_NODES PCMK_ACTION_MAINTENANCE_NODES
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

#ifdef __cplusplus
}
#endif

/* These need the names above. */
#include <crm/common/actions.h>
#include <crm/common/cib.h>
#include <crm/common/logging.h>
#include <crm/common/util.h>

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/crm_compat.h>
#endif

#endif
