//! Lists that C callers hold: names, and keys with values.

use crate::types::List;
use capi_ffi::pacemaker::{Builder, KeyValue, allocate, copy, entry, free};
use std::ffi::{CStr, c_char};

/// Returns the keys and values in a list.
///
/// # Safety
/// `list` is null or a list that lives as long as `'a` and doesn't change.
pub(crate) unsafe fn pairs<'a>(list: *const KeyValue) -> impl Iterator<Item = (&'a CStr, &'a CStr)> {
    // SAFETY: null or a list's element, by the caller's contract
    std::iter::successors(unsafe { list.as_ref() }, |each| unsafe { each.next.as_ref() })
        .filter(|each| !each.key.is_null() && !each.value.is_null())
        // SAFETY: not null, and strings
        .map(|each| unsafe { (CStr::from_ptr(each.key), CStr::from_ptr(each.value)) })
}

/// Appends names to a list.
pub(crate) struct Names(Builder<List>);

impl Names {
    /// Creates a builder that appends to the end of a caller's list.
    ///
    /// # Safety
    /// `head` points to a list, which nothing else changes while the builder is used.
    pub(crate) unsafe fn new(head: *mut *mut List) -> Names {
        // SAFETY: the caller's contract, passed on; elements are of this library
        Names(unsafe { Builder::new(head, |element| &raw mut (*element).next) })
    }

    /// Appends a copy of a name. Appends nothing if there is no memory for the element.
    pub(crate) fn push(&mut self, name: &CStr) {
        let element = allocate::<List>();
        // SAFETY: null, or cleared and not shared yet; strdup(3): a string
        if let Some(element) = unsafe { element.as_mut() } {
            // SAFETY: a string
            element.value = unsafe { copy(name.as_ptr()) };
        }
        self.0.push(element);
    }
}

/// Appends a pair and returns the list's first element.
///
/// # Safety
/// `head` is null or a list of this library; `key` and `value` are strings.
#[entry(on_panic = head)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_key_value_add(
    head: *mut KeyValue,
    key: *const c_char,
    value: *const c_char,
) -> *mut KeyValue {
    let mut head = head;
    if !key.is_null() && !value.is_null() {
        // SAFETY: a local variable, the caller's list, strings
        unsafe { Builder::pairs(&raw mut head).pair(Some(CStr::from_ptr(key)), Some(CStr::from_ptr(value))) };
    }
    head
}

/// Frees a list of pairs.
///
/// # Safety
/// `head` is null or a list of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn lrmd_key_value_freeall(head: *mut KeyValue) {
    let mut head = head;
    // SAFETY: null or an element, by the caller's contract
    while let Some(element) = unsafe { head.as_ref() } {
        let next = element.next;
        // SAFETY: free(3): allocated with malloc(3), and not used any more
        unsafe {
            free(element.key);
            free(element.value);
            libc::free(head.cast());
        }
        head = next;
    }
}

/// Frees a list of names.
///
/// # Safety
/// As `lrmd_key_value_freeall()`.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn lrmd_list_freeall(head: *mut List) {
    let mut head = head;
    // SAFETY: null or an element, by the caller's contract
    while let Some(element) = unsafe { head.as_ref() } {
        let next = element.next;
        // SAFETY: free(3): allocated with malloc(3), and not used any more
        unsafe {
            free(element.value);
            libc::free(head.cast());
        }
        head = next;
    }
}
