/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of crm/common/xml.h. Include that header instead. */
#ifndef PACEMAKER_CRM_COMMON_XML_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_COMPAT_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/nvpair.h>
#include <crm/common/xml.h>
#include <crm/common/xml_names.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Prepares libxml2, or frees the schemas that were loaded. */
void crm_xml_init(void);
void crm_xml_cleanup(void);

/* Copies a node with its content into a new document. */
xmlNode *copy_xml(xmlNode *src_node);

/* Frees a node with its content. free_xml() also frees the document if the node is its root. */
void free_xml(xmlNode *child);
void pcmk_free_xml_subtree(xmlNode *xml);

/* Returns a node's name, or NULL for NULL. */
static inline const char *crm_element_name(const xmlNode *xml)
{
	if (xml == NULL)
		return NULL;
	return (const char *)xml->name;
}

/* Replaces each ':' and '#' by '.'. */
void crm_xml_sanitize_id(char *id);

/*
 * Return digests, which the caller frees with free(3): of a CIB on disk, of an operation's parameters, and of a CIB as nodes with
 * the feature set `version` compare it. `sort` sorts the attributes, before 3.0.5. `do_filter` leaves out those that tell who
 * made the last change, since 3.0.5.
 */
char *calculate_on_disk_digest(xmlNode *input);
char *calculate_operation_digest(xmlNode *input, const char *version);
char *calculate_xml_versioned_digest(xmlNode *input, gboolean sort, gboolean do_filter, const char *version);

/*
 * Replaces a CIB by an upgraded one if its schema has an older major version. Returns whether it can be used. `best_version` gets
 * the number of its schema. Problems go to the log, or else to standard error.
 */
gboolean cli_config_update(xmlNode **xml, int *best_version, gboolean to_logs);

#ifdef __cplusplus
}
#endif

#endif
