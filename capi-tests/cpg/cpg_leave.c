/* cpg_leave: without having joined, twice, names. */
#include "common.h"

int main(void)
{
	cpg_handle_t h = connected();
	struct cpg_name group = name("leave"), too_long = name("x");

	too_long.length = CPG_MAX_NAME_LENGTH + 1;
	T(cpg_leave(T_BAD_HANDLE, &group));
	T(cpg_leave(T_BAD_HANDLE, &too_long));
	T(cpg_leave(h, &group));
	T(cpg_leave(h, &too_long));
	T(cpg_join(h, &group));
	/* takes effect after the join */
	T(cpg_leave(h, &group));
	dispatch_until_quiet(h);
	T(cpg_leave(h, &group));
	say(h, "not in it any more"); /* nobody gets it, but only Systole says so */
	dispatch_until_quiet(h);
	T(cpg_finalize(h));
	return T_END();
}
