/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/tmr by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_TMR_H
#define SYSTOLE_SA_TMR_H

#include "saAis.h"

/**
 * Whether a time counts from 1970 or from the call.
 */
typedef enum {
    SA_TIME_ABSOLUTE = 1,
    SA_TIME_DURATION = 2,
} SaTmrTimeTypeT;

/**
 * A handle from saTmrInitialize().
 */
typedef SaUint64T SaTmrHandleT;

/**
 * A timer of one handle.
 */
typedef SaUint64T SaTmrTimerIdT;

/**
 * Reports an expiration. The count includes all since the start, also skipped and missed ones.
 */
typedef void (*SaTmrTimerExpiredCallbackT)(SaTmrTimerIdT timerId,
                                           const void *timerData,
                                           SaUint64T expirationCount);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaTmrTimerExpiredCallbackT saTmrTimerExpiredCallback;
} SaTmrCallbacksT;

/**
 * A timer's first expiration, and its period. With a period of 0, it expires once.
 */
typedef struct {
    SaTmrTimeTypeT type;
    SaTimeT initialExpirationTime;
    SaTimeT timerPeriodDuration;
} SaTmrTimerAttributesT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saTmrInitialize(SaTmrHandleT *handle,
                            const SaTmrCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saTmrSelectionObjectGet(SaTmrHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saTmrDispatch(SaTmrHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and its timers.
 */
SaAisErrorT saTmrFinalize(SaTmrHandleT handle);

/**
 * Starts a timer. Its callback gets `data`. `now` is set to the time of the call.
 *
 * Setting the system's clock does not move a running timer. A timer without a period ends with its callback.
 *
 * SA_AIS_ERR_INIT: the handle has no callback.
 * SA_AIS_ERR_INVALID_PARAM: a time is negative.
 */
SaAisErrorT saTmrTimerStart(SaTmrHandleT handle,
                            const SaTmrTimerAttributesT *attributes,
                            const void *data,
                            SaTmrTimerIdT *timer,
                            SaTimeT *now);

/**
 * Gives a timer new attributes. `now` is set to the time of the call.
 *
 * SA_AIS_ERR_INVALID_PARAM: the time has passed, or the timer would gain or lose its period.
 * SA_AIS_ERR_NOT_EXIST: the timer has ended.
 */
SaAisErrorT saTmrTimerReschedule(SaTmrHandleT handle,
                                 SaTmrTimerIdT timer,
                                 const SaTmrTimerAttributesT *attributes,
                                 SaTimeT *now);

/**
 * Ends a timer and returns its data. A pending callback is dropped.
 *
 * SA_AIS_ERR_NOT_EXIST: the timer has ended.
 */
SaAisErrorT saTmrTimerCancel(SaTmrHandleT handle,
                             SaTmrTimerIdT timer,
                             void **data);

/**
 * Leaves out the next expiration of a periodic timer.
 *
 * SA_AIS_ERR_NOT_EXIST: the timer has ended or has no period.
 */
SaAisErrorT saTmrPeriodicTimerSkip(SaTmrHandleT handle, SaTmrTimerIdT timer);

/**
 * Returns the time until a timer's next callback is due.
 */
SaAisErrorT saTmrTimerRemainingTimeGet(SaTmrHandleT handle,
                                       SaTmrTimerIdT timer,
                                       SaTimeT *remaining);

/**
 * Returns a timer's attributes as they were set.
 */
SaAisErrorT saTmrTimerAttributesGet(SaTmrHandleT handle,
                                    SaTmrTimerIdT timer,
                                    SaTmrTimerAttributesT *attributes);

/**
 * Returns the time since 1970.
 */
SaAisErrorT saTmrTimeGet(SaTmrHandleT handle, SaTimeT *now);

/**
 * Returns the resolution of timers.
 */
SaAisErrorT saTmrClockTickGet(SaTmrHandleT handle, SaTimeT *tick);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_TMR_H */
