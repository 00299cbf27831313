//! Handles, which C callers use instead of pointers.

use core_types::CsError;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicPtr, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, OnceLock};

/// Number of slots that a table grows by.
const BLOCK_SIZE: usize = 64;

/// The lower half of a slot's state: whether its handle is valid, whether it has an object, and the number of visits.
const LIVE: u64 = 1 << 31;
const OCCUPIED: u64 = 1 << 30;
const ONE_VISIT: u64 = 1;
const USAGE: u64 = u32::MAX as u64;

/// A table of live objects by handle, like those of `hdb_handle_t`. A handle consists of the slot's index (lower half) and a
/// check value (upper half), which detects stale and made-up handles. It is meant for a `static`, and never shrinks.
///
/// Every call of a library looks up its handle, also in a signal handler or after a fork. Therefore there is no lock.
pub struct Handles<T> {
    slots: [Slot<T>; BLOCK_SIZE],
    more: OnceLock<Box<Handles<T>>>,
}

struct Slot<T> {
    /// The check value in the upper half, and the [`USAGE`].
    state: AtomicU64,
    /// A reference from `Arc::into_raw`. The last visit to a slot that is no longer live releases it.
    object: AtomicPtr<T>,
    _shares: PhantomData<Arc<T>>,
}

impl<T> Slot<T> {
    const fn new() -> Slot<T> {
        Slot { state: AtomicU64::new(0), object: AtomicPtr::new(std::ptr::null_mut()), _shares: PhantomData }
    }

    /// Occupies the slot if it is free, and returns its new check value.
    fn occupy(&self) -> Option<u64> {
        let next_check = |state: u64| {
            let check = ((state >> 32) as u32).wrapping_mul(0x9E37_79B1).wrapping_add(0x7F4A_7C15).max(1);
            u64::from(check) << 32
        };
        let occupy = |state: u64| (state & USAGE == 0).then(|| next_check(state) | OCCUPIED);
        self.state.try_update(SeqCst, SeqCst, occupy).ok().map(next_check)
    }

    /// Returns the object if the slot is live for this handle and `action` returns true. The object stays meanwhile.
    fn visit(&self, handle: u64, action: impl FnOnce() -> bool) -> Option<Arc<T>> {
        let enter = |state: u64| (state >> 32 == handle >> 32 && state & LIVE != 0).then(|| state + ONE_VISIT);
        self.state.try_update(SeqCst, SeqCst, enter).ok()?;

        let pointer = self.object.load(SeqCst);
        // SAFETY: the slot was live when this visit began, and keeps its reference until the last visit has ended
        let object = unsafe {
            Arc::increment_strong_count(pointer);
            Arc::from_raw(pointer)
        };
        let is_done = action();

        if self.state.fetch_sub(ONE_VISIT, SeqCst) & USAGE == OCCUPIED | ONE_VISIT {
            // SAFETY: the slot's own reference; no visit is left, and none can begin
            drop(unsafe { Arc::from_raw(pointer) });
            self.state.fetch_and(!OCCUPIED, SeqCst);
        }
        is_done.then_some(object)
    }
}

impl<T> Handles<T> {
    /// Creates an empty table. Can initialize a `static`.
    pub const fn new() -> Self {
        Handles { slots: [const { Slot::new() }; BLOCK_SIZE], more: OnceLock::new() }
    }

    /// Adds an object and returns its handle, which is never 0.
    pub fn insert(&self, object: Arc<T>) -> u64 {
        let (mut block, mut index) = (self, 0);
        loop {
            for slot in &block.slots {
                if let Some(check) = slot.occupy() {
                    slot.object.store(Arc::into_raw(object).cast_mut(), SeqCst);
                    slot.state.fetch_or(LIVE, SeqCst);
                    return check | index;
                }
                index += 1;
            }
            block = block.more.get_or_init(Box::default);
        }
    }

    fn slot(&self, handle: u64) -> Result<&Slot<T>, CsError> {
        let index = handle as u32 as usize;
        let mut blocks = std::iter::successors(Some(self), |block| block.more.get().map(Box::as_ref));
        Ok(&blocks.nth(index / BLOCK_SIZE).ok_or(CsError::BadHandle)?.slots[index % BLOCK_SIZE])
    }

    /// Returns the object of a handle, or CS_ERR_BAD_HANDLE if there is none.
    pub fn get(&self, handle: u64) -> Result<Arc<T>, CsError> {
        self.slot(handle)?.visit(handle, || true).ok_or(CsError::BadHandle)
    }

    /// Removes a handle and returns its object. Other references keep the object alive. Returns `CS_ERR_BAD_HANDLE` if
    /// the handle is not live.
    pub fn remove(&self, handle: u64) -> Result<Arc<T>, CsError> {
        let slot = self.slot(handle)?;
        slot.visit(handle, || slot.state.fetch_and(!LIVE, SeqCst) & LIVE != 0).ok_or(CsError::BadHandle)
    }
}

impl<T> Default for Handles<T> {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_and_made_up_handles_are_refused() {
        let table = Handles::new();
        let first = table.insert(Arc::new('a'));
        assert_eq!(*table.get(first).unwrap(), 'a');
        assert_eq!(*table.remove(first).unwrap(), 'a');
        let second = table.insert(Arc::new('b'));
        assert_ne!(first, second);
        for bad in [first, 0, 1, u64::MAX, second ^ 1 << 40] {
            assert_eq!(table.get(bad).err(), Some(CsError::BadHandle));
            assert_eq!(table.remove(bad).err(), Some(CsError::BadHandle));
        }
        assert_eq!(*table.get(second).unwrap(), 'b');
    }

    #[test]
    fn a_table_grows_and_releases_each_object() {
        let table = Handles::new();
        let objects: Vec<Arc<usize>> = (0..3 * BLOCK_SIZE).map(Arc::new).collect();
        let handles: Vec<u64> = objects.iter().map(|object| table.insert(Arc::clone(object))).collect();

        for (object, handle) in objects.iter().zip(handles) {
            assert_eq!(table.remove(handle).as_ref(), Ok(object));
            assert_eq!(Arc::strong_count(object), 1);
        }
    }

    #[test]
    fn an_object_that_is_removed_in_the_middle_of_a_lookup_stays_until_its_end() {
        let table = Handles::new();
        let handle = table.insert(Arc::new('a'));

        let found = table.slot(handle).unwrap().visit(handle, || {
            assert!(table.remove(handle).is_ok());
            assert!(table.get(handle).is_err());
            assert_ne!(table.insert(Arc::new('b')) as u32, handle as u32);
            true
        });
        assert_eq!(found.and_then(Arc::into_inner), Some('a'));
    }
}
