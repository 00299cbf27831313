//! Describes fencing for people, in the log and in the tools' output.
//!
//! Counterpart: parts of `lib/fencing/{st_client,st_output}.c` (2.1.5).

use crate::foreign::{self, show_time};
use crate::history::to_entry;
use crate::results::outcome_of;
use crate::types::{Event, History};
use capi_ffi::pacemaker::{entry, malloc_text, to_glist};
use capi_ffi::{In, Text};
use core_agents::targets_in;
use core_cib_model::values::NodeName;
use core_messages::fencer::{Details, Wording};
use glib_sys::GList;
use std::ffi::{CStr, c_char, c_uint};
use std::ptr::{null, null_mut};

/// `pcmk_show_failed_detail`: technical descriptions (`crm/common/output.h`).
const SHOW_DETAIL: u32 = 1 << 9;

/// Returns a time with its time zone, as the tools print it.
pub(crate) fn format_time(time: libc::time_t) -> String {
    let flags = show_time::DATE | show_time::TIME_OF_DAY | show_time::TIME_ZONE;
    let object = foreign::crm_time_new(Text::NULL);
    // SAFETY: the object that crm_time_new() has just returned, which is freed last
    let formatted = unsafe {
        foreign::crm_time_set_timet(object, &time);
        let formatted = foreign::crm_time_as_string(object, flags);
        foreign::crm_time_free(object);
        formatted
    };
    formatted.owned().unwrap_or_default()
}

/// Describes an operation. `later` is the name of the node that later succeeded with a failed one. If `is_full` is not set, the
/// description is for a list that has only the last operation of each kind.
pub(crate) fn describe(history: &History, is_full: bool, later: Option<&str>, options: u32) -> String {
    let wording =
        Wording { is_technical: options & SHOW_DETAIL != 0, is_full, time: &format_time(history.completed), later };
    to_entry(history).describe(wording)
}

/// Describes an event for the log. The caller frees the text with free(3).
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_description(event: In<Event>) -> *mut c_char {
    let Some(event) = event else { return null_mut() };
    let device = event.device.decoded().unwrap_or("unknown".into());

    let described = match event.operation.decoded().as_deref() {
        Some("st_notify_history") => "Fencing history may have changed".to_owned(),
        Some("st_device_register") => format!("A fencing device ({device}) was added"),
        Some("st_device_remove") => format!("A fencing device ({device}) was removed"),
        Some("st_level_add") => format!("A fencing topology level ({device}) was added"),
        Some("st_level_remove") => format!("A fencing topology level ({device}) was removed"),
        _ => {
            let details = Details {
                fencing: event.id.owned(),
                target: event.target.owned().map(NodeName::from),
                action: event.action.owned().or_else(|| event.operation.owned()),
                origin: event.origin.owned().map(NodeName::from),
                delegate: event.executioner.owned(),
                client_name: event.client.owned(),
                ..Details::new(outcome_of(event.result).into())
            };
            details.describe()
        }
    };
    malloc_text(&described)
}

/// Describes an operation for the tools' output. The caller frees the text with g_free().
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__history_description(
    event: In<History>,
    full: bool,
    later: Text,
    options: u32,
) -> *mut c_char {
    event.map_or(null_mut(), |event| malloc_text(&describe(event, full, later.decoded().as_deref(), options)))
}

/// Returns a more readable name of a fence action.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_action_str(action: Text) -> *const c_char {
    match action.get().map(CStr::to_bytes) {
        None => c"fencing".as_ptr(),
        Some(b"on") => c"unfencing".as_ptr(),
        Some(b"off") => c"turning off".as_ptr(),
        Some(_) => action.as_ptr(),
    }
}

/// Returns the name of an operation's state in the log.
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
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__parse_targets(list: Text) -> *mut GList {
    let names = list.decoded().map_or_else(Vec::new, |list| targets_in(&list));
    to_glist(names.iter().map(|name| malloc_text(name)))
}
