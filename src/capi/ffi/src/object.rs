//! Objects that C programs hold by pointer, such as `cib_t`: a structure with public fields, and private state behind one of them.
//!
//! A callback can free such an object in the middle of a call. So no code holds a reference to the structure. An entry point
//! exchanges its [`Handle`] for a share of the state, and the state reaches the public fields through its [`Backlink`].

use std::cell::Cell;
use std::fmt;
use std::ptr::{null, null_mut};
use std::rc::Rc;

/// A C structure that owns a share of its private state.
///
/// # Safety
/// [`Object::state`] returns null or the result of [`Rc::into_raw`], and the structure keeps that share until it is freed.
pub unsafe trait Object {
    /// What the library keeps for the object.
    type State;

    /// Returns the field that points to the state.
    fn state(&self) -> *const Self::State;
}

/// The field in which a structure keeps its share of the state. Safe code cannot make it point to anything else.
#[repr(transparent)]
pub struct Share<T: Object>(*const T::State);

impl<T: Object> Share<T> {
    /// The field of a structure whose state does not exist yet.
    pub const NONE: Self = Share(null());

    /// Keeps a share until the structure is dropped.
    #[must_use]
    pub fn new(state: Rc<T::State>) -> Self {
        Share(Rc::into_raw(state))
    }

    /// Returns the pointer for [`Object::state`].
    #[must_use]
    pub fn as_ptr(&self) -> *const T::State {
        self.0
    }

    /// Lends the state.
    #[must_use]
    pub fn get(&self) -> Option<&T::State> {
        // SAFETY: null, or kept alive by this share
        unsafe { self.0.as_ref() }
    }
}

impl<T: Object> Drop for Share<T> {
    fn drop(&mut self) {
        if !self.0.is_null() {
            // SAFETY: the share from `new`
            drop(unsafe { Rc::from_raw(self.0) });
        }
    }
}

impl<T: Object> fmt::Debug for Share<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Share").field(&self.0).finish()
    }
}

/// The argument that names an object: null, or an object of this library that lives when the call begins.
///
/// Safe code cannot create one. An entry point uses it up before it runs any callback.
#[repr(transparent)]
#[derive(Debug)]
pub struct Handle<T>(*mut T);

impl<T: Object> Handle<T> {
    /// Wraps a pointer from a C structure, or for a call through an object's table of functions.
    ///
    /// # Safety
    /// `object` is null, or an object of this library that lives until the handle is used up.
    #[must_use]
    pub unsafe fn from_ptr(object: *mut T) -> Self {
        Handle(object)
    }

    /// Returns a share of the state, which stays valid if a callback frees the object. Returns `None` for null.
    #[must_use]
    pub fn state(self) -> Option<Rc<T::State>> {
        // SAFETY: null or a living object, by the type's invariant
        let state = unsafe { self.0.as_ref() }?.state();
        if state.is_null() {
            return None;
        }

        // SAFETY: from `Rc::into_raw`, by the trait's contract; the object keeps its own share
        unsafe {
            Rc::increment_strong_count(state);
            Some(Rc::from_raw(state))
        }
    }
}

/// The way from an object's state to its structure. It leads nowhere once the object is freed.
#[derive(Debug)]
pub struct Backlink<T>(Cell<*mut T>);

impl<T> Backlink<T> {
    /// Creates a link to an object.
    ///
    /// # Safety
    /// The object is initialised when the link is first used, and is freed only after [`Backlink::take`]. No reference to it is
    /// held while the link is used.
    #[must_use]
    pub unsafe fn new(object: *mut T) -> Self {
        Backlink(Cell::new(object))
    }

    /// Returns the pointer to pass to a callback. It is null once the object is freed.
    #[must_use]
    pub fn as_ptr(&self) -> *mut T {
        self.0.get()
    }

    /// Cuts the link, and returns the object for freeing it. Returns null the second time.
    #[must_use]
    pub fn take(&self) -> *mut T {
        self.0.replace(null_mut())
    }

    /// Returns a copy of a public field, or `None` once the object is freed.
    ///
    /// `field` captures nothing, so that it has no means to run a callback while the reference exists.
    pub fn get<F: Copy>(&self, field: fn(&T) -> F) -> Option<F> {
        // SAFETY: null or living, by the contract of `new`
        unsafe { self.0.get().as_ref() }.map(field)
    }

    /// Sets a public field. Does nothing once the object is freed.
    pub fn set<F: Copy>(&self, field: fn(&mut T) -> &mut F, value: F) {
        // SAFETY: null or living, and without other references, by the contract of `new`
        if let Some(object) = unsafe { self.0.get().as_mut() } {
            *field(object) = value;
        }
    }
}
