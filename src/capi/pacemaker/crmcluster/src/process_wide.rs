//! State that exists once in a process.

use std::cell::RefCell;

/// A value in a `static`. No function of the user may be called while it is borrowed, because that may call the library again.
pub(crate) struct ProcessWide<T>(RefCell<T>);

// SAFETY: only one thread at a time uses the library (crm/cluster.h)
unsafe impl<T> Sync for ProcessWide<T> {}

impl<T> ProcessWide<T> {
    pub(crate) const fn new(value: T) -> ProcessWide<T> {
        ProcessWide(RefCell::new(value))
    }

    /// Lends the value to a function.
    pub(crate) fn with<R>(&self, use_value: impl FnOnce(&mut T) -> R) -> R {
        use_value(&mut self.0.borrow_mut())
    }
}
