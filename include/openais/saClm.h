/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/clm by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_CLM_H
#define SYSTOLE_SA_CLM_H

#include "saAis.h"

/**
 * Stands for the id of the caller's node.
 */
#define SA_CLM_LOCAL_NODE_ID 4294967295u

/**
 * Maximum length of an address in bytes.
 */
#define SA_CLM_MAX_ADDRESS_LENGTH 64

/**
 * The IP version of an address.
 */
typedef enum {
    SA_CLM_AF_INET = 1,
    SA_CLM_AF_INET6 = 2,
} SaClmNodeAddressFamilyT;

/**
 * What happened to a node since the previous view.
 */
typedef enum {
    SA_CLM_NODE_NO_CHANGE = 1,
    SA_CLM_NODE_JOINED = 2,
    SA_CLM_NODE_LEFT = 3,
    SA_CLM_NODE_RECONFIGURED = 4,
} SaClmClusterChangesT;

/**
 * A handle from saClmInitialize().
 */
typedef SaUint64T SaClmHandleT;

/**
 * A node id of corosync.
 */
typedef SaUint32T SaClmNodeIdT;

/**
 * A node's address as text of `length` bytes.
 */
typedef struct {
    SaClmNodeAddressFamilyT family;
    SaUint16T length;
    SaUint8T value[SA_CLM_MAX_ADDRESS_LENGTH];
} SaClmNodeAddressT;

/**
 * A node. `initialViewNumber` is the first view in which the local aisd saw it. `bootTimestamp` is SA_TIME_UNKNOWN
 * until the node runs aisd.
 */
typedef struct {
    SaClmNodeIdT nodeId;
    SaClmNodeAddressT nodeAddress;
    SaNameT nodeName;
    SaBoolT member;
    SaTimeT bootTimestamp;
    SaUint64T initialViewNumber;
} SaClmClusterNodeT;

/**
 * Receives the result of saClmClusterNodeGetAsync().
 */
typedef void (*SaClmClusterNodeGetCallbackT)(SaInvocationT invocation,
                                             const SaClmClusterNodeT *clusterNode,
                                             SaAisErrorT error);

/**
 * A node and its change.
 */
typedef struct {
    SaClmClusterNodeT clusterNode;
    SaClmClusterChangesT clusterChange;
} SaClmClusterNotificationT;

/**
 * A list of nodes. `viewNumber` grows with each membership change.
 */
typedef struct {
    SaUint64T viewNumber;
    SaUint32T numberOfItems;
    SaClmClusterNotificationT *notification;
} SaClmClusterNotificationBufferT;

/**
 * Receives the reports of saClmClusterTrack().
 */
typedef void (*SaClmClusterTrackCallbackT)(const SaClmClusterNotificationBufferT *notificationBuffer,
                                           SaUint32T numberOfMembers,
                                           SaAisErrorT error);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaClmClusterNodeGetCallbackT saClmClusterNodeGetCallback;
    SaClmClusterTrackCallbackT saClmClusterTrackCallback;
} SaClmCallbacksT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saClmInitialize(SaClmHandleT *handle,
                            const SaClmCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saClmSelectionObjectGet(SaClmHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saClmDispatch(SaClmHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and its tracking.
 */
SaAisErrorT saClmFinalize(SaClmHandleT handle);

/**
 * Reports the cluster's members, now or after each change.
 *
 * `flags` is SA_TRACK_CURRENT, one of SA_TRACK_CHANGES and SA_TRACK_CHANGES_ONLY, or both. The current members are
 * stored in `buffer`, or go to the callback if that is null. If its `notification` is null, the library allocates
 * the array; release it with free().
 *
 * SA_AIS_ERR_NO_SPACE: the array is too short. `numberOfItems` is set to the needed length.
 */
SaAisErrorT saClmClusterTrack(SaClmHandleT handle,
                              SaUint8T flags,
                              SaClmClusterNotificationBufferT *buffer);

/**
 * Ends the reports of saClmClusterTrack().
 *
 * SA_AIS_ERR_NOT_EXIST: the handle tracks no changes.
 */
SaAisErrorT saClmClusterTrackStop(SaClmHandleT handle);

/**
 * Describes a member. `id` may be SA_CLM_LOCAL_NODE_ID.
 *
 * SA_AIS_ERR_NOT_EXIST: no member has this id.
 * SA_AIS_ERR_TIMEOUT: `timeout` is 0 or has passed.
 */
SaAisErrorT saClmClusterNodeGet(SaClmHandleT handle,
                                SaClmNodeIdT id,
                                SaTimeT timeout,
                                SaClmClusterNodeT *node);

/**
 * Describes a member in a callback. See saClmClusterNodeGet(). After an error, the node has only its id.
 */
SaAisErrorT saClmClusterNodeGetAsync(SaClmHandleT handle,
                                     SaInvocationT invocation,
                                     SaClmNodeIdT id);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_CLM_H */
