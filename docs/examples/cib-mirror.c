/* Keeps a copy of the CIB in a file: reads the CIB once, and then applies each patchset. Outlives a restart of the CIB
 * manager, and runs until it is killed. Usage: cib-mirror FILE */
#include <crm/cib.h>
#include <crm/common/xml.h>
#include <stdio.h>
#include <syslog.h>

#define RETRY_MS 500

static const char *path;
static cib_t *cib;
static xmlNode *copy;
static guint retry_timer;

/* Takes ownership of a new copy, and writes it to the file. Readers never see half a file. */
static void keep(xmlNode *fresh, const char *how)
{
    free_xml(copy);
    copy = fresh;

    xmlBuffer *text = xmlBufferCreate();
    GError *error = NULL;
    xmlNodeDump(text, copy->doc, copy, 0, 1);
    if (!g_file_set_contents_full(path, (const char *) xmlBufferContent(text), -1, G_FILE_SET_CONTENTS_CONSISTENT, 0600,
                                  &error)) {
        fprintf(stderr, "%s\n", error->message);
        exit(1);
    }
    xmlBufferFree(text);

    int admin_epoch, epoch, updates;
    cib_version_details(copy, &admin_epoch, &epoch, &updates);
    printf("%s version %d.%d.%d\n", how, admin_epoch, epoch, updates);
}

static gboolean start_over(gpointer unused);

/* Callbacks leave the reconnection to a timer, because the library is still using the old connection. */
static void start_over_soon(gpointer unused)
{
    if (retry_timer == 0) {
        retry_timer = g_timeout_add(RETRY_MS, start_over, NULL);
    }
}

static void on_change(const char *event, xmlNode *notification)
{
    /* It must be NULL, because the function frees it first. */
    xmlNode *patched = NULL;
    int result = cib_apply_patch_event(notification, copy, &patched, LOG_DEBUG);

    if (patched != NULL) {
        keep(patched, "Patched to");
    } else if (result != pcmk_ok) {
        /* The copy may have missed a change. */
        start_over_soon(NULL);
    }
}

static gboolean start_over(gpointer unused)
{
    xmlNode *fresh = NULL;

    /* This removes the old subscription. */
    cib->cmds->signoff(cib);

    /* Subscribe before the query, so that no change falls between them. */
    int result = cib->cmds->signon(cib, "cib-mirror", cib_command);
    if (result == pcmk_ok) {
        result = cib->cmds->add_notify_callback(cib, "cib_diff_notify", on_change);
    }
    if (result == pcmk_ok) {
        result = cib->cmds->query(cib, NULL, &fresh, cib_sync_call | cib_scope_local);
    }
    if (result != pcmk_ok) {
        fprintf(stderr, "Cannot read the CIB: %s\n", pcmk_strerror(result));
        free_xml(fresh);
        cib->cmds->signoff(cib);
        return G_SOURCE_CONTINUE;
    }

    keep(fresh, "Read");
    retry_timer = 0;
    return G_SOURCE_REMOVE;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fputs("Usage: cib-mirror FILE\n", stderr);
        return 2;
    }
    path = argv[1];
    setlinebuf(stdout);

    /* Upstream's library aborts at the first patchset without this. */
    crm_xml_init();
    cib = cib_native_new();
    cib->cmds->set_connection_dnotify(cib, start_over_soon);
    start_over_soon(NULL);

    g_main_loop_run(g_main_loop_new(NULL, FALSE));
    return 0;
}
