/* A client drops root privileges after it has connected. Its messages and zero-copy buffers still work. */
/* T_NO_SANDBOX: it needs a second user */
#include "common.h"
#include <grp.h>

int main(void)
{
	cpg_handle_t h = connected();
	void *buffer = NULL;

	IS(setgroups(0, NULL) == 0 && setgid(65534) == 0 && setuid(65534) == 0);
	joined(h, "user");
	T_NAMED("say", say(h, "as another user"));
	if (T(cpg_zcb_alloc(h, 1000, &buffer)) == CS_OK) {
		memset(buffer, 'x', 1000);
		T(cpg_zcb_mcast_joined(h, CPG_TYPE_AGREED, buffer, 1000));
		dispatch_until_quiet(h);
		T(cpg_zcb_free(h, buffer));
	}
	T(cpg_finalize(h));
	return T_END();
}
