/* Null pointers in place of names, callbacks that connect again or delete the client, and a fencer that dies during polls. */
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include <crm/stonith-ng.h>

#define SHOW(call) printf("%s: %d\n", #call, (int)(call))

static int events;

static void connects_again(stonith_t *st, stonith_event_t *event)
{
	events++;
	st->cmds->disconnect(st);
	st->cmds->connect(st, "again", NULL);
}

/* Returns whether the connection that a callback has created works. */
static int reconnected(void)
{
	stonith_t *st = stonith_api_new();

	st->cmds->connect(st, "loop", NULL);
	st->cmds->register_notification(st, T_STONITH_NOTIFY_FENCE, connects_again);
	st->cmds->register_notification(st, T_STONITH_NOTIFY_DISCONNECT, connects_again);
	st->cmds->confirm(st, st_opt_sync_call, "t1");
	while (events == 0)
		g_main_context_iteration(NULL, TRUE);
	int rc = st->cmds->confirm(st, st_opt_sync_call, "t1");

	st->cmds->remove_notification(st, NULL);
	stonith_api_delete(st);
	return rc == 0 && events == 1;
}

static void deletes(stonith_t *st, stonith_event_t *event)
{
	events++;
	stonith_api_delete(st);
}

/* Returns whether only one of two callbacks is called if it deletes the client. */
static int deleted(void)
{
	stonith_t *st = stonith_api_new();

	events = 0;
	st->cmds->connect(st, "loop", NULL);
	st->cmds->register_notification(st, T_STONITH_NOTIFY_FENCE, deletes);
	st->cmds->register_notification(st, T_STONITH_NOTIFY_FENCE, connects_again);
	st->cmds->register_notification(st, T_STONITH_NOTIFY_DISCONNECT, connects_again);
	st->cmds->confirm(st, st_opt_sync_call, "t1");
	while (events == 0)
		g_main_context_iteration(NULL, TRUE);
	while (g_main_context_iteration(NULL, FALSE))
		;
	return events == 1;
}

int main(void)
{
	stonith_t *st = stonith_api_new();
	int fd = -1;

	SHOW(st->cmds->connect(st, "misuse", &fd));
	SHOW(st->cmds->remove_device(st, st_opt_sync_call, NULL));
	SHOW(st->cmds->register_device(st, st_opt_sync_call, NULL, NULL, "fence_test", NULL));
	SHOW(st->cmds->monitor(st, st_opt_sync_call, NULL, 5));
	SHOW(st->cmds->fence(st, st_opt_sync_call, "t1", NULL, 5, 0));
	SHOW(st->cmds->monitor(st, st_opt_sync_call, "none", 5));
	SHOW(reconnected());
	SHOW(deleted());
	SHOW(system("kill -9 $(pidof pacemaker-fenced)"));
	SHOW(poll(&(struct pollfd) { fd, POLLIN, 0 }, 1, 5000));
	SHOW(stonith_dispatch(st));
	SHOW(stonith_dispatch(st));
	SHOW(st->cmds->monitor(st, st_opt_sync_call, "none", 5));
	stonith_api_delete(st);
	return 0;
}
