//! The message service (`saMsg.h`).

use crate::common::{Change, Handle, Name, Time, Track};
use borsh::{BorshDeserialize, BorshSerialize};

/// The number of priorities. The highest is 0.
pub const PRIORITIES: usize = 4;

/// A request about queues. `room` is the size of the caller's buffer, or `None` if the library allocates one.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    Open {
        handle: Handle,
        name: Name,
        options: Options,
    },
    Close(Handle),
    Unlink(Name),
    /// Replies with `Queue`.
    Status(Name),
    SetRetention(Handle, Time),
    SetThresholds(Handle, Thresholds),
    /// Replies with `Thresholds`.
    Thresholds(Handle),
    Group(Name, GroupRequest),
    Send {
        to: Name,
        message: Message,
    },
    /// Replies with `Message` or `NeedsRoom`.
    Get {
        handle: Handle,
        room: Option<u64>,
    },
    /// Ends each waiting `Get` with `Interrupt`.
    Cancel(Handle),
    /// Replies with `Message`.
    SendReceive {
        to: Name,
        message: Message,
        room: Option<u64>,
    },
    Reply {
        sender: u64,
        message: Message,
    },
}

/// A request about a queue group.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum GroupRequest {
    Create(Policy),
    Insert(Name),
    Remove(Name),
    Delete,
    /// Replies with `QueueGroup`.
    Track(Track),
    TrackStop,
}

/// The way in which a queue is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Options {
    pub create: Option<Attributes>,
    /// `SA_MSG_QUEUE_RECEIVE_CALLBACK`.
    pub notifies: bool,
    /// `SA_MSG_QUEUE_EMPTY`.
    pub empties: bool,
}

/// The attributes with which a queue is created. Only the data of messages count against the sizes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Attributes {
    pub is_persistent: bool,
    pub sizes: [u64; PRIORITIES],
    pub retention: Time,
}

/// A queue's description.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Status {
    pub attributes: Attributes,
    pub close_time: Time,
    pub used: [u64; PRIORITIES],
    pub messages: [u32; PRIORITIES],
}

/// `SaMsgQueueThresholdsT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Thresholds {
    pub reached: [u64; PRIORITIES],
    pub available: [u64; PRIORITIES],
}

/// `SaMsgQueueGroupPolicyT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Policy {
    RoundRobin = 1,
    LocalRoundRobin = 2,
    LocalBestQueue = 3,
    Broadcast = 4,
}

/// A group's queues, or their changes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Group {
    pub policy: Policy,
    pub queues: Vec<(Name, Change)>,
}

/// `SaMsgMessageT`.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Message {
    pub kind: u32,
    pub version: u32,
    pub sender_name: Name,
    pub priority: u8,
    pub data: Vec<u8>,
}

/// A message as its receiver gets it. `sender` is 0 unless the sender waits for a reply.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Received {
    pub message: Message,
    pub send_time: Time,
    pub sender: u64,
}
