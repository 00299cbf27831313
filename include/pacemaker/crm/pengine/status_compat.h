/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/pengine/status.h. */
#ifndef PACEMAKER_CRM_PENGINE_STATUS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_STATUS_COMPAT_H_DEFINED

#include <crm/pengine/status.h>

#endif
