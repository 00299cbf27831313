/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Names that pacemaker 1.1 had, so that old programs still compile. All are deprecated, and pacemaker 3.0 lacks this header. */
#ifndef PACEMAKER_CRM_COMPATIBILITY_H_DEFINED
#define PACEMAKER_CRM_COMPATIBILITY_H_DEFINED

#include <crm/msg_xml.h>
#include <crm/pengine/pe_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Names in the CIB and in messages. */
#define F_LRMD_CANCEL_CALLID "lrmd_cancel_callid"
#define F_LRMD_IPC_PROXY_NODE "lrmd_ipc_proxy_node"
#define F_LRMD_RSC_METADATA "lrmd_rsc_metadata_res"
#define PE_OBJ_T_GROUP "group"
#define PE_OBJ_T_INCARNATION "clone"
#define PE_OBJ_T_MASTER "master"
#define PE_OBJ_T_NATIVE "native"
#define XML_ATTR_DC "is_dc"
#define XML_ATTR_EXPECTED_VOTES "expected-quorum-votes"
#define XML_ATTR_FILTER_ID "id-filter"
#define XML_ATTR_FILTER_PRIORITY "priority-filter"
#define XML_ATTR_FILTER_TYPE "type-filter"
#define XML_ATTR_LRM_PROBE "lrm-is-probe"
#define XML_ATTR_RESULT "result"
#define XML_ATTR_SECTION "section"
#define XML_ATTR_TE_ALLOWFAIL "op_allow_fail"
#define XML_CIB_ATTR_CLEAR "clear_on"
#define XML_CIB_ATTR_HEALTH "health"
#define XML_CIB_ATTR_STANDBY "standby"
#define XML_CIB_ATTR_STONITH "stonith"
#define XML_CIB_ATTR_WEIGHT "weight"
#define XML_CIB_TAG_CONSTRAINT "constraint"
#define XML_CIB_TAG_DOMAIN "domain"
#define XML_FAIL_TAG_RESOURCE "failed_resource"
#define XML_FAILRES_ATTR_REASON "reason"
#define XML_FAILRES_ATTR_RESID "resource_id"
#define XML_FAILRES_ATTR_RESSTATUS "resource_status"
#define XML_LRM_TAG_AGENT "lrm_agent"
#define XML_LRM_TAG_AGENTS "lrm_agents"
#define XML_LRM_TAG_ATTRIBUTES "attributes"
#define XML_MSG_TAG "crm_message"
#define XML_MSG_TAG_DATA "msg_data"
#define XML_NODE_ATTR_STATE "state"
#define XML_OP_ATTR_DEPENDENT "dependent-on"
#define XML_RSC_ATTR_ISOLATION "isolation"
#define XML_RSC_ATTR_ISOLATION_HOST "isolation-host"
#define XML_RSC_ATTR_ISOLATION_INSTANCE "isolation-instance"
#define XML_RSC_ATTR_ISOLATION_WRAPPER "isolation-wrapper"
#define XML_RSC_ATTR_PRIORITY "priority"
#define XML_RSC_ATTR_STATE "clone-state"
#define XML_RULE_ATTR_RESULT "result"
#define XML_RULE_ATTR_SCORE_MANGLED "score-attribute-mangled"

/* Requests. */
#define CRM_OP_ABORT "abort"
#define CRM_OP_DEBUG_DOWN "debug_dec"
#define CRM_OP_DEBUG_UP "debug_inc"
#define CRM_OP_DIE "die_no_respawn"
#define CRM_OP_EVENTCC "event_cc"
#define CRM_OP_HBEAT "dc_beat"
#define CRM_OP_NODES_PROBED "probe_nodes_complete"
#define CRM_OP_RETRIVE_CIB "retrieve_cib"
#define CRM_OP_TE_HALT "te_halt"
#define CRM_OP_TEABORT "te_abort"
#define CRM_OP_TEABORTED "te_abort_confirmed"
#define CRM_OP_TECOMPLETE "te_complete"
#define CRM_OP_TETIMEOUT "te_timeout"
#define CRM_OP_TRANSITION "transition"
#define LRMD_OP_RSC_CHK_REG "lrmd_rsc_check_register"

/* States of nodes, and paths. */
#define ACTIVESTATUS "active"
#define CRM_LEGACY_CONFIG_DIR "/var/lib/heartbeat/crm"
#define CRM_NODE_EVICTED "evicted"
#define DEADSTATUS "dead"
#define HA_VARLIBHBDIR "/var/lib/heartbeat"
#define JOINSTATUS "join"
#define LEAVESTATUS "leave"
#define NORMALNODE "normal"
#define PINGSTATUS "ping"
#define SERVICE_SCRIPT "/sbin/service"

/* Features that pacemaker now always has, or never. */
#define AIS_COROSYNC 1
#define CS_USES_LIBQB 1
#define HAVE_CMAP 1
#define HAVE_CONFDB 0
#define SUPPORT_AIS 1
#define SUPPORT_CMAN 0
#define SUPPORT_CS_QUORUM 1
#define SUPPORT_PLUGIN 0
#define SUPPORT_STONITH_CONFIG 0

/* Flags and other numbers. */
#define ais_fd_sync -1
#define APPNAME_LEN 256
#define crm_class_members 1
#define crm_class_nodeid 3
#define crm_class_notify 2
#define crm_class_quorum 5
#define crm_class_rmpeer 4
#define crm_remote_baremetal 0x0004
#define crm_remote_container 0x0002
#define DOT_ALL_FSA_INPUTS 1
#define DOT_FSA_ACTIONS 1
#define MAX_IPC_FAIL 5
#define MSG_LOG 1
#define n_object_classes 3
#define node_score_infinity 1000000
#define pcmk_cluster_classic_ais 0x0010
#define pcmk_cluster_cman 0x0040
#define pcmk_cluster_heartbeat 0x0004
#define PCMK_SERVICE_ID 9
#define pe_action_failure_is_fatal 0x00020
#define pe_rsc_have_unfencing 0x80000000ULL
#define pe_rsc_migrating 0x00400000ULL
#define pe_rsc_munging 0x00000800ULL
#define pe_rsc_shutdown 0x00020000ULL
#define pe_rsc_try_reload 0x00001000ULL
#define pe_rsc_unexpectedly_running 0x02000000ULL
#define SOCKET_LEN 1024

/* What has a new name. */
#define action_wrapper_s pe_action_wrapper_s
#define CRM_DTD_DIRECTORY CRM_SCHEMA_DIRECTORY
#define crm_element_value_const crm_element_value
#define crm_element_value_const_int crm_element_value_int
#define CRM_NODE_ACTIVE CRM_NODE_MEMBER
#define CRM_SERVICE PCMK_SERVICE_ID
#define DAEMON_RESPAWN_STOP CRM_EX_FATAL
#define LOG_DEBUG_2 LOG_TRACE
#define LOG_DEBUG_3 LOG_TRACE
#define LOG_DEBUG_4 LOG_TRACE
#define LOG_DEBUG_5 LOG_TRACE
#define LOG_DEBUG_6 LOG_TRACE
#define no_quorum_policy_e pe_quorum_policy
#define node_s pe_node_s
#define node_shared_s pe_node_shared_s
#define pcmk_err_panic CRM_EX_PANIC
#define pe_master pe_clone
#define resource_s pe_resource_s
#define ticket_s pe_ticket_s
#define XML_ATTR_TAGNAME F_XML_TAGNAME

#define cib_default_options = cib_none
#if SUPPORT_COROSYNC
#define SUPPORT_CS
#endif

/* The kind of cluster. Only corosync is left. */
#define is_classic_ais_cluster() 0
#define is_cman_cluster() 0
#define is_openais_cluster() is_corosync_cluster()

/* Attributes of an element. */
#define INSTANCE(x) crm_element_value((x), XML_CIB_ATTR_INSTANCE)
#define NAME(x) crm_element_value((x), XML_NVPAIR_ATTR_NAME)
#define TSTAMP(x) crm_element_value((x), XML_ATTR_TSTAMP)
#define VALUE(x) crm_element_value((x), XML_NVPAIR_ATTR_VALUE)

/* Registers a function for the reply to a CIB request, with a timeout of 120 seconds. */
#define add_cib_op_callback(cib, id, flag, data, fn) \
    ((void) (cib)->cmds->register_callback((cib), (id), 120, (flag), (data), #fn, (fn)))

/* Returns the name of the element for a kind of resource. */
static inline const char *
get_resource_typename(enum pe_obj_types type)
{
    static const char *const names[] = {
        "unknown", XML_CIB_TAG_RESOURCE, XML_CIB_TAG_GROUP, XML_CIB_TAG_INCARNATION, XML_CIB_TAG_CONTAINER,
    };

    return ((type >= pe_unknown) && (type <= pe_container)) ? names[type - pe_unknown] : "<unknown>";
}

/* Returns the kind of resource for the name of an element. Ignores case. */
static inline enum pe_obj_types
get_resource_type(const char *name)
{
    int type;

    if (name == NULL) {
        return pe_unknown;
    }
    for (type = pe_native; type <= pe_container; type++) {
        if (g_ascii_strcasecmp(name, get_resource_typename((enum pe_obj_types) type)) == 0) {
            return (enum pe_obj_types) type;
        }
    }
    return (g_ascii_strcasecmp(name, PCMK_XE_PROMOTABLE_LEGACY) == 0) ? pe_clone : pe_unknown;
}

#ifdef __cplusplus
}
#endif

#endif
