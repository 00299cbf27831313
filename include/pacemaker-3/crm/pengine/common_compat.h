/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/pengine/common.h. */
#ifndef PACEMAKER_CRM_PENGINE_COMMON_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_COMMON_COMPAT_H_DEFINED

#include <crm/pengine/common.h>

#endif
