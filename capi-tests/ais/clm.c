/* libSaClm on a cluster of the node n1 alone. */
#include "ais.h"

#include <saClm.h>

static SaClmHandleT handle;
static int reports;

static void check_node(const SaClmClusterNodeT *node)
{
	EQUAL(node->nodeId, 1);
	CHECK(is_name(&node->nodeName, "n1"));
	EQUAL(node->nodeAddress.family, SA_CLM_AF_INET);
	CHECK(is_text(node->nodeAddress.value, node->nodeAddress.length, "10.77.0.1"));
	EQUAL(node->member, SA_TRUE);
	CHECK(node->bootTimestamp > 0 && node->bootTimestamp < time_of_day());
}

static void check_view(const SaClmClusterNotificationBufferT *view)
{
	EQUAL(view->numberOfItems, 1);
	EQUAL(view->notification->clusterChange, SA_CLM_NODE_NO_CHANGE);
	CHECK(view->viewNumber >= view->notification->clusterNode.initialViewNumber);
	check_node(&view->notification->clusterNode);
}

static void on_node(SaInvocationT invocation, const SaClmClusterNodeT *node, SaAisErrorT error)
{
	if (error == SA_AIS_OK)
		check_node(node);
	on_result(invocation, error);
}

static void on_view(const SaClmClusterNotificationBufferT *view, SaUint32T members, SaAisErrorT error)
{
	OK(error);
	EQUAL(members, 1);
	check_view(view);
	if (++reports == 2)
		OK(saClmFinalize(handle));
}

static void members_have_their_names_and_other_nodes_do_not_exist(void)
{
	SaClmClusterNodeT node;

	OK(saClmClusterNodeGet(handle, SA_CLM_LOCAL_NODE_ID, LONG, &node));
	check_node(&node);
	FAILS(NOT_EXIST, saClmClusterNodeGet(handle, 2, LONG, &node));
	FAILS(TIMEOUT, saClmClusterNodeGet(handle, 1, 0, &node));
	FAILS(INVALID_PARAM, saClmClusterNodeGet(handle, 1, LONG, NULL));
	OK(saClmClusterNodeGetAsync(handle, 7, 1));
	COMPLETES(saClmDispatch, handle, 7, SA_AIS_OK);
	OK(saClmClusterNodeGetAsync(handle, 8, 2));
	COMPLETES(saClmDispatch, handle, 8, SA_AIS_ERR_NOT_EXIST);
}

static void the_view_comes_in_a_buffer_or_a_callback(void)
{
	SaClmClusterNotificationT room[3];
	SaClmClusterNotificationBufferT allocated = { 0 }, given = { 0, 3, room }, empty = { 0, 0, room };
	SaSelectionObjectT fd;

	OK(saClmClusterTrack(handle, SA_TRACK_CURRENT, &allocated));
	check_view(&allocated);
	free(allocated.notification);
	OK(saClmClusterTrack(handle, SA_TRACK_CURRENT, &given));
	check_view(&given);
	FAILS(INVALID_PARAM, saClmClusterTrack(handle, SA_TRACK_CURRENT, &empty));
	FAILS(BAD_FLAGS, saClmClusterTrack(handle, SA_TRACK_CHANGES | SA_TRACK_CHANGES_ONLY, NULL));
	FAILS(BAD_FLAGS, saClmClusterTrack(handle, 8, NULL));

	OK(saClmSelectionObjectGet(handle, &fd));
	OK(saClmClusterTrack(handle, SA_TRACK_CURRENT | SA_TRACK_CHANGES, NULL));
	CHECK(t_readable(fd, 60000));
	OK(saClmDispatch(handle, SA_DISPATCH_ONE));
	EQUAL(reports, 1);
	CHECK(!t_readable(fd, 0));
	OK(saClmClusterTrackStop(handle));
	FAILS(NOT_EXIST, saClmClusterTrackStop(handle));
}

static void a_callback_that_finalizes_ends_the_dispatch(void)
{
	OK(saClmClusterTrack(handle, SA_TRACK_CURRENT, NULL));
	OK(saClmClusterTrack(handle, SA_TRACK_CURRENT, NULL));
	OK(saClmDispatch(handle, SA_DISPATCH_BLOCKING));
	EQUAL(reports, 2);
}

int main(void)
{
	SaVersionT version = { 'B', 1, 1 };

	OK(saClmInitialize(&handle, NULL, &version));
	FAILS(INIT, saClmClusterTrack(handle, SA_TRACK_CHANGES, NULL));
	FAILS(INIT, saClmClusterNodeGetAsync(handle, 1, 1));
	OK(saClmFinalize(handle));

	OK(saClmInitialize(&handle, &(SaClmCallbacksT){ on_node, on_view }, &version));
	members_have_their_names_and_other_nodes_do_not_exist();
	the_view_comes_in_a_buffer_or_a_callback();
	a_callback_that_finalizes_ends_the_dispatch();
	return T_END();
}
