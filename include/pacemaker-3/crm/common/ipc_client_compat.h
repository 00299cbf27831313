/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated. Use pcmk_connect_ipc() or mainloop_add_ipc_client() instead.
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_CLIENT_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_CLIENT_COMPAT_H_DEFINED

#include <stdbool.h>

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Connects, or sets errno. */
bool crm_ipc_connect(crm_ipc_t *client);

#ifdef __cplusplus
}
#endif

#endif
