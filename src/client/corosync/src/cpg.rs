//! A client of closed process groups (CPG). All members of a group receive its messages and membership changes in the same order.
//!
//! Counterpart: `lib/cpg.c` (3.1.7). The [crate's page](crate) has an example.

use crate::connection::{decode, id_of, split, split_list};
use crate::retry::RETRY_DELAY;
use crate::{Connection, EVENT_MAX, EventSource, REQUEST_MAX, retry};
use core_corosync_messages::cpg::ipc::*;
use core_corosync_messages::cpg::{SERVICE, partial};
use core_types::CsError;
use core_types::RingId;
use core_types::mar::{RequestHeader, ResponseHeader};
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};
use sys_lock::{Guard, Lock, Turns};
use zerocopy::IntoBytes;

pub use core_corosync_messages::cpg::ipc::{FLAG_INITIAL_TOTEM_CONF, iteration};
pub use core_corosync_messages::cpg::{Address, GroupName, reason};

/// Maximum length of a message that is sent at once, in bytes. Longer messages are sent in fragments.
pub const ATOMIC_MAX: usize = REQUEST_MAX - 1024;
/// Maximum number of buffers that one message may be passed in.
pub const PIECES_MAX: usize = 63;
/// `CPG_TYPE_AGREED`: all members receive all messages in the same order.
const AGREED: u32 = 2;
/// Maximum number of senders whose fragments are reassembled at the same time. Messages of further senders are lost.
const ASSEMBLIES_MAX: usize = 4096;

/// Number of retries for a fragment that the daemon can't accept yet, and the delay between them.
const FRAGMENT_RETRIES: u32 = 100;
const FRAGMENT_RETRY_DELAY: Duration = Duration::from_millis(10);

/// Time for which a join waits for a leave with upstream's daemon, where that of the same connection never ends.
const UPSTREAM_LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection to the cpg service.
pub struct Cpg {
    connection: Connection,
    /// Whether a group was joined and not left. The daemon drops other clients' messages without a reply.
    has_group: AtomicBool,
    flags: u32,
    /// Messages of which only some fragments have arrived, by the sender's node id and process id.
    assemblies: Lock<BTreeMap<(u32, u32), Reassembler>>,
    /// Held for all fragments of a message. Receivers cannot tell those of two threads apart.
    senders: Turns,
}

struct Reassembler {
    length: usize,
    bytes: Vec<u8>,
}

/// A message's bytes, as [`EventSource::dispatch`] lends them. The receiver may change them.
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
#[derive(Clone, Debug)]
pub enum Event<B = Vec<u8>> {
    /// A message. Its sender receives it, too.
    Message {
        /// The group.
        group: GroupName,
        /// The sender's node.
        nodeid: u32,
        /// The sender's process.
        pid: u32,
        /// The message.
        bytes: B,
    },
    /// A change of the group's membership.
    Change {
        /// The group.
        group: GroupName,
        /// Processes that are members now.
        members: Vec<Address>,
        /// Processes that left.
        left: Vec<Address>,
        /// Processes that joined.
        joined: Vec<Address>,
    },
    /// A new ring: the nodes have changed, with or without members of the group.
    Ring {
        /// The ring.
        ring: RingId,
        /// Its members.
        members: Vec<u32>,
    },
}

impl From<Event<Bytes<'_>>> for Event {
    fn from(event: Event<Bytes<'_>>) -> Event {
        match event {
            Event::Message { group, nodeid, pid, bytes } => {
                let bytes = match bytes {
                    Bytes::Received(bytes) => bytes.to_vec(),
                    Bytes::Assembled(bytes) => bytes,
                };
                Event::Message { group, nodeid, pid, bytes }
            }
            Event::Change { group, members, left, joined } => Event::Change { group, members, left, joined },
            Event::Ring { ring, members } => Event::Ring { ring, members },
        }
    }
}

impl Cpg {
    /// Connects to the local daemon.
    pub fn connect() -> Result<Self, CsError> {
        Self::connect_with_flags(0)
    }

    /// Connects with flags for each join. With [`FLAG_INITIAL_TOTEM_CONF`], an [`Event::Ring`] reports the current ring.
    pub fn connect_with_flags(flags: u32) -> Result<Self, CsError> {
        let connection = Connection::open(SERVICE, crate::REQUEST_MAX)?;
        Ok(Cpg {
            connection,
            has_group: AtomicBool::new(false),
            flags,
            assemblies: Lock::default(),
            senders: Turns::new(),
        })
    }

    /// Joins a group. A connection can be in one group, and a process can be in a group only once.
    ///
    /// Waits while the connection or the process is still leaving a group.
    ///
    /// # Errors
    /// Up to 3.2.0, upstream's daemon never lets a connection join again, so use a new one. The error is [`CsError::Exist`] for
    /// the same group, and [`CsError::Busy`] after 5 seconds for another.
    pub fn join(&self, group: GroupName) -> Result<(), CsError> {
        let timeout = if self.connection.client.is_systole() { Duration::MAX } else { UPSTREAM_LEAVE_TIMEOUT };

        // another thread may get the join's event, and send, before this call returns
        let had_group = self.has_group.swap(true, Ordering::SeqCst);
        self.retry_while_busy(JoinRequest::new(group, std::process::id(), self.flags).as_bytes(), timeout)
            .inspect_err(|_| self.has_group.store(had_group, Ordering::SeqCst))
    }

    /// Leaves a group. Waits for a pending join.
    pub fn leave(&self, group: GroupName) -> Result<(), CsError> {
        self.retry_while_busy(LeaveRequest::new(group, std::process::id()).as_bytes(), Duration::MAX)?;
        self.has_group.store(false, Ordering::SeqCst);
        Ok(())
    }

    /// Repeats a request for at most `timeout`, until the daemon's result is not `CS_ERR_BUSY`. Returns the last result.
    fn retry_while_busy(&self, request: &[u8], timeout: Duration) -> Result<(), CsError> {
        let start = Instant::now();
        loop {
            let result = self.connection.try_command(&[request])?;
            let waited = start.elapsed();
            if result != Err(CsError::Busy) || waited >= timeout {
                return result;
            }

            // A join or leave mostly takes one round of the token, which is shorter than a pause.
            if waited >= RETRY_DELAY {
                sleep(RETRY_DELAY);
            }
        }
    }

    /// Notifies the daemon that this connection is about to close. Ignores the result in the reply.
    pub fn finalize(&self) -> Result<(), CsError> {
        let header = RequestHeader::new(request::FINALIZE, size_of::<RequestHeader>());
        self.connection.try_command(&[header.as_bytes()]).map(drop)
    }

    /// Sends a message of any length to all members of the group. Waits while the daemon has no room for it, so a program that
    /// sends much must also read its events.
    ///
    /// The daemon does not confirm a message: it has been sent when it comes back as an [`Event::Message`]. Upstream's daemon can
    /// drop a message during a membership change.
    ///
    /// # Errors
    /// `CS_ERR_INTERRUPT` if the ring changed during a message of more than [`ATOMIC_MAX`] bytes. Send it again.
    pub fn send(&self, message: &[u8]) -> Result<(), CsError> {
        retry(Duration::MAX, || self.try_send(message))
    }

    /// Like [`Cpg::send`], but returns `CS_ERR_TRY_AGAIN` if the daemon has no room.
    pub fn try_send(&self, message: &[u8]) -> Result<(), CsError> {
        self.mcast(AGREED, &[message])
    }

    /// Like [`Cpg::try_send`], for an event loop: also returns `CS_ERR_TRY_AGAIN` for a message that would have to wait.
    #[cfg(feature = "tokio")]
    pub(crate) fn send_without_waiting(&self, message: &[u8]) -> Result<(), CsError> {
        // Fragments have replies, and so has the request that finds the right error for a client without a group.
        let awaits_reply = message.len() > ATOMIC_MAX || !self.has_group.load(Ordering::SeqCst);
        if awaits_reply || self.connection.client.may_block_on_send() {
            return Err(CsError::TryAgain);
        }

        self.try_send(message)
    }

    /// Multicasts a message to the group, as `cpg_mcast_joined` does. `pieces` are the buffers that it consists of. Does not wait for a reply
    /// unless it is longer than [`ATOMIC_MAX`]. `CS_ERR_TRY_AGAIN` if the daemon is short of room,
    /// `CS_ERR_INVALID_PARAM` for more than [`PIECES_MAX`] buffers, `CS_ERR_NOT_EXIST` without a group.
    pub fn mcast(&self, guarantee: u32, pieces: &[&[u8]]) -> Result<(), CsError> {
        if pieces.len() > PIECES_MAX {
            return Err(CsError::InvalidParam);
        }
        if !self.has_group.load(Ordering::SeqCst) {
            // the end of the daemon is the more useful error
            return self.local_node().and(Err(CsError::NotExist));
        }

        let length = pieces.iter().map(|piece| piece.len()).sum::<usize>();
        if length > ATOMIC_MAX {
            return self.mcast_fragments(guarantee, pieces, length);
        }
        let head = McastRequest::new(guarantee, length);
        let mut parts: [&[u8]; PIECES_MAX + 1] = [&[]; PIECES_MAX + 1];
        parts[0] = head.as_bytes();
        parts[1..=pieces.len()].copy_from_slice(pieces);
        self.connection.client.send_bulk(&parts[..=pieces.len()]).map_err(|errno| CsError::from_errno(errno as i32))
    }

    /// Multicasts a message of `length` bytes in fragments of at most [`ATOMIC_MAX`] bytes. Stops at the first error.
    fn mcast_fragments(&self, guarantee: u32, pieces: &[&[u8]], length: usize) -> Result<(), CsError> {
        let msglen = u32::try_from(length).map_err(|_| CsError::TooBig)?;

        let _turn = self.senders.take();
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
            let result = self.connection.client.call_bulk(parts, &mut reply, -1);
            match result.map_err(|errno| CsError::from_errno(errno as i32)) {
                Err(CsError::TryAgain) if retries < FRAGMENT_RETRIES => sleep(FRAGMENT_RETRY_DELAY),
                result => break result?,
            }
            retries += 1;
        };
        CsError::check(decode::<ResponseHeader>(reply.get(..got).ok_or(CsError::Library)?)?.error)
    }

    /// Returns a group's members.
    pub fn members(&self, group: GroupName) -> Result<Vec<Address>, CsError> {
        let header = RequestHeader::new(request::MEMBERSHIP, size_of::<MembershipRequest>());
        let reply: MembershipResponse = self.connection.request(MembershipRequest { header, group }.as_bytes())?;
        reply.members.get(..reply.count as usize).map(<[_]>::to_vec).ok_or(CsError::Library)
    }

    /// Returns the local node's id.
    pub fn local_node(&self) -> Result<u32, CsError> {
        let header = RequestHeader::new(request::LOCAL_GET, size_of::<RequestHeader>());
        self.connection.request::<LocalGetResponse>(header.as_bytes()).map(|reply| reply.nodeid)
    }

    /// Starts an iteration ([`iteration`]) and returns the daemon's handle for it.
    pub fn iteration_initialize(&self, kind: u32, group: Option<GroupName>) -> Result<u64, CsError> {
        let request = IterationInitializeRequest::new(kind, group.unwrap_or_default());
        self.connection.request::<IterationInitializeResponse>(request.as_bytes()).map(|reply| reply.handle)
    }

    /// Returns the next entry of an iteration: group, node id and process id. CS_ERR_NO_SECTIONS after the last one.
    pub fn iteration_next(&self, handle: u64) -> Result<(GroupName, u32, u32), CsError> {
        let header = RequestHeader::new(request::ITERATION_NEXT, size_of::<IterationRequest>());
        let reply: IterationNextResponse = self.connection.request(IterationRequest { header, handle }.as_bytes())?;
        Ok((reply.group, reply.nodeid, reply.pid))
    }

    /// Ends an iteration.
    pub fn iteration_finalize(&self, handle: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ITERATION_FINALIZE, size_of::<IterationRequest>());
        self.connection.command(IterationRequest { header, handle }.as_bytes())
    }

    /// Shares a file of `map_size` bytes with the daemon. The daemon removes the file's name and writes its address for
    /// the file to its header. CS_ERR_NAME_TOO_LONG if the path does not fit, and CS_ERR_NOT_SUPPORTED from upstream's daemon
    /// since 3.2. Ignores other results in the reply, which earlier daemons leave undefined.
    pub fn buffer_alloc(&self, path: &[u8], map_size: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_ALLOC, size_of::<ZcAllocRequest>());
        let mut request = ZcAllocRequest { header, map_size, path: [0; ZC_PATH_MAX] };
        let place = request.path.get_mut(..path.len()).filter(|_| path.len() < ZC_PATH_MAX);
        place.ok_or(CsError::NameTooLong)?.copy_from_slice(path);

        match self.connection.try_command(&[request.as_bytes()])? {
            Err(CsError::NotSupported) => Err(CsError::NotSupported),
            _ => Ok(()),
        }
    }

    /// Makes the daemon unmap the shared file at its address `server_address`. Ignores the result in the reply.
    pub fn buffer_free(&self, map_size: u64, server_address: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_FREE, size_of::<ZcFreeRequest>());
        self.connection.try_command(&[ZcFreeRequest { header, map_size, server_address }.as_bytes()]).map(drop)
    }

    /// Multicasts the message in a shared file.
    pub fn buffer_mcast(&self, server_address: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ZC_EXECUTE, size_of::<ZcExecuteRequest>());
        self.connection.command(ZcExecuteRequest { header, server_address }.as_bytes())
    }

    fn lock_assemblies(&self) -> Guard<'_, BTreeMap<(u32, u32), Reassembler>> {
        self.assemblies.lock()
    }

    /// Adds a fragment to its sender's message, and returns the message after the last one. A message whose fragments don't add
    /// up to its length is discarded, and so is one for which there is no memory.
    fn reassemble(&self, head: &PartialDeliverEvent, part: &[u8]) -> Result<Option<Vec<u8>>, CsError> {
        let (sender, mut assemblies) = ((head.nodeid, head.pid), self.lock_assemblies());
        let under_way = assemblies.remove(&sender);
        let mut assembly = match (head.part, under_way) {
            (partial::FIRST, _) if assemblies.len() >= ASSEMBLIES_MAX => return Ok(None),
            (partial::FIRST, _) => Reassembler { length: head.msglen as usize, bytes: Vec::new() },
            (_, Some(assembly)) => assembly,
            (_, None) => return Ok(None),
        };
        if assembly.bytes.len() + part.len() > assembly.length {
            return Ok(None);
        }
        assembly.bytes.try_reserve(part.len()).map_err(|_| CsError::NoMemory)?;
        assembly.bytes.extend_from_slice(part);
        if head.part == partial::LAST {
            return Ok((assembly.bytes.len() == assembly.length).then_some(assembly.bytes));
        }
        assemblies.insert(sender, assembly);
        Ok(None)
    }
}

const _: () = assert!(EVENT_MAX >= size_of::<DeliverEvent>() + ATOMIC_MAX);

impl EventSource for Cpg {
    type Event = Event;
    type RawEvent<'a> = Event<Bytes<'a>>;

    fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Returns `None` for a fragment that completes no message.
    fn decode<'a>(&self, message: &'a mut [u8]) -> Result<Option<Self::RawEvent<'a>>, CsError> {
        match id_of(message)? {
            response::DELIVER => {
                let DeliverEvent { group, nodeid, pid, msglen, .. } = decode(message)?;
                let bytes = message[size_of::<DeliverEvent>()..].get_mut(..msglen as usize).ok_or(CsError::Library)?;
                Ok(Some(Event::Message { group, nodeid, pid, bytes: Bytes::Received(bytes) }))
            }
            response::PARTIAL_DELIVER => {
                let (head @ PartialDeliverEvent { group, nodeid, pid, .. }, rest) = split(message)?;
                let whole = self.reassemble(&head, rest.get(..head.fraglen as usize).ok_or(CsError::Library)?)?;
                Ok(whole.map(|bytes| Event::Message { group, nodeid, pid, bytes: Bytes::Assembled(bytes) }))
            }
            response::CONFCHG => {
                let (head, rest) = split::<ConfchgEvent>(message)?;
                let (members, rest) = split_list(rest, head.members)?;
                let (left, rest) = split_list::<Address>(rest, head.left)?;
                let (joined, _) = split_list(rest, head.joined)?;
                for gone in &left {
                    self.lock_assemblies().remove(&(gone.nodeid, gone.pid));
                }
                Ok(Some(Event::Change { group: head.group, members, left, joined }))
            }
            response::TOTEM_CONFCHG => {
                let (head, rest) = split::<TotemConfchgEvent>(message)?;
                let ring = RingId { representative: core_types::NodeId(head.representative), seq: head.seq };
                Ok(Some(Event::Ring { ring, members: split_list(rest, head.count)?.0 }))
            }
            _ => Err(CsError::Library),
        }
    }
}
