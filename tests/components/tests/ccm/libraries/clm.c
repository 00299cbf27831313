/* Calls each function of libclm. */
#include "daemon.h"
#include <pthread.h>
#include <saf/ais.h>

static SaClmHandleT handle;
static SaClmClusterNotificationT buffer[4];
static SaClmClusterNodeT node;
static int fd, calls;
/* Unless 0, the only view to print. Debian's library repeats the last one if a call reads only a part of the next. */
static SaUint64T awaited;

static void print_node(const SaClmClusterNodeT *n)
{
	printf("  node %lu '%s' (%d), member %d, address %d, cluster %d, boot %lld\n", n->nodeId, n->nodeName.value,
	       n->nodeName.length, n->member, n->nodeAddress.length, n->clusterName.length, n->bootTimestamp);
}

static void print_reply(SaInvocationT invocation, SaClmClusterNodeT *reply, SaErrorT error)
{
	printf("invocation %d, error %d, in place %d\n", invocation, error, reply == &node);
	print_node(reply);
}

static void print_view(SaClmClusterNotificationT *items, SaUint32T count, SaUint32T members, SaUint64T view, SaErrorT error)
{
	if (awaited && view != awaited)
		return;
	printf("view %llu, %lu members, %lu items, error %d, in place %d\n", view, members, count, error, items == buffer);
	for (; error == SA_OK && count--; items++) {
		printf("  change %d", items->clusterChanges);
		print_node(&items->clusterNode);
	}
}

static void count_view(SaClmClusterNotificationT *items, SaUint32T count, SaUint32T members, SaUint64T view, SaErrorT error)
{
	calls++;
}

static void *greet(void *unused)
{
	accept_client();
	MEMBERS(2, 0, 1, 2, 3, 1);
	return NULL;
}

static void initialize(const SaClmCallbacksT *callbacks)
{
	pthread_t thread;

	assert(pthread_create(&thread, NULL, greet, NULL) == 0);
	assert(saClmInitialize(&handle, callbacks, &(SaVersionT){ 'A', 1, 1 }) == SA_OK);
	pthread_join(thread, NULL);
}

static void use_bad_handle(void)
{
	SaClmHandleT bad = 77;

	SHOW(saClmSelectionObjectGet(&bad, &fd));
	SHOW(saClmDispatch(&bad, SA_DISPATCH_ALL));
	SHOW(saClmClusterTrackStart(&bad, SA_TRACK_CURRENT, buffer, 4));
	SHOW(saClmClusterTrackStop(&bad));
	SHOW(saClmClusterNodeGetAsync(&bad, 1, 1, &node));
	SHOW(saClmFinalize(&bad));
}

static void get_nodes(void)
{
	for (int id = 0; id < 5; id++) {
		SHOW(saClmClusterNodeGet(id, 1, &node));
		print_node(&node);
		SHOW(saClmClusterNodeGetAsync(&handle, 100 + id, id, &node));
	}
	SHOW(saClmClusterNodeGet(1, 0, &node));
	SHOW(saClmClusterNodeGet(1, -1, &node));
	SHOW(saClmClusterNodeGet(1, 1, NULL));
	SHOW(saClmClusterNodeGetAsync(&handle, 1, 1, NULL));
}

static void track(int flags, int room)
{
	printf("flags %d, room for %d\n", flags, room);
	SHOW(saClmClusterTrackStart(&handle, flags, buffer, room));
	MEMBERS(3, 1, 0, 3, 1, 2, 2, 3);
	awaited = 3;
	DRAIN(saClmDispatch(&handle, SA_DISPATCH_ONE));
	awaited = 0;
	NOTICE(IN_FLUX);
	DRAIN(saClmDispatch(&handle, SA_DISPATCH_ALL));
	MEMBERS(4, 1, 0, 3, 1, 2, 2, 3);
	DRAIN(saClmDispatch(&handle, SA_DISPATCH_BLOCKING));
	SHOW(saClmClusterTrackStop(&handle));
	MEMBERS(5, 0, 1, 2, 3, 5);
	DRAIN(saClmDispatch(&handle, SA_DISPATCH_ALL));
}

static void only_systole(void)
{
	assert(saClmFinalize(&handle) == SA_ERR_BAD_HANDLE && saClmFinalize(NULL) == SA_ERR_BAD_HANDLE);
	assert(saClmInitialize(NULL, NULL, NULL) == SA_ERR_INVALID_PARAM);
	initialize(&(SaClmCallbacksT){ NULL, count_view });
	assert(saClmClusterNodeGetAsync(&handle, 1, 1, &node) == SA_ERR_INIT);
	assert(saClmClusterTrackStart(&handle, SA_TRACK_CHANGES, NULL, 4) == SA_ERR_INVALID_PARAM);
	assert(saClmClusterTrackStart(&handle, SA_TRACK_CHANGES, buffer, 4) == SA_OK);
	MEMBERS(3, 0, 1, 3);
	MEMBERS(4, 0, 0, 4, 1, 2);
	NOTICE(IN_FLUX);
	for (int round = 0; round < 2; round++)
		assert(saClmDispatch(&handle, SA_DISPATCH_ALL) == SA_OK && calls == 2);
	close(connection);
	assert(saClmDispatch(&handle, SA_DISPATCH_ALL) == SA_ERR_LIBRARY);
}

int main(int argc, char **argv)
{
	SaClmCallbacksT callbacks = { print_reply, print_view };

	SHOW(saClmInitialize(&handle, &callbacks, NULL));
	start_daemon();
	SHOW(saClmInitialize(&handle, &callbacks, NULL));
	accept_client();
	initialize(&callbacks);
	use_bad_handle();
	SHOW(saClmSelectionObjectGet(&handle, &fd));
	SHOW(is_open(fd));
	get_nodes();
	for (int flags = 0; flags < 8; flags++) {
		track(flags, 1);
		track(flags, 4);
	}
	get_nodes();
	NOTICE(EVICTED);
	DRAIN(saClmDispatch(&handle, SA_DISPATCH_ALL));
	SHOW(saClmClusterTrackStart(&handle, SA_TRACK_CURRENT, buffer, 4));
	SHOW(saClmClusterNodeGetAsync(&handle, 1, 1, &node));
	SHOW(saClmFinalize(&handle));
	SHOW(is_open(fd));
	if (argc > 1)
		only_systole();
	return 0;
}
