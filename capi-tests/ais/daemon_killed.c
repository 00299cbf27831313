/* Calls end when aisd does, and raise no SIGPIPE. The argument is aisd's process id. */
#include "ais.h"

#include <saMsg.h>

static SaMsgQueueHandleT queue;

static void *receive(void *unused)
{
	FAILS(LIBRARY, saMsgMessageGet(queue, &(SaMsgMessageT){ 0 }, NULL, &(SaMsgSenderIdT){ 0 }, SA_TIME_MAX));
	return NULL;
}

int main(int argc, char **argv)
{
	SaVersionT version = { 'B', 3, 1 };
	SaMsgHandleT handle;

	CHECK(argc == 2 && atoi(argv[1]) > 1);
	OK(saMsgInitialize(&handle, NULL, &version));
	OK(saMsgQueueOpen(handle, NAME("last"), &(SaMsgQueueCreationAttributesT){ 0 }, SA_MSG_QUEUE_CREATE, LONG, &queue));
	pthread_t first = start_thread(receive), second = start_thread(receive);
	t_sleep(20);
	EQUAL(kill(atoi(argv[1]), SIGKILL), 0);
	pthread_join(first, NULL);
	pthread_join(second, NULL);
	FAILS(LIBRARY, saMsgDispatch(handle, SA_DISPATCH_BLOCKING));
	FAILS(LIBRARY, saMsgQueueClose(queue));
	OK(saMsgFinalize(handle));
	UNTIL(saMsgInitialize(&handle, NULL, &version) == SA_AIS_ERR_TRY_AGAIN);
	return T_END();
}
