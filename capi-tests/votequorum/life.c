/* The library works in each phase of a process's life. */
#define LIFE_OF_COROSYNC
/* T_NO_SANDBOX: it needs a second user */
#include "life.h"
#include <corosync/votequorum.h>

static votequorum_handle_t handle;

static int life_open(void)
{
	int error;

	T_RETRY(error, votequorum_initialize(&handle, NULL));
	return error != CS_OK;
}

static int life_use(void)
{
	struct votequorum_info info = { 0 };

	return votequorum_getinfo(handle, 0, &info) != CS_OK || info.node_id != 1;
}

static int life_close(void)
{
	return votequorum_finalize(handle) != CS_OK;
}
