//! The lock service (`saLck.h`).

use crate::common::{Handle, Name};
use borsh::{BorshDeserialize, BorshSerialize};

/// A lock's number in its session.
pub type LockId = u64;

/// A request about locks.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    Open {
        handle: Handle,
        name: Name,
        create: bool,
    },
    /// Requests that still wait end with `BadHandle`.
    Close(Handle),
    /// Replies with `Lock`. The id stays in use only with [`Status::Granted`].
    Lock {
        handle: Handle,
        lock: LockId,
        wish: Wish,
    },
    /// Releases a lock. A request that still waits ends with `Interrupt`, for which the library calls no callback.
    Unlock {
        handle: Handle,
        lock: LockId,
    },
    Purge(Handle),
}

/// The kind of lock that a program requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Wish {
    pub mode: Mode,
    /// False with `SA_LCK_LOCK_NO_QUEUE`.
    pub can_wait: bool,
    /// `SA_LCK_LOCK_ORPHAN`.
    pub outlives_holder: bool,
    pub signal: u64,
}

/// `SaLckLockModeT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Mode {
    Shared = 1,
    Exclusive = 2,
}

/// `SaLckLockStatusT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Status {
    Granted = 1,
    NotQueued = 3,
    Orphaned = 4,
    NoMore = 5,
    DuplicateExclusive = 6,
}
