//! The event service (`saEvt.h`).

use crate::common::{Handle, Name, Time};
use borsh::{BorshDeserialize, BorshSerialize};

/// An event's id. The upper half is the publisher's node id.
pub type EventId = u64;
/// The id of the event that reports lost events.
pub const LOST_ID: EventId = 1;
/// The only pattern of that event.
pub const LOST_PATTERN: &[u8] = b"SA_EVT_LOST_EVENT_PATTERN";
/// The lowest priority. The highest is 0.
pub const LOWEST_PRIORITY: u8 = 3;

/// A request about channels.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    Open {
        handle: Handle,
        name: Name,
        create: bool,
        access: Access,
    },
    Close(Handle),
    Unlink(Name),
    /// Replies with `Published`.
    Publish(Handle, Content),
    Subscribe {
        handle: Handle,
        subscription: u32,
        filters: Vec<Filter>,
    },
    Unsubscribe {
        handle: Handle,
        subscription: u32,
    },
    ClearRetention(Handle, EventId),
}

/// The rights of a handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Access {
    pub can_publish: bool,
    pub can_subscribe: bool,
}

/// The part of an event that its publisher sets.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Content {
    pub patterns: Vec<Vec<u8>>,
    pub priority: u8,
    pub retention: Time,
    pub publisher: Name,
    pub data: Vec<u8>,
}

/// A published event.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Published {
    pub id: EventId,
    pub time: Time,
    pub content: Content,
}

/// A condition for the pattern at the same position.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Filter {
    Prefix(Vec<u8>),
    Suffix(Vec<u8>),
    Exact(Vec<u8>),
    PassAll,
}
