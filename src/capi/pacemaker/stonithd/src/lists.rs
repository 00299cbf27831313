//! Lists of keys and values that C callers hold.

use capi_ffi::pacemaker::{Builder, KeyValue, entry, free, text};
use std::ffi::{CStr, c_char, c_int};

/// Returns the keys and values in a list.
///
/// # Safety
/// `list` is null or a list that lives as long as `'a` and doesn't change.
pub(crate) unsafe fn pairs<'a>(list: *const KeyValue) -> impl Iterator<Item = (Option<String>, Option<String>)> + 'a {
    // SAFETY: null or a list's element, by the caller's contract
    let elements = std::iter::successors(unsafe { list.as_ref() }, |each| unsafe { each.next.as_ref() });
    // SAFETY: null or strings
    elements.map(|each: &'a KeyValue| unsafe { (text(each.key), text(each.value)) })
}

/// Appends copies of a key and a value, which may be null. Returns the list's first element.
///
/// # Safety
/// `head` is null or a list of this library; `key` and `value` are null or strings.
#[entry(on_panic = head)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_key_value_add(
    head: *mut KeyValue,
    key: *const c_char,
    value: *const c_char,
) -> *mut KeyValue {
    let mut head = head;
    // SAFETY: null or strings, by the caller's contract
    let [key, value] = [key, value].map(|text| (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }));
    // SAFETY: a local variable with the caller's list
    unsafe { Builder::pairs(&raw mut head) }.pair(key, value);
    head
}

/// Frees a list and, as wanted, its keys and values.
///
/// # Safety
/// `head` is null or a list of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_key_value_freeall(head: *mut KeyValue, keys: c_int, values: c_int) {
    let mut head = head;
    // SAFETY: null or an element, by the caller's contract
    while let Some(element) = unsafe { head.as_ref() } {
        let KeyValue { key, value, next } = *element;
        // SAFETY: null or allocated with malloc(3), and not used any more
        unsafe {
            if keys != 0 {
                free(key);
            }
            if values != 0 {
                free(value);
            }
            libc::free(head.cast());
        }
        head = next;
    }
}
