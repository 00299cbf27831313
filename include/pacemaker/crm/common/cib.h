/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sections of a CIB, such as "status" or "resources". NULL, "cib" and "all" stand for the whole CIB. */
#ifndef PACEMAKER_CRM_COMMON_CIB_H_DEFINED
#define PACEMAKER_CRM_COMMON_CIB_H_DEFINED

#include <libxml/tree.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the XPath of a section, or of its parent. Returns NULL if there is none. */
const char *pcmk_cib_xpath_for(const char *element_name);
const char *pcmk_cib_parent_name_for(const char *element_name);

/* Returns a section's element, or NULL if it is missing. Returns `cib` for an unknown name. */
xmlNode *pcmk_find_cib_element(xmlNode *cib, const char *element_name);

#ifdef __cplusplus
}
#endif

#endif
