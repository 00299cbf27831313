#include "common.h"

int main(void)
{
	stonith_t *st = connected();

	CALL(st, register_notification, T_STONITH_NOTIFY_FENCE, on_event);
	NUM(CALL(st, fence, SYNC, "t1", "off", 5, 0));
	await(1);
	settle(100);
	NUM(with_device(st, "good", "x", "y"));
	NUM(CALL(st, fence, SYNC, "t1", "off", 5, 0));
	await(1);
	NUM(CALL(st, fence, SYNC, "t1", "reboot", 5, 0));
	await(1);
	NUM(CALL(st, fence, SYNC, "t3", "off", 5, 0));
	NUM(CALL(st, fence_with_delay, SYNC, "t1", "on", 5, 0, -1));
	await(2);
	settle(100);
	NUM(CALL(st, fence, SYNC, "t1", "off", 5, 100));
	NUM(CALL(st, remove_device, SYNC, "good"));
	NUM(with_device(st, "bad", "mode", "fail"));
	settle(100);
	NUM(CALL(st, fence, SYNC, "t2", "off", 3, 0));
	await(1);
	settle(100);
	NUM(CALL(st, confirm, SYNC, "t4"));
	await(1);
	settle(100);
	IS(CALL(st, fence, st_opt_discard_reply, "t2", "off", 3, 0) > 0);
	await(1);
	stonith_api_delete(st);
	return T_END();
}
