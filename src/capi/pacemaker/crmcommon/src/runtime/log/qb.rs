//! libqb's log (`qb/qblog.h`), behind safe functions.

use capi_ffi::{In, InOut, Text};
use std::ffi::{CStr, c_char, c_int, c_uint, c_void};

/// The beginning of `struct qb_log_callsite`: a place in the source that logs. It belongs to libqb or to the program.
#[repr(C)]
pub(crate) struct Site {
    // These strings live as long as the call site, so they are only lent with it.
    function: Text<'static>,
    file: Text<'static>,
    format: Text<'static>,
    pub(super) level: u8,
    pub(super) line: u32,
    /// A bit for each [`Target`] that takes its lines.
    pub(super) targets: u32,
    pub(super) tags: u32,
}

impl Site {
    pub(super) fn function(&self) -> &CStr {
        self.function.get().unwrap_or_default()
    }

    pub(super) fn file(&self) -> &CStr {
        self.file.get().unwrap_or_default()
    }

    pub(super) fn format(&self) -> &CStr {
        self.format.get().unwrap_or_default()
    }
}

/// A place that lines go to (`enum qb_log_target_slot`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(transparent)]
pub(super) struct Target(pub(super) i32);

/// `enum qb_log_conf`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(super) enum Setting {
    IsEnabled = 0,
    Facility = 1,
    Size = 3,
    IsThreaded = 4,
    State = 6,
    SyncsFile = 7,
    HasDetails = 8,
    LineMax = 10,
    HasEllipsis = 11,
}

/// `QB_LOG_STATE_ENABLED`.
const ENABLED: i32 = 3;
/// `QB_LOG_FILTER_ADD` and `QB_LOG_FILTER_FILE`.
const ADD_FILES: (c_uint, c_uint) = (0, 0);

/// `qb_log_logger_fn`: gets the target, the call site, the time and the line.
pub(super) type Writer = unsafe extern "C-unwind" fn(Target, In<Site>, *mut c_void, *const c_char);

#[link(name = "qb")]
unsafe extern "C" {
    fn qb_log_init(name: *const c_char, facility: i32, level: u8);
    pub(super) safe fn qb_log_fini();
    safe fn qb_log_ctl(target: Target, setting: Setting, value: i32) -> i32;
    fn qb_log_format_set(target: Target, format: *const c_char);
    fn qb_log_facility2int(name: *const c_char) -> i32;
    fn qb_log_filter_ctl(target: Target, change: c_uint, kind: c_uint, text: *const c_char, level: u8) -> i32;
    pub(super) safe fn qb_log_filter_fn_set(filter: unsafe extern "C-unwind" fn(InOut<Site>)) -> i32;
    pub(super) safe fn qb_log_tags_stringify_fn_set(name: extern "C" fn(u32) -> *const c_char);
    fn qb_log_file_open(path: *const c_char) -> i32;
    fn qb_log_custom_open(write: Writer, close: *const c_void, reload: *const c_void, data: *const c_void) -> i32;
    fn qb_log_blackbox_write_to_file(path: *const c_char) -> isize;
    pub(super) fn qb_log_from_external_source(
        function: *const c_char,
        file: *const c_char,
        format: *const c_char,
        level: u8,
        line: u32,
        tags: u32,
        ...
    );
}

impl Target {
    pub(super) const SYSLOG: Target = Target(0);
    pub(super) const STDERR: Target = Target(1);
    pub(super) const BLACKBOX: Target = Target(2);

    /// Returns all slots, whether they are in use or not.
    pub(super) fn all() -> impl Iterator<Item = Target> {
        (0..32).map(Target)
    }

    fn opened(result: i32) -> Result<Target, i32> {
        if result < 0 { Err(-result) } else { Ok(Target(result)) }
    }

    /// Opens a file as a target that is not enabled yet. Fails with an errno.
    pub(super) fn file(path: &CStr) -> Result<Target, i32> {
        // SAFETY: qb_log_file_open(3): a string, which is copied
        Target::opened(unsafe { qb_log_file_open(path.as_ptr()) })
    }

    /// Does the same for a function.
    pub(super) fn function(write: Writer) -> Result<Target, i32> {
        let none = std::ptr::null();
        // SAFETY: qb_log_custom_open(3): only the first function is required
        Target::opened(unsafe { qb_log_custom_open(write, none, none, none) })
    }

    pub(super) fn set(self, setting: Setting, value: impl Into<i32>) {
        qb_log_ctl(self, setting, value.into());
    }

    pub(super) fn is_enabled(self) -> bool {
        qb_log_ctl(self, Setting::State, 0) == ENABLED
    }

    pub(super) fn set_format(self, format: &CStr) {
        // SAFETY: qb_log_format_set(3): a string, which is copied
        unsafe { qb_log_format_set(self, format.as_ptr()) };
    }

    /// Adds one of libqb's own filters, for the lines of all files up to this level.
    pub(super) fn take_up_to(self, level: u8) {
        // SAFETY: qb_log_filter_ctl(3): a string, which is copied
        unsafe { qb_log_filter_ctl(self, ADD_FILES.0, ADD_FILES.1, c"*".as_ptr(), level) };
    }
}

/// Starts the log, with syslog as its only target.
pub(super) fn start(name: &CStr, facility: i32, level: u8) {
    // SAFETY: qb_log_init(3): a string, which is copied
    unsafe { qb_log_init(name.as_ptr(), facility, level) };
}

/// Returns the number of one of syslog's facilities; a negative one for an unknown name.
pub(super) fn facility(name: &CStr) -> c_int {
    // SAFETY: qb_log_facility2int(3): a string
    unsafe { qb_log_facility2int(name.as_ptr()) }
}

/// Writes the blackbox to a file.
pub(super) fn write_blackbox(path: &CStr) {
    // SAFETY: qb_log_blackbox_write_to_file(3): a string
    unsafe { qb_log_blackbox_write_to_file(path.as_ptr()) };
}
