//! GLib's containers as arguments.

use super::{c_text, entries, insert, malloc_text};
use crate::Text;
use core_types::text::from_bytes;
use glib_sys::{GHashTable, GList, GSList, gpointer};
use std::collections::BTreeMap;
use std::ffi::{CStr, CString, c_char};
use std::iter::successors;
use std::marker::PhantomData;
use std::ptr::null;

/// A `GHashTable *`: null, or a table of strings that lives as long as `'a`. Values may be null.
///
/// A table that a function changes must free its strings with free(3).
#[repr(transparent)]
#[derive(Clone, Copy, Debug, Default)]
pub struct Table<'a>(*mut GHashTable, PhantomData<&'a GHashTable>);

impl Table<'_> {
    /// Wraps a pointer from a C structure or function.
    ///
    /// # Safety
    /// `table` is what the type says.
    #[must_use]
    pub unsafe fn from_ptr(table: *mut GHashTable) -> Self {
        Table(table, PhantomData)
    }

    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(self) -> *mut GHashTable {
        self.0
    }

    /// Returns copies of the keys and values. Null has none.
    #[must_use]
    pub fn entries(self) -> Vec<(CString, Option<CString>)> {
        // SAFETY: null or a table of strings, by the type's invariant
        unsafe { entries(self.0) }
    }

    /// Returns whether the pointer is null.
    #[must_use]
    pub fn is_null(self) -> bool {
        self.0.is_null()
    }

    /// Returns the keys and values as texts, without the keys whose value is null.
    #[must_use]
    pub fn texts(self) -> BTreeMap<String, String> {
        let decode = |text: CString| from_bytes(text.as_bytes()).into_owned();
        self.entries().into_iter().filter_map(|(key, value)| Some((decode(key), decode(value?)))).collect()
    }

    /// Returns the address of a key's value, or null. It is valid until the entry changes.
    #[must_use]
    pub fn value_ptr(self, key: &str) -> *const c_char {
        if self.is_null() {
            return null();
        }
        // SAFETY: g_hash_table_lookup(): a table whose keys are strings, by the type's invariant
        unsafe { glib_sys::g_hash_table_lookup(self.0, c_text(key).as_ptr().cast()) }.cast()
    }

    /// Returns a copy of a key's value.
    #[must_use]
    pub fn value(self, key: &str) -> Option<String> {
        // SAFETY: null or one of the table's strings, which is copied at once
        unsafe { Text::from_ptr(self.value_ptr(key)) }.owned()
    }

    /// Replaces an entry, including its key, by copies of these texts. Does nothing for null.
    pub fn replace(self, key: &str, value: &str) {
        if !self.is_null() {
            // SAFETY: g_hash_table_replace(): a table that frees its strings, by the type's invariant
            unsafe { glib_sys::g_hash_table_replace(self.0, malloc_text(key).cast(), malloc_text(value).cast()) };
        }
    }

    /// Removes an entry, if it exists.
    pub fn remove(self, key: &str) {
        if !self.is_null() {
            // SAFETY: g_hash_table_remove(): a table whose keys are strings, by the type's invariant
            unsafe { glib_sys::g_hash_table_remove(self.0, c_text(key).as_ptr().cast()) };
        }
    }

    /// Inserts copies of a key and a value. Does nothing for null.
    pub fn insert(self, key: &CStr, value: Text) {
        if !self.0.is_null() {
            // SAFETY: a table that frees its strings, by the type's invariant
            unsafe { insert(self.0, key.as_ptr(), value.as_ptr()) }
        }
    }
}

/// A `GList *` whose elements are pointers to a `T`, or null. Neither it nor they change as long as `'a`.
#[repr(transparent)]
#[derive(Debug)]
pub struct List<'a, T>(*const GList, PhantomData<&'a T>);

impl<'a, T> List<'a, T> {
    /// Wraps a pointer from a C structure or function.
    ///
    /// # Safety
    /// `list` is what the type says.
    #[must_use]
    pub unsafe fn from_ptr(list: *mut GList) -> Self {
        List(list, PhantomData)
    }

    /// Returns the addresses of all elements.
    pub fn pointers(&self) -> impl Iterator<Item = gpointer> + use<'a, T> {
        // SAFETY: each link is null or valid, by the type's invariant
        let links = unsafe { successors(self.0.as_ref(), |link: &&'a GList| link.next.as_ref()) };
        links.map(|link| link.data)
    }

    /// Returns the elements that are not null.
    pub fn items(&self) -> impl Iterator<Item = &'a T> + use<'a, T> {
        // SAFETY: each element is null or a `T`, by the type's invariant
        self.pointers().filter_map(|item| unsafe { item.cast::<T>().as_ref() })
    }
}

/// The same as [`List`] for a `GSList *`.
#[repr(transparent)]
#[derive(Debug)]
pub struct SinglyLinked<'a, T>(*mut GSList, PhantomData<&'a T>);

impl<'a, T> SinglyLinked<'a, T> {
    /// Returns the elements that are not null.
    pub fn items(&self) -> impl Iterator<Item = &'a T> + use<'a, T> {
        // SAFETY: each link and each element is null or valid, by the type's invariant
        unsafe {
            let links = successors(self.0.as_ref(), |link: &&'a GSList| link.next.as_ref());
            links.filter_map(|link| link.data.cast::<T>().as_ref())
        }
    }
}
