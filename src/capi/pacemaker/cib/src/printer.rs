//! Where a function's messages and questions for the user go.

use capi_ffi::pacemaker::{Output, OutputObject};
use std::ffi::{CStr, CString};

/// A `pcmk__output_t *`: null, or a tool's output object, which lives as long as the tool uses the library. Only C callers create
/// one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct ToolOutput(*mut OutputObject);

impl ToolOutput {
    pub(crate) fn is_null(self) -> bool {
        self.0.is_null()
    }
}

/// The console, the log, or a [`ToolOutput`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Printer(Output);

impl From<ToolOutput> for Printer {
    /// Nothing is printed for null.
    fn from(object: ToolOutput) -> Printer {
        Printer(Output::Object(object.0))
    }
}

impl Printer {
    pub(crate) const CONSOLE: Printer = Printer(Output::Console);
    pub(crate) const LOG: Printer = Printer(Output::Log);

    /// Prints a message. `function` is upstream's name for the log.
    pub(crate) fn info(self, function: &CStr, text: &str) {
        // SAFETY: an object comes from a `ToolOutput`, so it is null or live
        unsafe { self.0.info(function, text) };
    }

    /// Prints an error message.
    pub(crate) fn error(self, function: &CStr, text: &str) {
        // SAFETY: an object comes from a `ToolOutput`, so it is null or live
        unsafe { self.0.error(function, text) };
    }

    /// Asks for a secret, which is not shown. Returns `None` without an answer.
    pub(crate) fn prompt_secret(self, question: &str) -> Option<CString> {
        // SAFETY: an object comes from a `ToolOutput`, so it is null or live
        unsafe { self.0.prompt_secret(question) }
    }
}
