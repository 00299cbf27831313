/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Names with values: as attributes, as <nvpair> elements, in lists and in tables. */
#ifndef PACEMAKER_CRM_COMMON_NVPAIR_H_DEFINED
#define PACEMAKER_CRM_COMMON_NVPAIR_H_DEFINED

#include <sys/time.h>

#include <glib.h>
#include <libxml/tree.h>

#include <crm/crm.h>

#ifdef __cplusplus
extern "C" {
#endif

/* An entry in a list of pairs. The value may be NULL. */
typedef struct pcmk_nvpair_s {
	char *name;
	char *value;
} pcmk_nvpair_t;

/* Adds copies of a name and a value to the front of a list, or frees a list with its pairs. */
GSList *pcmk_prepend_nvpair(GSList *nvpairs, const char *name, const char *value);
void pcmk_free_nvpairs(GSList *nvpairs);

/* Appends an <nvpair>. Without `id`, its id is made of the parent's id and `name`. */
xmlNode *crm_create_nvpair_xml(xmlNode *parent, const char *id, const char *name, const char *value);

/*
 * For g_hash_table_foreach(), with an element as `user_data`: adds an entry as an attribute, unless that exists.
 * hash2metafield() uses the name that crm_meta_name() gives, and skips keys with '#' or ':'. hash2smartfield() appends a <param>
 * for a key that begins with a digit.
 */
void hash2field(gpointer key, gpointer value, gpointer user_data);
void hash2metafield(gpointer key, gpointer value, gpointer user_data);
void hash2smartfield(gpointer key, gpointer value, gpointer user_data);

/* Returns a new table with what hash2smartfield() has added to the child <attributes>. */
GHashTable *xml2list(const xmlNode *parent);

/* Sorts a list of pairs by name. */
GSList *pcmk_sort_nvpairs(GSList *list);

/* Converts an element's attributes to a new list, last one first, or adds a list's pairs to an element. */
GSList *pcmk_xml_attrs2nvpairs(const xmlNode *xml);
void pcmk_nvpairs2xml_attrs(GSList *list, xmlNode *xml);

/* For g_hash_table_foreach(): appends an entry as an <nvpair> to the element `user_data`. */
void hash2nvpair(gpointer key, gpointer value, gpointer user_data);

/* Sets an attribute. Returns the stored value, or NULL if an argument is NULL. */
const char *crm_xml_add(xmlNode *node, const char *name, const char *value);
const char *crm_xml_add_int(xmlNode *node, const char *name, int value);
const char *crm_xml_add_ll(xmlNode *node, const char *name, long long value);
const char *crm_xml_add_ms(xmlNode *node, const char *name, guint ms);

/* Stores a time in two attributes, or only its seconds if `name_usec` is NULL. Returns the stored seconds. */
const char *crm_xml_add_timeval(xmlNode *xml, const char *name_sec, const char *name_usec, const struct timeval *value);

/* Returns an attribute's value, or NULL. It is valid until the attribute changes. */
const char *crm_element_value(const xmlNode *data, const char *name);

/* Returns a copy of the value. The caller frees it with free(3). */
char *crm_element_value_copy(const xmlNode *data, const char *name);

/* Reads an attribute as a decimal number. Returns 0, or -1 if it is missing, invalid or out of range. */
int crm_element_value_int(const xmlNode *data, const char *name, int *dest);
int crm_element_value_ll(const xmlNode *data, const char *name, long long *dest);
int crm_element_value_epoch(const xmlNode *xml, const char *name, time_t *dest);

/* The same, but a missing attribute counts as 0. */
int crm_element_value_ms(const xmlNode *data, const char *name, guint *dest);

/* Reads what crm_xml_add_timeval() stores. Missing parts are 0. Returns 0, or another number for an invalid part. */
int crm_element_value_timeval(const xmlNode *data, const char *name_sec, const char *name_usec, struct timeval *dest);

/* Copies the attribute `element` from `obj1` to `obj2`. Returns its value. */
static inline const char *crm_copy_xml_element(const xmlNode *obj1, xmlNode *obj2, const char *element)
{
	const char *found = crm_element_value(obj1, element);

	if (found != NULL)
		crm_xml_add(obj2, element, found);
	return found;
}

/* Like crm_xml_add(), but NULL removes the attribute. */
const char *crm_xml_replace(xmlNode *node, const char *name, const char *value);

#ifdef __cplusplus
}
#endif

#endif
