//! A client of the votequorum service, which counts the votes of nodes and of the quorum device.
//!
//! Counterpart: `lib/votequorum.c` (3.2.0). A program that only asks whether there is quorum uses [`crate::quorum`].
//!
//! ```no_run
//! use corosync_client::EventSource;
//! use corosync_client::votequorum::{Event, Votequorum, track};
//!
//! let votes = Votequorum::connect()?;
//! votes.track_start(0, track::CURRENT | track::CHANGES)?;
//!
//! for event in votes.events() {
//!     if let Event::Quorum { is_quorate, nodes, .. } = event? {
//!         println!("{} known nodes; quorate: {is_quorate}", nodes.len());
//!     }
//! }
//! # Ok::<(), corosync_client::CsError>(())
//! ```

use crate::connection::{decode, id_of, split, split_list};
use crate::{Connection, EventSource};
use core_corosync_messages::votequorum as wire;
use core_corosync_messages::votequorum::extra_info::{self, ExtraInfoEvent};
use core_corosync_messages::votequorum::ipc::{
    ExpectedVotesEvent, MasterWinsRequest, NameRequest, NodelistEvent, NumberRequest, PollRequest, QuorumEvent,
    SetVotesRequest, TrackRequest, UpdateRequest, request, response,
};
use core_types::mar::RequestHeader;
use core_types::{CsError, RingId};
use zerocopy::IntoBytes;

pub use core_corosync_messages::votequorum::extra_info::TRACK_EXTRA_INFO;
pub use core_corosync_messages::votequorum::ipc::{InfoReply, ListedNode, info, track};
pub use core_corosync_messages::votequorum::{EXTRA_INFO_MAX, NameField, QDEVICE_SYNC_TIMEOUT};

/// An event from the daemon. `context` is the value that the client passed to [`Votequorum::track_start`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Whether this partition is quorate, and all nodes that the daemon knows.
    Quorum {
        /// The client's value.
        context: u64,
        /// Whether the partition is quorate.
        is_quorate: bool,
        /// The nodes. Node 0 is the quorum device.
        nodes: Vec<ListedNode>,
    },
    /// A new ring.
    Nodelist {
        /// The client's value.
        context: u64,
        /// The ring.
        ring: RingId,
        /// Its members.
        members: Vec<u32>,
    },
    /// A change of the expected votes.
    ExpectedVotes {
        /// The client's value.
        context: u64,
        /// The votes.
        votes: u32,
    },
    /// The extra information of a node's quorum device. Before Corosync 3.2, this event needs Systole's daemon and
    /// [`TRACK_EXTRA_INFO`].
    ExtraInfo {
        /// The client's value.
        context: u64,
        /// The node.
        nodeid: u32,
        /// The information, which is empty if it was removed.
        info: Vec<u8>,
    },
}

/// A connection to the votequorum service.
pub struct Votequorum {
    connection: Connection,
}

/// Returns a quorum device's name in wire format. CS_ERR_INVALID_PARAM if it is empty or too long.
pub fn device_name(name: &[u8]) -> Result<NameField, CsError> {
    if name.is_empty() {
        return Err(CsError::InvalidParam);
    }
    wire::encode_name(name).ok_or(CsError::InvalidParam)
}

impl Votequorum {
    /// Connects to the local daemon.
    pub fn connect() -> Result<Self, CsError> {
        Self::connect_with_buffer(crate::REQUEST_MAX)
    }

    /// Connects for messages of up to `buffer` bytes.
    pub fn connect_with_buffer(buffer: usize) -> Result<Self, CsError> {
        let connection = Connection::open(wire::SERVICE, buffer)?;
        Ok(Votequorum { connection })
    }

    /// Returns what the daemon knows of a node. Node 0 is the local node.
    pub fn info(&self, nodeid: u32) -> Result<InfoReply, CsError> {
        self.connection.request(NumberRequest::new(request::GET_INFO as i32, nodeid).as_bytes())
    }

    /// Sets the votes that all members expect.
    pub fn set_expected(&self, votes: u32) -> Result<(), CsError> {
        self.connection.command(NumberRequest::new(request::SET_EXPECTED as i32, votes).as_bytes())
    }

    /// Sets a node's votes.
    pub fn set_votes(&self, nodeid: u32, votes: u32) -> Result<(), CsError> {
        let header = RequestHeader::new(request::SET_VOTES as i32, size_of::<SetVotesRequest>());
        self.connection.command(SetVotesRequest { header, votes, nodeid }.as_bytes())
    }

    /// Requests the events that `flags` ([`track`]) select. Each event contains `context`.
    pub fn track_start(&self, context: u64, flags: u32) -> Result<(), CsError> {
        self.connection.command(TrackRequest::new(context, flags).as_bytes())
    }

    /// Requests all kinds of events, for the current state and for each change. Their context is 0.
    pub fn track(&self) -> Result<(), CsError> {
        self.track_start(0, track::CHANGES | TRACK_EXTRA_INFO)
    }

    /// Stops all events.
    pub fn track_stop(&self) -> Result<(), CsError> {
        self.connection.command(RequestHeader::new(request::TRACK_STOP as i32, size_of::<RequestHeader>()).as_bytes())
    }

    /// Registers a quorum device.
    pub fn qdevice_register(&self, name: NameField) -> Result<(), CsError> {
        self.connection.command(NameRequest::new(request::QDEVICE_REGISTER, name).as_bytes())
    }

    /// Unregisters a quorum device.
    pub fn qdevice_unregister(&self, name: NameField) -> Result<(), CsError> {
        self.connection.command(NameRequest::new(request::QDEVICE_UNREGISTER, name).as_bytes())
    }

    /// Renames the registered device.
    pub fn qdevice_update(&self, old: NameField, new: NameField) -> Result<(), CsError> {
        self.connection.command(UpdateRequest::new(old, new).as_bytes())
    }

    /// Reports that the device is alive, and whether it casts its vote in this ring.
    pub fn qdevice_poll(&self, name: NameField, cast_vote: u32, ring: RingId) -> Result<(), CsError> {
        self.connection.command(PollRequest::new(name, cast_vote as i32, ring).as_bytes())
    }

    /// Sets whether the partition that has the device's vote is quorate regardless of its other votes.
    pub fn qdevice_master_wins(&self, name: NameField, allow: u32) -> Result<(), CsError> {
        self.connection.command(MasterWinsRequest::new(name, allow).as_bytes())
    }

    /// Publishes up to [`EXTRA_INFO_MAX`] bytes for the registered device on all nodes. Empty information removes it.
    /// `CS_ERR_NOT_EXIST` without a device. `CS_ERR_INVALID_PARAM` if it is too long, or from upstream's daemon before 3.2.
    pub fn set_qdevice_extra_info(&self, info: &[u8]) -> Result<(), CsError> {
        if info.len() > EXTRA_INFO_MAX {
            return Err(CsError::InvalidParam);
        }
        self.connection.command(&extra_info::encode_request(info))
    }

    /// Returns the extra information of a node's device, which is empty if it has none. `nodeid` must be the node's own id, not 0.
    /// `CS_ERR_NOT_EXIST` for an unknown node. `CS_ERR_INVALID_PARAM` from upstream's daemon before 3.2.
    pub fn qdevice_extra_info(&self, nodeid: u32) -> Result<Vec<u8>, CsError> {
        let question = NumberRequest::new(request::GET_EXTRA_INFO as i32, nodeid);
        let mut room = [0; extra_info::REPLY_MAX];
        let reply = self.connection.request_into(question.as_bytes(), &mut room)?;
        extra_info::decode_reply(reply).map(<[u8]>::to_vec).ok_or(CsError::Library)
    }
}

impl EventSource for Votequorum {
    type Event = Event;
    type RawEvent<'a> = Event;

    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn decode(&self, message: &mut [u8]) -> Result<Option<Event>, CsError> {
        decode_event(id_of(message)?, message).map(Some)
    }
}

/// Decodes the event with this id. `CS_ERR_LIBRARY` if it is unknown or too short.
fn decode_event(id: i32, message: &[u8]) -> Result<Event, CsError> {
    match id {
        response::QUORUM => {
            let (head, rest) = split::<QuorumEvent>(message)?;
            let (nodes, _) = split_list(rest, head.count)?;
            Ok(Event::Quorum { context: head.context, is_quorate: head.quorate != 0, nodes })
        }
        response::NODELIST => {
            let (head, rest) = split::<NodelistEvent>(message)?;
            let (members, _) = split_list(rest, head.count)?;
            Ok(Event::Nodelist { context: head.context, ring: head.ring.into(), members })
        }
        response::EXPECTED_VOTES => {
            let head = decode::<ExpectedVotesEvent>(message)?;
            Ok(Event::ExpectedVotes { context: head.context, votes: head.expected_votes })
        }
        response::EXTRA_INFO => {
            let (head, rest) = split::<ExtraInfoEvent>(message)?;
            let info = extra_info::take(rest, head.length).ok_or(CsError::Library)?.to_vec();
            Ok(Event::ExtraInfo { context: head.context, nodeid: head.nodeid, info })
        }
        _ => Err(CsError::Library),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_with_wrong_counts_are_refused() {
        let mut head = QuorumEvent::new(true, 7, 1);
        let node = ListedNode { nodeid: 3, state: 2 };
        let message = [head.as_bytes(), node.as_bytes()].concat();
        let expected = Event::Quorum { context: 7, is_quorate: true, nodes: vec![node] };
        assert_eq!(decode_event(response::QUORUM, &message), Ok(expected));
        for count in [2, u32::MAX] {
            head.count = count;
            let message = [head.as_bytes(), node.as_bytes()].concat();
            assert_eq!(decode_event(response::QUORUM, &message), Err(CsError::Library));
        }
        assert_eq!(decode_event(response::NODELIST, &message[..40]), Err(CsError::Library));
        assert_eq!(decode_event(response::STATUS, &message), Err(CsError::Library));
    }

    #[test]
    fn device_names_without_room_for_a_nul_are_refused() {
        assert_eq!(device_name(b""), Err(CsError::InvalidParam));
        assert_eq!(device_name(&[b'q'; 255]), Err(CsError::InvalidParam));
        assert_eq!(device_name(&[b'q'; 254]).unwrap()[253..], [b'q', 0]);
    }
}
