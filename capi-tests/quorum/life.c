/* The library works in each phase of a process's life. */
#define LIFE_OF_COROSYNC
/* T_NO_SANDBOX: it needs a second user */
#include "life.h"
#include <corosync/quorum.h>

static quorum_handle_t handle;

static int life_open(void)
{
	uint32_t type;
	int error;

	T_RETRY(error, quorum_initialize(&handle, NULL, &type));
	return error != CS_OK;
}

static int life_use(void)
{
	int quorate = -1;

	return quorum_getquorate(handle, &quorate) != CS_OK || quorate < 0;
}

static int life_close(void)
{
	return quorum_finalize(handle) != CS_OK;
}
