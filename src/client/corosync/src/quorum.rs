//! A client of the quorum service, which reports the members of this node's partition and whether it is quorate.
//!
//! Counterpart: `lib/quorum.c` (3.1.7).
//!
//! ```no_run
//! let quorum = corosync_client::quorum::Quorum::connect()?;
//! quorum.track()?;
//! while !quorum.next_membership()?.is_quorate {}
//! # Ok::<(), corosync_client::CsError>(())
//! ```

use crate::connection::{decode, id_of};
use crate::{Connection, EventSource};
use core_corosync_messages::quorum::{
    self as wire, NodelistEvent, NumberReply, NumberRequest, QuorumEvent, QuorumEventV1, request, response,
};
use core_types::mar::RequestHeader;
use core_types::{CsError, NodeId, RingId};
use zerocopy::IntoBytes;

pub use core_types::mar::track;

/// Which events the daemon sends (`quorum_model_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// [`Event::Quorum`], whose ring has no representative.
    V0,
    /// [`Event::Quorum`] and [`Event::Nodelist`].
    V1,
}

impl Model {
    /// Converts a number of the C enumeration. CS_ERR_INVALID_PARAM for other numbers.
    pub fn from_number(number: u32) -> Result<Model, CsError> {
        match number {
            wire::model::V0 => Ok(Model::V0),
            wire::model::V1 => Ok(Model::V1),
            _ => Err(CsError::InvalidParam),
        }
    }
}

/// An event from the daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Whether this partition is quorate, and its members.
    Quorum(Membership),
    /// A new ring.
    Nodelist {
        /// The ring.
        ring: RingId,
        /// Its members.
        members: Vec<u32>,
        /// Nodes that were not members before.
        joined: Vec<u32>,
        /// Nodes that left the old ring. They may be members again.
        left: Vec<u32>,
    },
}

/// A partition, and whether it is quorate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// Whether it is quorate.
    pub is_quorate: bool,
    /// Its ring.
    pub ring: RingId,
    /// Its members.
    pub members: Vec<u32>,
}

/// A connection to the quorum service.
pub struct Quorum {
    connection: Connection,
    model: Model,
    has_provider: bool,
}

/// Returns a request that consists of a header only.
fn header_only(id: u32) -> RequestHeader {
    RequestHeader::new(id as i32, size_of::<RequestHeader>())
}

impl Quorum {
    /// Connects to the local daemon, for the events of [`Model::V1`].
    pub fn connect() -> Result<Self, CsError> {
        Self::connect_with_model(Model::V1)
    }

    /// Connects for the events of a model.
    pub fn connect_with_model(model: Model) -> Result<Self, CsError> {
        Self::connect_with_buffer(model, crate::REQUEST_MAX)
    }

    /// Connects for messages of up to `buffer` bytes.
    pub fn connect_with_buffer(model: Model, buffer: usize) -> Result<Self, CsError> {
        let connection = Connection::open(wire::SERVICE, buffer)?;
        let kind: NumberReply = match model {
            Model::V0 => connection.request(header_only(request::GET_TYPE).as_bytes())?,
            Model::V1 => {
                connection.request(NumberRequest::new(request::MODEL_GET_TYPE as i32, wire::model::V1).as_bytes())?
            }
        };
        Ok(Quorum { connection, model, has_provider: kind.number != 0 })
    }

    /// Returns whether `corosync.conf` names a quorum provider. Without one, every partition is quorate.
    pub fn has_provider(&self) -> bool {
        self.has_provider
    }

    /// Returns whether this partition is quorate.
    pub fn is_quorate(&self) -> Result<bool, CsError> {
        let reply: NumberReply = self.connection.request(header_only(request::GET_QUORATE).as_bytes())?;
        Ok(reply.number != 0)
    }

    /// Requests events for the current state and for each change.
    pub fn track(&self) -> Result<(), CsError> {
        self.track_start(track::CURRENT | track::CHANGES)
    }

    /// Requests the events that `flags` ([`track`]) select.
    pub fn track_start(&self, flags: u32) -> Result<(), CsError> {
        self.connection.command(NumberRequest::new(request::TRACK_START as i32, flags).as_bytes())
    }

    /// Stops all events.
    pub fn track_stop(&self) -> Result<(), CsError> {
        self.connection.command(header_only(request::TRACK_STOP).as_bytes())
    }

    /// Waits for the next [`Event::Quorum`]. `CS_ERR_LIBRARY` if the connection is lost.
    pub fn next_membership(&self) -> Result<Membership, CsError> {
        loop {
            if let Event::Quorum(membership) = self.next_event()? {
                return Ok(membership);
            }
        }
    }
}

impl EventSource for Quorum {
    type Event = Event;
    type RawEvent<'a> = Event;

    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn decode(&self, message: &mut [u8]) -> Result<Option<Event>, CsError> {
        decode_event(self.model, id_of(message)?, message).map(Some)
    }
}

/// Decodes the event with this id. `CS_ERR_LIBRARY` if it is too short or does not belong to `model`.
fn decode_event(model: Model, id: i32, message: &[u8]) -> Result<Event, CsError> {
    match (model, id) {
        (Model::V0, response::NOTIFICATION) => {
            let head = decode::<QuorumEvent>(message)?;
            let [members] = decode_node_lists::<QuorumEvent, 1>(message, [head.members])?;
            let ring = RingId { representative: NodeId(0), seq: head.ring_seq };
            Ok(Event::Quorum(Membership { is_quorate: head.quorate != 0, ring, members }))
        }
        (Model::V1, response::QUORUM_V1) => {
            let head = decode::<QuorumEventV1>(message)?;
            let [members] = decode_node_lists::<QuorumEventV1, 1>(message, [head.members])?;
            Ok(Event::Quorum(Membership { is_quorate: head.quorate != 0, ring: head.ring.into(), members }))
        }
        (Model::V1, response::NODELIST_V1) => {
            let head = decode::<NodelistEvent>(message)?;
            let counts = [head.members, head.joined, head.left];
            let [members, joined, left] = decode_node_lists::<NodelistEvent, 3>(message, counts)?;
            Ok(Event::Nodelist { ring: head.ring.into(), members, joined, left })
        }
        _ => Err(CsError::Library),
    }
}

/// Returns the lists of node ids at the end of an event that starts with a `T`. `counts` has their lengths.
/// `CS_ERR_LIBRARY` if the event is too short.
fn decode_node_lists<T, const N: usize>(message: &[u8], counts: [u32; N]) -> Result<[Vec<u32>; N], CsError> {
    wire::nodes::<T>(message, &counts).and_then(|lists| lists.try_into().ok()).ok_or(CsError::Library)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_of_another_model_are_refused() {
        let head = QuorumEvent::new(true, RingId { representative: NodeId(1), seq: 8 }, 2);
        let message = wire::event(&head, &[NodeId(1), NodeId(2)]);
        let ring = RingId { representative: NodeId(0), seq: 8 };
        let expected = Event::Quorum(Membership { is_quorate: true, ring, members: vec![1, 2] });
        assert_eq!(decode_event(Model::V0, response::NOTIFICATION, &message), Ok(expected));
        assert_eq!(decode_event(Model::V1, response::NOTIFICATION, &message), Err(CsError::Library));
        assert_eq!(decode_event(Model::V0, response::NODELIST_V1, &message), Err(CsError::Library));
    }

    #[test]
    fn wrong_counts_are_refused() {
        let mut head = NodelistEvent::new(RingId::default(), 1, 1, 0);
        head.joined = u32::MAX;
        let message = wire::event(&head, &[NodeId(1), NodeId(2)]);
        assert_eq!(decode_event(Model::V1, response::NODELIST_V1, &message), Err(CsError::Library));
        assert_eq!(decode_event(Model::V1, response::NODELIST_V1, &message[..30]), Err(CsError::Library));
    }
}
