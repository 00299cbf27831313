/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Names with values: as attributes, as <nvpair> elements, in lists and in tables. */
#ifndef PACEMAKER_CRM_COMMON_NVPAIR_H_DEFINED
#define PACEMAKER_CRM_COMMON_NVPAIR_H_DEFINED

#include <sys/time.h>

#include <glib.h>
#include <libxml/tree.h>

#include <crm/common/rules.h>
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

/*
 * Adds the pairs in the children `element_name` of `xml` whose rules hold to a table, which must free its strings with free(3).
 * Existing entries take precedence, then the child `first_id`, then higher scores. `next_change` is as for pcmk_evaluate_rule().
 */
void pcmk_unpack_nvpair_blocks(const xmlNode *xml, const char *element_name, const char *first_id,
	const pcmk_rule_input_t *rule_input, GHashTable *values, crm_time_t *next_change);

/* Returns the name under which agents get a meta attribute, such as CRM_meta_on_fail. The caller frees it with free(3). */
char *crm_meta_name(const char *field);

/* Looks that name up in a table. */
const char *crm_meta_value(GHashTable *hash, const char *field);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/nvpair_compat.h>
#endif

#endif
