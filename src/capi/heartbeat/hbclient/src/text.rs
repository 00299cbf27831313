//! The C strings that cross the library's border.

use capi_ffi::Lock;
use core_heartbeat_messages::NodeName;
use std::{
    cell::Cell,
    collections::BTreeSet,
    ffi::{CStr, CString, c_char},
    io,
};

thread_local! {
    /// The reason why this thread's last call has failed. It outlives the handle.
    pub(crate) static LAST_ERROR: Cell<*const c_char> = const { Cell::new(c"".as_ptr()) };
}

/// A `const char *` among the arguments of an entry. Only C makes these.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(crate) struct Text(*const c_char);

impl Text {
    /// Returns the text, or `None` for null. Invalid UTF-8 is replaced.
    pub(crate) fn optional(self) -> Option<String> {
        // SAFETY: hb_api.h: null or a C string, during the call
        unsafe { capi_ffi::c_str(self.0) }.ok().map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// Returns a text that is neither null nor empty.
    pub(crate) fn required(self) -> io::Result<String> {
        self.optional().filter(|text| !text.is_empty()).ok_or_else(|| invalid("name"))
    }

    /// Returns the name of a node.
    pub(crate) fn node(self) -> io::Result<NodeName> {
        self.required().map(|name| NodeName::new(&name))
    }
}

/// Returns the error for an argument.
pub(crate) fn invalid(argument: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, format!("the {argument} is missing or invalid"))
}

/// Returns a C string that lives as long as the process, because callers keep those of the reference's static buffers. Equal texts
/// share their memory. Use it only for what a cluster has few of: names, states and reasons.
pub(crate) fn lasting(text: &str) -> *const c_char {
    static KNOWN: Lock<BTreeSet<&CStr>> = Lock::new(BTreeSet::new());
    let text = CString::new(text).unwrap_or_default();
    let mut known = KNOWN.lock();
    let kept = known.get(&*text).copied().unwrap_or_else(|| Box::leak(text.into_boxed_c_str()));
    known.insert(kept);
    kept.as_ptr()
}
