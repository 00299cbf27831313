/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The state of a cluster. libpe_status creates it: see crm/pengine/status.h. */
#ifndef PACEMAKER_CRM_COMMON_SCHEDULER_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCHEDULER_H_DEFINED

#include <sys/types.h>
#include <libxml/tree.h>
#include <glib.h>

#include <crm/common/iso8601.h>
#include <crm/common/actions.h>
#include <crm/common/nodes.h>
#include <crm/common/resources.h>
#include <crm/common/roles.h>
#include <crm/common/rules.h>
#include <crm/common/scheduler_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* What a partition without quorum does (no-quorum-policy). */
enum pe_quorum_policy {
    pcmk_no_quorum_freeze,
    pcmk_no_quorum_stop,
    pcmk_no_quorum_ignore,
    pcmk_no_quorum_fence,
    pcmk_no_quorum_demote,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    no_quorum_freeze = pcmk_no_quorum_freeze,
    no_quorum_stop = pcmk_no_quorum_stop,
    no_quorum_ignore = pcmk_no_quorum_ignore,
    no_quorum_suicide = pcmk_no_quorum_fence,
    no_quorum_demote = pcmk_no_quorum_demote,
#endif
};

typedef struct pcmk__scheduler_private pcmk__scheduler_private_t;

/* Use the functions below in place of these fields. */
struct pcmk__scheduler {
    xmlNode *input;
    pcmk_node_t *dc_node;
    uint64_t flags;
    enum pe_quorum_policy no_quorum_policy;
    GList *nodes;                    /* pcmk_node_t, sorted by name */
    pcmk__scheduler_private_t *priv; /* belongs to the library */
};

/* Returns an empty scheduler, or NULL if there is no memory. */
pcmk_scheduler_t *pcmk_new_scheduler(void);

/* Free a scheduler's CIB, nodes and resources. The second function also frees the scheduler. Both ignore NULL. */
void pcmk_reset_scheduler(pcmk_scheduler_t *scheduler);
void pcmk_free_scheduler(pcmk_scheduler_t *scheduler);

/* Sets the CIB for cluster_status(), which the scheduler then owns. Does not free an earlier one. Returns EINVAL for NULL. */
int pcmk_set_scheduler_cib(pcmk_scheduler_t *scheduler, xmlNode *cib);

/* Returns the designated controller, or NULL. */
pcmk_node_t *pcmk_get_dc(const pcmk_scheduler_t *scheduler);

/* Returns the policy that applies, which is pcmk_no_quorum_stop for NULL. */
enum pe_quorum_policy pcmk_get_no_quorum_policy(const pcmk_scheduler_t *scheduler);

/* Returns whether the partition has quorum. Returns false for NULL. */
bool pcmk_has_quorum(const pcmk_scheduler_t *scheduler);

/* Returns the node with a name, or NULL. Ignores case. */
pcmk_node_t *pcmk_find_node(const pcmk_scheduler_t *scheduler, const char *node_name);

#ifdef __cplusplus
}
#endif

#endif
