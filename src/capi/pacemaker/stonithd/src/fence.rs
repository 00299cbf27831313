//! Requests to fence a node, and to confirm that a person has done so.

use crate::client::{Client, EINVAL};
use crate::devices::send;
use crate::types::Stonith;
use capi_ffi::pacemaker::{entry, text};
use core_messages::fencer::{Options, Request};
use std::ffi::{c_char, c_int};

/// Requests fencing like the next function, without a delay.
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn fence(
    st: *mut Stonith,
    options: c_int,
    target: *const c_char,
    action: *const c_char,
    timeout: c_int,
    tolerance: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { fence_with_delay(st, options, target, action, timeout, tolerance, 0) }
}

/// Requests that the fencer carry out `action` on `target` after `delay`. The fencer skips this if the target was
/// fenced within the last `tolerance`. Times are in seconds. Returns the same as [`send`].
///
/// # Safety
/// As `fence()`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn fence_with_delay(
    st: *mut Stonith,
    options: c_int,
    target: *const c_char,
    action: *const c_char,
    timeout: c_int,
    tolerance: c_int,
    delay: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (client, target, action) = unsafe { (Client::of(st), text(target), text(action)) };
    let (Some(client), Some(target), Some(action)) = (client, target, action) else { return EINVAL };
    send(&client, Request::Fence { target: target.into(), action, tolerance, delay }, options, timeout)
}

/// Reports to the fencer that a person has turned `target` off, so that it counts as fenced.
///
/// # Safety
/// `st` is null or of this library; `target` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn confirm(st: *mut Stonith, options: c_int, target: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { fence(st, options | Options::CONFIRMED.bits(), target, c"off".as_ptr(), 0, 0) }
}
