/* Callbacks that do not return. T_VARIANTS cancel exit throw jump */
#include "../unwind.hh"

#include <glib.h>
#include <libxml/tree.h>

/* The reference's header is not C++. */
#define namespace space
#include <crm/stonith-ng.h>
#undef namespace

static stonith_t *st;
static int events;

static void on_event(stonith_t *, stonith_event_t *event)
{
	events++;
	printf("  %s\n", event->operation);
	fflush(stdout);
	leave();
}

static void on_result(stonith_t *, stonith_callback_data_t *data)
{
	events++;
	printf("  result %d\n", data->rc);
	fflush(stdout);
	leave();
}

/* Handles events without a main loop. */
static int dispatch(void)
{
	int before = events;

	while (events == before)
		stonith_dispatch(st);
	return 0;
}

int main(int, char **argv)
{
	int fd = -1;

	method = argv[1];
	st = stonith_api_new();
	NUM(st->cmds->connect(st, "program", &fd));
	NUM(st->cmds->register_notification(st, "st_notify_fence", on_event));
	for (int round = 0; round < 2; round++) {
		NUM(st->cmds->confirm(st, st_opt_sync_call, "t1"));
		test_exit("event", dispatch);
	}
	for (int round = 0; round < 2; round++) {
		int call = st->cmds->monitor(st, 0, "none", 5);

		NUM(st->cmds->register_callback(st, call, 5, 0, NULL, "callback", on_result));
		test_exit("result", dispatch);
	}
	NUM(st->cmds->confirm(st, st_opt_sync_call, "t1"));
	NUM(dispatch());
	stonith_api_delete(st);
	return T_END();
}
