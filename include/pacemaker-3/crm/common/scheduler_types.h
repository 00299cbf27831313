/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The names of the scheduler's structures. */
#ifndef PACEMAKER_CRM_COMMON_SCHEDULER_TYPES_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCHEDULER_TYPES_H_DEFINED

#ifdef __cplusplus
extern "C" {
#endif

typedef struct pcmk__scored_node pcmk_node_t;
typedef struct pcmk__resource pcmk_resource_t;
typedef struct pcmk__action pcmk_action_t;
typedef struct pcmk__scheduler pcmk_scheduler_t;

#ifdef __cplusplus
}
#endif

#endif
