/* What the test programs of libpe_status share. */
#include <crm/crm.h>
#include <crm/common/nvpair.h>
#include <crm/common/xml.h>
#include <crm/pengine/status.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>
#define pe_node_t pcmk_node_t
#define pe_resource_t pcmk_resource_t
#endif

#define EACH(type, item, list) \
    for (GList *item##_link = (list); item##_link != NULL; item##_link = item##_link->next) \
        for (type *item = item##_link->data; item != NULL; item = NULL)

static inline const char *
shown(const char *text)
{
    return (text == NULL) ? "-" : text;
}

static inline const char *
rsc_id(const pe_resource_t *rsc)
{
    return (rsc == NULL) ? "-" : rsc->id;
}

/* Returns the keys of a table, sorted. */
static inline GList *
sorted_keys(GHashTable *table)
{
    return (table == NULL) ? NULL : g_list_sort(g_hash_table_get_keys(table), (GCompareFunc) strcmp);
}

/* Prints a line with the strings in a table. */
static inline void
print_table(const char *owner, const char *name, GHashTable *table)
{
    GList *keys = sorted_keys(table);

    printf("%s %s:%s", owner, name, (table == NULL) ? " null" : "");
    EACH(char, key, keys) {
        printf(" %s=%s", key, shown(g_hash_table_lookup(table, key)));
    }
    printf("\n");
    g_list_free(keys);
}

static inline GHashTable *
new_table(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
}

/* Reads a CIB, and upgrades it as sbd does. */
static inline xmlNode *
read_cib(const char *path)
{
    xmlNode *cib = NULL;
#ifdef PACEMAKER_3
    xmlDoc *document = xmlReadFile(path, NULL, XML_PARSE_NOBLANKS);

    cib = copy_xml(xmlDocGetRootElement(document));
    xmlFreeDoc(document);
#else
    cib = filename2xml(path);
#endif
    if (getenv("NO_UPGRADE") == NULL) {
        cli_config_update(&cib, NULL, FALSE);
    }
    return cib;
}
