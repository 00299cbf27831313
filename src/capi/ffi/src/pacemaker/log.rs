//! Writes to the process's log, which belongs to libqb. The program sets it up, either with libcrmcommon or directly.

use core_types::{Level, LogLine};
use std::ffi::{CStr, CString, c_char, c_int};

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
    fn qb_log_callsite_get(
        function: *const c_char,
        file: *const c_char,
        format: *const c_char,
        priority: u8,
        line: u32,
        tags: u32,
    ) -> *const CallSite;
}

/// The beginning of `struct qb_log_callsite`.
#[repr(C)]
struct CallSite {
    function: *const c_char,
    file: *const c_char,
    format: *const c_char,
    priority: u8,
    line: u32,
    /// A bit for each log that wants the site's lines.
    targets: u32,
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
    log_line(level, &CString::new(function).unwrap_or_default(), file, line_number(function.as_bytes()), text);
}

fn line_number(function: &[u8]) -> u32 {
    function.iter().fold(0, |number, byte| (number * 31 + u32::from(*byte)) % LINES)
}

/// Logs lines at a level that a C caller has chosen, and in its name.
#[derive(Clone, Copy, Debug)]
pub struct Logger<'a> {
    level: u8,
    function: &'a CStr,
    file: &'a CStr,
    line: u32,
    tags: u32,
}

impl<'a> Logger<'a> {
    /// The levels that stand for standard output, and for no output at all (crm/common/logging.h).
    const STDOUT: u8 = 254;
    const NEVER: u8 = 255;

    /// Returns a logger, or `None` if the level stands for no output.
    #[must_use]
    pub fn at(level: c_int, function: &'a CStr) -> Option<Logger<'a>> {
        let level = u8::try_from(level).ok().filter(|level| *level != Logger::NEVER)?;
        Some(Logger { level, function, file: c"xml.c", line: line_number(function.to_bytes()), tags: 0 })
    }

    /// Sets the caller's place in its source, and its tags.
    #[must_use]
    pub fn called_from(self, file: Option<&'a CStr>, line: u32, tags: u32) -> Logger<'a> {
        Logger { file: file.unwrap_or(self.file), line, tags, ..self }
    }

    /// Returns whether any log wants the lines, so that it is worth preparing them.
    #[must_use]
    pub fn is_enabled(self) -> bool {
        let Logger { level, function, file, line, tags } = self;
        if level == Logger::STDOUT {
            return true;
        }

        // SAFETY: qb_log_callsite_get(): strings, which libqb copies; the result is null or lives as long as the log
        let site = unsafe {
            qb_log_callsite_get(function.as_ptr(), file.as_ptr(), c"%s".as_ptr(), level, line, tags).as_ref()
        };
        site.is_some_and(|site| site.targets != 0)
    }

    /// Logs a line.
    pub fn write(self, text: &str) {
        let Logger { level, function, file, line, tags } = self;
        let (function, file, text) = (function.as_ptr(), file.as_ptr(), super::c_text(text));
        // SAFETY: strings, and a format that takes one; libqb copies what it keeps
        unsafe {
            if level == Logger::STDOUT {
                libc::puts(text.as_ptr());
            } else {
                qb_log_from_external_source(function, file, c"%s".as_ptr(), level, line, tags, text.as_ptr());
            }
        }
    }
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
