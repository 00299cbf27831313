//! Passes GLib's messages to the log. 2.1 takes those of all domains, 3.0 only those of pacemaker and of GLib itself.

use crate::runtime::Global;
use crate::runtime::end::Violation;
use capi_ffi::Text;
use capi_ffi::pacemaker::{c_callback, entry, log_line};
use core_types::Level;
use glib_sys::{GLogFunc, GLogLevelFlags, gpointer};
use std::cell::Cell;
use std::ffi::{CStr, c_char, c_uint};
use std::ptr::null_mut;

/// The domains that 3.0 handles.
const DOMAINS: [&CStr; 5] = [c"Pacemaker", c"GLib", c"GLib-GIO", c"GModule", c"GThread"];

/// What is needed to give the messages back to GLib.
#[derive(Clone, Copy)]
enum Taken {
    /// The previous default handler.
    All(GLogFunc),
    /// The ids of the handlers for [`DOMAINS`].
    Domains([c_uint; DOMAINS.len()]),
}

static TAKEN: Global<Cell<Option<Taken>>> = Global(Cell::new(None));

/// Takes over GLib's messages. Only its errors still end the process.
pub(super) fn take_messages() {
    let handler = Some(c_callback!(on_message, fn(*const c_char, GLogLevelFlags, *const c_char, gpointer)));
    // SAFETY: GLib's functions: null or strings, and a handler that needs no data
    let taken = unsafe {
        if cfg!(pacemaker_3) {
            let all = glib_sys::G_LOG_LEVEL_MASK | glib_sys::G_LOG_FLAG_FATAL | glib_sys::G_LOG_FLAG_RECURSION;
            glib_sys::g_log_set_fatal_mask(DOMAINS[0].as_ptr(), 0);
            Taken::Domains(DOMAINS.map(|domain| glib_sys::g_log_set_handler(domain.as_ptr(), all, handler, null_mut())))
        } else {
            glib_sys::g_log_set_always_fatal(0);
            Taken::All(glib_sys::g_log_set_default_handler(handler, null_mut()))
        }
    };
    TAKEN.set(Some(taken));
}

fn level_of(flags: GLogLevelFlags) -> Level {
    match flags & glib_sys::G_LOG_LEVEL_MASK {
        glib_sys::G_LOG_LEVEL_CRITICAL => Level::Critical,
        glib_sys::G_LOG_LEVEL_ERROR => Level::Error,
        glib_sys::G_LOG_LEVEL_MESSAGE => Level::Notice,
        glib_sys::G_LOG_LEVEL_INFO => Level::Info,
        glib_sys::G_LOG_LEVEL_DEBUG => Level::Debug,
        _ => Level::Warning,
    }
}

/// Logs one of GLib's messages. A critical one shows a bug, and leaves a core dump unless somebody is debugging.
#[entry]
unsafe extern "C-unwind" fn on_message(
    domain: *const c_char,
    flags: GLogLevelFlags,
    message: *const c_char,
    _data: gpointer,
) {
    const FUNCTION: &CStr = c"crm_glib_handler";
    // SAFETY: a `GLogFunc` gets null or strings
    let [domain, message] =
        [domain, message].map(|part| unsafe { Text::from_ptr(part) }.owned().unwrap_or_else(|| "(null)".to_owned()));
    let level = level_of(flags);
    if level == Level::Critical && super::level() < Level::Debug as u32 {
        let (function, line) = (&*FUNCTION.to_string_lossy(), line!().cast_signed());
        Violation { file: file!(), function, line, condition: &message }.dump_core();
    }
    log_line(level, FUNCTION, c"logging.c", line!(), &format!("{domain}: {message}"));
}

/// Lets GLib handle its messages again.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_deinit() {
    match TAKEN.take() {
        None => {}
        Some(Taken::All(previous)) => {
            // SAFETY: g_log_set_default_handler(): the previous handler; GLib does not tell its data
            unsafe { glib_sys::g_log_set_default_handler(previous, null_mut()) };
        }
        Some(Taken::Domains(ids)) => {
            for (domain, id) in DOMAINS.into_iter().zip(ids) {
                // SAFETY: g_log_remove_handler(): a handler of this domain
                unsafe { glib_sys::g_log_remove_handler(domain.as_ptr(), id) };
            }
        }
    }
}
