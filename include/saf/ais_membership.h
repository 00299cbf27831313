/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libclm: the memberships of ccm(8), with or without quorum, through the interface of AIS A.01.01.
 *
 * Functions return SA_ERR_BAD_HANDLE for an invalid handle, SA_ERR_INVALID_PARAM for a null pointer to a result, and SA_ERR_INIT
 * if their callback is null.
 */
#ifndef _AIS_MEMBERSHIP_H_
#define _AIS_MEMBERSHIP_H_

#include "ais_base.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef SaUint32T SaClmHandleT;

/* A node's position among the sorted names of all nodes, from 0. */
typedef SaUint32T SaClmNodeIdT;

#define SA_CLM_MAX_ADDRESS_LENGTH 64

typedef struct {
	SaUint8T length;
	char value[SA_CLM_MAX_ADDRESS_LENGTH];
} SaClmNodeAddressT;

typedef struct {
	SaClmNodeIdT nodeId;
	SaClmNodeAddressT nodeAddress; /* always empty */
	SaNameT nodeName;              /* cut off after 31 bytes */
	SaNameT clusterName;           /* always empty */
	SaBoolT member;
	SaTimeT bootTimestamp;         /* always 0 */
} SaClmClusterNodeT;

typedef enum { SA_CLM_NODE_NO_CHANGE = 1, SA_CLM_NODE_JOINED, SA_CLM_NODE_LEFT } SaClmClusterChangesT;

typedef struct {
	SaClmClusterNodeT clusterNode;
	SaClmClusterChangesT clusterChanges;
} SaClmClusterNotificationT;

/* Gets a membership. If error is SA_ERR_NO_SPACE, the buffer is too small and has not been filled. */
typedef void (*SaClmClusterTrackCallbackT)(SaClmClusterNotificationT *notificationBuffer, SaUint32T numberOfItems,
	SaUint32T numberOfMembers, SaUint64T viewNumber, SaErrorT error);

/* Gets the result of saClmClusterNodeGetAsync(). */
typedef void (*SaClmClusterNodeGetCallbackT)(SaInvocationT invocation, SaClmClusterNodeT *clusterNode, SaErrorT error);

typedef struct {
	SaClmClusterNodeGetCallbackT saClmClusterNodeGetCallback;
	SaClmClusterTrackCallbackT saClmClusterTrackCallback;
} SaClmCallbacksT;

/*
 * Connects to the daemon and reads its membership. Returns SA_ERR_LIBRARY if it cannot be reached, and SA_ERR_TIMEOUT if it has
 * no membership within two seconds. Ignores version.
 */
SaErrorT saClmInitialize(SaClmHandleT *clmHandle, const SaClmCallbacksT *clmCallbacks, const SaVersionT *version);

/* Returns a descriptor that is readable when saClmDispatch() has something to do. */
SaErrorT saClmSelectionObjectGet(const SaClmHandleT *clmHandle, SaSelectionObjectT *selectionObject);

/* Reads all changes that have arrived, whatever the flags are. Never waits. Returns SA_ERR_LIBRARY if the daemon has ended. */
SaErrorT saClmDispatch(const SaClmHandleT *clmHandle, SaDispatchFlagsT dispatchFlags);

/* Ends a handle and closes its descriptor. A callback may call this. */
SaErrorT saClmFinalize(SaClmHandleT *clmHandle);

/*
 * Starts or replaces the tracking. With SA_TRACK_CURRENT, calls the callback before it returns. The buffer must stay valid until
 * the tracking ends. The thread that dispatches writes to it, so only one thread may dispatch at a time.
 */
SaErrorT saClmClusterTrackStart(const SaClmHandleT *clmHandle, SaUint8T trackFlags,
	SaClmClusterNotificationT *notificationBuffer, SaUint32T numberOfItems);

/* Ends the tracking. */
SaErrorT saClmClusterTrackStop(const SaClmHandleT *clmHandle);

/*
 * Describes a member of the membership that this process has read last, or a node that left with it. Returns
 * SA_ERR_INVALID_PARAM for other nodes. Never waits: returns SA_ERR_TIMEOUT if there is no membership, or if timeout is 0.
 */
SaErrorT saClmClusterNodeGet(SaClmNodeIdT nodeId, SaTimeT timeout, SaClmClusterNodeT *clusterNode);

/* Like saClmClusterNodeGet(), for this handle's membership. On success, calls the callback before it returns. */
SaErrorT saClmClusterNodeGetAsync(const SaClmHandleT *clmHandle, SaInvocationT invocation, SaClmNodeIdT nodeId,
	SaClmClusterNodeT *clusterNode);

#ifdef __cplusplus
}
#endif

#endif
