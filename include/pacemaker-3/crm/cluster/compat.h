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

typedef struct pcmk__cluster crm_cluster_t;

/* Like pcmk_cluster_connect(), but also for a cleared structure of the caller. Returns whether it is connected. */
gboolean crm_cluster_connect(pcmk_cluster_t *cluster);

/* Former names of the cluster layers and their functions. */
enum cluster_type_e {
	pcmk_cluster_unknown = 1,
	pcmk_cluster_invalid = 2,
	pcmk_cluster_corosync = 32,
};
enum cluster_type_e get_cluster_type(void);
const char *name_for_cluster_type(enum cluster_type_e type);

/* Has no effect, because no public function uses a table of nodes. */
void crm_peer_init(void);

#ifdef __cplusplus
}
#endif

#endif
