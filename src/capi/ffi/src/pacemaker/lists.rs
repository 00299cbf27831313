//! Lists that C callers hold, and memory that they free with free(3).

use std::ffi::{CStr, c_char};
use std::ptr::null_mut;

/// A key with a value in a linked list (`lrmd_key_value_t` and `stonith_key_value_t`).
#[repr(C)]
#[derive(Debug)]
pub struct KeyValue {
    /// Null or a string.
    pub key: *mut c_char,
    /// Null or a string.
    pub value: *mut c_char,
    /// The next element, or null.
    pub next: *mut KeyValue,
}

/// Allocates a cleared structure that C can free with free(3). Returns null if there is no memory.
#[must_use]
pub fn allocate<T>() -> *mut T {
    // SAFETY: calloc(3): a size and a count
    unsafe { libc::calloc(1, size_of::<T>()) }.cast()
}

/// Copies a caller's string for free(3). Returns null for null.
///
/// # Safety
/// `text` is null or a string.
#[must_use]
pub unsafe fn copy(text: *const c_char) -> *mut c_char {
    if text.is_null() {
        return null_mut();
    }
    // SAFETY: strdup(3): a string, by the caller's contract
    unsafe { libc::strdup(text) }
}

/// Frees a string allocated with malloc(3). Does nothing for null.
///
/// # Safety
/// The string is not used any more.
pub unsafe fn free(text: *mut c_char) {
    // SAFETY: free(3): null or allocated with malloc(3), by the caller's contract
    unsafe { libc::free(text.cast()) };
}

/// Appends elements to a linked list.
#[derive(Debug)]
pub struct Builder<T> {
    end: *mut *mut T,
    next: fn(*mut T) -> *mut *mut T,
}

impl<T> Builder<T> {
    /// Creates a builder that appends to a list. `next` returns a pointer to an element's `next` field.
    ///
    /// # Safety
    /// `head` points to a list, which nothing else changes while the builder is used.
    pub unsafe fn new(head: *mut *mut T, next: fn(*mut T) -> *mut *mut T) -> Builder<T> {
        let mut builder = Builder { end: head, next };
        // SAFETY: a valid pointer, by the caller's contract; later a pointer into an element
        while !unsafe { *builder.end }.is_null() {
            // SAFETY: the same
            builder.end = next(unsafe { *builder.end });
        }
        builder
    }

    /// Appends an element, which the list owns from now on. Does nothing for null.
    pub fn push(&mut self, element: *mut T) {
        if !element.is_null() {
            // SAFETY: points to the last element's `next` field
            unsafe { *self.end = element };
            self.end = (self.next)(element);
        }
    }
}

impl Builder<KeyValue> {
    /// Creates a builder that appends to a list of pairs.
    ///
    /// # Safety
    /// As for [`Builder::new`].
    pub unsafe fn pairs(head: *mut *mut KeyValue) -> Builder<KeyValue> {
        // SAFETY: the caller's contract, passed on; elements come from `allocate`
        unsafe { Builder::new(head, |element| &raw mut (*element).next) }
    }

    /// Appends copies of a key and a value. `None` becomes null. Appends nothing if there is no memory for the element.
    pub fn pair(&mut self, key: Option<&CStr>, value: Option<&CStr>) {
        let element = allocate::<KeyValue>();
        // SAFETY: null, or cleared and not shared yet
        if let Some(element) = unsafe { element.as_mut() } {
            // SAFETY: strings
            let copied = |text: Option<&CStr>| text.map_or(null_mut(), |text| unsafe { copy(text.as_ptr()) });
            (element.key, element.value) = (copied(key), copied(value));
        }
        self.push(element);
    }
}
