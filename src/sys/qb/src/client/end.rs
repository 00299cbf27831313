//! The client's end of one ring buffer, which a signal handler may use in the middle of another use.
//!
//! A use has two steps. The first one copies, and changes nothing that others see. The second one commits in a few instructions.
//! If a handler has committed in between, the interrupted use starts again. Only a handler that interrupts the commit itself
//! fails, with `EDEADLK`; at that point libqb loses or repeats a message. Blocking the signals instead would add two system
//! calls to a request that mostly needs none.

use crate::ring::{Chunk, ReadError, Ring};
use nix::errno::Errno;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

/// A ring buffer and the count of its chunks. Threads must take turns.
#[derive(Debug)]
pub(super) struct End {
    pub(super) ring: Ring,
    /// Twice the number of commits, plus one during a commit.
    version: AtomicU64,
}

impl End {
    pub(super) fn new(ring: Ring) -> End {
        End { ring, version: AtomicU64::new(0) }
    }

    /// Forgets a commit that a fork has interrupted; the parent completes it. Call this at the start of a turn that is not nested.
    pub(super) fn recover(&self) {
        if self.check_usable().is_err() {
            self.version.fetch_add(1, SeqCst);
        }
    }

    /// Returns `EDEADLK` if this thread was interrupted in a commit.
    pub(super) fn check_usable(&self) -> Result<(), Errno> {
        self.idle_version().map(drop)
    }

    fn idle_version(&self) -> Result<u64, Errno> {
        let version = self.version.load(SeqCst);
        if version.is_multiple_of(2) { Ok(version) } else { Err(Errno::EDEADLK) }
    }

    /// Runs `prepare` until no other commit has come between it and `commit`.
    pub(super) fn transact<P, T>(
        &self,
        mut prepare: impl FnMut(&Ring) -> Result<P, Errno>,
        commit: impl FnOnce(&Ring, P) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        loop {
            let version = self.idle_version()?;
            let prepared = match prepare(&self.ring) {
                Ok(prepared) => prepared,
                Err(errno) if self.version.load(SeqCst) == version => return Err(errno),
                Err(_) => continue,
            };

            if self.version.compare_exchange(version, version + 1, SeqCst, SeqCst).is_ok() {
                let result = commit(&self.ring, prepared);
                self.version.store(version + 2, SeqCst);
                return result;
            }
        }
    }

    /// Moves the next chunk into `out`, adds one to `count` in the same commit, and returns the chunk's length. `EAGAIN` if there
    /// is none. If it is too long, it stays, and the error is `ENOBUFS`.
    pub(super) fn read(&self, out: &mut [u8], count: &AtomicU64) -> Result<usize, Errno> {
        self.transact(|ring| peek_into(ring, out), |ring, chunk| remove(ring, chunk, count))
    }
}

/// Copies the next chunk into `out`, and leaves it in the ring buffer.
pub(super) fn peek_into(ring: &Ring, out: &mut [u8]) -> Result<Chunk, Errno> {
    let chunk = ring.peek().map_err(errno_of)?;
    ring.copy(chunk, out).map_err(errno_of)?;
    Ok(chunk)
}

/// Removes a chunk, adds one to `count`, and returns the chunk's length.
pub(super) fn remove(ring: &Ring, chunk: Chunk, count: &AtomicU64) -> Result<usize, Errno> {
    ring.remove(chunk).map_err(errno_of)?;
    count.fetch_add(1, SeqCst);
    Ok(chunk.length)
}

/// Converts a read error to the errno that the client's callers get.
pub(super) fn errno_of(error: ReadError) -> Errno {
    match error {
        ReadError::TooLong => Errno::ENOBUFS,
        ReadError::Empty => Errno::EAGAIN,
        ReadError::Corrupt => Errno::EBADMSG,
    }
}
