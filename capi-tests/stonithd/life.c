/* The library works in each phase of a process's life. */
/* T_NO_SANDBOX: it needs a second user */
#include "common.h"
#include "life.h"

static stonith_t *st;

static int life_open(void)
{
	st = stonith_api_new();
	return CALL(st, connect, "program", NULL);
}

static int life_use(void)
{
	return CALL(st, remove_device, SYNC, "missing");
}

static int life_close(void)
{
	int rc = CALL(st, disconnect);

	stonith_api_delete(st);
	return rc;
}
