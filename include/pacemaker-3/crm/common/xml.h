/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* XPath searches and patchsets on libxml2's nodes. Only one thread at a time may use these functions. */
#ifndef PACEMAKER_CRM_COMMON_XML_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_H_DEFINED

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/types.h>
#include <unistd.h>

#include <libxml/tree.h>
#include <libxml/xpath.h>

#include <crm/common/xml_element.h>
#include <crm/crm.h>
#include <crm/common/nvpair.h>
#include <crm/common/schemas.h>
#include <crm/common/xml_io.h>
#include <crm/common/xml_names.h>

#ifdef __cplusplus
extern "C" {
#endif

/* For casts of strings that libxml2 gets. */
typedef const xmlChar *pcmkXmlStr;

/* Searches a node's whole document. The caller frees the result, and takes matches out of it before it frees them. */
xmlXPathObjectPtr xpath_search(const xmlNode *xml_top, const char *path);
void freeXpathObject(xmlXPathObjectPtr xpathObj);

/* Returns the number of matches. */
static inline int numXpathResults(xmlXPathObjectPtr xpathObj)
{
	const xmlNodeSet *matches = xpathObj != NULL ? xpathObj->nodesetval : NULL;

	return matches != NULL ? matches->nodeNr : 0;
}

/* Takes a match out of a result: a second call returns NULL. For an attribute or a text, returns its element. */
xmlNode *getXpathResult(xmlXPathObjectPtr xpathObj, int index);

/* Takes out the matches that are inside other matches. */
void dedupXpathResults(xmlXPathObjectPtr xpathObj);

/* Calls `helper` for each match. */
void crm_foreach_xpath_result(xmlNode *xml, const char *xpath, void (*helper)(xmlNode *, void *), void *user_data);

/* Returns the only match. If there is none or several, logs that at `error_level` and returns NULL. */
xmlNode *get_xpath_object(const char *xpath, xmlNode *xml_obj, int error_level);

/*
 * Starts to track the changes of a node's document, until xml_accept_changes(). With `enforce_acls`, they are checked against the
 * rules for `user` in `acl_source`, or else in the document: see xml_acl_denied(). Uses the `_private` fields of the nodes.
 */
void xml_track_changes(xmlNode *xml, const char *user, xmlNode *acl_source, bool enforce_acls);
void xml_accept_changes(xmlNode *xml);
bool xml_tracking_changes(xmlNode *xml);

/* Returns whether a document has tracked changes, or is new. */
bool xml_document_dirty(xmlNode *xml);

/* Tracks the differences from `old_xml` as changes of `new_xml`. The second function ignores the order of attributes. */
void xml_calculate_changes(xmlNode *old_xml, xmlNode *new_xml);
void xml_calculate_significant_changes(xmlNode *old_xml, xmlNode *new_xml);

/*
 * Returns a patchset with the tracked changes of `target`, or NULL if there are none or one is forbidden. `source` is the CIB
 * before them. Format 0 selects the format for it. `config` gets whether the configuration changed. `manage_version` raises the
 * version of `target`.
 */
xmlNode *xml_create_patchset(int format, const xmlNode *source, xmlNode *target, bool *config, bool manage_version);

/* Adds the digest of `target` to a patchset, if `with_digest` is set or its format needs one. */
void patchset_process_digest(xmlNode *patch, const xmlNode *source, const xmlNode *target, bool with_digest);

/* Reads admin_epoch, epoch and num_updates after (`add`) and before (`del`) a patchset. Returns true for an unknown format. */
bool xml_patch_versions(const xmlNode *patchset, int add[3], int del[3]);

/* Changes a CIB in place. Returns 0, or a negative errno or pcmk_err_ number. The CIB must then be read again. */
int xml_apply_patchset(xmlNode *xml, const xmlNode *patchset, bool check_version);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/xml_compat.h>
#endif

#endif
