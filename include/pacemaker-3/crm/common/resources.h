/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The resources that cluster_status() creates. */
#ifndef PACEMAKER_CRM_COMMON_RESOURCES_H_DEFINED
#define PACEMAKER_CRM_COMMON_RESOURCES_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <libxml/tree.h>
#include <glib.h>

#include <crm/common/roles.h>
#include <crm/common/scheduler_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* How a resource is found. Its id always counts. */
enum pe_find {
    pcmk_rsc_match_history = 1 << 0,       /* by its name in the history */
    pcmk_rsc_match_anon_basename = 1 << 1, /* an anonymous instance without its number */
    pcmk_rsc_match_clone_only = 1 << 2,    /* only in clones, also by the id of the cloned element */
    pcmk_rsc_match_current_node = 1 << 3,  /* ignored, because no function takes a node */
    pcmk_rsc_match_basename = 1 << 5,      /* any instance without its number */
};

typedef struct pcmk__resource_private pcmk__resource_private_t;

/* Use the functions below in place of these fields. */
struct pcmk__resource {
    pcmk__resource_private_t *priv; /* belongs to the library */
    char *id;
    unsigned long long flags;
};

/* Returns a resource's id, for an instance with its number. Returns NULL for NULL. */
const char *pcmk_resource_id(const pcmk_resource_t *rsc);

/* Returns whether the cluster may start and stop a resource. Returns false for NULL. */
bool pcmk_resource_is_managed(const pcmk_resource_t *rsc);

#ifdef __cplusplus
}
#endif

#endif
