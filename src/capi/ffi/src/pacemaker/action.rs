//! Actions of agents and their results. libcrmservice creates `svc_action_t` (`crm/services.h`, 2.1.5); other libraries and programs
//! read it.

use super::{c_string, malloc_bytes};
use core_types::text::from_bytes;
use glib_sys::GHashTable;
use std::cell::Cell;
use std::ffi::{CString, c_char, c_int, c_uint, c_void};
use std::ptr::null_mut;

/// `svc_action_t`.
#[repr(C)]
#[derive(Debug)]
pub struct ServiceAction {
    /// The name of the action: resource, action and interval, or the id of an alert.
    pub id: CText,
    /// The resource's id.
    pub rsc: CText,
    /// The action of the agent, such as `start`.
    pub action: CText,
    /// Milliseconds between runs, or 0 if the action does not recur.
    pub interval_ms: Cell<c_uint>,
    /// The agent's class.
    pub standard: CText,
    /// The agent's provider, if its class has providers.
    pub provider: CText,
    /// The agent's name.
    pub agent: CText,
    /// Milliseconds.
    pub timeout: Cell<c_int>,
    /// The agent's parameters: null or a table of strings.
    pub params: Cell<*mut GHashTable>,
    /// The exit status (`enum ocf_exitcode`).
    pub rc: Cell<c_int>,
    /// The id of the running process, or 0.
    pub pid: Cell<c_int>,
    /// Whether the action is being cancelled.
    pub cancel: Cell<c_int>,
    /// The execution status (`enum pcmk_exec_status`).
    pub status: Cell<c_int>,
    /// The number of the action in this process.
    pub sequence: Cell<c_int>,
    /// Not used.
    pub expected_rc: Cell<c_int>,
    /// Whether the caller waits for the action's end.
    pub synchronous: Cell<c_int>,
    /// Flags of `enum svc_action_flags`.
    pub flags: Cell<c_uint>,
    /// Standard error.
    pub stderr_data: CText,
    /// Standard output.
    pub stdout_data: CText,
    /// The caller's data.
    pub cb_data: Cell<*mut c_void>,
    /// libcrmservice's private data.
    pub opaque: Cell<*mut c_void>,
}

/// `pcmk__action_result_t` (`crm/common/results_internal.h`, 2.1.5). Its strings are null or allocated with malloc(3).
#[repr(C)]
#[derive(Debug)]
pub struct ActionResult {
    /// The exit status.
    pub exit_status: c_int,
    /// The execution status (`enum pcmk_exec_status`).
    pub execution_status: c_int,
    /// The reason of a failure.
    pub exit_reason: *mut c_char,
    /// Standard output.
    pub stdout: *mut c_char,
    /// Standard error.
    pub stderr: *mut c_char,
}

/// A callback for the result of an agent. The first parameter is the id of its process, the last one is the caller's data.
pub type ActionCallback = unsafe extern "C-unwind" fn(c_int, *const ActionResult, *mut c_void);

/// A string of an action: null or allocated with malloc(3). Callers may take and replace it.
#[derive(Debug, Default)]
#[repr(transparent)]
pub struct CText(Cell<*mut c_char>);

impl CText {
    /// Returns a copy of the string, or `None` for null.
    #[must_use]
    pub fn get(&self) -> Option<CString> {
        // SAFETY: null or a string
        unsafe { c_string(self.0.get()) }
    }

    /// Returns the pointer. The string stays the action's.
    #[must_use]
    pub fn as_ptr(&self) -> *mut c_char {
        self.0.get()
    }

    /// Returns the string as text, or `None` for null. Bytes that are not UTF-8 are kept as placeholders.
    #[must_use]
    pub fn text(&self) -> Option<String> {
        self.get().map(|text| from_bytes(text.as_bytes()).into_owned())
    }

    /// Replaces the string. Cuts the new one at the first NUL.
    pub fn set(&self, text: &[u8]) {
        self.clear();
        self.0.set(malloc_bytes(text));
    }

    /// Appends output to that of earlier runs. Empty output leaves a null pointer null.
    pub fn add_output(&self, output: &[u8]) {
        if !output.is_empty() {
            let before = self.get().unwrap_or_default();
            self.set(&[before.as_bytes(), output].concat());
        }
    }

    /// Frees the string.
    pub fn clear(&self) {
        // SAFETY: free(3): null or allocated with malloc(3), and owned by the action
        unsafe { libc::free(self.take().cast()) };
    }

    /// Returns the string and removes it from the action. The caller frees it with free(3).
    pub fn take(&self) -> *mut c_char {
        self.0.replace(null_mut())
    }
}
