/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/cib.h. */
#ifndef PACEMAKER_CRM_CIB_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CIB_COMPAT_H_DEFINED

#include <crm/cib.h>

#endif
