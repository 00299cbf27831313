/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of crm/common/nvpair.h. Include that header instead. */
#ifndef PACEMAKER_CRM_COMMON_NVPAIR_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_NVPAIR_COMPAT_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/nvpair.h>
#include <crm/common/rules.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Sorts a list of pairs by name. */
GSList *pcmk_sort_nvpairs(GSList *list);

/* Converts an element's attributes to a new list, last one first, or adds a list's pairs to an element. */
GSList *pcmk_xml_attrs2nvpairs(const xmlNode *xml);
void pcmk_nvpairs2xml_attrs(GSList *list, xmlNode *xml);

/* For g_hash_table_foreach(): appends an entry as an <nvpair> to the element `user_data`. */
void hash2nvpair(gpointer key, gpointer value, gpointer user_data);

#ifdef __cplusplus
}
#endif

#endif
