//! The types and constants of `saLck.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaAisErrorT, SaInvocationT, SaUint32T, SaUint64T};
use capi_ffi::Enum;
use zerocopy::TryFromBytes;

/// A handle from saLckInitialize().
pub type SaLckHandleT = SaUint64T;

/// A lock that is held or requested.
pub type SaLckLockIdT = SaUint64T;

/// An open resource.
pub type SaLckResourceHandleT = SaUint64T;

/// Refuses the request instead of letting it wait.
pub const SA_LCK_LOCK_NO_QUEUE: u32 = 1;

/// Keeps the lock after the end of its holder, until saLckLockPurge().
pub const SA_LCK_LOCK_ORPHAN: u32 = 2;

/// Any of SA_LCK_LOCK_NO_QUEUE and SA_LCK_LOCK_ORPHAN.
pub type SaLckLockFlagsT = SaUint32T;

/// Creates the resource unless it exists.
pub const SA_LCK_RESOURCE_CREATE: u32 = 1;

/// 0 or SA_LCK_RESOURCE_CREATE.
pub type SaLckResourceOpenFlagsT = SaUint32T;

/// Whether a lock was granted, or why not.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaLckLockStatusT {
    SA_LCK_LOCK_GRANTED = 1,
    SA_LCK_LOCK_DEADLOCK = 2,
    SA_LCK_LOCK_NOT_QUEUED = 3,
    SA_LCK_LOCK_ORPHANED = 4,
    SA_LCK_LOCK_NO_MORE = 5,
    SA_LCK_LOCK_DUPLICATE_EX = 6,
}

/// The mode of a lock: shared (protected read) or exclusive.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaLckLockModeT {
    SA_LCK_PR_LOCK_MODE = 1,
    SA_LCK_EX_LOCK_MODE = 2,
}

pub const SA_LCK_OPT_ORPHAN_LOCKS: u32 = 1;
pub const SA_LCK_OPT_DEADLOCK_DETECTION: u32 = 2;

/// Any of SA_LCK_OPT_ORPHAN_LOCKS and SA_LCK_OPT_DEADLOCK_DETECTION.
pub type SaLckOptionsT = SaUint32T;

/// A number that a waiting request passes to the holders.
pub type SaLckWaiterSignalT = SaUint64T;

/// A limit of the lock service.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaLckLimitIdT {
    SA_LCK_MAX_NUM_LOCKS_ID = 1,
}

/// Receives the result of saLckResourceOpenAsync().
pub type SaLckResourceOpenCallbackT = Option<
    extern "C-unwind" fn(invocation: SaInvocationT, lockResourceHandle: SaLckResourceHandleT, error: Enum<SaAisErrorT>),
>;

/// Receives the result of saLckResourceLockAsync().
pub type SaLckLockGrantcallbackT = Option<
    extern "C-unwind" fn(invocation: SaInvocationT, lockStatus: Enum<SaLckLockStatusT>, error: Enum<SaAisErrorT>),
>;

/// Reports that a request waits for one of the caller's locks.
pub type SaLckLockWaiterCallbackT = Option<
    extern "C-unwind" fn(
        waiterSignal: SaLckWaiterSignalT,
        lockId: SaLckLockIdT,
        modeHeld: Enum<SaLckLockModeT>,
        modeRequested: Enum<SaLckLockModeT>,
    ),
>;

/// Receives the result of saLckResourceUnlockAsync().
pub type SaLckResourceUnlockCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, error: Enum<SaAisErrorT>)>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaLckCallbacksT {
    pub saLckResourceOpenCallback: SaLckResourceOpenCallbackT,
    pub saLckLockGrantCallback: SaLckLockGrantcallbackT,
    pub saLckLockWaiterCallback: SaLckLockWaiterCallbackT,
    pub saLckResourceUnlockCallback: SaLckResourceUnlockCallbackT,
}
