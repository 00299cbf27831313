//! Creates events from notifications, and copies and frees them for callers.

use crate::types::{Event, EventTime, event};
use capi_ffi::pacemaker::{Owned, OwnedTable, OwnedText, entry, hand_over};
use capi_ffi::{In, InOut, Text};
use core_messages::executor::ResultNotice;
use pacemaker_client::executor;
use std::ffi::{CStr, c_int, c_uint};
use std::ptr::null_mut;

impl Event {
    /// Creates an event of this kind without further data. `remote_name` is the remote node, or `None` for the local executor.
    pub(crate) fn new(kind: u32, remote_name: Option<&CStr>) -> Event {
        Event { kind, remote_name: Text::from(remote_name).into(), ..Event::default() }
    }

    /// Converts an event of the executor. Returns `None` for those that C does not have.
    pub(crate) fn of(received: &executor::Event, remote_name: Option<&CStr>) -> Option<Event> {
        let mut new = Event::new(kind_of(received)?, remote_name);
        let notice = received.notice();
        new.call_id = notice.call().0;
        new.resource = notice.resource().into();
        if new.kind != event::EXEC_COMPLETE {
            return Some(new);
        }

        let result = ResultNotice::of(notice.message());
        Some(Event {
            action: result.action.into(),
            user_data: result.user_data.into(),
            timeout: result.timeout,
            interval: result.interval,
            start_delay: result.start_delay,
            deleted: result.deleted.into(),
            code: result.code,
            status: result.status,
            output: result.output.into(),
            run: result.run as EventTime,
            changed: result.changed as EventTime,
            execution: to_duration(result.execution),
            queue: to_duration(result.queue),
            parameters: OwnedTable::with_pairs(ResultNotice::parameters_in(notice.message())),
            exit_reason: result.reason.into(),
            ..new
        })
    }
}

/// Returns the `enum lrmd_callback_event` for an event, or `None` if C has none.
fn kind_of(received: &executor::Event) -> Option<u32> {
    Some(match received {
        executor::Event::Registered(_) => event::REGISTER,
        executor::Event::Unregistered(_) => event::UNREGISTER,
        executor::Event::Finished(_) => event::EXEC_COMPLETE,
        executor::Event::NewClient(_) => event::NEW_CLIENT,
        executor::Event::Poked(_) => event::POKE,
        _ => return None,
    })
}

/// Converts milliseconds for an event. Negative ones wrap around, but since pacemaker 3.0 become 0.
fn to_duration(milliseconds: i32) -> c_uint {
    if cfg!(pacemaker_3) { milliseconds.max(0) } else { milliseconds }.cast_unsigned()
}

/// Creates an event.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_new_event(resource: Text, action: Text, interval: c_uint) -> *mut Event {
    hand_over(Event { resource: resource.into(), action: action.into(), interval, ..Event::default() })
}

/// Returns a copy of an event.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_copy_event(event: In<Event>) -> *mut Event {
    event.cloned().map_or(null_mut(), hand_over)
}

/// Frees an event that `lrmd_new_event()` or `lrmd_copy_event()` has made.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_event(event: Option<Owned<Event>>) {
    drop(event);
}

/// Sets an event's result. `reason` may be the event's own, because it is copied before that is freed.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__set_result(event: InOut<Event>, code: c_int, status: c_int, reason: Text) {
    let Some(event) = event else { return };
    event.code = code;
    event.status = status;
    event.exit_reason = reason.into();
}

/// Frees the exit reason and the output in an event.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__reset_result(event: InOut<Event>) {
    let Some(event) = event else { return };
    event.exit_reason = OwnedText::default();
    event.output = OwnedText::default();
}
