//! Linux-HA plugins, with their lines in the caller's log.

use capi_ffi::pacemaker::{entry, formatted, log_line};
use core_types::Level;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null;
use sys_agents::plugins;

/// Logs a line of a plugin. The priorities are those of `pils/plugin.h`.
///
/// # Safety
/// The format and its arguments are as for printf(3).
#[entry]
unsafe extern "C-unwind" fn log_for_plugin(priority: c_uint, format: *const c_char, arguments: ...) {
    let level = match priority {
        0..=2 => Level::Error,
        3 => Level::Warning,
        4 => Level::Info,
        _ => Level::Debug,
    };
    // SAFETY: pils/plugin.h: a plugin logs with the format and arguments of printf(3)
    if let Some(line) = unsafe { formatted(format, arguments) } {
        log_line(level, c"stonith_plugin", c"plugins", 0, &line.to_string_lossy());
    }
}

/// Returns metadata made from a plugin's texts, or `None` if it does not exist.
pub(crate) fn metadata(name: &str) -> Option<String> {
    plugins::metadata(name, Some(log_for_plugin), pacemaker_client::nearest_release())
}

/// Describes a result code of the library that loads plugins. Exists only because the reference has it.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn i_hate_pils(code: c_int) -> *const c_char {
    plugins::describe(code).unwrap_or(null())
}
