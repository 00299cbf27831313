/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated names of roles. Include crm/pengine/common.h instead. */
#ifndef PACEMAKER_CRM_PENGINE_COMMON_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMMON_COMPAT_H_DEFINED

#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

#define RSC_ROLE_SLAVE_S RSC_ROLE_UNPROMOTED_LEGACY_S
#define RSC_ROLE_MASTER_S RSC_ROLE_PROMOTED_LEGACY_S

#ifdef __cplusplus
}
#endif

#endif
