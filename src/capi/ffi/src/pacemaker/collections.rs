//! GLib's lists and tables that own their values, whatever the type of these.
//!
//! Each has the ABI of its pointer, and is null by default. As a field, it makes a C structure free what it owns.

use super::{Owned, OwnedTable, OwnedText, TextList, c_text, malloc_text};
use crate::Text;
use glib_sys::{GDestroyNotify, GHashTable, GList, gpointer};
use std::ffi::{CStr, c_char};
use std::marker::PhantomData;
use std::mem::{ManuallyDrop, needs_drop, transmute_copy};
use std::ptr::null_mut;

/// A value that GLib's containers can store.
///
/// # Safety
/// The type has the layout of a thin pointer.
pub unsafe trait Pointer {}

// SAFETY: a thin pointer, because `T` is sized
unsafe impl<T> Pointer for *mut T {}
// SAFETY: `Owned` is transparent around a thin `NonNull`, so `None` is the null pointer
unsafe impl<T> Pointer for Option<Owned<T>> {}
// SAFETY: transparent around a pointer to a character
unsafe impl Pointer for OwnedText {}
// SAFETY: transparent around a pointer to a table
unsafe impl Pointer for OwnedTable {}

/// Converts a value for a container, which owns it from now on.
fn into_data<V: Pointer>(value: V) -> gpointer {
    // SAFETY: both types are thin pointers, by the trait's contract
    unsafe { transmute_copy::<V, gpointer>(&ManuallyDrop::new(value)) }
}

/// Drops a value for a container.
///
/// # Safety
/// `data` is a `V` that nothing uses any more.
unsafe extern "C" fn drop_data<V: Pointer>(data: gpointer) {
    // SAFETY: both types are thin pointers, and the container has given the value up
    drop(unsafe { transmute_copy::<gpointer, V>(&data) });
}

/// A `GList *` that owns its links and its values. Values that are raw pointers own nothing.
#[repr(transparent)]
#[derive(Debug)]
pub struct OwnedList<V: Pointer>(*mut GList, PhantomData<V>);

impl<V: Pointer> OwnedList<V> {
    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(&self) -> *mut GList {
        self.0
    }

    /// Returns the pointer, whose target the C caller owns from now on.
    #[must_use]
    pub fn into_raw(self) -> *mut GList {
        ManuallyDrop::new(self).0
    }
}

impl OwnedList<OwnedText> {
    /// Lends the list.
    #[must_use]
    pub fn as_list(&self) -> TextList<'_> {
        // SAFETY: a list of strings by the type's invariant, which lives as long as `self`
        unsafe { TextList::from_ptr(self.0) }
    }

    /// Returns the strings that are not null.
    pub fn items(&self) -> impl Iterator<Item = &CStr> {
        self.as_list().items().filter_map(Text::get)
    }
}

impl<V: Pointer> FromIterator<V> for OwnedList<V> {
    fn from_iter<I: IntoIterator<Item = V>>(values: I) -> Self {
        // SAFETY: g_list_prepend(): null, or the list that this function is building
        let prepend = |list, value| unsafe { glib_sys::g_list_prepend(list, into_data(value)) };
        let reversed = values.into_iter().fold(null_mut(), prepend);

        // SAFETY: g_list_reverse(): null, or the list that this function has built
        OwnedList(unsafe { glib_sys::g_list_reverse(reversed) }, PhantomData)
    }
}

impl<V: Pointer> Default for OwnedList<V> {
    fn default() -> Self {
        OwnedList(null_mut(), PhantomData)
    }
}

impl<V: Pointer> Drop for OwnedList<V> {
    fn drop(&mut self) {
        if needs_drop::<V>() {
            // SAFETY: g_list_free_full(): null or this pointer's own list, whose values are of type `V`
            unsafe { glib_sys::g_list_free_full(self.0, Some(drop_data::<V>)) };
        } else {
            // SAFETY: g_list_free(): null or this pointer's own list
            unsafe { glib_sys::g_list_free(self.0) };
        }
    }
}

/// A `GHashTable *`: null, or a table whose keys are strings, and that drops its values.
#[repr(transparent)]
#[derive(Debug)]
pub struct OwnedMap<V>(*mut GHashTable, PhantomData<V>);

impl<V: Pointer> OwnedMap<V> {
    /// Creates an empty table.
    #[must_use]
    pub fn empty() -> Self {
        OwnedMap::with_keys_freed_by(Some(libc::free))
    }

    /// Creates a table that does not own its keys.
    ///
    /// # Safety
    /// The keys are strings that stay as long as the table is read.
    pub unsafe fn with_borrowed_keys(entries: impl Iterator<Item = (*const c_char, V)>) -> Self {
        let table = OwnedMap::with_keys_freed_by(None);
        for (key, value) in entries {
            // SAFETY: g_hash_table_insert(): a new table for values of type `V`, and a key that outlives its use
            unsafe { glib_sys::g_hash_table_insert(table.0, key.cast_mut().cast(), into_data(value)) };
        }
        table
    }

    fn with_keys_freed_by(free_key: GDestroyNotify) -> Self {
        use glib_sys::{g_hash_table_new_full, g_str_equal, g_str_hash};

        // SAFETY: g_hash_table_new_full() only stores the functions; this type inserts only strings with values of type `V`
        let table =
            unsafe { g_hash_table_new_full(Some(g_str_hash), Some(g_str_equal), free_key, Some(drop_data::<V>)) };
        OwnedMap(table, PhantomData)
    }

    /// Inserts a value under a copy of a key, and returns the value's pointer. Creates the table if it is null.
    pub fn insert(&mut self, key: &str, value: V) -> gpointer {
        if self.0.is_null() {
            *self = OwnedMap::empty();
        }

        let data = into_data(value);
        // SAFETY: g_hash_table_insert(): a table for strings with values of type `V`, by the type's invariant
        unsafe { glib_sys::g_hash_table_insert(self.0, malloc_text(key).cast(), data) };
        data
    }

    /// Returns the pointer of a key's value, or null.
    #[must_use]
    pub fn get(&self, key: &str) -> gpointer {
        if self.0.is_null() {
            return null_mut();
        }
        // SAFETY: g_hash_table_lookup(): a table whose keys are strings, by the type's invariant
        unsafe { glib_sys::g_hash_table_lookup(self.0, c_text(key).as_ptr().cast()) }
    }
}

impl<V> Default for OwnedMap<V> {
    fn default() -> Self {
        OwnedMap(null_mut(), PhantomData)
    }
}

impl<V> Drop for OwnedMap<V> {
    fn drop(&mut self) {
        if !self.0.is_null() {
            // SAFETY: g_hash_table_destroy(): this pointer's own table
            unsafe { glib_sys::g_hash_table_destroy(self.0) };
        }
    }
}
