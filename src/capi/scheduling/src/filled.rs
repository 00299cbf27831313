//! The scheduler's structures as arguments.

use capi_ffi::Text;
use capi_ffi::pacemaker::{List, OwnedText};
use std::cell::UnsafeCell;
use std::ptr::null_mut;

/// A scheduler, a node or a resource whose pointers are null or as the header describes them.
///
/// Only C callers create a reference to one. They promise not to reset its scheduler as long as that reference lives. Its fields
/// may still change, so they are read one at a time.
#[repr(transparent)]
#[derive(Debug)]
pub struct Filled<T>(UnsafeCell<T>);

impl<T> Filled<T> {
    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(&self) -> *mut T {
        self.0.get()
    }

    /// Returns a copy of a field. `field` captures nothing, so it cannot reach the structure in another way.
    pub fn get<F: Copy>(&self, field: fn(&T) -> F) -> F {
        // SAFETY: only this thread uses the structure, and the reference ends before anything else runs
        field(unsafe { &*self.0.get() })
    }

    /// Lends the string in a field.
    pub fn text(&self, field: fn(&T) -> &OwnedText) -> Text<'_> {
        // SAFETY: the reference ends at once, and the string stays until the scheduler is reset
        unsafe { Text::from_ptr(field(&*self.0.get()).as_text().as_ptr()) }
    }
}

/// Returns the first node for which `key` returns the wanted text, without regard to case, or null. Null matches nothing.
pub fn find_node<Node>(nodes: &List<Filled<Node>>, wanted: Text, key: fn(&Filled<Node>) -> Text<'_>) -> *mut Node {
    let Some(wanted) = wanted.get() else { return null_mut() };
    let is_wanted = |own: Text| own.get().is_some_and(|own| own.to_bytes().eq_ignore_ascii_case(wanted.to_bytes()));
    nodes.items().find(|node| is_wanted(key(node))).map_or(null_mut(), Filled::as_ptr)
}
