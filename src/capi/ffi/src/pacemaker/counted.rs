//! Structures that C holds by pointer, and that Rust allocates with a reference count.
//!
//! A callback can free such a structure in the middle of a call. That only ends C's share, so the call continues with its own.

use std::mem::ManuallyDrop;
use std::ptr::NonNull;
use std::rc::Rc;

/// An argument that is the result of [`Rc::into_raw`], and whose share C still has when the call begins.
///
/// `Option<Counted<T>>` is a `T *`. Safe code cannot create one. An entry point uses it up before it runs any callback.
#[repr(transparent)]
#[derive(Debug)]
pub struct Counted<T>(NonNull<T>);

impl<T> Counted<T> {
    /// Wraps a pointer from a C container. Returns `None` for null.
    ///
    /// # Safety
    /// `pointer` is null, or the result of [`Rc::into_raw`] with a share that lasts until the result is used up.
    #[must_use]
    pub unsafe fn from_ptr(pointer: *mut T) -> Option<Counted<T>> {
        NonNull::new(pointer).map(Counted)
    }

    /// Returns another share. C keeps its own.
    #[must_use]
    pub fn share(self) -> Rc<T> {
        // SAFETY: the share is never dropped, so it stays C's
        let of_caller = ManuallyDrop::new(unsafe { self.take() });
        Rc::clone(&of_caller)
    }

    /// Takes over C's share.
    ///
    /// # Safety
    /// C does not use its share after the result is dropped.
    #[must_use]
    pub unsafe fn take(self) -> Rc<T> {
        // SAFETY: from `Rc::into_raw`, by the type's invariant
        unsafe { Rc::from_raw(self.0.as_ptr()) }
    }
}
