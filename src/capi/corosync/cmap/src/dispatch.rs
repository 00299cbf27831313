//! Delivers events to the callbacks of trackers.

use crate::handle::{Connection, connection};
use crate::types::{Callback, NotifyValue};
use capi_ffi::{Events, Frame};
use core_types::CsError;
use core_types::mar::NAME_MAX;
use corosync_client::cmap::EventValue;
use corosync_client::{Dispatch, EventSource};
use std::ffi::c_char;
use std::sync::Arc;

/// The events of this library.
struct CmapEvents;

/// A tracker's callback with its arguments.
#[derive(Clone, Copy)]
struct Call {
    callback: Callback,
    tracker: u64,
    event: i32,
    key: [u8; NAME_MAX],
    new: NotifyValue,
    old: NotifyValue,
}

/// Converts a value in an event for a C callback. The result points into the event; nothing is copied.
fn notify_value(event: EventValue<'_>) -> NotifyValue {
    NotifyValue { kind: event.kind.into(), len: event.bytes.len(), data: event.bytes.as_ptr().cast() }
}

impl Events for CmapEvents {
    type Handle = Connection;
    type Call = Call;

    fn handle(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn connection(handle: &Connection) -> &corosync_client::Connection {
        handle.cmap.connection()
    }

    fn prepare(handle: &Connection, mode: Dispatch, frame: &mut Frame, length: usize) -> Result<Option<Call>, CsError> {
        let Some(event) = handle.cmap.decode(frame.event(length))? else {
            // the tracker has been deleted. As in the reference, a dispatch of a single event fails
            return if mode.is_one() { Err(CsError::BadHandle) } else { Ok(None) };
        };
        let mut key = [0; NAME_MAX];
        let name = event.key.to_bytes();
        key[..name.len()].copy_from_slice(name);
        let (new, old) = (notify_value(event.new), notify_value(event.old));
        Ok(Some(Call { callback: event.data, tracker: event.tracker, event: event.event, key, new, old }))
    }

    unsafe fn call(handle: u64, call: &Call) {
        let Call { callback, tracker, event, ref key, new, old } = *call;
        let key: *const c_char = key.as_ptr().cast();
        // SAFETY: the function may be called by the contract of cmap_track_add; the key ends with NUL, and the values live as
        // long as the frame
        unsafe { (callback.notify)(handle, tracker, event, key, new, old, callback.user_data) };
    }
}

/// Calls the callbacks of trackers for changed keys.
///
/// # Safety
/// The functions given to `cmap_track_add` may be called.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_dispatch(handle: u64, flags: u32) -> u32 {
    // SAFETY: this function's contract, passed on
    unsafe { capi_ffi::dispatch::<CmapEvents>(handle, flags) }
}
