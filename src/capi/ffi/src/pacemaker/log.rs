//! Writes to the process's log, which belongs to libqb. The program sets it up, either with libcrmcommon or directly.

use core_types::{Level, LogLine};
use std::ffi::{CStr, CString, c_char};

#[link(name = "qb")]
unsafe extern "C" {
    fn qb_log_from_external_source(
        function: *const c_char,
        filename: *const c_char,
        format: *const c_char,
        priority: u8,
        lineno: u32,
        tags: u32,
        ...
    );
}

/// Returns the highest level that the program logs, as libcrmcommon knows it. Without libcrmcommon, returns its default,
/// `LOG_INFO`.
#[must_use]
pub fn log_level() -> u32 {
    // SAFETY: libcrmcommon's variable, an unsigned int (crm/common/logging.h)
    super::find_symbol(c"crm_log_level").map_or(Level::Info as u32, |level| unsafe { level.cast::<u32>().read() })
}

/// Logs a line. `function` is the reference's function name, which appears in logs and which filters use. Does nothing if the
/// program has no log.
pub fn log_line(level: Level, function: &CStr, file: &CStr, number: u32, text: &str) {
    let text = CString::new(text.replace('\0', "")).unwrap_or_default();
    // SAFETY: qb_log_from_external_source(): strings that end with NUL, copied; the format takes one string
    unsafe {
        qb_log_from_external_source(
            function.as_ptr(),
            file.as_ptr(),
            c"%s".as_ptr(),
            level as u8,
            number,
            0,
            text.as_ptr(),
        );
    }
}

/// Number of line numbers for [`log_line_of`]. libqb has an array of them for each file.
const LINES: u32 = 4096;

/// Logs a line of one of the reference's functions whose name is only known at run time, as if from its source file `file`.
///
/// libqb keeps one function for each file and line number, so the number is computed from the function's name.
pub fn log_line_of(level: Level, function: &str, file: &CStr, text: &str) {
    let number = function.bytes().fold(0, |number: u32, byte| (number * 31 + u32::from(byte)) % LINES);
    log_line(level, &CString::new(function).unwrap_or_default(), file, number, text);
}

/// Logs a line about a connection to another host.
pub fn log_remote(line: LogLine) {
    log_line_of(line.level, line.function, c"remote.c", &line.text);
}

/// Logs a line: `log!(Info, c"cib_new", "Defaulting to user: {user}")`.
#[macro_export]
macro_rules! log {
    ($level:ident, $function:expr, $($text:tt)*) => {
        $crate::pacemaker::log_line(
            ::core_types::Level::$level,
            $function,
            // the last byte is the NUL
            ::std::ffi::CStr::from_bytes_with_nul(concat!(file!(), "\0").as_bytes()).unwrap_or_default(),
            line!(),
            &format!($($text)*),
        )
    };
}
