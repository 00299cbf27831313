/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/lrmd.h. */
#ifndef PACEMAKER_CRM_LRMD_COMPAT_H_DEFINED
#define PACEMAKER_CRM_LRMD_COMPAT_H_DEFINED

#include <crm/lrmd.h>

#endif
