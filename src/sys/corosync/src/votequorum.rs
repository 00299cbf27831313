//! A client of the votequorum service.
//!
//! Counterpart: `lib/votequorum.c` (3.1.7).

use crate::{
    Dispatch, Flow,
    request::{connect, request_reply, request_status},
};
use core_types::mar::RequestHeader;
use core_types::{CsError, RingId};
use core_votequorum::wire::ipc::{
    ExpectedVotesEvent, InfoReply, ListedNode, MasterWinsRequest, NameRequest, NodelistEvent, NumberRequest,
    PollRequest, QuorumEvent, SetVotesRequest, TrackRequest, UpdateRequest, request, response,
};
use core_votequorum::wire::{self, NameField};
use std::os::fd::RawFd;
use std::sync::Mutex;
use sys_qb::Client;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Largest request, in bytes (`IPC_REQUEST_SIZE`).
const REQUEST_MAX: usize = 8192 * 128;

/// An event from the daemon. `context` is the value that the client passed to [`Votequorum::track_start`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Whether this partition is quorate, and all nodes that the daemon knows.
    Quorum {
        /// The client's value.
        context: u64,
        /// 1 if the partition is quorate.
        quorate: u32,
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
}

/// A connection to the votequorum service.
pub struct Votequorum {
    client: Client,
    buffer: Mutex<Vec<u8>>,
}

/// Copies a `T` from the start of a message. `CS_ERR_LIBRARY` if the message is too short.
fn decode_prefix<T: FromBytes + KnownLayout + Immutable>(message: &[u8]) -> Result<T, CsError> {
    T::read_from_prefix(message).map(|(value, _)| value).map_err(|_| CsError::Library)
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
        let client = connect(wire::SERVICE, REQUEST_MAX)?;
        Ok(Votequorum { client, buffer: Mutex::default() })
    }

    /// Returns the descriptor that is readable when there are events to dispatch.
    pub fn fd(&self) -> RawFd {
        self.client.fd()
    }

    /// Returns the descriptors to poll for events and for the end of the connection.
    pub fn event_fds(&self) -> [RawFd; 2] {
        self.client.event_fds()
    }

    /// Sends a request whose reply holds only a result.
    fn request_status(&self, request: &[u8]) -> Result<(), CsError> {
        request_status(&self.client, &[request])
    }

    /// Returns what the daemon knows of a node. Node 0 is the local node.
    pub fn info(&self, nodeid: u32) -> Result<InfoReply, CsError> {
        let mut reply = [0; size_of::<InfoReply>()];
        decode_prefix::<InfoReply>(request_reply(
            &self.client,
            &[NumberRequest::new(request::GET_INFO as i32, nodeid).as_bytes()],
            &mut reply,
        )?)
    }

    /// Sets the votes that all members expect.
    pub fn set_expected(&self, votes: u32) -> Result<(), CsError> {
        self.request_status(NumberRequest::new(request::SET_EXPECTED as i32, votes).as_bytes())
    }

    /// Sets a node's votes.
    pub fn set_votes(&self, nodeid: u32, votes: u32) -> Result<(), CsError> {
        let header = RequestHeader::new(request::SET_VOTES as i32, size_of::<SetVotesRequest>());
        self.request_status(SetVotesRequest { header, votes, nodeid }.as_bytes())
    }

    /// Requests the events that `flags` ([`wire::ipc::track`]) select. Each event contains `context`.
    pub fn track_start(&self, context: u64, flags: u32) -> Result<(), CsError> {
        self.request_status(TrackRequest::new(context, flags).as_bytes())
    }

    /// Stops all events.
    pub fn track_stop(&self) -> Result<(), CsError> {
        self.request_status(RequestHeader::new(request::TRACK_STOP as i32, size_of::<RequestHeader>()).as_bytes())
    }

    /// Registers a quorum device.
    pub fn qdevice_register(&self, name: NameField) -> Result<(), CsError> {
        self.request_status(NameRequest::new(request::QDEVICE_REGISTER, name).as_bytes())
    }

    /// Unregisters a quorum device.
    pub fn qdevice_unregister(&self, name: NameField) -> Result<(), CsError> {
        self.request_status(NameRequest::new(request::QDEVICE_UNREGISTER, name).as_bytes())
    }

    /// Renames the registered device.
    pub fn qdevice_update(&self, old: NameField, new: NameField) -> Result<(), CsError> {
        self.request_status(UpdateRequest::new(old, new).as_bytes())
    }

    /// Reports that the device is alive, and whether it casts its vote in this ring.
    pub fn qdevice_poll(&self, name: NameField, cast_vote: u32, ring: RingId) -> Result<(), CsError> {
        self.request_status(PollRequest::new(name, cast_vote as i32, ring).as_bytes())
    }

    /// Sets whether the partition that has the device's vote is quorate regardless of its other votes.
    pub fn qdevice_master_wins(&self, name: NameField, allow: u32) -> Result<(), CsError> {
        self.request_status(MasterWinsRequest::new(name, allow).as_bytes())
    }

    /// Calls `on_event` with each event. Returns `CS_ERR_BAD_HANDLE` once the callback returns true because it
    /// finalized the connection. No lock is held during callbacks.
    pub fn dispatch(&self, flags: Dispatch, mut on_event: impl FnMut(Event) -> bool) -> Result<(), CsError> {
        crate::dispatch(&self.client, &self.buffer, flags, |id, message| {
            let finalized = on_event(decode_event(id, message)?);
            Ok(if finalized { Flow::Stop(Err(CsError::BadHandle)) } else { Flow::Continue })
        })
    }

    /// Receives at most one event into `buffer` and passes it to `on_event`. Returns `Ok(None)` if there was none,
    /// [`Flow::Stop`] if the connection is lost, else [`Flow::Continue`]. Even `flags` that wait do so only for about a
    /// millisecond.
    pub fn dispatch_next(
        &self,
        flags: Dispatch,
        buffer: &mut [u8],
        mut on_event: impl FnMut(Event),
    ) -> Result<Option<Flow>, CsError> {
        crate::dispatch_next(&self.client, buffer, flags, |id, message| {
            on_event(decode_event(id, message)?);
            Ok(Flow::Continue)
        })
    }
}

/// Decodes the event with this id. `CS_ERR_LIBRARY` if it is unknown or too short.
fn decode_event(id: i32, message: &[u8]) -> Result<Event, CsError> {
    match id {
        response::QUORUM => {
            let head = decode_prefix::<QuorumEvent>(message)?;
            let nodes = decode_list::<QuorumEvent, ListedNode>(message, head.count)?;
            Ok(Event::Quorum { context: head.context, quorate: head.quorate, nodes })
        }
        response::NODELIST => {
            let head = decode_prefix::<NodelistEvent>(message)?;
            let members = decode_list::<NodelistEvent, u32>(message, head.count)?;
            Ok(Event::Nodelist { context: head.context, ring: head.ring.into(), members })
        }
        response::EXPECTED_VOTES => {
            let head = decode_prefix::<ExpectedVotesEvent>(message)?;
            Ok(Event::ExpectedVotes { context: head.context, votes: head.expected_votes })
        }
        _ => Err(CsError::Library),
    }
}

/// Returns the `count` items that follow an event's structure `T`. `CS_ERR_LIBRARY` if the event is too short.
fn decode_list<T, U: FromBytes>(message: &[u8], count: u32) -> Result<Vec<U>, CsError> {
    let size = usize::try_from(count).ok().and_then(|count| count.checked_mul(size_of::<U>()));
    let bytes = size.and_then(|size| message.get(size_of::<T>()..)?.get(..size)).ok_or(CsError::Library)?;
    bytes.chunks_exact(size_of::<U>()).map(|item| U::read_from_bytes(item).map_err(|_| CsError::Library)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_with_wrong_counts_are_refused() {
        let mut head = QuorumEvent::new(true, 7, 1);
        let node = ListedNode { nodeid: 3, state: 2 };
        let message = [head.as_bytes(), node.as_bytes()].concat();
        let expected = Event::Quorum { context: 7, quorate: 1, nodes: vec![node] };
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
