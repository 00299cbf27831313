//! Handles that end with their parent, as an event does with its channel.
//!
//! Unlike those of `capi_ffi::Handles`, they may be millions, and aisd needs numbers that are never used again.

use capi_ffi::{Guard, Lock};
use core_types::CsError;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

/// The next handle of any table, so that one of the wrong kind is refused. No small number is a handle.
static NEXT_HANDLE: AtomicU64 = AtomicU64::new(0x5a_f000_0000);

/// Values by handle. Functions that take a handle return `BadHandle` if it is not in the table.
pub struct Table<T>(Lock<Entries<T>>);

struct Entries<T> {
    /// The parent and value of each handle.
    values: BTreeMap<u64, (u64, T)>,
    /// Pairs of parent and handle.
    children: BTreeSet<(u64, u64)>,
}

impl<T> Table<T> {
    /// Creates a table without handles.
    #[must_use]
    pub const fn empty() -> Self {
        Table(Lock::new(Entries { values: BTreeMap::new(), children: BTreeSet::new() }))
    }

    fn lock(&self) -> Guard<'_, Entries<T>> {
        self.0.lock()
    }

    /// Adds a value and returns its handle.
    pub fn insert(&self, parent: u64, value: T) -> u64 {
        let handle = NEXT_HANDLE.fetch_add(1, Ordering::Relaxed);
        let mut entries = self.lock();
        entries.values.insert(handle, (parent, value));
        entries.children.insert((parent, handle));
        handle
    }

    /// Passes a handle's value to a function, which must not wait: the table is locked meanwhile.
    pub fn with<R>(&self, handle: u64, function: impl FnOnce(&mut T) -> Result<R, CsError>) -> Result<R, CsError> {
        function(&mut self.lock().values.get_mut(&handle).ok_or(CsError::BadHandle)?.1)
    }

    /// Returns a copy of a handle's value.
    pub fn get(&self, handle: u64) -> Result<T, CsError>
    where
        T: Clone,
    {
        self.with(handle, |value| Ok(value.clone()))
    }

    /// Returns a handle's parent.
    pub fn parent(&self, handle: u64) -> Result<u64, CsError> {
        Ok(self.lock().values.get(&handle).ok_or(CsError::BadHandle)?.0)
    }

    /// Removes a handle and returns its value.
    pub fn remove(&self, handle: u64) -> Result<T, CsError> {
        let mut entries = self.lock();
        let (parent, value) = entries.values.remove(&handle).ok_or(CsError::BadHandle)?;
        entries.children.remove(&(parent, handle));
        Ok(value)
    }

    /// Removes a handle if it still exists.
    pub fn forget(&self, handle: u64) {
        let _ignored = self.remove(handle); // another thread may have closed its parent
    }

    /// Removes the handles with this parent, and returns them.
    pub fn remove_children(&self, parent: u64) -> Vec<u64> {
        let handles: Vec<u64> =
            self.lock().children.range((parent, 0)..=(parent, u64::MAX)).map(|&(_, handle)| handle).collect();
        handles.iter().for_each(|&handle| self.forget(handle));
        handles
    }
}
