//! Identifies sessions, calls, handles and moments in the whole cluster.

use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::{CallId, Error, Handle, SessionId, TIME_END, Time};

/// A session on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) struct Owner {
    pub(crate) node: u32,
    pub(crate) session: SessionId,
}

/// A call that waits for its outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Caller {
    /// The session's node.
    pub node: u32,
    /// The session.
    pub session: SessionId,
    /// The call.
    pub call: CallId,
}

impl Caller {
    pub(crate) fn owner(self) -> Owner {
        Owner { node: self.node, session: self.session }
    }

    pub(crate) fn key(self, handle: Handle) -> Key {
        Key { owner: self.owner(), handle }
    }
}

/// An open handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) struct Key {
    pub(crate) owner: Owner,
    pub(crate) handle: Handle,
}

/// A moment on two clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Stamp {
    /// A clock that nobody can set. It measures timeouts and retention.
    pub steady: Time,
    /// The time of day. It is for the times that programs see or give.
    pub wall: Time,
}

impl Stamp {
    /// Returns the steady time after a duration; [`TIME_END`] for one without end.
    pub fn after(self, duration: Time) -> Time {
        postpone(duration, self.steady)
    }
}

/// Moves a time, unless it is [`TIME_END`].
pub(crate) fn postpone(time: Time, by: Time) -> Time {
    if time == TIME_END { time } else { time.saturating_add(by) }
}

/// A source of ids. They contain a node id, so separate partitions issue different ones.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Serial(u32);

impl Serial {
    pub(crate) fn issue(&mut self, node: u32) -> u64 {
        self.0 = self.0.wrapping_add(1);
        u64::from(node) << 32 | u64::from(self.0)
    }

    pub(crate) fn merge(&mut self, other: &Serial) {
        self.0 = self.0.max(other.0);
    }
}

/// Returns `error` unless the condition holds.
pub(crate) fn require(condition: bool, error: Error) -> Result<(), Error> {
    if condition { Ok(()) } else { Err(error) }
}
