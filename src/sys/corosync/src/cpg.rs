//! A client of the cpg service.
//!
//! Counterpart: `lib/cpg.c` (3.1.7). Sending a message does not wait for a reply: see `core_cpg`'s module
//! documentation.

use crate::dispatch::EVENT_MAX;
use crate::{
    Dispatch, Flow, dispatch_mut,
    request::{call, connect, request_reply, result},
};
use core_cpg::wire::ipc::*;
use core_cpg::wire::{Address, GroupName, SERVICE, partial};
use core_types::CsError;
use core_types::RingId;
use core_types::mar::{RequestHeader, ResponseHeader};
use std::collections::BTreeMap;
use std::ops::Deref;
use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::Duration;
use sys_qb::Client;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Largest request, in bytes (`IPC_REQUEST_SIZE`).
pub const REQUEST_MAX: usize = 8192 * 128;
/// Maximum length of a message that is sent at once, in bytes. Longer messages are sent in fragments.
pub const ATOMIC_MAX: usize = REQUEST_MAX - 1024;
/// Maximum number of buffers that one message may be passed in.
pub const PIECES_MAX: usize = 63;
/// Maximum number of senders whose fragments are reassembled at the same time. Messages of further senders are lost.
const ASSEMBLIES_MAX: usize = 4096;

/// Number of retries for a fragment that the daemon can't accept yet, and the delay between them.
const FRAGMENT_RETRIES: u32 = 100;
const FRAGMENT_RETRY_DELAY: Duration = Duration::from_millis(10);

/// A connection to the cpg service.
pub struct Cpg {
    client: Client,
    flags: u32,
    buffer: Mutex<Vec<u8>>,
    /// Messages of which only some fragments have arrived, by the sender's node id and process id.
    assemblies: Mutex<BTreeMap<(u32, u32), Reassembler>>,
}

struct Reassembler {
    length: usize,
    bytes: Vec<u8>,
}

/// A message's bytes.
pub enum Bytes<'a> {
    /// The bytes in the event buffer, as they were received.
    Received(&'a mut [u8]),
    /// The bytes of a message that was reassembled from fragments.
    Assembled(Vec<u8>),
}

impl Deref for Bytes<'_> {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Bytes::Received(bytes) => bytes,
            Bytes::Assembled(bytes) => bytes,
        }
    }
}

/// An event for a member of a group.
pub enum Event<'a> {
    /// A message. The receiver may change its bytes.
    Message {
        /// The group.
        group: GroupName,
        /// The sender's node.
        nodeid: u32,
        /// The sender's process.
        pid: u32,
        /// The message.
        bytes: Bytes<'a>,
    },
    /// A change of the group's membership.
    Change {
        /// The group.
        group: GroupName,
        /// Processes that are members now.
        members: &'a [Address],
        /// Processes that left.
        left: &'a [Address],
        /// Processes that joined.
        joined: &'a [Address],
    },
    /// A new ring.
    Totem {
        /// The ring.
        ring: RingId,
        /// Its members.
        members: &'a [u32],
    },
}

/// Copies a `T` from the start of a message, and returns the rest, too. `CS_ERR_LIBRARY` if the message is too short.
fn decode_prefix<T: FromBytes + KnownLayout + Immutable>(message: &[u8]) -> Result<(T, &[u8]), CsError> {
    T::read_from_prefix(message).map_err(|_| CsError::Library)
}

/// Decodes `count` group members, and returns the bytes after them, too. `CS_ERR_LIBRARY` if there are fewer.
fn decode_addresses(bytes: &[u8], count: u32) -> Result<(Vec<Address>, &[u8]), CsError> {
    let mut rest = bytes;
    let mut list = Vec::new();
    for _ in 0..count {
        let (address, after) = decode_prefix(rest)?;
        list.push(address);
        rest = after;
    }
    Ok((list, rest))
}

impl AsFd for Cpg {
    /// Returns the connection's socket.
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.client.as_fd()
    }
}

impl Cpg {
    /// Connects to the local daemon. `flags` are sent with each join ([`FLAG_INITIAL_TOTEM_CONF`]).
    pub fn connect(flags: u32) -> Result<Self, CsError> {
        let client = connect(SERVICE, REQUEST_MAX)?;
        Ok(Cpg { client, flags, buffer: Mutex::default(), assemblies: Mutex::default() })
    }

    /// Returns the id of the user that the daemon runs as, which the kernel vouches for.
    pub fn server_uid(&self) -> Option<u32> {
        self.client.server_user().map(|(user, _)| user)
    }

    /// Returns the descriptor that is readable when there are events to dispatch.
    pub fn fd(&self) -> RawFd {
        self.client.fd()
    }

    /// Returns the descriptors to poll for events and for the end of the connection.
    pub fn event_fds(&self) -> [RawFd; 2] {
        self.client.event_fds()
    }

    /// Sends a request and returns the result in its reply. The outer error means that there was no reply.
    fn call(&self, request: &[u8]) -> Result<Result<(), CsError>, CsError> {
        let mut reply = [0; size_of::<ResponseHeader>()];
        let reply = call(&self.client, &[request], &mut reply)?;
        Ok(CsError::check(result(reply)?))
    }

    /// Sends a request and returns the reply if its result is CS_OK.
    fn request_reply<T: FromBytes + IntoBytes + KnownLayout + Immutable>(&self, request: &[u8]) -> Result<T, CsError> {
        let mut reply = T::new_zeroed();
        decode_prefix::<T>(request_reply(&self.client, &[request], reply.as_mut_bytes())?).map(|(reply, _)| reply)
    }

    /// Joins a group. Retries without a limit while the daemon reports that the connection is still leaving a group.
    /// With the reference's daemon this never ends, because it never lets a connection join again.
    pub fn join(&self, group: GroupName) -> Result<(), CsError> {
        self.retry_while_busy(JoinRequest::new(group, std::process::id(), self.flags).as_bytes())
    }

    /// Leaves a group. Waits for a pending join.
    pub fn leave(&self, group: GroupName) -> Result<(), CsError> {
        self.retry_while_busy(LeaveRequest::new(group, std::process::id()).as_bytes())
    }

    /// Repeats a request, without a pause or a limit, until the daemon's result is not `CS_ERR_BUSY`. Returns that
    /// result.
    fn retry_while_busy(&self, request: &[u8]) -> Result<(), CsError> {
        loop {
            match self.call(request)? {
                Err(CsError::Busy) => {}
                result => return result,
            }
        }
    }

    /// Notifies the daemon that this connection is about to close. Ignores the result in the reply.
    pub fn finalize(&self) -> Result<(), CsError> {
        let header = RequestHeader::new(request::FINALIZE, size_of::<RequestHeader>());
        self.call(header.as_bytes()).map(|_| ())
    }

    /// Multicasts a message to the group. `pieces` are the buffers that it consists of. Does not wait for a reply
    /// unless it is longer than [`ATOMIC_MAX`]. `CS_ERR_TRY_AGAIN` if the daemon is short of room,
    /// `CS_ERR_INVALID_PARAM` for more than [`PIECES_MAX`] buffers.
    pub fn mcast(&self, guarantee: u32, pieces: &[&[u8]]) -> Result<(), CsError> {
        if pieces.len() > PIECES_MAX {
            return Err(CsError::InvalidParam);
        }
        let length = pieces.iter().map(|piece| piece.len()).sum::<usize>();
        if length > ATOMIC_MAX {
            return self.mcast_fragments(guarantee, pieces, length);
        }
        let head = McastRequest::new(guarantee, length);
        let mut parts: [&[u8]; PIECES_MAX + 1] = [&[]; PIECES_MAX + 1];
        parts[0] = head.as_bytes();
        parts[1..=pieces.len()].copy_from_slice(pieces);
        self.client.send_bulk(&parts[..=pieces.len()]).map_err(|errno| CsError::from_errno(errno as i32))
    }

    /// Multicasts a message of `length` bytes in fragments of at most [`ATOMIC_MAX`] bytes. Stops at the first error.
    fn mcast_fragments(&self, guarantee: u32, pieces: &[&[u8]], length: usize) -> Result<(), CsError> {
        let msglen = u32::try_from(length).map_err(|_| CsError::TooBig)?;
        let mut sent = 0;
        for chunk in pieces.iter().flat_map(|piece| piece.chunks(ATOMIC_MAX)) {
            let part = match sent {
                0 => partial::FIRST,
                _ if sent + chunk.len() == length => partial::LAST,
                _ => partial::CONTINUED,
            };
            let head = PartialMcastRequest::new(guarantee, msglen, chunk.len(), part);
            self.send_fragment(&[head.as_bytes(), chunk])?;
            sent += chunk.len();
        }
        Ok(())
    }

    /// Sends one fragment and returns the daemon's result. While the daemon has no room, sleeps and retries up to
    /// [`FRAGMENT_RETRIES`] times.
    fn send_fragment(&self, parts: &[&[u8]]) -> Result<(), CsError> {
        let mut reply = [0; size_of::<ResponseHeader>()];
        let mut retries = 0;
        let got = loop {
            let result = self.client.call_bulk(parts, &mut reply, -1);
            match result.map_err(|errno| CsError::from_errno(errno as i32)) {
                Err(CsError::TryAgain) if retries < FRAGMENT_RETRIES => sleep(FRAGMENT_RETRY_DELAY),
                result => break result?,
            }
            retries += 1;
        };
        let (header, _) = decode_prefix::<ResponseHeader>(reply.get(..got).ok_or(CsError::Library)?)?;
        CsError::check(header.error)
    }

    /// Returns a group's members.
    pub fn membership(&self, group: GroupName) -> Result<Vec<Address>, CsError> {
        let header = RequestHeader::new(request::MEMBERSHIP, size_of::<MembershipRequest>());
        let reply: MembershipResponse = self.request_reply(MembershipRequest { header, group }.as_bytes())?;
        reply.members.get(..reply.count as usize).map(<[_]>::to_vec).ok_or(CsError::Library)
    }

    /// Returns the local node's id.
    pub fn local_get(&self) -> Result<u32, CsError> {
        let header = RequestHeader::new(request::LOCAL_GET, size_of::<RequestHeader>());
        self.request_reply::<LocalGetResponse>(header.as_bytes()).map(|reply| reply.nodeid)
    }

    /// Starts an iteration ([`iteration`]) and returns the daemon's handle for it.
    pub fn iteration_initialize(&self, kind: u32, group: Option<GroupName>) -> Result<u64, CsError> {
        let request = IterationInitializeRequest::new(kind, group.unwrap_or_default());
        self.request_reply::<IterationInitializeResponse>(request.as_bytes()).map(|reply| reply.handle)
    }

    /// Returns the next entry of an iteration: group, node id and process id. CS_ERR_NO_SECTIONS after the last one.
    pub fn iteration_next(&self, handle: u64) -> Result<(GroupName, u32, u32), CsError> {
        let header = RequestHeader::new(request::ITERATION_NEXT, size_of::<IterationRequest>());
        let reply: IterationNextResponse = self.request_reply(IterationRequest { header, handle }.as_bytes())?;
        Ok((reply.group, reply.nodeid, reply.pid))
    }

    /// Ends an iteration.
    pub fn iteration_finalize(&self, handle: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ITERATION_FINALIZE, size_of::<IterationRequest>());
        self.call(IterationRequest { header, handle }.as_bytes())?
    }

    /// Shares a file of `map_size` bytes with the daemon. The daemon removes the file's name and writes its address for
    /// the file to the [`ZcHeader`]. Ignores the result in the reply. CS_ERR_NAME_TOO_LONG if the path does not fit.
    pub fn buffer_alloc(&self, path: &[u8], map_size: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_ALLOC, size_of::<ZcAllocRequest>());
        let mut request = ZcAllocRequest { header, map_size, path: [0; ZC_PATH_MAX] };
        let place = request.path.get_mut(..path.len()).filter(|_| path.len() < ZC_PATH_MAX);
        place.ok_or(CsError::NameTooLong)?.copy_from_slice(path);
        self.call(request.as_bytes()).map(|_| ())
    }

    /// Makes the daemon unmap the shared file at its address `server_address`. Ignores the result in the reply.
    pub fn buffer_free(&self, map_size: u64, server_address: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_FREE, size_of::<ZcFreeRequest>());
        self.call(ZcFreeRequest { header, map_size, server_address }.as_bytes()).map(|_| ())
    }

    /// Multicasts the message in a shared file.
    pub fn buffer_mcast(&self, server_address: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_EXECUTE, size_of::<ZcExecuteRequest>());
        self.call(ZcExecuteRequest { header, server_address }.as_bytes())?
    }

    /// Calls `on_event` for each event as `flags` say. Returns CS_ERR_BAD_HANDLE once the callback returns true because
    /// it finalized the connection. No lock is held during callbacks. The callback gets `None` for a fragment that
    /// completes no message.
    pub fn dispatch(
        &self,
        flags: Dispatch,
        mut on_event: impl FnMut(Option<Event<'_>>) -> bool,
    ) -> Result<(), CsError> {
        dispatch_mut(&self.client, &self.buffer, flags, |id, event| {
            let finalized = self.handle_event(id, event, &mut on_event)?;
            Ok(if finalized { Flow::Stop(Err(CsError::BadHandle)) } else { Flow::Continue })
        })
    }

    /// Receives at most one event into `buffer` and passes it to `on_event`, which gets `None` for a fragment that
    /// completes no message. Returns `Ok(None)` if there was no event, [`Flow::Stop`] if the connection is lost, else
    /// [`Flow::Continue`]. Even `flags` that wait do so only for about a millisecond.
    pub fn dispatch_next(
        &self,
        flags: Dispatch,
        buffer: &mut [u8],
        mut on_event: impl FnMut(Option<Event<'_>>),
    ) -> Result<Option<Flow>, CsError> {
        let mut on_event = |event: Option<Event<'_>>| {
            on_event(event);
            false
        };
        crate::dispatch_next(&self.client, buffer, flags, |id, event| {
            self.handle_event(id, event, &mut on_event).map(|_| Flow::Continue)
        })
    }

    /// Decodes the event with this id and passes it to `on_event`. Returns whether the callback finalized the
    /// connection. `CS_ERR_LIBRARY` for an unknown or malformed event.
    fn handle_event(&self, id: i32, event: &mut [u8], on_event: OnEvent<'_>) -> Result<bool, CsError> {
        match id {
            response::DELIVER => deliver_message(event, on_event),
            response::PARTIAL_DELIVER => self.reassemble_fragment(event, on_event),
            response::CONFCHG => self.deliver_membership_change(event, on_event),
            response::TOTEM_CONFCHG => deliver_ring_change(event, on_event),
            _ => Err(CsError::Library),
        }
    }

    fn lock_assemblies(&self) -> MutexGuard<'_, BTreeMap<(u32, u32), Reassembler>> {
        self.assemblies.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a fragment to its sender's message, and passes the message to `on_event` after the last one; otherwise
    /// passes `None`. A message whose fragments don't add up to its length is discarded. Returns the callback's result.
    fn reassemble_fragment(&self, event: &[u8], on_event: OnEvent<'_>) -> Result<bool, CsError> {
        let (head, rest) = decode_prefix::<PartialDeliverEvent>(event)?;
        let part = rest.get(..head.fraglen as usize).ok_or(CsError::Library)?;
        let sender = (head.nodeid, head.pid);
        let mut assembly = {
            let mut assemblies = self.lock_assemblies();
            let under_way = assemblies.remove(&sender);
            match head.part {
                partial::FIRST if assemblies.len() < ASSEMBLIES_MAX => {
                    Some(Reassembler { length: head.msglen as usize, bytes: Vec::new() })
                }
                partial::FIRST => None,
                _ => under_way,
            }
        };
        match &mut assembly {
            Some(assembly) if assembly.bytes.len() + part.len() <= assembly.length => {
                assembly.bytes.extend_from_slice(part);
            }
            _ => return Ok(on_event(None)),
        }
        match assembly {
            Some(whole) if head.part == partial::LAST && whole.bytes.len() == whole.length => {
                let bytes = Bytes::Assembled(whole.bytes);
                Ok(on_event(Some(Event::Message { group: head.group, nodeid: head.nodeid, pid: head.pid, bytes })))
            }
            Some(part) if head.part != partial::LAST => {
                self.lock_assemblies().insert(sender, part);
                Ok(on_event(None))
            }
            _ => Ok(on_event(None)),
        }
    }

    /// Passes a change of the group to `on_event`, and discards incomplete messages of processes that left. Returns the
    /// callback's result.
    fn deliver_membership_change(&self, event: &[u8], on_event: OnEvent<'_>) -> Result<bool, CsError> {
        let (head, rest) = decode_prefix::<ConfchgEvent>(event)?;
        let (members, rest) = decode_addresses(rest, head.members)?;
        let (left, rest) = decode_addresses(rest, head.left)?;
        let (joined, _) = decode_addresses(rest, head.joined)?;
        let change = Event::Change { group: head.group, members: &members, left: &left, joined: &joined };
        let finalized = on_event(Some(change));
        let mut assemblies = self.lock_assemblies();
        for gone in &left {
            assemblies.remove(&(gone.nodeid, gone.pid));
        }
        Ok(finalized)
    }
}

/// A callback for events. It gets `None` while a message is incomplete, and returns whether it finalized the
/// connection.
type OnEvent<'a> = &'a mut dyn FnMut(Option<Event<'_>>) -> bool;

/// Passes a message that came in one event to `on_event`, without a copy. Returns the callback's result.
fn deliver_message(event: &mut [u8], on_event: OnEvent<'_>) -> Result<bool, CsError> {
    debug_assert!(EVENT_MAX >= size_of::<DeliverEvent>() + ATOMIC_MAX);
    let (head, _) = decode_prefix::<DeliverEvent>(event)?;
    let message = event.get_mut(size_of::<DeliverEvent>()..).and_then(|rest| rest.get_mut(..head.msglen as usize));
    let bytes = Bytes::Received(message.ok_or(CsError::Library)?);
    Ok(on_event(Some(Event::Message { group: head.group, nodeid: head.nodeid, pid: head.pid, bytes })))
}

/// Passes a new ring's id and members to `on_event`. Returns the callback's result.
fn deliver_ring_change(event: &[u8], on_event: OnEvent<'_>) -> Result<bool, CsError> {
    let (head, mut rest) = decode_prefix::<TotemConfchgEvent>(event)?;
    let mut members = Vec::new();
    for _ in 0..head.count {
        let (member, after) = decode_prefix::<u32>(rest)?;
        members.push(member);
        rest = after;
    }
    let ring = RingId { representative: core_types::NodeId(head.representative), seq: head.seq };
    Ok(on_event(Some(Event::Totem { ring, members: &members })))
}
