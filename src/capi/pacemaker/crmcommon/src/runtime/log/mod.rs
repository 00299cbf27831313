//! The log. It is libqb's, because the macros of `crm/common/logging.h` call libqb from the program's own code.
//!
//! Counterpart: `lib/common/logging.c` (2.1.5 and 3.0.0). libqb is thread-safe, so [`filter`] and [`blackbox`], which it calls back,
//! keep their state in atomic values. In a line, the byte 7 (`QB_XC`) begins details that syslog does not get.

mod blackbox;
mod files;
mod filter;
mod glib;
mod qb;
mod setup;
mod variables;

pub(super) use blackbox::store as store_blackbox;
pub(super) use setup::is_daemon;

use capi_ffi::Text;
use capi_ffi::pacemaker::{entry, log};
use core_types::Level;
use qb::{Setting, Target};
use std::ffi::{CString, c_char, c_int, c_uint};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};

/// `LOG_STDOUT`: the level of lines that are printed instead.
pub(super) const STDOUT: u8 = 254;
/// `LOG_NEVER`: the level of lines that are dropped.
const NEVER: u8 = 255;

/// The least severe level that is logged. Programs have their own copy, and may assign it.
#[unsafe(no_mangle)]
static crm_log_level: AtomicU32 = AtomicU32::new(Level::Info as u32);

/// The tag of call sites that only show whether their place is traced.
#[unsafe(no_mangle)]
static crm_trace_nonlog: AtomicU32 = AtomicU32::new(0);

/// Whether a library has found an error in a configuration.
#[cfg(not(pacemaker_3))]
#[unsafe(no_mangle)]
static mut crm_config_error: glib_sys::gboolean = glib_sys::GFALSE;

/// Whether a library has found something doubtful in a configuration.
#[cfg(not(pacemaker_3))]
#[unsafe(no_mangle)]
static mut crm_config_warning: glib_sys::gboolean = glib_sys::GFALSE;

/// Returns the least severe level that is logged.
pub(super) fn level() -> u32 {
    crm_log_level.load(Relaxed)
}

/// Sets the level for all call sites, and returns the previous one.
fn set_level(level: u32) -> u32 {
    let previous = crm_log_level.swap(level.min(Level::Trace as u32), Relaxed);
    filter::apply();
    previous
}

fn enable_stderr(is_wanted: bool) {
    let is_new = is_wanted && !Target::STDERR.is_enabled();
    Target::STDERR.set(Setting::IsEnabled, is_wanted);
    if is_new {
        filter::apply();
    }
}

/// Enables standard error, unless the program is a daemon.
pub(super) fn show_to_user() {
    if !is_daemon() {
        enable_stderr(true);
    }
}

/// Closes all targets. Nothing is logged afterwards.
pub(super) fn close() {
    qb::qb_log_fini();
}

/// Logs the command line, if that has not been done yet.
fn log_arguments(arguments: &[String]) {
    static IS_LOGGED: AtomicBool = AtomicBool::new(false);
    if !arguments.is_empty() && !IS_LOGGED.swap(true, Relaxed) {
        log!(Notice, c"crm_log_args", "Invoked: {}", core_secrets::hide_in_command(&arguments.join(" ")));
    }
}

/// Returns a command line.
///
/// # Safety
/// `argv` is null, or has `argc` strings or fewer that a null pointer follows.
unsafe fn arguments(argc: c_int, argv: *const Text) -> Vec<String> {
    let count = if argv.is_null() { 0 } else { usize::try_from(argc).unwrap_or(0) };
    // SAFETY: the index is below `argc`, and no null pointer came before it
    (0..count).map_while(|index| unsafe { *argv.add(index) }.owned()).collect()
}

/// Returns the lines of an agent's output. An empty text has one.
fn lines(output: &[u8]) -> impl Iterator<Item = CString> {
    let lines = output.strip_suffix(b"\n").unwrap_or(output).split(|byte| *byte == b'\n');
    lines.filter_map(|line| CString::new(line).ok())
}

/// Returns the least severe level that is logged.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_crm_log_level() -> c_uint {
    level()
}

/// Sets that level, and returns the previous one.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn set_crm_log_level(level: c_uint) -> c_uint {
    set_level(level)
}

/// Sets whether the log goes to standard error.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_enable_stderr(enable: c_int) {
    enable_stderr(enable != 0);
}

/// Enables standard error, or else logs one more level.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_bump_log_level(_argc: c_int, _argv: *const *const c_char) {
    if Target::STDERR.is_enabled() {
        set_level(level().saturating_add(1));
    } else {
        enable_stderr(true);
    }
}

/// Logs the command line, once in a process.
///
/// # Safety
/// The arguments are those of main(), or 0 and null.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_args(argc: c_int, argv: *const Text) {
    // SAFETY: the arguments of main() are `argc` strings
    log_arguments(&unsafe { arguments(argc, argv) });
}

/// Logs each line of a text after a prefix, as if from the given place.
///
/// # Safety
/// `file` and `function` are not null.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_output_fn(
    file: Text,
    function: Text,
    line: c_int,
    level: c_int,
    prefix: Text,
    output: Text,
) {
    let prefix = prefix.get().unwrap_or(c"(null)");
    let output = output.get();
    let level = match level.clamp(0, NEVER.into()) as u8 {
        NEVER => return,
        level if level == STDOUT || output.is_some() => level,
        _ => Level::Trace as u8,
    };

    let [file, function] = [file, function].map(Text::as_ptr);
    for part in lines(output.unwrap_or(c"-- empty --").to_bytes()) {
        let (line, prefix, part) = (line.cast_unsigned(), prefix.as_ptr(), part.as_ptr());
        // SAFETY: both formats take two strings; the place is the caller's
        unsafe {
            if level == STDOUT {
                libc::printf(c"%s [ %s ]\n".as_ptr(), prefix, part);
            } else {
                qb::qb_log_from_external_source(function, file, c"%s [ %s ]".as_ptr(), level, line, 0, prefix, part);
            }
        }
    }
}
