//! A cache for one value, without a lock.

use std::marker::PhantomData;
use std::ptr::null_mut;
use std::sync::Mutex;
use std::sync::atomic::{AtomicPtr, Ordering::AcqRel};

/// A value that is costly to make. Its user takes it out and puts it back; whoever comes in between makes another.
///
/// Unlike a thread-local value, one in a `static` is still there for destructors and exit handlers.
#[derive(Debug)]
pub struct Spare<T> {
    value: AtomicPtr<T>,
    /// Threads may share it on the same terms as a mutex.
    _owns: PhantomData<Mutex<T>>,
}

impl<T> Spare<T> {
    /// Creates a cache without a value. Can initialize a `static`.
    #[must_use]
    pub const fn empty() -> Spare<T> {
        Spare { value: AtomicPtr::new(null_mut()), _owns: PhantomData }
    }

    /// Takes the value out, if there is one.
    pub fn take(&self) -> Option<Box<T>> {
        self.replace(None)
    }

    /// Puts a value in, in place of any other.
    pub fn put(&self, value: Box<T>) {
        self.replace(Some(value));
    }

    fn replace(&self, value: Option<Box<T>>) -> Option<Box<T>> {
        let former = self.value.swap(value.map_or(null_mut(), Box::into_raw), AcqRel);
        // SAFETY: a box that was put in, and that only this call has taken out
        (!former.is_null()).then(|| unsafe { Box::from_raw(former) })
    }
}

impl<T> Drop for Spare<T> {
    fn drop(&mut self) {
        self.take();
    }
}
