/*
 * Functions for programs that only fence, also when the library is loaded at run time.
 * T_FRESH: the last fencing outlasts this program, so a later one would receive its event.
 */
#include "common.h"

static void times(const char *name)
{
	time_t when = stonith_api_time(0, name, false);

	printf("%s: fenced %s, being fenced %s\n", name, when ? when > time(NULL) - 20 ? "now" : "long ago" : "never",
	       stonith_api_time(0, name, true) ? "now" : "not now");
	fflush(stdout);
}

int main(void)
{
	stonith_t *st = connected();

	times("t5");
	NUM(stonith_api_kick(0, "t5", 5, true));
	times("t5");
	NUM(with_device(st, "good", "pcmk_host_list", "t5 t6"));
	NUM(stonith_api_kick(0, "t5", 5, true));
	times("t5");
	NUM(stonith_api_kick(0, "t6", 5, false));
	times("t6");
	/* ids of corosync: 1 is this node, which no device can fence, and 7 is unknown */
	NUM(stonith_api_kick(1, NULL, 5, true));
	NUM(stonith_api_time(7, NULL, false));
	NUM(stonith_api_kick_helper(1, 5, true));
	NUM(stonith_api_time_helper(1, false));
	NUM(CALL(st, remove_device, SYNC, "good"));
	NUM(with_device(st, "slow", "delay", "3"));
	IS(CALL(st, fence, 0, "t1", "off", 9, 0) > 0);
	while (!stonith_api_time(0, "t1", true))
		t_sleep(10);
	NUM(stonith_api_time(0, "t1", true) > 0);
	stonith_api_delete(st);
	return T_END();
}
