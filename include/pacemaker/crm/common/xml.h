/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * XML on libxml2's nodes: trees, text and files, XPath searches, patchsets, digests and schemas.
 *
 * The caller frees new trees with free_xml(), and strings that are not const with free(3). Only one thread at a time may use these
 * functions.
 */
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

#include <crm/common/schemas.h>
#include <crm/common/xml_names.h>
#include <crm/crm.h>
#include <crm/common/nvpair.h>

#ifdef __cplusplus
extern "C" {
#endif

/* How large messages are compressed: bzip2's block size and work factor, and the size from which on. */
#define CRM_BZ2_BLOCKS 4
#define CRM_BZ2_WORK 20
#define CRM_BZ2_THRESHOLD (128 * 1024)

/* For casts of strings that libxml2 gets. */
typedef const xmlChar *pcmkXmlStr;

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
char *calculate_on_disk_digest(xmlNode *local_cib);
char *calculate_operation_digest(xmlNode *local_cib, const char *version);
char *calculate_xml_versioned_digest(xmlNode *input, gboolean sort, gboolean do_filter, const char *version);

/*
 * Replaces a CIB by an upgraded one if its schema has an older major version. Returns whether it can be used. `best_version` gets
 * the number of its schema. Problems go to the log, or else to standard error.
 */
gboolean cli_config_update(xmlNode **xml, int *best_version, gboolean to_logs);

/* Creates an element as the last child of `parent`, or as the root of a new document. `content` and `text` may have entities. */
xmlNode *create_xml_node(xmlNode *parent, const char *name);
xmlNode *pcmk_create_xml_text_node(xmlNode *parent, const char *name, const char *content);
xmlNode *pcmk_create_html_node(
	xmlNode *parent,
	const char *element_name,
	const char *id,
	const char *class_name,
	const char *text);

/* Appends a copy of a node and returns it. The second function frees the original and returns 1. */
xmlNode *add_node_copy(xmlNode *new_parent, xmlNode *xml_node);
int add_node_nocopy(xmlNode *parent, const char *name, xmlNode *child);

/* Appends a child `field` with a copy of `xml` to a message, or returns the content of that child. */
gboolean add_message_xml(xmlNode *msg, const char *field, xmlNode *xml);
xmlNode *get_message_xml(const xmlNode *msg, const char *field);

/* Returns a node's document. Creates one if it has none. */
xmlDoc *getDocPtr(xmlNode *node);

/* Returns an element's name, but "clone" for its old alias "master". */
static inline const char *crm_map_element_name(const xmlNode *xml)
{
	return xmlStrEqual(xml->name, (pcmkXmlStr) "master") ? "clone" : crm_element_name(xml);
}

/* Returns whether a node has any content. */
gboolean xml_has_children(const xmlNode *root);

/* Return the first child with a name (any element for NULL), and the next sibling with the same name. */
xmlNode *first_named_child(const xmlNode *parent, const char *name);
xmlNode *crm_next_same_xml(const xmlNode *sibling);

/* Returns the first child with the name `search_path`. With `must_find`, logs a warning if there is none. */
xmlNode *find_xml_node(const xmlNode *root, const char *search_path, gboolean must_find);

/*
 * Appends copies of the elements from `root` down that have the name `tag` and `value` in `field` to `*children`, which is created
 * if necessary. NULL matches everything, and case is ignored. Looks inside matches only with `search_matches`. Returns their number.
 */
int find_xml_children(
	xmlNode **children,
	xmlNode *root,
	const char *tag,
	const char *field,
	const char *value,
	gboolean search_matches);

/* Returns the element that the `id-ref` of `input` names, or `input` if it has none. Searches the document of `top` or `input`. */
xmlNode *expand_idref(xmlNode *input, xmlNode *top);

/* Sets an element's id from a format. See crm_xml_sanitize_id(). */
void crm_xml_set_id(xmlNode *xml, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Copies an element with its attributes sorted by name, below `parent` or into a new document. */
xmlNode *sorted_xml(xmlNode *input, xmlNode *parent, gboolean recursive);

/* Removes an attribute. */
void xml_remove_prop(xmlNode *obj, const char *name);

/* Sets an attribute. If it exists, the values "NAME++" and "NAME+=N" increase it as a score. */
void expand_plus_plus(xmlNode *target, const char *name, const char *value);

/* Does that for all attributes of `src`. */
void copy_in_properties(xmlNode *target, const xmlNode *src);

/* Replaces such values in a tree by numbers, starting from 0. */
void fix_plus_plus_recursive(xmlNode *target);

/* Merges `to_update` into the first element from `child` down with the same name and id. Returns whether there is one. */
gboolean update_xml_child(xmlNode *child, xmlNode *to_update);

/*
 * Replaces the first element from `child` down that has the name of `update`, and its id if it has one. With `delete_only`, deletes
 * the first one that also has all its attributes. `child` itself counts only if `parent` is given. Returns whether there is one.
 */
gboolean replace_xml_child(xmlNode *parent, xmlNode *child, xmlNode *update, gboolean delete_only);

/* Deletes the descendants that have nothing but an id and are no references. Returns whether the node itself is like that now. */
gboolean can_prune_leaf(xmlNode *xml_node);

/* Parse XML, and repair it where libxml2 can. A file may be compressed, and its text nodes are dropped. NULL and "-" are stdin. */
xmlNode *string2xml(const char *input);
xmlNode *stdin2xml(void);
xmlNode *filename2xml(const char *filename);

/* Convert a tree to one line, or to one line for each tag. Only the last function includes text nodes. */
char *dump_xml_unformatted(const xmlNode *msg);
char *dump_xml_formatted(const xmlNode *msg);
char *dump_xml_formatted_with_text(const xmlNode *msg);

/* Returns a value as these functions write it. */
char *crm_xml_escape(const char *text);

/* Write a tree, with bzip2 if `compress` is set, and sync the file. `fd` is closed. Return the size, or a negative errno. */
int write_xml_file(const xmlNode *xml_node, const char *filename, gboolean compress);
int write_xml_fd(const xmlNode *xml_node, const char *filename, int fd, gboolean compress);

/* Writes an element to a file for debugging, and logs the file's name. NULL stands for a new file in the temporary folder. */
void save_xml_to_file(const xmlNode *xml, const char *desc, const char *filename);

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

/* The same for a path that continues the one of `xml_obj`. */
xmlNode *get_xpath_object_relative(const char *xpath, xmlNode *xml_obj, int error_level);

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
xmlNode *xml_create_patchset(int format, xmlNode *source, xmlNode *target, bool *config, bool manage_version);

/* Adds the digest of `target` to a patchset, if `with_digest` is set or its format needs one. */
void patchset_process_digest(xmlNode *patch, xmlNode *source, xmlNode *target, bool with_digest);

/* Reads admin_epoch, epoch and num_updates after (`add`) and before (`del`) a patchset. Returns true for an unknown format. */
bool xml_patch_versions(const xmlNode *patchset, int add[3], int del[3]);

/* Changes a CIB in place. Returns 0, or a negative errno or pcmk_err_ number. The CIB must then be read again. */
int xml_apply_patchset(xmlNode *xml, xmlNode *patchset, bool check_version);

/* Log a document's tracked changes, or a patchset, in the name of `function`. */
void xml_log_changes(uint8_t level, const char *function, const xmlNode *xml);
void xml_log_patchset(uint8_t level, const char *function, const xmlNode *xml);

/* Returns the differences of two trees in format 1, or NULL. `suppress` applies can_prune_leaf() to them. */
xmlNode *diff_xml_object(xmlNode *left, xmlNode *right, gboolean suppress);

/*
 * Returns one half of them, below `parent` if that is given: what `left` has and `right` does not. `full` includes all attributes
 * of changed elements. Elements that are missing altogether get `marker`. `changed` is set if there is a difference.
 */
xmlNode *subtract_xml_object(
	xmlNode *parent,
	xmlNode *left,
	xmlNode *right,
	gboolean full,
	gboolean *changed,
	const char *marker);

/* Removes these markers from a tree. */
void purge_diff_markers(xmlNode *a_node);

/* Schemas are numbered from the oldest on. Unknown names give -1, unknown numbers "unknown". */
int get_schema_version(const char *name);
const char *get_schema_name(int version);
const char *xml_latest_schema(void);

/* Validates a CIB against the schema `validation`, or else the one that it names. Problems go to the log or to standard error. */
gboolean validate_xml(xmlNode *xml_blob, const char *validation, gboolean to_logs);

/* Prints a CIB with line numbers on standard error, and then its problems. */
gboolean validate_xml_verbose(const xmlNode *xml_blob);

/*
 * Moves a CIB to the newest schema that it matches, whose number `best` gets. With `transform`, replaces the CIB by a converted one
 * where necessary, but stops at the schema `max` unless that is 0. Returns 0 or a negative pcmk_err_ number.
 */
int update_validation(xmlNode **xml_blob, int *best, int max, gboolean transform, gboolean to_logs);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/xml_compat.h>
#endif

#endif
