//! Requests to fence a node, and to confirm that a person has done so.

use crate::client::EINVAL;
use crate::devices::send;
use crate::types::Stonith;
use capi_ffi::{Handle, Text, entry};
use core_messages::fencer::{Options, Request};
use std::ffi::c_int;

/// Returns the request to fence a node, or `None` without a target or an action.
fn request(target: Text, action: Text, tolerance: c_int, delay: c_int) -> Option<Request> {
    Some(Request::Fence { target: target.owned()?.into(), action: action.owned()?, tolerance, delay })
}

/// Requests fencing like the next function, without a delay.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn fence(
    st: Handle<Stonith>,
    options: c_int,
    target: Text,
    action: Text,
    timeout: c_int,
    tolerance: c_int,
) -> c_int {
    send(st, request(target, action, tolerance, 0), options, timeout)
}

/// Requests that the fencer carry out `action` on `target` after `delay`. The fencer skips this if the target was
/// fenced within the last `tolerance`. Times are in seconds. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn fence_with_delay(
    st: Handle<Stonith>,
    options: c_int,
    target: Text,
    action: Text,
    timeout: c_int,
    tolerance: c_int,
    delay: c_int,
) -> c_int {
    send(st, request(target, action, tolerance, delay), options, timeout)
}

/// Reports to the fencer that a person has turned `target` off, so that it counts as fenced.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn confirm(st: Handle<Stonith>, options: c_int, target: Text) -> c_int {
    send(st, request(target, c"off".into(), 0, 0), options | Options::CONFIRMED.bits(), 0)
}
