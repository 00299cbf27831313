//! A lock for data that is only used briefly.

use crate::{Turn, Turns};
use std::cell::UnsafeCell;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

/// Data that one thread at a time uses. If a signal or a fork has interrupted its user, the data may be half changed, and nobody
/// gets it. Therefore the lock must not be held across anything that waits.
#[derive(Default)]
pub struct Lock<T> {
    turns: Turns,
    is_in_use: AtomicBool,
    data: UnsafeCell<T>,
}

// SAFETY: `is_in_use` lets only one guard exist at a time
unsafe impl<T: Send> Sync for Lock<T> {}

/// The right to use the data of a [`Lock`].
#[must_use]
pub struct Guard<'a, T> {
    lock: &'a Lock<T>,
    _turn: Turn<'a>,
}

impl<T> Lock<T> {
    /// Creates a lock. Can initialize a `static`.
    pub const fn new(data: T) -> Lock<T> {
        Lock { turns: Turns::new(), is_in_use: AtomicBool::new(false), data: UnsafeCell::new(data) }
    }

    /// Waits for other threads. Returns `None` if the data's user was interrupted.
    pub fn lock_if_intact(&self) -> Option<Guard<'_, T>> {
        let turn = self.turns.take();
        if self.is_in_use.swap(true, SeqCst) {
            return None;
        }
        Some(Guard { lock: self, _turn: turn })
    }

    /// Waits for other threads. If the data's user was interrupted, unwinds silently to the library's panic boundary, so that
    /// the C function fails.
    pub fn lock(&self) -> Guard<'_, T> {
        self.lock_if_intact().unwrap_or_else(|| std::panic::resume_unwind(Box::new(())))
    }
}

impl<T> fmt::Debug for Lock<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Lock").finish_non_exhaustive()
    }
}

impl<T> Deref for Guard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        // SAFETY: this is the only guard
        unsafe { &*self.lock.data.get() }
    }
}

impl<T> DerefMut for Guard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        // SAFETY: this is the only guard
        unsafe { &mut *self.lock.data.get() }
    }
}

impl<T> Drop for Guard<'_, T> {
    fn drop(&mut self) {
        self.lock.is_in_use.store(false, SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_lose_no_change() {
        let lock = Lock::new(0);
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| (0..20_000).for_each(|_| *lock.lock() += 1));
            }
        });
        assert_eq!(*lock.lock(), 80_000);
    }

    #[test]
    fn a_nested_user_is_refused_until_the_outer_one_is_done() {
        let lock = Lock::new(());
        let outer = lock.lock();
        assert!(lock.lock_if_intact().is_none());
        assert!(lock.lock_if_intact().is_none());

        drop(outer);
        assert!(lock.lock_if_intact().is_some());
    }
}
