/*
 * Uses the library as sbd does: follows a CIB by its patches over a connection for queries, checks the manager with noop(), and
 * signs off inside the callback for a lost connection. T_FRESH
 */
#include "cib/loop.h"

static cib_t *watcher;
static xmlNode *current;
static int patches, losses;

static void on_patch(const char *event, xmlNode *message)
{
	xmlNode *last = current;

	current = NULL;
	printf("%s: %d\n", event, cib_apply_patch_event(message, last, &current, LOG_DEBUG));
	free_xml(last);
	show_xml("followed", current ? pcmk_find_cib_element(current, "nodes") : NULL);
	patches++;
}

static void on_loss(gpointer data)
{
	printf("lost: state %d\n", watcher->state);
	NUM(watcher->cmds->signoff(watcher));
	losses++;
}

int main(int argc, char **argv)
{
	cib_t *writer = started(argc, argv);
	xmlNode *node = string2xml("<node id='3' uname='n3'/>");

	watcher = cib_new();
	NUM(watcher->cmds->signon(watcher, "sbd", cib_query));
	NUM(watcher->state);
	NUM(watcher->cmds->query(watcher, NULL, &current, cib_scope_local | cib_sync_call));
	NUM(watcher->cmds->set_connection_dnotify(watcher, on_loss));
	NUM(watcher->cmds->del_notify_callback(watcher, T_CIB_DIFF_NOTIFY, on_patch));
	NUM(watcher->cmds->add_notify_callback(watcher, T_CIB_DIFF_NOTIFY, on_patch));
	NUM(writer->cmds->create(writer, "nodes", node, SYNC));
	await(&patches, 1);
	NUM(writer->cmds->remove(writer, "nodes", node, SYNC));
	await(&patches, 2);
	NUM(watcher->cmds->noop(watcher, 0));
	settle(watcher);
	cib_delete(writer);
	if (system("kill -KILL $(pidof pacemaker-based) 2>/dev/null") == -1)
		return 1;
	await(&losses, 1);
	NUM(watcher->cmds->noop(watcher, 0));
	NUM(watcher->cmds->signon(watcher, "sbd", cib_query));
	NUM(watcher->state);
	free_xml(node);
	free_xml(current);
	return ended(watcher);
}
