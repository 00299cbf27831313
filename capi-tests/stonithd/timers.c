/*
 * Time limits for results. This program's own g_timeout_add() and its variants print the time that the library asks for,
 * and make it 100 times as short.
 * T_FRESH: the last fencing outlasts this program, so a later one would receive its event.
 */
#include "common.h"

#include <dlfcn.h>

guint g_timeout_add_full(gint priority, guint ms, GSourceFunc function, gpointer data, GDestroyNotify notify)
{
	guint (*add)(gint, guint, GSourceFunc, gpointer, GDestroyNotify) = dlsym(RTLD_NEXT, "g_timeout_add_full");

	printf("timer of %u ms\n", ms);
	return add(priority, ms / 100, function, data, notify);
}

guint g_timeout_add(guint ms, GSourceFunc function, gpointer data)
{
	return g_timeout_add_full(G_PRIORITY_DEFAULT, ms, function, data, NULL);
}

guint g_timeout_add_seconds(guint seconds, GSourceFunc function, gpointer data)
{
	return g_timeout_add(seconds * 1000, function, data);
}

int main(void)
{
	stonith_t *st = connected();

	NUM(with_device(st, "slow", "mode", "slow"));
	int call = CALL(st, monitor, 0, "slow", 19);

	NUM(CALL(st, register_callback, call, 2, 0, "late", "callback", on_result));
	await(1);
	/* the timer is gone */
	settle(1000);
	NUM(CALL(st, register_callback, 777, 1, 0, "unknown", "callback", on_result));
	NUM(CALL(st, register_callback, 778, 0, 0, "no limit", "callback", on_result));
	NUM(CALL(st, register_callback, 779, 1, 0, "removed", "callback", on_result));
	NUM(CALL(st, remove_callback, 779, false));
	await(1);
	settle(1000);
	/* the fencer says how long it can take */
	call = CALL(st, fence, 0, "t1", "off", 4, 0);
	NUM(CALL(st, register_callback, call, 3, st_opt_timeout_updates, "updated", "callback", on_result));
	await(1);
	call = CALL(st, fence, 0, "t1", "off", 4, 0);
	NUM(CALL(st, register_callback, call, 3, 0, "not updated", "callback", on_result));
	await(1);
	NUM(CALL(st, register_callback, 780, 1, 0, "deleted", "callback", on_result));
	stonith_api_delete(st);
	settle(1000);
	return T_END();
}
