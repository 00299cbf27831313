//! Registers and removes callbacks for the results of calls and for events.
//!
//! Counterpart: parts of `lib/fencing/st_client.c` (2.1.5).

use crate::callbacks::{Recipient, Registration};
use crate::client::EINVAL;
use crate::types::{EventCallback, ResultCallback, Stonith};
use capi_ffi::pacemaker::{entry, log, results};
use capi_ffi::{Handle, Text};
use core_agents::Outcome;
use core_messages::fencer::{Options, code, errno};
use pacemaker_client::CallId;
use std::ffi::{CStr, c_int, c_void};
use std::ptr::null_mut;

const ENOTUNIQ: c_int = -libc::ENOTUNIQ;
const REGISTER: &CStr = c"stonith_api_add_callback";

/// Adds a callback for an event and subscribes to it at the fencer. Returns `-ENOTUNIQ` if the event already has
/// this callback.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_notification(
    st: Handle<Stonith>,
    event: Text,
    callback: Option<EventCallback>,
) -> c_int {
    let (Some(client), Some(event)) = (st.state(), event.owned()) else { return EINVAL };
    if !client.notifications.add(&event, callback) {
        log!(Warning, c"stonith_api_add_notification", "Callback already present");
        return ENOTUNIQ;
    }
    client.subscribe(&event, true);
    0
}

/// Removes the first callback for an event and ends the subscription. Does this for all callbacks if `event` is null.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_notification(st: Handle<Stonith>, event: Text) -> c_int {
    let (Some(client), event) = (st.state(), event.owned()) else { return EINVAL };
    for event in event.map_or_else(|| client.notifications.registered_events(), |event| vec![event]) {
        log!(Debug, c"stonith_api_del_notification", "Removing callback for {event} events");
        client.notifications.remove(&event);
        client.subscribe(&event, false);
    }
    0
}

/// Registers a callback for the result of call `number`, or of all calls for 0, and returns 1. A negative `number`
/// is the error of a failed call: it is reported at once, and the result is 0. `timeout` is in seconds.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_callback(
    st: Handle<Stonith>,
    number: c_int,
    timeout: c_int,
    options: c_int,
    user_data: *mut c_void,
    name: Text,
    callback: Option<ResultCallback>,
) -> c_int {
    let Some(client) = st.state() else { return EINVAL };
    let options = Options::from_bits_retain(options);
    let user_data = if number == 0 { null_mut() } else { user_data };
    // SAFETY: crm/stonith-ng.h: the callback of a call gets the data that comes with it, and the one for all calls gets null
    let recipient = callback.map(|callback| unsafe { Recipient::new(callback, user_data) });

    if number == 0 {
        client.callbacks.set_global(recipient);
        return 1;
    }
    if number > 0 {
        client.add_callback(CallId(number), timeout, Registration { recipient, options, name: name.owned() });
        return 1;
    }

    if options.contains(Options::REPORT_ONLY_SUCCESS) {
        log!(Warning, REGISTER, "Fencer call failed: {}", results::describe(number));
    } else if let Some(recipient) = recipient {
        let status = errno::outcome(number.saturating_neg()).status;
        recipient.report(&client.handle, number, &Outcome::new(code::ERROR, status).into());
    }
    0
}

/// Removes the callback of a call, the one for all calls if `number` is 0, or all callbacks.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_callback(st: Handle<Stonith>, number: c_int, all: bool) -> c_int {
    let Some(client) = st.state() else { return EINVAL };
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
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_dump_pending_callbacks(st: Handle<Stonith>) {
    if let Some(client) = st.state() {
        client.callbacks.log_pending();
    }
}
