/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/cluster.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 */
#ifndef PACEMAKER_CRM_CLUSTER_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CLUSTER_COMPAT_H_DEFINED

#include <crm/cluster.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Replaced by stonith_api_kick(). They have a node turned off within 120 seconds, and return a legacy code. */
int crm_terminate_member(int nodeid, const char *uname, void *unused);
int crm_terminate_member_no_mainloop(int nodeid, const char *uname, int *connection);

#ifdef __cplusplus
}
#endif

#endif
