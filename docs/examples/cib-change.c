/* Sets a cluster property for each line "NAME VALUE" of its input, and outlives a restart of the CIB manager.
 * Usage: echo 'owner alice' | cib-change */
#include <crm/cib.h>
#include <crm/common/xml.h>
#include <stdio.h>
#include <unistd.h>

#define ATTEMPTS 60

/* Returns <cluster_property_set id="..."><nvpair id="..." name="NAME" value="VALUE"/></cluster_property_set>. */
static xmlDoc *new_property(const char *name, const char *value)
{
    xmlDoc *document = xmlNewDoc(BAD_CAST "1.0");
    xmlNode *set = xmlNewDocNode(document, NULL, BAD_CAST "cluster_property_set", NULL);
    xmlDocSetRootElement(document, set);
    xmlNewProp(set, BAD_CAST "id", BAD_CAST "cib-change");

    xmlNode *pair = xmlNewChild(set, NULL, BAD_CAST "nvpair", NULL);
    char *id = g_strconcat("cib-change-", name, NULL);
    xmlNewProp(pair, BAD_CAST "id", BAD_CAST id);
    xmlNewProp(pair, BAD_CAST "name", BAD_CAST name);
    xmlNewProp(pair, BAD_CAST "value", BAD_CAST value);
    g_free(id);
    return document;
}

/* Merges the element into the section crm_config, and connects first if necessary. The caller keeps the element. */
static int modify(cib_t *cib, xmlNode *element)
{
    int result = pcmk_ok;

    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        if (cib->state == cib_disconnected) {
            result = cib->cmds->signon(cib, "cib-change", cib_command);
        }
        if (cib->state != cib_disconnected) {
            result = cib->cmds->modify(cib, "crm_config", element, cib_sync_call | cib_can_create);
        }
        if (result != -ENOTCONN && result != -ECOMM) {
            break;
        }

        /* The lost request may have been applied. Repeating this one does no harm, unlike a create(). */
        cib->cmds->signoff(cib);
        sleep(1);
    }
    return result;
}

int main(void)
{
    char name[128], value[128];
    int status = 0;
    cib_t *cib = cib_new();

    if (cib == NULL) {
        return 1;
    }
    setlinebuf(stdout);

    while (scanf("%127s %127s", name, value) == 2) {
        xmlDoc *property = new_property(name, value);
        int result = modify(cib, xmlDocGetRootElement(property));
        xmlFreeDoc(property);

        if (result == pcmk_ok) {
            printf("%s is now %s\n", name, value);
        } else {
            fprintf(stderr, "Cannot set %s: %s\n", name, pcmk_strerror(result));
            status = 1;
        }
    }

    cib_delete(cib);
    return status;
}
