//! Memory that changes hands between C and Rust: whichever side holds it last frees it.
//!
//! Each type has the ABI of the pointer that it stands for. As an argument or a field, it says that the function or the structure
//! owns the memory. An entry point's result must be plain data, so it ends with `into_raw`.

use super::{Table, malloc_bytes, malloc_text, table};
use crate::Text;
use glib_sys::GHashTable;
use std::borrow::Cow;
use std::ffi::{CStr, c_char};
use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};
use std::ptr::{NonNull, null_mut};

/// Allocates a cleared structure that C can free with free(3). Returns null if there is no memory.
#[must_use]
pub fn allocate<T>() -> *mut T {
    const { assert!(align_of::<T>() <= align_of::<libc::max_align_t>()) };
    // SAFETY: calloc(3): a size and a count
    unsafe { libc::calloc(1, size_of::<T>()) }.cast()
}

/// Copies a caller's string for free(3). Returns null for null.
///
/// # Safety
/// `text` is null or a string.
#[must_use]
pub unsafe fn copy(text: *const c_char) -> *mut c_char {
    // SAFETY: null or a string, as this function requires
    OwnedText::from(unsafe { Text::from_ptr(text) }).into_raw()
}

/// Frees a string allocated with malloc(3). Does nothing for null.
///
/// # Safety
/// The string is not used any more.
pub unsafe fn free(text: *mut c_char) {
    drop(OwnedText(text));
}

/// A `char *` that its holder frees: null, or a string from malloc(3). A new one is null if there is no memory.
#[repr(transparent)]
#[derive(Debug, Default)]
pub struct OwnedText(*mut c_char);

impl OwnedText {
    /// Copies a text up to the first NUL.
    #[must_use]
    pub fn new(text: &str) -> OwnedText {
        OwnedText(malloc_text(text))
    }

    /// Copies bytes up to the first NUL.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> OwnedText {
        OwnedText(malloc_bytes(bytes))
    }

    /// Lends the string.
    #[must_use]
    pub fn as_text(&self) -> Text<'_> {
        // SAFETY: null or a string by the type's invariant, which only `&mut self` can change
        unsafe { Text::from_ptr(self.0) }
    }

    /// Returns the string, or `None` for null.
    #[must_use]
    pub fn get(&self) -> Option<&CStr> {
        self.as_text().get()
    }

    /// Returns the same as [`Text::decoded`].
    #[must_use]
    pub fn decoded(&self) -> Option<Cow<'_, str>> {
        self.as_text().decoded()
    }

    /// Returns the same as [`Text::owned`].
    #[must_use]
    pub fn owned(&self) -> Option<String> {
        self.as_text().owned()
    }

    /// Leaves the string to C.
    #[must_use]
    pub fn into_raw(self) -> *mut c_char {
        ManuallyDrop::new(self).0
    }
}

impl From<Text<'_>> for OwnedText {
    fn from(text: Text) -> OwnedText {
        text.get().map_or_default(OwnedText::from)
    }
}

impl From<&CStr> for OwnedText {
    fn from(text: &CStr) -> OwnedText {
        OwnedText::from_bytes(text.to_bytes())
    }
}

impl From<&str> for OwnedText {
    fn from(text: &str) -> OwnedText {
        OwnedText::new(text)
    }
}

impl From<Option<&str>> for OwnedText {
    fn from(text: Option<&str>) -> OwnedText {
        text.map_or_default(OwnedText::from)
    }
}

impl Clone for OwnedText {
    fn clone(&self) -> OwnedText {
        self.as_text().into()
    }
}

impl Drop for OwnedText {
    fn drop(&mut self) {
        // SAFETY: free(3): null or from malloc(3), and this is its only owner
        unsafe { libc::free(self.0.cast()) };
    }
}

/// A box whose memory is from malloc(3). `Option<Owned<T>>` is a `T *` that its holder frees.
#[repr(transparent)]
#[derive(Debug)]
pub struct Owned<T>(NonNull<T>);

impl<T> Owned<T> {
    /// Moves a value to the heap. Returns `None` if there is no memory.
    pub fn new(value: T) -> Option<Owned<T>> {
        let place = NonNull::new(allocate::<T>())?;
        // SAFETY: allocated for a `T`, and not shared yet
        unsafe { place.write(value) };
        Some(Owned(place))
    }

    /// Takes a value back from C. Returns `None` for null.
    ///
    /// # Safety
    /// `pointer` is null, or a `T` in memory from malloc(3) that nothing else uses from now on.
    #[must_use]
    pub unsafe fn from_raw(pointer: *mut T) -> Option<Owned<T>> {
        NonNull::new(pointer).map(Owned)
    }

    /// Leaves the value to C.
    #[must_use]
    pub fn into_raw(self) -> *mut T {
        ManuallyDrop::new(self).0.as_ptr()
    }
}

/// Moves a value to the heap and leaves it to C. Returns null if there is no memory.
pub fn hand_over<T>(value: T) -> *mut T {
    Owned::new(value).map_or(null_mut(), Owned::into_raw)
}

impl<T> Deref for Owned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        // SAFETY: a `T` that only this box points to
        unsafe { self.0.as_ref() }
    }
}

impl<T> DerefMut for Owned<T> {
    fn deref_mut(&mut self) -> &mut T {
        // SAFETY: a `T` that only this box points to
        unsafe { self.0.as_mut() }
    }
}

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: a `T` in memory from malloc(3), and this is its only owner
        unsafe {
            self.0.drop_in_place();
            libc::free(self.0.as_ptr().cast());
        }
    }
}

/// A `GHashTable *` that its holder destroys: null, or a table as for [`Table`]. The default is null.
#[repr(transparent)]
#[derive(Debug, Default)]
pub struct OwnedTable(*mut GHashTable);

impl OwnedTable {
    /// Creates a table with copies of keys and values.
    pub fn with_pairs<K: AsRef<str>, V: AsRef<str>>(pairs: impl IntoIterator<Item = (K, V)>) -> OwnedTable {
        let new = OwnedTable(table());
        for (key, value) in pairs {
            new.as_table().replace(key.as_ref(), value.as_ref());
        }
        new
    }

    /// Lends the table.
    #[must_use]
    pub fn as_table(&self) -> Table<'_> {
        // SAFETY: null or such a table by the type's invariant, which lives as long as `self`
        unsafe { Table::from_ptr(self.0) }
    }
}

impl Clone for OwnedTable {
    fn clone(&self) -> OwnedTable {
        if self.0.is_null() {
            return OwnedTable::default();
        }

        let new = OwnedTable(table());
        for (key, value) in self.as_table().entries() {
            new.as_table().insert(&key, value.as_deref().into());
        }
        new
    }
}

impl Drop for OwnedTable {
    fn drop(&mut self) {
        if !self.0.is_null() {
            // SAFETY: g_hash_table_destroy(): a table, and this is its only owner
            unsafe { glib_sys::g_hash_table_destroy(self.0) };
        }
    }
}
