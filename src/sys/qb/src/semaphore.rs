//! The C library's semaphores in shared memory. libqb counts chunks with them.

use crate::mapping::Mapping;
use core_qb::ring::header::SEMAPHORE;
use nix::errno::Errno;
use std::sync::atomic::Ordering;
use std::time::Duration;

#[cfg(not(target_pointer_width = "64"))]
compile_error!("glibc's sem_t has another layout here");

/// The layout of glibc's `sem_t` (`struct new_sem`, 64-bit machines): a long whose lower half is the count and whose upper half
/// is the number of waiting threads.
const WAITERS_SHIFT: u32 = 32;
/// Offset of the count, in bytes.
const COUNT_OFFSET: usize = if cfg!(target_endian = "big") { 4 } else { 0 };
/// `SEM_VALUE_MAX`.
const COUNT_MAX: u32 = i32::MAX as u32;

/// The semaphore in a ring buffer's header. If the other process overwrites it, these functions return an error or a wrong
/// count: they only use atomics and futex calls on its own bytes.
#[derive(Clone, Copy)]
pub(crate) struct Semaphore<'a>(&'a Mapping);

impl<'a> Semaphore<'a> {
    /// Returns the semaphore in a ring buffer's mapped header. Does not initialise it.
    pub(crate) fn of(header: &'a Mapping) -> Self {
        Semaphore(header)
    }

    /// Returns the semaphore's address for the C library.
    fn raw(self) -> *mut libc::sem_t {
        self.0.pointer(SEMAPHORE)
    }

    /// Initialises the semaphore for use between processes, with count 0.
    pub(crate) fn create(self) -> nix::Result<()> {
        // SAFETY: sem_init(3): aligned room for a semaphore that is not in use yet
        Errno::result(unsafe { libc::sem_init(self.raw(), 1, 0) }).map(drop)
    }

    /// Increments the count and wakes a waiting thread. sem_post(3) would take part of its futex operation from the semaphore's
    /// own bytes, with which the other process could make it block for ever, or end this process.
    pub(crate) fn post(self) -> nix::Result<()> {
        let state = self.0.long(SEMAPHORE);
        let before = state
            .try_update(Ordering::Release, Ordering::Relaxed, |state| ((state as u32) < COUNT_MAX).then(|| state + 1))
            .map_err(|_| Errno::EOVERFLOW)?;
        if before >> WAITERS_SHIFT != 0 {
            let count = self.0.pointer::<u32>(SEMAPHORE + COUNT_OFFSET);
            // SAFETY: futex(2): a word in a live mapping; waking changes nothing there
            unsafe { libc::syscall(libc::SYS_futex, count, libc::FUTEX_WAKE, 1) };
        }
        Ok(())
    }

    /// Decrements the count if it is positive. Returns whether it was.
    pub(crate) fn try_wait(self) -> bool {
        // SAFETY: sem_trywait(3): a semaphore in a live mapping
        unsafe { libc::sem_trywait(self.raw()) == 0 }
    }

    /// Returns the count.
    pub(crate) fn value(self) -> i32 {
        let mut value = 0;
        // SAFETY: sem_getvalue(3): a semaphore in a live mapping and a writable int
        unsafe { libc::sem_getvalue(self.raw(), &mut value) };
        value
    }

    /// Waits until the count is positive, a signal has been handled, or `timeout` has passed. Unlike sem_timedwait(3), it leaves
    /// the count as it is, so that a signal handler can still read the chunk.
    pub(crate) fn await_count(self, timeout: Duration) {
        let (state, count) = (self.0.long(SEMAPHORE), self.0.pointer::<u32>(SEMAPHORE + COUNT_OFFSET));
        let timeout: libc::timespec = *nix::sys::time::TimeSpec::from(timeout).as_ref();

        state.fetch_add(1 << WAITERS_SHIFT, Ordering::SeqCst);
        // SAFETY: futex(2): a word in a live mapping and a valid time
        unsafe { libc::syscall(libc::SYS_futex, count, libc::FUTEX_WAIT, 0, &raw const timeout) };
        state.fetch_sub(1 << WAITERS_SHIFT, Ordering::SeqCst);
    }
}
