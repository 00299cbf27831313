//! GLib's containers as arguments.

use super::{entries, insert};
use crate::Text;
use glib_sys::{GHashTable, GList, GSList};
use std::ffi::{CStr, CString};
use std::iter::successors;
use std::marker::PhantomData;

/// A `GHashTable *`: null, or a table of strings that frees them with free(3), and lives as long as `'a`. Values may be null.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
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
pub struct List<'a, T>(*mut GList, PhantomData<&'a T>);

impl<'a, T> List<'a, T> {
    /// Wraps a pointer from a C structure or function.
    ///
    /// # Safety
    /// `list` is what the type says.
    #[must_use]
    pub unsafe fn from_ptr(list: *mut GList) -> Self {
        List(list, PhantomData)
    }

    /// Returns the elements that are not null.
    pub fn items(&self) -> impl Iterator<Item = &'a T> + use<'a, T> {
        // SAFETY: each link and each element is null or valid, by the type's invariant
        unsafe {
            let links = successors(self.0.as_ref(), |link: &&'a GList| link.next.as_ref());
            links.filter_map(|link| link.data.cast::<T>().as_ref())
        }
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
