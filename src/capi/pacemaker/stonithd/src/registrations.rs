//! Registers and removes callbacks for the results of calls and for events.
//!
//! Counterpart: parts of `lib/fencing/st_client.c` (2.1.5).

use crate::callbacks::{self, Registration};
use crate::client::{Client, EINVAL};
use crate::types::{EventCallback, ResultCallback, Stonith};
use capi_ffi::pacemaker::{entry, log, results, text};
use core_agents::Outcome;
use core_messages::fencer::{Options, code, errno};
use pacemaker_client::CallId;
use std::ffi::{CStr, c_char, c_int, c_void};

const ENOTUNIQ: c_int = -libc::ENOTUNIQ;
const REGISTER: &CStr = c"stonith_api_add_callback";

/// Adds a callback for an event and subscribes to it at the fencer. Returns `-ENOTUNIQ` if the event already has
/// this callback.
///
/// # Safety
/// `st` is null or of this library; `event` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_notification(
    st: *mut Stonith,
    event: *const c_char,
    callback: Option<EventCallback>,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(client), Some(event)) = (unsafe { (Client::of(st), text(event)) }) else { return EINVAL };
    if !client.notifications.add(&event, callback) {
        log!(Warning, c"stonith_api_add_notification", "Callback already present");
        return ENOTUNIQ;
    }
    client.subscribe(&event, true);
    0
}

/// Removes the first callback for an event and ends the subscription. Does this for all callbacks if `event` is null.
///
/// # Safety
/// `st` is null or of this library; `event` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_notification(st: *mut Stonith, event: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(client), event) = (unsafe { (Client::of(st), text(event)) }) else { return EINVAL };
    for event in event.map_or_else(|| client.notifications.registered_events(), |event| vec![event]) {
        log!(Debug, c"stonith_api_del_notification", "Removing callback for {event} events");
        client.notifications.remove(&event);
        client.subscribe(&event, false);
    }
    0
}

/// Registers a callback for the result of call `number`, or of all calls for 0, and returns 1. A negative `number`
/// is the error of a failed call: it is reported at once, and the result is 0. `timeout` is in seconds.
///
/// # Safety
/// `st` is null or of this library. `name` is null or a string. The callback accepts the data.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_callback(
    st: *mut Stonith,
    number: c_int,
    timeout: c_int,
    options: c_int,
    user_data: *mut c_void,
    name: *const c_char,
    callback: Option<ResultCallback>,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (client, name) = unsafe { (Client::of(st), text(name)) };
    let Some(client) = client else { return EINVAL };
    let options = Options::from_bits_retain(options);

    if number == 0 {
        client.callbacks.set_global(callback);
        return 1;
    }
    if number > 0 {
        client.add_callback(CallId(number), timeout, Registration { callback, user_data, options, name });
        return 1;
    }

    if options.contains(Options::REPORT_ONLY_SUCCESS) {
        log!(Warning, REGISTER, "Fencer call failed: {}", results::describe(number));
    } else if let Some(callback) = callback {
        let status = errno::outcome(number.saturating_neg()).status;
        callbacks::invoke_callback(st, number, &Outcome::new(code::ERROR, status).into(), callback, user_data);
    }
    0
}

/// Removes the callback of a call, the one for all calls if `number` is 0, or all callbacks.
///
/// # Safety
/// `st` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_callback(st: *mut Stonith, number: c_int, all: bool) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(client) = (unsafe { Client::of(st) }) else { return EINVAL };
    if all {
        client.clear_callbacks();
    } else if number == 0 {
        client.callbacks.set_global(None);
    } else {
        client.remove_callback(CallId(number));
    }
    0
}

/// Logs the calls whose callbacks are waiting for a result.
///
/// # Safety
/// `st` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_dump_pending_callbacks(st: *mut Stonith) {
    // SAFETY: the caller's contract, passed on
    if let Some(client) = unsafe { Client::of(st) } {
        client.callbacks.log_pending();
    }
}
