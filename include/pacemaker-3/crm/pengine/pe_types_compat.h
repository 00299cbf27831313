/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated names that sbd uses. Include crm/pengine/pe_types.h instead. */
#ifndef PACEMAKER_CRM_PENGINE_PE_TYPES_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_PE_TYPES_COMPAT_H_DEFINED

#include <crm/common/scheduler.h>
#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

#define pe_rsc_managed (1ULL << 1)                    /* see pcmk_resource_is_managed() */
#define pe_flag_have_quorum (1ULL << 0)               /* see pcmk_has_quorum() */
#define pe_flag_have_stonith_resource (1ULL << 5)     /* set it before cluster_status() to assume a fence device */

typedef struct pcmk__scored_node node_t;
typedef struct pcmk__resource resource_t;
typedef struct pcmk__scheduler pe_working_set_t;

#ifdef __cplusplus
}
#endif

#endif
