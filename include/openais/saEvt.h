/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/evt by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_EVT_H
#define SYSTOLE_SA_EVT_H

#include "saAis.h"

/* The pattern of the event with the id SA_EVT_EVENTID_LOST. */
#define SA_EVT_LOST_EVENT "SA_EVT_LOST_EVENT_PATTERN"

/**
 * Allows publishing.
 */
#define SA_EVT_CHANNEL_PUBLISHER 1

/**
 * Allows subscribing.
 */
#define SA_EVT_CHANNEL_SUBSCRIBER 2

/**
 * Creates the channel unless it exists.
 */
#define SA_EVT_CHANNEL_CREATE 4

#define SA_EVT_HIGHEST_PRIORITY 0

#define SA_EVT_LOWEST_PRIORITY 3

/**
 * The id of an event that was not delivered.
 */
#define SA_EVT_EVENTID_NONE 0

/**
 * The id of the event that tells a slow subscriber that it has lost events.
 */
#define SA_EVT_EVENTID_LOST 1

/**
 * Maximum size of an event's data in bytes.
 */
#define SA_EVT_DATA_MAX_LEN (64 * 1024)

/**
 * The part of a pattern that must equal a filter.
 */
typedef enum {
    SA_EVT_PREFIX_FILTER = 1,
    SA_EVT_SUFFIX_FILTER = 2,
    SA_EVT_EXACT_FILTER = 3,
    SA_EVT_PASS_ALL_FILTER = 4,
} SaEvtEventFilterTypeT;

/**
 * A handle from saEvtInitialize().
 */
typedef SaUint64T SaEvtHandleT;

/**
 * An open channel.
 */
typedef SaUint64T SaEvtChannelHandleT;

/**
 * Receives the result of saEvtChannelOpenAsync().
 */
typedef void (*SaEvtChannelOpenCallbackT)(SaInvocationT invocation,
                                          SaEvtChannelHandleT channelHandle,
                                          SaAisErrorT error);

/**
 * The caller's number for a subscription of one channel handle.
 */
typedef SaUint32T SaEvtSubscriptionIdT;

/**
 * An allocated or delivered event.
 */
typedef SaUint64T SaEvtEventHandleT;

/**
 * Receives an event, which stays until saEvtEventFree() or saEvtChannelClose().
 */
typedef void (*SaEvtEventDeliverCallbackT)(SaEvtSubscriptionIdT subscriptionId,
                                           SaEvtEventHandleT eventHandle,
                                           SaSizeT eventDataSize);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaEvtChannelOpenCallbackT saEvtChannelOpenCallback;
    SaEvtEventDeliverCallbackT saEvtEventDeliverCallback;
} SaEvtCallbacksT;

/**
 * Any of SA_EVT_CHANNEL_PUBLISHER, SA_EVT_CHANNEL_SUBSCRIBER and SA_EVT_CHANNEL_CREATE.
 */
typedef SaUint8T SaEvtChannelOpenFlagsT;

/**
 * A pattern of `patternSize` bytes. `allocatedSize` is the room for a result.
 */
typedef struct {
    SaSizeT allocatedSize;
    SaSizeT patternSize;
    SaUint8T *pattern;
} SaEvtEventPatternT;

/**
 * A condition for one pattern.
 */
typedef struct {
    SaEvtEventFilterTypeT filterType;
    SaEvtEventPatternT filter;
} SaEvtEventFilterT;

/**
 * A list of filters. Each applies to the pattern at its position.
 */
typedef struct {
    SaSizeT filtersNumber;
    SaEvtEventFilterT *filters;
} SaEvtEventFilterArrayT;

/**
 * The id of a published event, unique in the cluster.
 */
typedef SaUint64T SaEvtEventIdT;

/**
 * A list of `patternsNumber` patterns. `allocatedNumber` is the room for a result.
 */
typedef struct {
    SaSizeT allocatedNumber;
    SaSizeT patternsNumber;
    SaEvtEventPatternT *patterns;
} SaEvtEventPatternArrayT;

/**
 * A priority from SA_EVT_HIGHEST_PRIORITY to SA_EVT_LOWEST_PRIORITY.
 */
typedef SaUint8T SaEvtEventPriorityT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saEvtInitialize(SaEvtHandleT *handle,
                            const SaEvtCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saEvtSelectionObjectGet(SaEvtHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saEvtDispatch(SaEvtHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and closes its channels.
 */
SaAisErrorT saEvtFinalize(SaEvtHandleT handle);

/**
 * Opens or creates a channel. A `timeout` of 0 waits.
 *
 * SA_AIS_ERR_NOT_EXIST: no channel has this name.
 */
SaAisErrorT saEvtChannelOpen(SaEvtHandleT handle,
                             const SaNameT *name,
                             SaEvtChannelOpenFlagsT flags,
                             SaTimeT timeout,
                             SaEvtChannelHandleT *channel);

/**
 * Opens a channel with the result in a callback. See saEvtChannelOpen().
 */
SaAisErrorT saEvtChannelOpenAsync(SaEvtHandleT handle,
                                  SaInvocationT invocation,
                                  const SaNameT *name,
                                  SaEvtChannelOpenFlagsT flags);

/**
 * Closes a channel, ends its subscriptions and frees its events.
 */
SaAisErrorT saEvtChannelClose(SaEvtChannelHandleT channel);

/**
 * Frees a channel's name. Open handles go on working, and the channel ends with the last of them.
 */
SaAisErrorT saEvtChannelUnlink(SaEvtHandleT handle,
                               const SaNameT *name);

/**
 * Subscribes to the retained and future events that match all filters.
 *
 * A channel handle gets an event once, however many of its subscriptions match. A program that falls behind loses
 * events, lowest priority first. It then gets one with the id SA_EVT_EVENTID_LOST and the pattern
 * SA_EVT_LOST_EVENT.
 *
 * SA_AIS_ERR_ACCESS: the channel is not open for subscribing.
 * SA_AIS_ERR_EXIST: `subscription` is in use.
 */
SaAisErrorT saEvtEventSubscribe(SaEvtChannelHandleT channel,
                                const SaEvtEventFilterArrayT *filters,
                                SaEvtSubscriptionIdT subscription);

/**
 * Ends a subscription.
 */
SaAisErrorT saEvtEventUnsubscribe(SaEvtChannelHandleT channel,
                                  SaEvtSubscriptionIdT subscription);

/**
 * Removes a retained event, so that later subscribers do not get it.
 *
 * SA_AIS_ERR_NOT_EXIST: the channel retains no such event.
 */
SaAisErrorT saEvtEventRetentionTimeClear(SaEvtChannelHandleT channel,
                                         SaEvtEventIdT id);

/**
 * Creates an event that can be published any number of times. It has the lowest priority and no patterns.
 */
SaAisErrorT saEvtEventAllocate(SaEvtChannelHandleT channel,
                               SaEvtEventHandleT *event);

/**
 * Frees an allocated or delivered event.
 */
SaAisErrorT saEvtEventFree(SaEvtEventHandleT event);

/**
 * Sets the attributes of an allocated event. Null for `patterns` or `publisher` keeps the old value.
 *
 * SA_AIS_ERR_ACCESS: the event is a delivered one.
 */
SaAisErrorT saEvtEventAttributesSet(SaEvtEventHandleT event,
                                    const SaEvtEventPatternArrayT *patterns,
                                    SaEvtEventPriorityT priority,
                                    SaTimeT retention,
                                    const SaNameT *publisher);

/**
 * Returns an event's attributes. Each pointer may be null.
 *
 * If the array in `patterns` is null, the library allocates it and each pattern; release them with free().
 *
 * SA_AIS_ERR_NO_SPACE: the array or a pattern is too short. The needed sizes are stored.
 */
SaAisErrorT saEvtEventAttributesGet(SaEvtEventHandleT event,
                                    SaEvtEventPatternArrayT *patterns,
                                    SaEvtEventPriorityT *priority,
                                    SaTimeT *retention,
                                    SaNameT *publisher,
                                    SaTimeT *published,
                                    SaEvtEventIdT *id);

/**
 * Copies the data of a delivered event. `size` is the room in `data`, and is set to the data's size.
 *
 * SA_AIS_ERR_BAD_HANDLE: the event is not a delivered one.
 * SA_AIS_ERR_NO_SPACE: `data` is null or too short.
 */
SaAisErrorT saEvtEventDataGet(SaEvtEventHandleT event,
                              void *data,
                              SaSizeT *size);

/**
 * Publishes an event's attributes with data, which may be null. It does not wait for subscribers.
 *
 * SA_AIS_ERR_ACCESS: the channel is not open for publishing.
 * SA_AIS_ERR_TOO_BIG: `size` is more than SA_EVT_DATA_MAX_LEN, or the patterns exceed their limits.
 */
SaAisErrorT saEvtEventPublish(SaEvtEventHandleT event,
                              const void *data,
                              SaSizeT size,
                              SaEvtEventIdT *id);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_EVT_H */
