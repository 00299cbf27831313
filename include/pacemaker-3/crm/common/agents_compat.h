/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/common/agents.h. */
#ifndef PACEMAKER_CRM_COMMON_AGENTS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_AGENTS_COMPAT_H_DEFINED

#include <crm/common/agents.h>

#endif
