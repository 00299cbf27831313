#include "common.h"

int main(void)
{
	stonith_t *st = connected();
	/* Pacemaker 3.0 sends invalid XML for a name that begins with a digit. */
	stonith_key_value_t *params = pairs("pcmk_host_list", "t1", IN_2_1("1", "digit",) "text", "<&\">\nä", "empty", "", NULL);

	CALL(st, register_notification, "st_device_register", on_event);
	CALL(st, register_notification, "st_device_remove", on_event);
	NUM(CALL(st, register_device, SYNC, "a", "stonith-ng", "fence_test", params));
	await(1);
	NUM(CALL(st, register_device, SYNC, "a", NULL, "fence_test", NULL));
	await(1);
	NUM(CALL(st, register_device, SYNC, "b", "redhat", "fence_none", NULL));
	NUM(CALL(st, register_device, SYNC, "c", "no such namespace", "fence_none", NULL));
	/* a Linux-HA plugin */
	NUM(CALL(st, register_device, SYNC, "d", NULL, "null", NULL));
	NUM(CALL(st, register_device, SYNC, "e", "heartbeat", "null", NULL));
	await(4);
	settle(100);
	/* without waiting */
	IS(CALL(st, register_device, 0, "f", NULL, "fence_test", NULL) > 0);
	await(1);
	NUM(CALL(st, remove_device, SYNC, "a"));
	NUM(CALL(st, remove_device, SYNC, "a"));
	NUM(CALL(st, remove_device, SYNC, "f"));
	IS(CALL(st, remove_device, 0, "b") > 0);
	await(4);
	settle(200);
	stonith_key_value_freeall(params, 1, 1);
	stonith_api_delete(st);
	return T_END();
}
