//! Linux-HA plugins, with their lines in the caller's log.

use capi_ffi::pacemaker::entry;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null;
use sys_agents::plugins;

unsafe extern "C-unwind" {
    // variable.c
    fn systole_stonithd_log_plugin(priority: c_uint, format: *const c_char, ...);
}

/// Returns metadata made from a plugin's texts, or `None` if it does not exist.
pub(crate) fn metadata(name: &str) -> Option<String> {
    plugins::metadata(name, Some(systole_stonithd_log_plugin), pacemaker_client::nearest_release())
}

/// Describes a result code of the library that loads plugins. Exists only because the reference has it.
///
/// # Safety
/// Always safe.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn i_hate_pils(code: c_int) -> *const c_char {
    plugins::describe(code).unwrap_or(null())
}
