//! Describes fencing for people, in the log and in the tools' output.
//!
//! Counterpart: parts of `lib/fencing/{st_client,st_output}.c` (2.1.5).

use crate::foreign::{self, show_time};
use crate::history::to_entry;
use crate::results::{stonith__event_execution_status, stonith__event_exit_reason, stonith__event_exit_status};
use crate::types::{Event, History};
use capi_ffi::pacemaker::{entry, free, malloc_text, text};
use core_agents::{ExecStatus, Outcome, targets_in};
use core_cib_model::values::NodeName;
use core_messages::fencer::{Details, Wording};
use glib_sys::{GList, gpointer};
use std::ffi::{CStr, c_char, c_uint};
use std::ptr::{null, null_mut};

/// `pcmk_show_failed_detail`: technical descriptions (`crm/common/output.h`).
const SHOW_DETAIL: u32 = 1 << 9;

/// Returns a time with its time zone, as the tools print it.
pub(crate) fn format_time(time: libc::time_t) -> String {
    let flags = show_time::DATE | show_time::TIME_OF_DAY | show_time::TIME_ZONE;
    // SAFETY: crm_time_new(), crm_time_as_string(): objects that are used and freed only here; the text is copied
    unsafe {
        let object = foreign::crm_time_new(null());
        foreign::crm_time_set_timet(object, &raw const time);
        let formatted = foreign::crm_time_as_string(object, flags);
        foreign::crm_time_free(object);
        let copied = text(formatted);
        free(formatted);
        copied.unwrap_or_default()
    }
}

/// Describes an operation. `later` is the name of the node that later succeeded with a failed one. If `is_full` is not set, the
/// description is for a list that has only the last operation of each kind.
///
/// # Safety
/// The strings of `history` are null or live.
pub(crate) unsafe fn describe(history: &History, is_full: bool, later: Option<&str>, options: u32) -> String {
    let wording =
        Wording { is_technical: options & SHOW_DETAIL != 0, is_full, time: &format_time(history.completed), later };
    // SAFETY: the caller's contract, passed on
    unsafe { to_entry(history) }.describe(wording)
}

/// Describes an event for the log. The caller frees the text with free(3).
///
/// # Safety
/// `event` is live, and its strings are null or live.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_description(event: *const Event) -> *mut c_char {
    // SAFETY: null or live, by the caller's contract
    let Some(fields) = (unsafe { event.as_ref() }) else { return null_mut() };
    // SAFETY: null or strings
    let read = |field: *const c_char| unsafe { text(field) };
    let device = read(fields.device).unwrap_or_else(|| "unknown".to_owned());
    let operation = read(fields.operation);
    let described = match operation.as_deref() {
        Some("st_notify_history") => "Fencing history may have changed".to_owned(),
        Some("st_device_register") => format!("A fencing device ({device}) was added"),
        Some("st_device_remove") => format!("A fencing device ({device}) was removed"),
        Some("st_level_add") => format!("A fencing topology level ({device}) was added"),
        Some("st_level_remove") => format!("A fencing topology level ({device}) was removed"),
        _ => {
            // SAFETY: live, by the caller's contract
            let (status, exit, reason) = unsafe {
                let status = ExecStatus::of(stonith__event_execution_status(event));
                (status, stonith__event_exit_status(event), read(stonith__event_exit_reason(event)))
            };
            let details = Details {
                fencing: read(fields.id),
                target: read(fields.target).map(NodeName::from),
                action: read(fields.action).or(operation),
                origin: read(fields.origin).map(NodeName::from),
                delegate: read(fields.executioner),
                client_name: read(fields.client),
                ..Details::new(Outcome { code: exit, status, reason }.into())
            };
            details.describe()
        }
    };
    malloc_text(&described)
}

/// Describes an operation for the tools' output. The caller frees the text with g_free().
///
/// # Safety
/// `event` is live; `later` is null or a string.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__history_description(
    event: *const History,
    full: bool,
    later: *const c_char,
    options: u32,
) -> *mut c_char {
    // SAFETY: the caller's contract, passed on
    let (Some(event), later) = (unsafe { (event.as_ref(), text(later)) }) else { return null_mut() };
    // SAFETY: the same
    malloc_text(&unsafe { describe(event, full, later.as_deref(), options) })
}

/// Returns a more readable name of a fence action.
///
/// # Safety
/// `action` is null or a string.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_action_str(action: *const c_char) -> *const c_char {
    if action.is_null() {
        return c"fencing".as_ptr();
    }
    // SAFETY: a string, by the caller's contract
    match unsafe { CStr::from_ptr(action) }.to_bytes() {
        b"on" => c"unfencing".as_ptr(),
        b"off" => c"turning off".as_ptr(),
        _ => action,
    }
}

/// Returns the name of an operation's state in the log.
///
/// # Safety
/// Always safe.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_op_state_str(state: c_uint) -> *const c_char {
    let name = match state {
        0 => c"querying",
        1 => c"executing",
        2 => c"completed",
        3 => c"duplicate",
        4 => c"failed",
        _ => c"unknown",
    };
    name.as_ptr()
}

/// Returns the node names in the output of a fence agent, or in a setting. The caller frees the list and its strings.
///
/// # Safety
/// `list` is null or a string.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__parse_targets(list: *const c_char) -> *mut GList {
    // SAFETY: the caller's contract, passed on
    let names = unsafe { text(list) }.map_or_else(Vec::new, |list| targets_in(&list));
    names.iter().rev().fold(null_mut(), |names, name| {
        let name: gpointer = malloc_text(name).cast();
        // SAFETY: g_list_prepend(): null or the list created here
        unsafe { glib_sys::g_list_prepend(names, name) }
    })
}
