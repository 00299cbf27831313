/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated names of the types of libpe_status. Include crm/pengine/pe_types.h instead. */
#ifndef PACEMAKER_CRM_PENGINE_PE_TYPES_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_PE_TYPES_COMPAT_H_DEFINED

#include <crm/pengine/pe_types.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct pe_action_s action_t;
typedef struct pe_action_wrapper_s action_wrapper_t;
typedef struct pe_node_s node_t;
typedef enum pe_quorum_policy no_quorum_policy_t;
typedef struct pe_resource_s resource_t;
typedef struct pe_tag_s tag_t;
typedef struct pe_ticket_s ticket_t;

/* Unused. */
enum pe_graph_flags {
    pe_graph_none = 0,
    pe_graph_updated_first = 1 << 0,
    pe_graph_updated_then = 1 << 1,
    pe_graph_disable = 1 << 2,
};

#ifdef __cplusplus
}
#endif

#endif
