#include "common.h"

static void removes_itself(stonith_t *st, stonith_callback_data_t *data)
{
	on_result(st, data);
	NUM(CALL(st, remove_callback, data->call_id, false));
}

static void removes_all(stonith_t *st, stonith_callback_data_t *data)
{
	on_result(st, data);
	NUM(CALL(st, remove_callback, 0, true));
}

static void calls_again(stonith_t *st, stonith_callback_data_t *data)
{
	on_result(st, data);
	int call = CALL(st, monitor, 0, "good", 5);

	NUM(call);
	NUM(CALL(st, register_callback, call, 5, 0, NULL, NULL, on_result));
}

static int monitor(stonith_t *st, const char *id)
{
	return NUM(CALL(st, monitor, 0, id, 3));
}

int main(void)
{
	stonith_t *st = connected();

	NUM(with_device(st, "good", "x", "y"));
	NUM(with_device(st, "bad", "mode", "fail"));
	/* after the result has arrived, but before it is read */
	int call = monitor(st, "good");

	t_sleep(200);
	NUM(CALL(st, register_callback, call, 5, 0, "late", "callback", on_result));
	stonith_dump_pending_callbacks(st);
	await(1);
	NUM(CALL(st, register_callback, monitor(st, "bad"), 0, 0, "bad", "callback", on_result));
	await(1);
	NUM(CALL(st, register_callback, monitor(st, "bad"), 5, st_opt_report_only_success, "bad", "callback", on_result));
	settle(4000);
	/* calls that failed at once */
	NUM(CALL(st, register_callback, -ENODEV, 5, 0, "failed", "callback", on_result));
	NUM(CALL(st, register_callback, -ENODEV, 5, st_opt_report_only_success, "failed", "callback", on_result));
	NUM(CALL(st, register_callback, -ETIME, 5, 0, "failed", "callback", on_result));
	pending = 0;
	/* for all calls */
	NUM(CALL(st, register_callback, 0, 0, 0, "all", "callback", on_result));
	monitor(st, "good");
	await(1);
	NUM(CALL(st, register_callback, monitor(st, "good"), 5, 0, "one", "callback", on_result));
	await(2);
	NUM(CALL(st, remove_callback, 0, false));
	monitor(st, "good");
	settle(300);
	/* callbacks that change the registrations */
	NUM(CALL(st, register_callback, monitor(st, "good"), 5, 0, "self", "callback", removes_itself));
	await(1);
	call = monitor(st, "good");
	NUM(CALL(st, register_callback, 0, 0, 0, NULL, "callback", on_result));
	NUM(CALL(st, register_callback, call, 5, 0, "all", "callback", removes_all));
	await(1);
	NUM(CALL(st, register_callback, monitor(st, "good"), 5, 0, "again", "callback", calls_again));
	await(2);
	call = monitor(st, "good");
	NUM(CALL(st, register_callback, call, 5, 0, "first", "callback", on_result));
	NUM(CALL(st, register_callback, call, 5, 0, "second", "callback", on_result));
	await(1);
	NUM(CALL(st, remove_callback, 12345, false));
	/* the callback is forgotten with the connection */
	call = monitor(st, "good");
	NUM(CALL(st, register_callback, call, 5, 0, "lost", "callback", on_result));
	stonith_api_delete(st);
	return T_END();
}
