/* The library works in each phase of a process's life. */
#define LIFE_OF_COROSYNC
#define LIFE_USE_ALLOCATES
/* T_NO_SANDBOX: it needs a second user */
#include "life.h"
#include <corosync/cmap.h>

static cmap_handle_t handle;

static int life_open(void)
{
	int error;

	T_RETRY(error, cmap_initialize(&handle));
	return error != CS_OK;
}

static int life_use(void)
{
	uint32_t version = 0;

	return cmap_get_uint32(handle, "totem.version", &version) != CS_OK || version != 2;
}

static int life_close(void)
{
	return cmap_finalize(handle) != CS_OK;
}
