//! The messages between the nodes' CPG services, which are multicasts (`exec/cpg.c`).
//!
//! Every multicast starts with a `RequestHeader`, followed by one of these structures. [`Decode::decode`] converts messages
//! from senders with the other byte order.

use core_corosync_messages::cpg::ipc::{DeliverEvent, OK, PartialDeliverEvent, response};
use core_corosync_messages::cpg::{GroupName, NAME_MAX};
use core_types::mar::{MessageSource, RequestHeader, ResponseHeader};
use core_types::{NodeId, PROCESSOR_COUNT_MAX};
use zerocopy::{FromBytes, FromZeros, Immutable, IntoBytes, KnownLayout};

/// The numbers of the messages.
pub mod message {
    /// A process joins: [`super::ProcJoin`].
    pub const PROCJOIN: u16 = 0;
    /// A process leaves or ended: [`super::ProcJoin`].
    pub const PROCLEAVE: u16 = 1;
    /// A list of a node's processes, for sync: [`super::JoinListHead`] and [`super::JoinListEntry`]s.
    pub const JOINLIST: u16 = 2;
    /// A client's message to a group: [`super::Mcast`] and its bytes.
    pub const MCAST: u16 = 3;
    /// The [`DOWNLIST`] of corosync 1. It is only logged.
    pub const DOWNLIST_OLD: u16 = 4;
    /// A list of the nodes that a node lost, for sync: [`super::Downlist`]. It is only logged, since each node has its own list.
    pub const DOWNLIST: u16 = 5;
    /// A fragment of a large message: [`super::PartialMcast`] and its bytes.
    pub const PARTIAL_MCAST: u16 = 6;
    /// The number of message types.
    pub const COUNT: u16 = 7;
}

/// `req_exec_cpg_procjoin`, for joins and leaves.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ProcJoin {
    /// The group.
    pub group: GroupName,
    /// The process.
    pub pid: u32,
    pad0: u32,
    /// A [`reason`](core_corosync_messages::cpg::reason).
    pub reason: u32,
    pad1: u32,
}

impl ProcJoin {
    /// Returns a message for a process that joins or leaves.
    pub fn new(group: GroupName, pid: u32, reason: u32) -> Self {
        ProcJoin { group, pid, pad0: 0, reason, pad1: 0 }
    }
}

/// The rest of the response header at the start of a joinlist.
#[derive(Clone, Copy, Debug, Default, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct JoinListHead {
    /// Unused, 0.
    pub error: i32,
    pad: u32,
}

/// `join_list_entry`: a process on the sender's node.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct JoinListEntry {
    /// The process.
    pub pid: u32,
    pad: u32,
    /// Its group.
    pub group: GroupName,
}

impl JoinListEntry {
    /// Returns the entry of a process.
    pub fn new(group: GroupName, pid: u32) -> Self {
        JoinListEntry { pid, pad: 0, group }
    }
}

/// `req_exec_cpg_mcast`; `msglen` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct Mcast {
    /// The group.
    pub group: GroupName,
    /// Bytes that follow.
    pub msglen: u32,
    pad0: u32,
    /// The sending process.
    pub pid: u32,
    pad1: u32,
    /// Its connection.
    pub source: MessageSource,
}

impl Mcast {
    /// Returns the start of a message with `msglen` bytes.
    pub fn new(group: GroupName, pid: u32, source: MessageSource, msglen: u32) -> Self {
        Mcast { group, msglen, pad0: 0, pid, pad1: 0, source }
    }
}

/// `req_exec_cpg_partial_mcast`; `fraglen` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct PartialMcast {
    /// The group.
    pub group: GroupName,
    /// Bytes of the whole message.
    pub msglen: u32,
    pad0: u32,
    /// Bytes that follow.
    pub fraglen: u32,
    pad1: u32,
    /// The sending process.
    pub pid: u32,
    pad2: u32,
    /// The fragment's type ([`partial`](core_corosync_messages::cpg::partial)).
    pub part: u32,
    pad3: u32,
    /// Its connection.
    pub source: MessageSource,
}

impl PartialMcast {
    /// Returns the start of a fragment. `fraglen` of the message's `msglen` bytes follow.
    pub fn new(group: GroupName, pid: u32, source: MessageSource, msglen: u32, fraglen: u32, part: u32) -> Self {
        PartialMcast { group, msglen, pad0: 0, fraglen, pad1: 0, pid, pad2: 0, part, pad3: 0, source }
    }
}

/// `req_exec_cpg_downlist`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct Downlist {
    /// The number of members in the sender's old ring.
    pub old_members: u32,
    pad0: u32,
    /// The number of used entries in `nodeids`.
    pub left: u32,
    pad1: u32,
    /// The nodes that the sender lost.
    pub nodeids: [u32; PROCESSOR_COUNT_MAX],
}

impl Downlist {
    /// Returns the list of the nodes that left a ring of `old_members`. `left` has at most [`PROCESSOR_COUNT_MAX`] nodes.
    pub fn new(old_members: usize, left: &[NodeId]) -> Self {
        let mut nodeids = [0; PROCESSOR_COUNT_MAX];
        nodeids.iter_mut().zip(left).for_each(|(slot, node)| *slot = node.0);
        Downlist { old_members: old_members as u32, pad0: 0, left: left.len() as u32, pad1: 0, nodeids }
    }
}

/// A structure at the start of a multicast's body.
pub trait Decode: FromBytes + Immutable + KnownLayout + Sized {
    /// Converts the structure to the other byte order.
    fn swap(&mut self);

    /// Reads the structure from a multicast that starts with its `RequestHeader`. Returns it and the bytes after it, or `None`
    /// if the message is too short.
    fn decode(message: &[u8], swapped: bool) -> Option<(Self, &[u8])> {
        let body = message.get(size_of::<RequestHeader>()..)?;
        let (mut value, rest) = Self::read_from_prefix(body).ok()?;
        if swapped {
            value.swap();
        }
        Some((value, rest))
    }
}

/// Converts each of the fields to the other byte order.
fn swap(fields: &mut [&mut u32]) {
    for field in fields {
        **field = field.swap_bytes();
    }
}

impl Decode for ProcJoin {
    fn swap(&mut self) {
        swap(&mut [&mut self.group.length, &mut self.pid, &mut self.reason]);
    }
}

impl Decode for Mcast {
    fn swap(&mut self) {
        swap(&mut [&mut self.group.length, &mut self.msglen, &mut self.pid, &mut self.source.nodeid]);
        self.source.conn = self.source.conn.swap_bytes();
    }
}

impl Decode for PartialMcast {
    fn swap(&mut self) {
        swap(&mut [&mut self.group.length, &mut self.msglen, &mut self.fraglen, &mut self.pid, &mut self.part]);
        swap(&mut [&mut self.source.nodeid]);
        self.source.conn = self.source.conn.swap_bytes();
    }
}

impl Decode for Downlist {
    fn swap(&mut self) {
        swap(&mut [&mut self.old_members, &mut self.left]);
        self.nodeids.iter_mut().for_each(|node| *node = node.swap_bytes());
    }
}

impl Decode for JoinListHead {
    fn swap(&mut self) {
        self.error = self.error.swap_bytes();
    }
}

/// Returns the processes in a joinlist that have a valid group name, or `None` if the last entry is incomplete.
pub fn joinlist(message: &[u8], swapped: bool) -> Option<impl DoubleEndedIterator<Item = JoinListEntry>> {
    let (_, entries) = JoinListHead::decode(message, swapped)?;
    let (chunks, rest) = entries.as_chunks();
    let read = move |chunk: &[u8; size_of::<JoinListEntry>()]| {
        let mut entry = JoinListEntry::read_from_bytes(chunk).ok()?;
        if swapped {
            swap(&mut [&mut entry.pid, &mut entry.group.length]);
        }
        (entry.group.length as usize <= NAME_MAX).then_some(entry)
    };
    rest.is_empty().then(|| chunks.iter().filter_map(read))
}

impl Mcast {
    /// Returns the event that delivers this message from the node `nodeid` to a client.
    pub fn to_event(&self, nodeid: u32) -> DeliverEvent {
        let mut event = DeliverEvent::new_zeroed();
        event.header = ResponseHeader::new(response::DELIVER, size_of::<DeliverEvent>() + self.msglen as usize, OK);
        event.group = self.group;
        event.msglen = self.msglen;
        event.nodeid = nodeid;
        event.pid = self.pid;
        event
    }
}

impl PartialMcast {
    /// Returns the event that delivers this fragment from the node `nodeid` to a client.
    pub fn to_event(&self, nodeid: u32) -> PartialDeliverEvent {
        let size = size_of::<PartialDeliverEvent>() + self.fraglen as usize;
        let mut event = PartialDeliverEvent::new_zeroed();
        event.header = ResponseHeader::new(response::PARTIAL_DELIVER, size, OK);
        event.group = self.group;
        event.msglen = self.msglen;
        event.fraglen = self.fraglen;
        event.nodeid = nodeid;
        event.pid = self.pid;
        event.part = self.part;
        event
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_corosync_messages::cpg::reason;

    fn message(parts: &[&[u8]]) -> Vec<u8> {
        let size = size_of::<RequestHeader>() + parts.iter().map(|part| part.len()).sum::<usize>();
        let mut message = RequestHeader::new(2 << 16, size).as_bytes().to_vec();
        parts.iter().for_each(|part| message.extend_from_slice(part));
        message
    }

    #[test]
    fn structures_have_the_c_layout() {
        let header = size_of::<RequestHeader>();
        assert_eq!(header + size_of::<ProcJoin>(), 168);
        assert_eq!(header + size_of::<Mcast>(), 184);
        assert_eq!(header + size_of::<PartialMcast>(), 200);
        assert_eq!(header + size_of::<Downlist>(), 1568);
        assert_eq!(header + size_of::<JoinListHead>(), 24);
        assert_eq!(size_of::<JoinListEntry>(), 144);
    }

    #[test]
    fn messages_are_decoded_in_both_byte_orders() {
        let group = GroupName::new(b"group").unwrap();
        let mut sent = ProcJoin::new(group, 77, reason::LEAVE);
        for swapped in [false, true] {
            let bytes = message(&[sent.as_bytes()]);
            let (got, rest) = ProcJoin::decode(&bytes, swapped).unwrap();
            assert_eq!(got.pid, 77);
            assert_eq!(got.reason, 2);
            assert_eq!(got.group.get(), Some(&b"group"[..]));
            assert_eq!(rest.len(), 0);
            sent.swap();
        }
        let mut entry = JoinListEntry::new(group, 5);
        for swapped in [false, true] {
            let bytes = message(&[JoinListHead::default().as_bytes(), entry.as_bytes(), entry.as_bytes()]);
            let got: Vec<_> = joinlist(&bytes, swapped).unwrap().map(|entry| (entry.pid, entry.group.length)).collect();
            assert_eq!(got, [(5, 5), (5, 5)]);
            swap(&mut [&mut entry.pid, &mut entry.group.length]);
        }
    }

    #[test]
    fn incomplete_joinlists_are_refused_and_invalid_names_skipped() {
        let mut entry = JoinListEntry::new(GroupName::new(b"g").unwrap(), 5);
        let incomplete = message(&[JoinListHead::default().as_bytes(), &entry.as_bytes()[1..]]);
        assert!(joinlist(&incomplete, false).is_none());
        entry.group.length = NAME_MAX as u32 + 1;
        let invalid = message(&[JoinListHead::default().as_bytes(), entry.as_bytes()]);
        assert_eq!(joinlist(&invalid, false).unwrap().count(), 0);
        assert!(joinlist(&[0; 20], false).is_none());
    }
}
