/* The library works in each phase of a process's life. */
/* T_NO_SANDBOX: it needs a second user */
#include "common.h"
#include "life.h"

static lrmd_t *lrmd;

static int life_open(void)
{
	lrmd = lrmd_api_new();
	return lrmd->cmds->connect(lrmd, "program", NULL);
}

static int life_use(void)
{
	return lrmd->cmds->unregister_rsc(lrmd, "missing", 0);
}

static int life_close(void)
{
	int rc = lrmd->cmds->disconnect(lrmd);

	lrmd_api_delete(lrmd);
	return rc;
}
