//! A client of the quorum service.
//!
//! Counterpart: `lib/quorum.c` (3.1.7).

use crate::connection::{decode, id_of};
use crate::{Connection, Dispatch, EventSource};
use core_corosync_messages::quorum::{
    self as wire, NodelistEvent, NumberReply, NumberRequest, QuorumEvent, QuorumEventV1, request, response,
};
use core_types::mar::RequestHeader;
use core_types::{CsError, NodeId, RingId};
use zerocopy::IntoBytes;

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
    Quorum {
        /// 1 if the partition is quorate.
        quorate: u32,
        /// The ring.
        ring: RingId,
        /// Its members.
        members: Vec<u32>,
    },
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
}

/// Returns a request that consists of a header only.
fn header_only(id: u32) -> RequestHeader {
    RequestHeader::new(id as i32, size_of::<RequestHeader>())
}

impl Quorum {
    /// Connects to the local daemon. Also returns its type of quorum: 1 with a provider, 0 without.
    pub fn connect(model: Model) -> Result<(Self, u32), CsError> {
        Self::connect_with_buffer(model, crate::REQUEST_MAX)
    }

    /// Connects for messages of up to `buffer` bytes.
    pub fn connect_with_buffer(model: Model, buffer: usize) -> Result<(Self, u32), CsError> {
        let connection = Connection::open(wire::SERVICE, buffer)?;
        let quorum = Quorum { connection, model };
        let kind = match model {
            Model::V0 => quorum.request_number(header_only(request::GET_TYPE).as_bytes())?,
            Model::V1 => {
                quorum.request_number(NumberRequest::new(request::MODEL_GET_TYPE as i32, wire::model::V1).as_bytes())?
            }
        };
        Ok((quorum, kind))
    }

    /// Sends a request and returns the number in its reply, or the daemon's error.
    fn request_number(&self, request: &[u8]) -> Result<u32, CsError> {
        Ok(self.connection.request::<NumberReply>(request)?.number)
    }

    /// Returns 1 if this partition is quorate, else 0.
    pub fn is_quorate(&self) -> Result<u32, CsError> {
        self.request_number(header_only(request::GET_QUORATE).as_bytes())
    }

    /// Requests the events that `flags` ([`wire::track`]) select.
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
            let mut next = None;
            self.dispatch(Dispatch::One, |event| next = Some(event))?;
            if let Some(Event::Quorum { quorate, ring, members }) = next {
                return Ok(Membership { is_quorate: quorate != 0, ring, members });
            }
        }
    }
}

impl EventSource for Quorum {
    type Event<'a> = Event;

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
            Ok(Event::Quorum { quorate: head.quorate as u32, ring, members })
        }
        (Model::V1, response::QUORUM_V1) => {
            let head = decode::<QuorumEventV1>(message)?;
            let [members] = decode_node_lists::<QuorumEventV1, 1>(message, [head.members])?;
            Ok(Event::Quorum { quorate: head.quorate as u32, ring: head.ring.into(), members })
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
        let expected = Event::Quorum { quorate: 1, ring, members: vec![1, 2] };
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
