//! Names, times and errors of all services (`saAis.h`).

use crate::limits::NAME_MAX;
use borsh::{BorshDeserialize, BorshSerialize};
use std::{fmt, io};

/// A duration, or a time since 1970, in nanoseconds (`SaTimeT`).
pub type Time = i64;
/// Never, or for ever.
pub const TIME_END: Time = Time::MAX;
/// A time that is not known.
pub const TIME_UNKNOWN: Time = Time::MIN;

/// A session's number on its node.
pub type SessionId = u64;
/// A call's number in its session.
pub type CallId = u64;
/// The number of an open checkpoint, channel, resource or queue in its session.
pub type Handle = u64;

/// An error, with its number in `SaAisErrorT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, thiserror::Error)]
#[borsh(use_discriminant = true)]
#[error("AIS error {} ({self:?})", *self as u8)]
pub enum Error {
    Library = 2,
    Version = 3,
    Init = 4,
    Timeout = 5,
    TryAgain = 6,
    InvalidParam = 7,
    NoMemory = 8,
    BadHandle = 9,
    Busy = 10,
    Access = 11,
    NotExist = 12,
    NameTooLong = 13,
    Exist = 14,
    NoSpace = 15,
    Interrupt = 16,
    NameNotFound = 17,
    NoResources = 18,
    NotSupported = 19,
    BadOperation = 20,
    FailedOperation = 21,
    MessageError = 22,
    QueueFull = 23,
    QueueNotAvailable = 24,
    BadFlags = 25,
    TooBig = 26,
    NoSections = 27,
    Security = 100,
}

/// A name of at most [`NAME_MAX`] arbitrary bytes (`SaNameT`). It is displayed with escapes.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, BorshSerialize)]
pub struct Name(Vec<u8>);

impl Name {
    /// Returns the name with these bytes. [`Error::InvalidParam`] if they are too many.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Result<Name, Error> {
        Some(bytes.into()).filter(|bytes| bytes.len() <= NAME_MAX).map(Name).ok_or(Error::InvalidParam)
    }

    /// Returns the name's bytes.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl BorshDeserialize for Name {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Name> {
        Name::new(Vec::deserialize_reader(reader)?).map_err(io::Error::other)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.escape_ascii().fmt(f)
    }
}

/// The members that a tracker gets after a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Updates {
    /// `SA_TRACK_CHANGES`.
    All,
    /// `SA_TRACK_CHANGES_ONLY`.
    ChangedOnly,
}

/// A request to track nodes, a queue group or a protection group. Its reply always lists the current members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Track {
    /// Whether the current members also come as an event: `SA_TRACK_CURRENT` without a buffer.
    pub current_as_event: bool,
    /// `None` leaves earlier tracking as it is.
    pub updates: Option<Updates>,
}

/// A member's change. Clm, Msg and Amf use the same numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Change {
    Unchanged = 1,
    Added = 2,
    Removed = 3,
    Changed = 4,
}
