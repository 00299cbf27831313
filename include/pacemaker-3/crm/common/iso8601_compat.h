/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/common/iso8601.h. */
#ifndef PACEMAKER_CRM_COMMON_ISO8601_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_ISO8601_COMPAT_H_DEFINED

#include <crm/common/iso8601.h>

#endif
