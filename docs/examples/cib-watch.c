/* Prints the next COUNT changes of the CIB (default 1) as XML patchsets. Usage: cib-watch [COUNT] */
#include <crm/cib.h>
#include <crm/common/xml.h>
#include <stdio.h>
#include <stdlib.h>

static GMainLoop *loop;
static int remaining;

/* The library owns the notification, and frees it after this call. */
static void on_change(const char *event, xmlNode *notification)
{
    for (xmlNode *part = xmlFirstElementChild(notification); part != NULL; part = xmlNextElementSibling(part)) {
        xmlNode *patchset = xmlFirstElementChild(part);

        if (patchset != NULL && xmlStrEqual(part->name, BAD_CAST "cib_update_result")) {
            xmlElemDump(stdout, patchset->doc, patchset);
            putchar('\n');
        }
    }
    if (--remaining <= 0) {
        g_main_loop_quit(loop);
    }
}

static void on_disconnect(gpointer unused)
{
    if (remaining > 0) {
        fputs("The connection to the CIB manager was lost.\n", stderr);
        exit(1);
    }
}

int main(int argc, char **argv)
{
    remaining = argc > 1 ? atoi(argv[1]) : 1;
    if (remaining < 1) {
        fputs("Usage: cib-watch [COUNT]\n", stderr);
        return 2;
    }
    setlinebuf(stdout);

    /* The connection attaches itself to GLib's default main context, which runs the callbacks. */
    cib_t *cib = cib_new();
    int result = cib == NULL ? -ENOTCONN : cib->cmds->signon(cib, "cib-watch", cib_command);
    if (result == pcmk_ok) {
        cib->cmds->set_connection_dnotify(cib, on_disconnect);
        result = cib->cmds->add_notify_callback(cib, "cib_diff_notify", on_change);
    }
    if (result != pcmk_ok) {
        fprintf(stderr, "Cannot watch the CIB: %s\n", pcmk_strerror(result));
        return 1;
    }

    puts("Waiting for changes.");
    loop = g_main_loop_new(NULL, FALSE);
    g_main_loop_run(loop);

    g_main_loop_unref(loop);
    cib->cmds->signoff(cib);
    cib_delete(cib);
    return 0;
}
