/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The names of the scheduler's structures. */
#ifndef PACEMAKER_CRM_COMMON_SCHEDULER_TYPES_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCHEDULER_TYPES_H_DEFINED

#ifdef __cplusplus
extern "C" {
#endif

typedef struct pe_node_s pe_node_t;
typedef struct pe_action_s pe_action_t;
typedef struct pe_resource_s pe_resource_t;
typedef struct pe_working_set_s pe_working_set_t;
typedef struct resource_alloc_functions_s resource_alloc_functions_t;

/* Their names in 2.1.7 and later. */
typedef struct pe_node_s pcmk_node_t;
typedef struct pe_action_s pcmk_action_t;
typedef struct pe_resource_s pcmk_resource_t;
typedef struct pe_working_set_s pcmk_scheduler_t;
typedef struct resource_alloc_functions_s pcmk_assignment_methods_t;

#ifdef __cplusplus
}
#endif

#endif
