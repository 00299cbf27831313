/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: probes, which find out whether a resource is running.
 */
#ifndef PACEMAKER_CRM_COMMON_PROBES_H_DEFINED
#define PACEMAKER_CRM_COMMON_PROBES_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Return whether an action, or an entry of a resource's history, is a monitor without an interval. */
bool pcmk_is_probe(const char *task, guint interval);
bool pcmk_xe_is_probe(const xmlNode *xml_op);

/* Returns whether an entry is a probe whose failure only shows that the resource cannot run on its node. */
bool pcmk_xe_mask_probe_failure(const xmlNode *xml_op);

#ifdef __cplusplus
}
#endif

#endif
