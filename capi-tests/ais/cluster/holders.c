/*
 * "holders FILE NODES COUNT" kills COUNT holders of an exclusive lock, and as many waiters. It runs on all nodes at once.
 * Virtual hosts share the file, in which the holders count themselves.
 */
#include "../ais.h"

#include <fcntl.h>
#include <saLck.h>
#include <sys/mman.h>

static struct {
	_Atomic int nodes, holders;
} *shared;

static void on_grant(SaInvocationT invocation, SaLckLockStatusT status, SaAisErrorT error)
{
}

static SaLckResourceHandleT open_resource(void)
{
	SaLckResourceHandleT resource;
	SaLckHandleT service;

	OK(saLckInitialize(&service, &(SaLckCallbacksT){ .saLckLockGrantCallback = on_grant }, &(SaVersionT){ 'B', 3, 1 }));
	OK(saLckResourceOpen(service, NAME("contested"), SA_LCK_RESOURCE_CREATE, LONG, &resource));
	return resource;
}

static void hold(void)
{
	SaLckLockStatusT status;
	SaLckLockIdT lock;

	OK(saLckResourceLock(open_resource(), &lock, SA_LCK_EX_LOCK_MODE, 0, 0, LONG, &status));
	EQUAL(status, SA_LCK_LOCK_GRANTED);
	EQUAL(++shared->holders, 1);
}

static void queue_up(void)
{
	SaLckLockIdT lock;

	OK(saLckResourceLockAsync(open_resource(), 1, &lock, SA_LCK_EX_LOCK_MODE, 0, 0));
}

int main(int argc, char **argv)
{
	EQUAL(argc, 4);
	int file = open(argv[1], O_RDWR | O_CREAT, 0600);

	EQUAL(ftruncate(file, sizeof *shared), 0);
	shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
	CHECK(shared != MAP_FAILED);
	shared->nodes++;
	UNTIL(shared->nodes == atoi(argv[2]));
	unlink(argv[1]);
	for (int round = 0; round < atoi(argv[3]); round++) {
		pid_t holder = start_child(hold);

		kill_child(start_child(queue_up));
		EQUAL(--shared->holders, 0);
		kill_child(holder);
	}
	return 0;
}
