//! Taking and releasing locks.

use crate::session::{LIBRARY, LOCKS};
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{check_flags, code_of, expect_reply, required, wait_for};
use capi_ffi::{Enum, Out, guard};
use core_ais_messages::Reply;
use core_ais_messages::Request::Lck;
use core_ais_messages::lck::{Mode, Request, Status, Wish};
use core_types::CsError;

/// Checks the arguments of a request for a lock.
fn read_wish(mode: Enum<SaLckLockModeT>, flags: SaLckLockFlagsT, signal: SaLckWaiterSignalT) -> Result<Wish, CsError> {
    let mode = match mode.get()? {
        SaLckLockModeT::SA_LCK_PR_LOCK_MODE => Mode::Shared,
        SaLckLockModeT::SA_LCK_EX_LOCK_MODE => Mode::Exclusive,
    };
    let [no_queue, outlives_holder] = check_flags(flags, [SA_LCK_LOCK_NO_QUEUE, SA_LCK_LOCK_ORPHAN])?;
    Ok(Wish { mode, can_wait: !no_queue, outlives_holder, signal })
}

/// Returns the status of a request for a lock. Its id ends unless the lock was granted.
fn finish_lock(lock: SaLckLockIdT, outcome: Result<Reply, CsError>) -> Result<Enum<SaLckLockStatusT>, CsError> {
    if outcome != Ok(Reply::Lock(Status::Granted)) {
        LOCKS.forget(lock);
    }
    Ok(Enum::new(expect_reply!(Lock, outcome?) as u32))
}

/// Returns a lock's resource, or `NotExist`.
fn resource_of(lock: SaLckLockIdT) -> Result<SaLckResourceHandleT, CsError> {
    LOCKS.parent(lock).map_err(|_| CsError::NotExist)
}

// openais exports the following functions without a version node.

/// Waits for a lock. The caller has it only if the call succeeds and `status` is SA_LCK_LOCK_GRANTED.
///
/// The holders that the request waits for get `signal` in their waiter callback. A node without quorum grants
/// nothing and loses its locks. All calls of their holders, also saLckDispatch(), then return SA_AIS_ERR_LIBRARY; see aisd(8).
///
/// SA_AIS_ERR_BAD_HANDLE: the resource is closed.
/// SA_AIS_ERR_TIMEOUT: the lock was not granted in time, and the request has ended.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceLock(
    resource: SaLckResourceHandleT,
    lock: Out<SaLckLockIdT>,
    mode: Enum<SaLckLockModeT>,
    flags: SaLckLockFlagsT,
    signal: SaLckWaiterSignalT,
    timeout: SaTimeT,
    status: Out<Enum<SaLckLockStatusT>>,
) -> u32 {
    guard(|| {
        let (lock, status) = required(lock.zip(status))?;
        let wish = read_wish(mode, flags, signal)?;
        let session = LIBRARY.owner(resource)?;
        let lock = *lock.write(LOCKS.insert(resource, ()));
        let outcome = session.source.call_in(wait_for(timeout), Lck(Request::Lock { handle: resource, lock, wish }));
        status.write(finish_lock(lock, outcome)?);
        Ok(())
    })
}

/// Requests a lock with the result in a callback. See saLckResourceLock(). Unlocking withdraws the request.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceLockAsync(
    resource: SaLckResourceHandleT,
    invocation: SaInvocationT,
    lock: Out<SaLckLockIdT>,
    mode: Enum<SaLckLockModeT>,
    flags: SaLckLockFlagsT,
    signal: SaLckWaiterSignalT,
) -> u32 {
    guard(|| {
        let wish = read_wish(mode, flags, signal)?;
        let session = LIBRARY.owner(resource)?;
        let callback = session.callbacks.saLckLockGrantCallback.ok_or(CsError::Init)?;
        let lock = *required(lock)?.write(LOCKS.insert(resource, ()));
        let started = LIBRARY.start_on(resource, Lck(Request::Lock { handle: resource, lock, wish }), move |outcome| {
            if outcome != Err(CsError::Interrupt) {
                // a lock that was released before this dispatch must not be reported as granted
                let status = resource_of(lock).and_then(|_| finish_lock(lock, outcome));
                capi_ffi::call(|| callback(invocation, status.unwrap_or(Enum::new(0)), code_of(&status)));
            }
        });
        started.inspect_err(|_| LOCKS.forget(lock))
    })
}

/// Releases a lock, or withdraws a request for one.
///
/// SA_AIS_ERR_NOT_EXIST: the lock is neither held nor requested.
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceUnlock(lock: SaLckLockIdT, timeout: SaTimeT) -> u32 {
    guard(|| {
        let handle = resource_of(lock)?;
        LIBRARY.owner(handle)?.source.call_in(wait_for(timeout), Lck(Request::Unlock { handle, lock }))?;
        LOCKS.forget(lock);
        Ok(())
    })
}

/// Releases a lock with the result in a callback. See saLckResourceUnlock().
#[capi_ffi::symbol_version("OPENAIS_LCK_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saLckResourceUnlockAsync(invocation: SaInvocationT, lock: SaLckLockIdT) -> u32 {
    guard(|| {
        let handle = resource_of(lock)?;
        let session = LIBRARY.owner(handle)?;
        let callback = session.callbacks.saLckResourceUnlockCallback.ok_or(CsError::Init)?;
        LIBRARY.start_on(handle, Lck(Request::Unlock { handle, lock }), move |outcome| {
            if outcome.is_ok() {
                LOCKS.forget(lock);
            }
            capi_ffi::call(|| callback(invocation, code_of(&outcome)));
        })
    })
}
