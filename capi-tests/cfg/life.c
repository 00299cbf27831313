/* The library works in each phase of a process's life. */
#define LIFE_OF_COROSYNC
/* T_NO_SANDBOX: it needs a second user */
#include "life.h"
#include <corosync/cfg.h>

static corosync_cfg_handle_t handle;

static int life_open(void)
{
	int error;

	T_RETRY(error, corosync_cfg_initialize(&handle, NULL));
	return error != CS_OK;
}

static int life_use(void)
{
	unsigned node = 0;

	return corosync_cfg_local_get(handle, &node) != CS_OK || node != 1;
}

static int life_close(void)
{
	return corosync_cfg_finalize(handle) != CS_OK;
}
