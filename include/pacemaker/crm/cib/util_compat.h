/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated: paths of sections. Use the functions in libcrmcommon's crm/common/cib.h instead. Included by crm/cib/util.h.
 */
#ifndef PACEMAKER_CRM_CIB_UTIL_COMPAT_H_DEFINED
#define PACEMAKER_CRM_CIB_UTIL_COMPAT_H_DEFINED

#include <crm/cib/util.h>
#include <crm/common/xml.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Return the XPath of a section or of its parent, or NULL if it does not exist. The strings are static. */
const char *get_object_path(const char *object_type);
const char *get_object_parent(const char *object_type);

/* Returns a section's element in a CIB, or NULL if it does not exist. It stays a part of `the_root`. */
xmlNode *get_object_root(const char *object_type, xmlNode *the_root);

#ifdef __cplusplus
}
#endif

#endif
