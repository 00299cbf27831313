/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/lck by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_LCK_H
#define SYSTOLE_SA_LCK_H

#include "saAis.h"

/**
 * Refuses the request instead of letting it wait.
 */
#define SA_LCK_LOCK_NO_QUEUE 1

/**
 * Keeps the lock after the end of its holder, until saLckLockPurge().
 */
#define SA_LCK_LOCK_ORPHAN 2

/**
 * Creates the resource unless it exists.
 */
#define SA_LCK_RESOURCE_CREATE 1

#define SA_LCK_OPT_ORPHAN_LOCKS 1

#define SA_LCK_OPT_DEADLOCK_DETECTION 2

/**
 * Whether a lock was granted, or why not.
 */
typedef enum {
    SA_LCK_LOCK_GRANTED = 1,
    SA_LCK_LOCK_DEADLOCK = 2,
    SA_LCK_LOCK_NOT_QUEUED = 3,
    SA_LCK_LOCK_ORPHANED = 4,
    SA_LCK_LOCK_NO_MORE = 5,
    SA_LCK_LOCK_DUPLICATE_EX = 6,
} SaLckLockStatusT;

/**
 * The mode of a lock: shared (protected read) or exclusive.
 */
typedef enum {
    SA_LCK_PR_LOCK_MODE = 1,
    SA_LCK_EX_LOCK_MODE = 2,
} SaLckLockModeT;

/**
 * A limit of the lock service.
 */
typedef enum {
    SA_LCK_MAX_NUM_LOCKS_ID = 1,
} SaLckLimitIdT;

/**
 * A handle from saLckInitialize().
 */
typedef SaUint64T SaLckHandleT;

/**
 * An open resource.
 */
typedef SaUint64T SaLckResourceHandleT;

/**
 * Receives the result of saLckResourceOpenAsync().
 */
typedef void (*SaLckResourceOpenCallbackT)(SaInvocationT invocation,
                                           SaLckResourceHandleT lockResourceHandle,
                                           SaAisErrorT error);

/**
 * Receives the result of saLckResourceLockAsync().
 */
typedef void (*SaLckLockGrantcallbackT)(SaInvocationT invocation,
                                        SaLckLockStatusT lockStatus,
                                        SaAisErrorT error);

/**
 * A number that a waiting request passes to the holders.
 */
typedef SaUint64T SaLckWaiterSignalT;

/**
 * A lock that is held or requested.
 */
typedef SaUint64T SaLckLockIdT;

/**
 * Reports that a request waits for one of the caller's locks.
 */
typedef void (*SaLckLockWaiterCallbackT)(SaLckWaiterSignalT waiterSignal,
                                         SaLckLockIdT lockId,
                                         SaLckLockModeT modeHeld,
                                         SaLckLockModeT modeRequested);

/**
 * Receives the result of saLckResourceUnlockAsync().
 */
typedef void (*SaLckResourceUnlockCallbackT)(SaInvocationT invocation,
                                             SaAisErrorT error);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaLckResourceOpenCallbackT saLckResourceOpenCallback;
    SaLckLockGrantcallbackT saLckLockGrantCallback;
    SaLckLockWaiterCallbackT saLckLockWaiterCallback;
    SaLckResourceUnlockCallbackT saLckResourceUnlockCallback;
} SaLckCallbacksT;

/**
 * Any of SA_LCK_OPT_ORPHAN_LOCKS and SA_LCK_OPT_DEADLOCK_DETECTION.
 */
typedef SaUint32T SaLckOptionsT;

/**
 * Any of SA_LCK_LOCK_NO_QUEUE and SA_LCK_LOCK_ORPHAN.
 */
typedef SaUint32T SaLckLockFlagsT;

/**
 * 0 or SA_LCK_RESOURCE_CREATE.
 */
typedef SaUint32T SaLckResourceOpenFlagsT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saLckInitialize(SaLckHandleT *handle,
                            const SaLckCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saLckSelectionObjectGet(SaLckHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saLckDispatch(SaLckHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and closes its resources.
 */
SaAisErrorT saLckFinalize(SaLckHandleT handle);

/**
 * Returns the optional features. Systole has orphan locks, and detects no deadlocks.
 */
SaAisErrorT saLckOptionCheck(SaLckHandleT handle,
                             SaLckOptionsT *options);

/**
 * Returns the maximum number of held and requested locks in the cluster.
 */
SaAisErrorT saLckLimitGet(SaLckHandleT handle,
                          SaLckLimitIdT limit,
                          SaLimitValueT *value);

/**
 * Waits for a lock. The caller has it only if the call succeeds and `status` is SA_LCK_LOCK_GRANTED.
 *
 * The holders that the request waits for get `signal` in their waiter callback. A node without quorum grants
 * nothing and loses its locks. All calls of their holders, also saLckDispatch(), then return SA_AIS_ERR_LIBRARY; see aisd(8).
 *
 * SA_AIS_ERR_BAD_HANDLE: the resource is closed.
 * SA_AIS_ERR_TIMEOUT: the lock was not granted in time, and the request has ended.
 */
SaAisErrorT saLckResourceLock(SaLckResourceHandleT resource,
                              SaLckLockIdT *lock,
                              SaLckLockModeT mode,
                              SaLckLockFlagsT flags,
                              SaLckWaiterSignalT signal,
                              SaTimeT timeout,
                              SaLckLockStatusT *status);

/**
 * Requests a lock with the result in a callback. See saLckResourceLock(). Unlocking withdraws the request.
 */
SaAisErrorT saLckResourceLockAsync(SaLckResourceHandleT resource,
                                   SaInvocationT invocation,
                                   SaLckLockIdT *lock,
                                   SaLckLockModeT mode,
                                   SaLckLockFlagsT flags,
                                   SaLckWaiterSignalT signal);

/**
 * Releases a lock, or withdraws a request for one.
 *
 * SA_AIS_ERR_NOT_EXIST: the lock is neither held nor requested.
 */
SaAisErrorT saLckResourceUnlock(SaLckLockIdT lock, SaTimeT timeout);

/**
 * Releases a lock with the result in a callback. See saLckResourceUnlock().
 */
SaAisErrorT saLckResourceUnlockAsync(SaInvocationT invocation,
                                     SaLckLockIdT lock);

/**
 * Opens or creates a resource. It exists while it is open or has an orphan lock. A `timeout` of 0 waits.
 *
 * SA_AIS_ERR_NOT_EXIST: no resource has this name.
 */
SaAisErrorT saLckResourceOpen(SaLckHandleT handle,
                              const SaNameT *name,
                              SaLckResourceOpenFlagsT flags,
                              SaTimeT timeout,
                              SaLckResourceHandleT *resource);

/**
 * Opens a resource with the result in a callback. See saLckResourceOpen().
 */
SaAisErrorT saLckResourceOpenAsync(SaLckHandleT handle,
                                   SaInvocationT invocation,
                                   const SaNameT *name,
                                   SaLckResourceOpenFlagsT flags);

/**
 * Closes a resource. Its requests end without callbacks, and its locks are released unless they have SA_LCK_LOCK_ORPHAN.
 */
SaAisErrorT saLckResourceClose(SaLckResourceHandleT resource);

/**
 * Releases a resource's orphan locks.
 */
SaAisErrorT saLckLockPurge(SaLckResourceHandleT resource);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_LCK_H */
