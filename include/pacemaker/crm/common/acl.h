/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A CIB's access rules (ACLs). xml_track_changes() enables them for a document. */
#ifndef PACEMAKER_CRM_COMMON_ACL_H_DEFINED
#define PACEMAKER_CRM_COMMON_ACL_H_DEFINED

#include <stdbool.h>

#include <libxml/tree.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns whether rules apply to a user. They do not to root and hacluster. */
bool pcmk_acl_required(const char *user);

/* Returns whether a document's changes are checked. */
bool xml_acl_enabled(const xmlNode *xml);

/* Checks the changes so far, and no later ones. */
void xml_acl_disable(xmlNode *xml);

/* Returns whether a change was forbidden. The document contains it nevertheless, and must be discarded. */
bool xml_acl_denied(const xmlNode *xml);

/*
 * Copies what a user may read of `xml` by the rules in `acl_source`. The result is NULL if that is nothing. Returns false, and
 * copies nothing, if no rules apply to the user.
 */
bool xml_acl_filtered_copy(const char *user, xmlNode *acl_source, xmlNode *xml, xmlNode **result);

#ifdef __cplusplus
}
#endif

#endif
