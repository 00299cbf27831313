/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/msg by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_MSG_H
#define SYSTOLE_SA_MSG_H

#include "saAis.h"

/**
 * Asks for a callback with the result of sending.
 */
#define SA_MSG_MESSAGE_DELIVERED_ACK 1

/**
 * Keeps a closed queue until it is unlinked.
 */
#define SA_MSG_QUEUE_PERSISTENT 1

#define SA_MSG_MESSAGE_HIGHEST_PRIORITY 0

#define SA_MSG_MESSAGE_LOWEST_PRIORITY 3

/**
 * Creates the queue unless it exists.
 */
#define SA_MSG_QUEUE_CREATE 1

/**
 * Asks for a callback for each message.
 */
#define SA_MSG_QUEUE_RECEIVE_CALLBACK 2

/**
 * Discards the messages in the queue.
 */
#define SA_MSG_QUEUE_EMPTY 4

/**
 * What happened to a member of a group.
 */
typedef enum {
    SA_MSG_QUEUE_GROUP_NO_CHANGE = 1,
    SA_MSG_QUEUE_GROUP_ADDED = 2,
    SA_MSG_QUEUE_GROUP_REMOVED = 3,
    SA_MSG_QUEUE_GROUP_STATE_CHANGED = 4,
} SaMsgQueueGroupChangesT;

/**
 * Which of a group's queues get a message.
 */
typedef enum {
    SA_MSG_QUEUE_GROUP_ROUND_ROBIN = 1,
    SA_MSG_QUEUE_GROUP_LOCAL_ROUND_ROBIN = 2,
    SA_MSG_QUEUE_GROUP_LOCAL_BEST_QUEUE = 3,
    SA_MSG_QUEUE_GROUP_BROADCAST = 4,
} SaMsgQueueGroupPolicyT;

/**
 * A limit of the message service.
 */
typedef enum {
    SA_MSG_MAX_PRIORITY_AREA_SIZE_ID = 1,
    SA_MSG_MAX_QUEUE_SIZE_ID = 2,
    SA_MSG_MAX_NUM_QUEUES_ID = 3,
    SA_MSG_MAX_NUM_QUEUE_GROUPS_ID = 4,
    SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID = 5,
    SA_MSG_MAX_MESSAGE_SIZE_ID = 6,
    SA_MSG_MAX_REPLY_SIZE_ID = 7,
} SaMsgLimitIdT;

/**
 * A state in notifications. No function uses it.
 */
typedef enum {
    SA_MSG_QUEUE_CAPACITY_REACHED = 1,
    SA_MSG_QUEUE_CAPACITY_AVAILABLE = 2,
    SA_MSG_QUEUE_GROUP_CAPACITY_REACHED = 3,
    SA_MSG_QUEUE_GROUP_CAPACITY_AVAILABLE = 4,
} SaMsgMessageCapacityStatusT;

/**
 * A kind of state in notifications. No function uses it.
 */
typedef enum {
    SA_MSG_DEST_CAPACITY_STATUS = 1,
} SaMsgStateT;

/**
 * A handle from saMsgInitialize().
 */
typedef SaUint64T SaMsgHandleT;

/**
 * An open queue.
 */
typedef SaUint64T SaMsgQueueHandleT;

/**
 * Receives the result of saMsgQueueOpenAsync().
 */
typedef void (*SaMsgQueueOpenCallbackT)(SaInvocationT invocation,
                                        SaMsgQueueHandleT queueHandle,
                                        SaAisErrorT error);

/**
 * A member of a group.
 */
typedef struct {
    SaNameT queueName;
} SaMsgQueueGroupMemberT;

/**
 * A member and its change.
 */
typedef struct {
    SaMsgQueueGroupMemberT member;
    SaMsgQueueGroupChangesT change;
} SaMsgQueueGroupNotificationT;

/**
 * A list of a group's members.
 */
typedef struct {
    SaUint32T numberOfItems;
    SaMsgQueueGroupNotificationT *notification;
    SaMsgQueueGroupPolicyT queueGroupPolicy;
} SaMsgQueueGroupNotificationBufferT;

/**
 * Receives the reports of saMsgQueueGroupTrack().
 */
typedef void (*SaMsgQueueGroupTrackCallbackT)(const SaNameT *queueGroupName,
                                              const SaMsgQueueGroupNotificationBufferT *notificationBuffer,
                                              SaUint32T numberOfMembers,
                                              SaAisErrorT error);

/**
 * Receives the result of saMsgMessageSendAsync() or saMsgMessageReplyAsync().
 */
typedef void (*SaMsgMessageDeliveredCallbackT)(SaInvocationT invocation,
                                               SaAisErrorT error);

/**
 * Reports that a message waits for saMsgMessageGet().
 */
typedef void (*SaMsgMessageReceivedCallbackT)(SaMsgQueueHandleT queueHandle);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaMsgQueueOpenCallbackT saMsgQueueOpenCallback;
    SaMsgQueueGroupTrackCallbackT saMsgQueueGroupTrackCallback;
    SaMsgMessageDeliveredCallbackT saMsgMessageDeliveredCallback;
    SaMsgMessageReceivedCallbackT saMsgMessageReceivedCallback;
} SaMsgCallbacksT;

/**
 * A message of `size` bytes. `type` and `version` are the program's own. `senderName` may be null.
 */
typedef struct {
    SaUint32T type;
    SaUint32T version;
    SaSizeT size;
    SaNameT *senderName;
    void *data;
    SaUint8T priority;
} SaMsgMessageT;

/**
 * 0 or SA_MSG_MESSAGE_DELIVERED_ACK.
 */
typedef SaUint32T SaMsgAckFlagsT;

/**
 * A sender that waits for a reply, or 0.
 */
typedef SaUint64T SaMsgSenderIdT;

/**
 * 0 or SA_MSG_QUEUE_PERSISTENT.
 */
typedef SaUint32T SaMsgQueueCreationFlagsT;

/**
 * A queue's room in bytes for each priority, and how long it stays after it is closed.
 */
typedef struct {
    SaMsgQueueCreationFlagsT creationFlags;
    SaSizeT size[4];
    SaTimeT retentionTime;
} SaMsgQueueCreationAttributesT;

/**
 * Any of SA_MSG_QUEUE_CREATE, SA_MSG_QUEUE_RECEIVE_CALLBACK and SA_MSG_QUEUE_EMPTY.
 */
typedef SaUint32T SaMsgQueueOpenFlagsT;

/**
 * The room of one priority and its use, in bytes.
 */
typedef struct {
    SaSizeT queueSize;
    SaSizeT queueUsed;
    SaUint32T numberOfMessages;
} SaMsgQueueUsageT;

/**
 * The status of a queue.
 */
typedef struct {
    SaMsgQueueCreationFlagsT creationFlags;
    SaTimeT retentionTime;
    SaTimeT closeTime;
    SaMsgQueueUsageT saMsgQueueUsage[4];
} SaMsgQueueStatusT;

/**
 * For each priority, the bytes at which a queue counts as full, and as available again.
 */
typedef struct {
    SaSizeT capacityReached[4];
    SaSizeT capacityAvailable[4];
} SaMsgQueueThresholdsT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saMsgInitialize(SaMsgHandleT *handle,
                            const SaMsgCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saMsgSelectionObjectGet(SaMsgHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saMsgDispatch(SaMsgHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and closes its queues.
 */
SaAisErrorT saMsgFinalize(SaMsgHandleT handle);

/**
 * Returns the bytes that the service keeps beside each message. They do not count against a queue's size.
 */
SaAisErrorT saMsgMetadataSizeGet(SaMsgHandleT handle,
                                 SaUint32T *size);

/**
 * Returns a limit of the message service.
 */
SaAisErrorT saMsgLimitGet(SaMsgHandleT handle,
                          SaMsgLimitIdT limit,
                          SaLimitValueT *value);

/**
 * Creates an empty group of queues. Messages to its name go to its members as `policy` says.
 */
SaAisErrorT saMsgQueueGroupCreate(SaMsgHandleT handle,
                                  const SaNameT *group,
                                  SaMsgQueueGroupPolicyT policy);

/**
 * Adds a queue to a group.
 *
 * SA_AIS_ERR_EXIST: the queue is a member already.
 */
SaAisErrorT saMsgQueueGroupInsert(SaMsgHandleT handle,
                                  const SaNameT *group,
                                  const SaNameT *queue);

/**
 * Removes a queue from a group.
 */
SaAisErrorT saMsgQueueGroupRemove(SaMsgHandleT handle,
                                  const SaNameT *group,
                                  const SaNameT *queue);

/**
 * Deletes a group. Its queues stay, and its trackers get SA_AIS_ERR_NOT_EXIST.
 */
SaAisErrorT saMsgQueueGroupDelete(SaMsgHandleT handle, const SaNameT *group);

/**
 * Reports a group's members, now or after each change.
 *
 * `flags` and `buffer` work as in saClmClusterTrack(). Release an allocated array with
 * saMsgQueueGroupNotificationFree().
 */
SaAisErrorT saMsgQueueGroupTrack(SaMsgHandleT handle,
                                 const SaNameT *group,
                                 SaUint8T flags,
                                 SaMsgQueueGroupNotificationBufferT *buffer);

/**
 * Ends the reports of saMsgQueueGroupTrack().
 */
SaAisErrorT saMsgQueueGroupTrackStop(SaMsgHandleT handle, const SaNameT *group);

/**
 * Releases an array that saMsgQueueGroupTrack() has allocated.
 */
SaAisErrorT saMsgQueueGroupNotificationFree(SaMsgHandleT handle,
                                            SaMsgQueueGroupNotificationT *notification);

/**
 * Puts a message into a queue, or into the queues that a group chooses.
 *
 * SA_AIS_ERR_QUEUE_FULL: the queue has no room for this priority.
 * SA_AIS_ERR_QUEUE_NOT_AVAILABLE: the group has no queue.
 * SA_AIS_ERR_TOO_BIG: the message exceeds the limit of saMsgLimitGet().
 * SA_AIS_ERR_TRY_AGAIN: the node has no quorum.
 */
SaAisErrorT saMsgMessageSend(SaMsgHandleT handle,
                             const SaNameT *destination,
                             const SaMsgMessageT *message,
                             SaTimeT timeout);

/**
 * Sends a message. See saMsgMessageSend().
 *
 * With SA_MSG_MESSAGE_DELIVERED_ACK, the result comes in a callback. Otherwise the call waits for it and returns it.
 */
SaAisErrorT saMsgMessageSendAsync(SaMsgHandleT handle,
                                  SaInvocationT invocation,
                                  const SaNameT *destination,
                                  const SaMsgMessageT *message,
                                  SaMsgAckFlagsT flags);

/**
 * Waits for the oldest message of the highest priority, and takes it from a queue.
 *
 * Set `data`, `size` and `senderName` in `message` first. If `data` is null, the library allocates it; release it
 * with saMsgMessageDataFree(). `sent` may be null. Unless `sender` becomes 0, answer with saMsgMessageReply().
 *
 * SA_AIS_ERR_INTERRUPT: another thread has called saMsgMessageCancel().
 * SA_AIS_ERR_NO_SPACE: the buffer is too short. `size` is set to that of the message, which stays in the queue.
 * SA_AIS_ERR_TIMEOUT: no message came in time.
 */
SaAisErrorT saMsgMessageGet(SaMsgQueueHandleT queue,
                            SaMsgMessageT *message,
                            SaTimeT *sent,
                            SaMsgSenderIdT *sender,
                            SaTimeT timeout);

/**
 * Ends the calls of saMsgMessageGet() that wait for a queue.
 *
 * SA_AIS_ERR_NOT_EXIST: no call waits.
 */
SaAisErrorT saMsgMessageCancel(SaMsgQueueHandleT queue);

/**
 * Answers a message of saMsgMessageSendReceive().
 *
 * SA_AIS_ERR_NO_SPACE: the sender's buffer is too short.
 * SA_AIS_ERR_NOT_EXIST: the sender no longer waits.
 */
SaAisErrorT saMsgMessageReply(SaMsgHandleT handle,
                              const SaMsgMessageT *reply,
                              const SaMsgSenderIdT *sender,
                              SaTimeT timeout);

/**
 * Answers a message. See saMsgMessageReply(), and saMsgMessageSendAsync() for the flags.
 */
SaAisErrorT saMsgMessageReplyAsync(SaMsgHandleT handle,
                                   SaInvocationT invocation,
                                   const SaMsgMessageT *reply,
                                   const SaMsgSenderIdT *sender,
                                   SaMsgAckFlagsT flags);

/**
 * Sends a message and waits for its reply. Prepare `reply` and `sent` as for saMsgMessageGet().
 */
SaAisErrorT saMsgMessageSendReceive(SaMsgHandleT handle,
                                    const SaNameT *destination,
                                    const SaMsgMessageT *message,
                                    SaMsgMessageT *reply,
                                    SaTimeT *sent,
                                    SaTimeT timeout);

/**
 * Releases the data that saMsgMessageGet() or saMsgMessageSendReceive() has allocated.
 */
SaAisErrorT saMsgMessageDataFree(SaMsgHandleT handle,
                                 void *data);

/**
 * Opens or creates a queue to receive from. `attributes` is null without SA_MSG_QUEUE_CREATE. A `timeout` of 0
 * waits.
 *
 * SA_AIS_ERR_BUSY: the queue is open already, on any node.
 * SA_AIS_ERR_EXIST: the queue exists with other attributes.
 * SA_AIS_ERR_NOT_EXIST: no queue has this name.
 */
SaAisErrorT saMsgQueueOpen(SaMsgHandleT handle,
                           const SaNameT *name,
                           const SaMsgQueueCreationAttributesT *attributes,
                           SaMsgQueueOpenFlagsT flags,
                           SaTimeT timeout,
                           SaMsgQueueHandleT *queue);

/**
 * Opens a queue with the result in a callback. See saMsgQueueOpen().
 */
SaAisErrorT saMsgQueueOpenAsync(SaMsgHandleT handle,
                                SaInvocationT invocation,
                                const SaNameT *name,
                                const SaMsgQueueCreationAttributesT *attributes,
                                SaMsgQueueOpenFlagsT flags);

/**
 * Closes a queue. It keeps and accepts messages for its retention time, or for ever if it is persistent.
 */
SaAisErrorT saMsgQueueClose(SaMsgQueueHandleT queue);

/**
 * Returns a queue's attributes and use.
 */
SaAisErrorT saMsgQueueStatusGet(SaMsgHandleT handle,
                                const SaNameT *name,
                                SaMsgQueueStatusT *status);

/**
 * Frees a queue's name. An open queue ends when it is closed.
 */
SaAisErrorT saMsgQueueUnlink(SaMsgHandleT handle, const SaNameT *name);

/**
 * Sets how long a queue stays after it is closed.
 *
 * SA_AIS_ERR_BAD_OPERATION: the queue is persistent or unlinked.
 */
SaAisErrorT saMsgQueueRetentionTimeSet(SaMsgQueueHandleT queue,
                                       SaTimeT *retention);

/**
 * Stores a queue's thresholds. Crossing one has no effect, because Systole has no notification service.
 *
 * SA_AIS_ERR_INVALID_PARAM: `capacityAvailable` is above `capacityReached`, or that is above the queue's size.
 */
SaAisErrorT saMsgQueueCapacityThresholdsSet(SaMsgQueueHandleT queue,
                                            const SaMsgQueueThresholdsT *thresholds);

/**
 * Returns a queue's thresholds.
 */
SaAisErrorT saMsgQueueCapacityThresholdsGet(SaMsgQueueHandleT queue,
                                            SaMsgQueueThresholdsT *thresholds);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_MSG_H */
