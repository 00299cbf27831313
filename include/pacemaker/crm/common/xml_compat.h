/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of crm/common/xml.h. Include that header instead. */
#ifndef PACEMAKER_CRM_COMMON_XML_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_COMPAT_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/xml.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Has no effect. */
#define XML_PARANOIA_CHECKS 0

/* Returns the first child with a name and an id. NULL matches everything. */
xmlNode *find_entity(xmlNode *parent, const char *node_name, const char *id);

/* Returns a node's path as patchsets have it. The caller frees it with free(3). */
char *xml_get_path(const xmlNode *xml);

/* Applies the result of diff_xml_object() to a copy of `old_xml`. The caller frees `*new_xml`, also after a failure. */
gboolean apply_xml_diff(xmlNode *old_xml, xmlNode *diff, xmlNode **new_xml);

/* free_xml() for GLib's containers. */
void crm_destroy_xml(gpointer data);

/* Sets an attribute to "true" or "false". */
static inline const char *crm_xml_add_boolean(xmlNode *node, const char *name, gboolean value)
{
	if (value)
		return crm_xml_add(node, name, "true");
	return crm_xml_add(node, name, "false");
}

#ifdef __cplusplus
}
#endif

#endif
