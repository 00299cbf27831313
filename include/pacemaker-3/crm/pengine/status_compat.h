/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A deprecated function that sbd uses. Include crm/pengine/status.h instead. */
#ifndef PACEMAKER_CRM_PENGINE_STATUS_COMPAT_H_DEFINED
#define PACEMAKER_CRM_PENGINE_STATUS_COMPAT_H_DEFINED

#include <stdbool.h>

#include <crm/common/util.h>
#include <crm/common/scheduler.h>
#include <crm/pengine/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Does what pcmk_find_node() does, in a list. */
pcmk_node_t *pe_find_node(const GList *node_list, const char *node_name);

#ifdef __cplusplus
}
#endif

#endif
