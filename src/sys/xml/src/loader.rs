//! Reads XML from files, and from nowhere else.

use crate::{ffi, tree::Tree};
use std::{ffi::CString, os::unix::ffi::OsStrExt, path::Path};
use sys_lock::{Turn, Turns};

static LOADING: Turns = Turns::new();

/// Keeps libxml2 from loading anything from the network while it exists. This affects the whole process, because libxml2's
/// loader is global; the previous one is restored afterwards, as the process may belong to another program. Also holds a lock,
/// because compiling schemas and stylesheets changes tables of libxml2 without one.
pub(crate) struct NoNetwork {
    before: ffi::xmlExternalEntityLoader,
    _one_at_a_time: Turn<'static>,
}

impl NoNetwork {
    /// Waits for the lock and installs libxml2's loader without network access.
    pub(crate) fn new() -> NoNetwork {
        let one_at_a_time = LOADING.take();
        // SAFETY: xmlInitParser(): may be called again and again, from any thread
        unsafe { ffi::xmlInitParser() };
        // SAFETY: xmlGetExternalEntityLoader(): returns the function in use
        let before = unsafe { ffi::xmlGetExternalEntityLoader() };
        // SAFETY: xmlSetExternalEntityLoader(): the function is libxml2's own
        unsafe { ffi::xmlSetExternalEntityLoader(Some(ffi::xmlNoNetExternalEntityLoader)) };
        NoNetwork { before, _one_at_a_time: one_at_a_time }
    }
}

impl Drop for NoNetwork {
    fn drop(&mut self) {
        // SAFETY: xmlSetExternalEntityLoader(): the function was in use before
        unsafe { ffi::xmlSetExternalEntityLoader(self.before) };
    }
}

/// Converts a path for C. A path with a NUL becomes the empty one, which names no file either.
pub(crate) fn c_path(path: &Path) -> CString {
    CString::new(path.as_os_str().as_bytes()).unwrap_or_default()
}

/// Reads a stylesheet's file. Returns `None` if it does not exist or is not XML.
pub(crate) fn read(path: &Path, _guard: &NoNetwork) -> Option<Tree> {
    let path = c_path(path);
    let options = ffi::xmlParserOption_XML_PARSE_NONET
        | ffi::xmlParserOption_XML_PARSE_NOCDATA
        | ffi::xmlParserOption_XML_PARSE_NOERROR
        | ffi::xmlParserOption_XML_PARSE_NOWARNING;
    // SAFETY: xmlReadFile(): a path that ends with NUL and outlives the call; no encoding is given
    let document = unsafe { ffi::xmlReadFile(path.as_ptr(), std::ptr::null(), options.cast_signed()) };
    Tree::owning(document)
}
