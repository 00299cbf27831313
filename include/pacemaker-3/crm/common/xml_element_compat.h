/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of crm/common/xml_element.h. Include that header instead. */
#ifndef PACEMAKER_CRM_COMMON_XML_ELEMENT_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_ELEMENT_COMPAT_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/xml_element.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the element that the `id-ref` of `input` names, or `input` if it has none. Searches the document of `top` or `input`. */
xmlNode *expand_idref(xmlNode *input, xmlNode *top);

/* Sets an element's id from a format. See crm_xml_sanitize_id(). */
void crm_xml_set_id(xmlNode *xml, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Copies an element with its attributes sorted by name, below `parent` or into a new document. */
xmlNode *sorted_xml(xmlNode *input, xmlNode *parent, gboolean recursive);

#ifdef __cplusplus
}
#endif

#endif
