//! Converts strings between C and Rust, and parses messages.

use core_types::text::{from_bytes, to_bytes};
use core_xml::{Document, Limits};
use std::ffi::{CStr, CString, VaList, c_char, c_int};
use std::ptr::null_mut;

unsafe extern "C" {
    fn vasprintf(text: *mut *mut c_char, format: *const c_char, arguments: VaList<'_>) -> c_int;
}

/// Returns a caller's string as text, or `None` for null. Bytes that are not UTF-8 are kept as placeholders.
///
/// # Safety
/// `text` is null or a string that ends with NUL.
#[must_use]
pub unsafe fn text(text: *const c_char) -> Option<String> {
    if text.is_null() {
        return None;
    }
    // SAFETY: a string, by the caller's contract
    Some(from_bytes(unsafe { CStr::from_ptr(text) }.to_bytes()).into_owned())
}

/// Returns a copy of a caller's string, or `None` for null.
///
/// # Safety
/// `text` is null or a string that ends with NUL.
#[must_use]
pub unsafe fn c_string(text: *const c_char) -> Option<CString> {
    // SAFETY: a string, by the caller's contract
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_owned())
}

/// Parses a message. Returns `None` for invalid XML, and logs it.
#[must_use]
pub fn parse(text: &str) -> Option<Document> {
    Document::parse(text, Limits::default())
        .inspect_err(|error| crate::log!(Error, c"string2xml", "Parsing failed: {error}"))
        .ok()
}

/// Converts text to a C string. Cuts it at the first NUL.
#[must_use]
pub fn c_text(text: &str) -> CString {
    let end = text.find('\0').unwrap_or(text.len());
    CString::new(to_bytes(&text[..end])).unwrap_or_default()
}

/// Formats a string that the caller frees with free(3). Returns null for no format, and if formatting fails.
///
/// # Safety
/// `format` is null, or it and the arguments are as for printf(3).
#[must_use]
pub unsafe fn malloc_formatted(format: *const c_char, arguments: VaList<'_>) -> *mut c_char {
    let mut text = null_mut();
    // SAFETY: vasprintf(3): a writable pointer; the caller's contract
    let has_failed = format.is_null() || unsafe { vasprintf(&raw mut text, format, arguments) } < 0;
    if has_failed { null_mut() } else { text }
}

/// Formats a string. Returns `None` for no format, and if formatting fails.
///
/// # Safety
/// As for [`malloc_formatted`].
#[must_use]
pub unsafe fn formatted(format: *const c_char, arguments: VaList<'_>) -> Option<CString> {
    // SAFETY: the caller's contract; null or a string from malloc(3), which is copied and then freed
    unsafe {
        let text = malloc_formatted(format, arguments);
        let copy = (!text.is_null()).then(|| CStr::from_ptr(text).to_owned());
        libc::free(text.cast());
        copy
    }
}

/// Copies text to a string that the caller frees with free(3).
#[must_use]
pub fn malloc_text(text: &str) -> *mut c_char {
    malloc_bytes(&to_bytes(text))
}

/// Copies bytes to a string that the caller frees with free(3). Cuts it at the first NUL. Returns null if there is no memory.
///
/// Does not use strndup(3): for a constant without a NUL, the compiler replaces it by strdup(3), which reads beyond the constant.
#[must_use]
pub fn malloc_bytes(bytes: &[u8]) -> *mut c_char {
    let length = bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len());
    // SAFETY: malloc(3) returns null or enough bytes, which nothing else uses; only existing bytes are read
    unsafe {
        let text = libc::malloc(length + 1).cast::<u8>();
        if !text.is_null() {
            text.copy_from_nonoverlapping(bytes.as_ptr(), length);
            text.add(length).write(0);
        }
        text.cast()
    }
}
