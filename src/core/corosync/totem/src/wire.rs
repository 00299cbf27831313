//! Totem's wire format since corosync 3.0 (`exec/totemsrp.c`, magic `0xC070`, version 3).
//!
//! A sender uses its own byte order, which a receiver recognizes by the magic number. All structures are packed: their
//! fields have alignment 1 here, so that there is no padding. [`parse`] checks lengths and counts. The state machine
//! checks whether a frame is valid in its state.

use crate::beacon::{parse_run, put_run};
use core_types::{NodeId, PROCESSOR_COUNT_MAX, RingId};
use zerocopy::byteorder::{BigEndian, LittleEndian, NativeEndian, U16, U32, U64};
use zerocopy::{ByteOrder, FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

pub use crate::beacon::Beacon;

/// The first field of every frame (`TOTEM_MH_MAGIC`).
pub const MAGIC: u16 = 0xC070;
/// The second field of every frame (`TOTEM_MH_VERSION`).
pub const VERSION: u8 = 3;
/// Maximum number of retransmit requests in a token (`RETRANSMIT_ENTRIES_MAX`).
pub const RETRANSMIT_ENTRIES_MAX: usize = 30;
/// Maximum length of a frame, in bytes (`FRAME_SIZE_MAX`, knet's largest packet).
pub const FRAME_SIZE_MAX: usize = 65536;
/// Offset of the receiver's node id in every frame. The id is a `u32` in the sender's byte order, 0 for all nodes.
pub const TARGET_OFFSET: usize = std::mem::offset_of!(RawHeader<NativeEndian>, target);
/// Length of a multicast's header, in bytes (`sizeof (struct mcast)`).
pub const MCAST_HEADER: usize = size_of::<RawMcast<NativeEndian>>();

const ENCAPSULATED: u8 = 1;
const NOT_ENCAPSULATED: u8 = 2;

/// The type of a frame (`enum message_type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Kind {
    /// The token that orders multicasts.
    OrfToken = 0,
    /// An ordered multicast.
    Mcast = 1,
    /// An announcement of a ring to other rings.
    MergeDetect = 2,
    /// A node's lists of known and failed nodes.
    Join = 3,
    /// The token that forms a ring.
    CommitToken = 4,
    /// A request to release the held token, because a node has a message to send.
    HoldCancel = 5,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawHeader<O: ByteOrder> {
    magic: U16<O>,
    version: u8,
    kind: u8,
    encapsulated: u8,
    nodeid: U32<O>,
    target: U32<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawRing<O: ByteOrder> {
    representative: U32<O>,
    seq: U64<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawMcast<O: ByteOrder> {
    header: RawHeader<O>,
    from: U32<O>,
    seq: U32<O>,
    this_seqno: U32<O>,
    ring: RawRing<O>,
    node_id: U32<O>,
    guarantee: U32<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawToken<O: ByteOrder> {
    header: RawHeader<O>,
    seq: U32<O>,
    token_seq: U32<O>,
    aru: U32<O>,
    aru_addr: U32<O>,
    ring: RawRing<O>,
    backlog: U32<O>,
    fcc: U32<O>,
    retrans_flg: U32<O>,
    entries: U32<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawRetransmit<O: ByteOrder> {
    ring: RawRing<O>,
    seq: U32<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawJoin<O: ByteOrder> {
    header: RawHeader<O>,
    from: U32<O>,
    proc_entries: U32<O>,
    failed_entries: U32<O>,
    ring_seq: U64<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawMergeDetect<O: ByteOrder> {
    header: RawHeader<O>,
    from: U32<O>,
    ring: RawRing<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawHoldCancel<O: ByteOrder> {
    header: RawHeader<O>,
    ring: RawRing<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawCommit<O: ByteOrder> {
    header: RawHeader<O>,
    token_seq: U32<O>,
    ring: RawRing<O>,
    retrans_flg: U32<O>,
    memb_index: U32<O>,
    entries: U32<O>,
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct RawCommitEntry<O: ByteOrder> {
    ring: RawRing<O>,
    aru: U32<O>,
    high_delivered: U32<O>,
    received_flg: U32<O>,
}

/// A multicast's header (`struct mcast`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mcast {
    /// The sender (the header's `nodeid`).
    pub nodeid: NodeId,
    /// The sender again (`system_from`).
    pub from: NodeId,
    /// Whether it contains an old ring's multicast, retransmitted during recovery.
    pub encapsulated: bool,
    /// Its sequence number in the ring.
    pub seq: u32,
    /// The sender's own count of multicasts.
    pub this_seqno: u32,
    /// The ring that `seq` belongs to.
    pub ring: RingId,
    /// The delivery guarantee that its sender requested.
    pub guarantee: u32,
}

/// A retransmit request for a multicast (`struct rtr_item`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retransmit {
    /// The multicast's ring.
    pub ring: RingId,
    /// The multicast's sequence number.
    pub seq: u32,
}

/// The ordering token (`struct orf_token`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Token {
    /// The sequence number of the last multicast.
    pub seq: u32,
    /// A number that rises with each hop, to recognize copies.
    pub token_seq: u32,
    /// Sequence number up to which all members have all multicasts.
    pub aru: u32,
    /// The member that lowered `aru` because it lacks messages, or 0.
    pub aru_addr: NodeId,
    /// The token's ring.
    pub ring: RingId,
    /// The backlog of all members, in frames.
    pub backlog: u32,
    /// Frames sent in the last rotation (flow control count).
    pub fcc: u32,
    /// Whether a member still has old messages to retransmit during recovery.
    pub retrans_flg: bool,
    /// Requests for missing multicasts, at most [`RETRANSMIT_ENTRIES_MAX`].
    pub retransmit: Vec<Retransmit>,
}

/// A join message or a leave message (`struct memb_join`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Join {
    /// The sender, or 0 in a leave message.
    pub nodeid: NodeId,
    /// The sender, also in a leave message.
    pub from: NodeId,
    /// All nodes that the sender knows.
    pub procs: Vec<NodeId>,
    /// Those of them that it marked as failed.
    pub failed: Vec<NodeId>,
    /// The sequence number of its newest ring.
    pub ring_seq: u64,
    /// A number that changes when the sender's daemon restarts; `None` if it knows no beacons.
    pub run: Option<u32>,
}

/// A future member's progress in its old ring (`memb_commit_token_memb_entry`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CommitEntry {
    /// The old ring.
    pub ring: RingId,
    /// Sequence number up to which it has all messages.
    pub aru: u32,
    /// Sequence number up to which it has delivered messages.
    pub high_delivered: u32,
    /// Whether it has received all messages that it knows of.
    pub received: bool,
}

/// The token that forms a ring (`struct memb_commit_token`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommitToken {
    /// The number of hops.
    pub token_seq: u32,
    /// The new ring.
    pub ring: RingId,
    /// Unused.
    pub retrans_flg: u32,
    /// The number of completed entries.
    pub memb_index: usize,
    /// The members, in ring order.
    pub members: Vec<NodeId>,
    /// One entry for each member.
    pub entries: Vec<CommitEntry>,
}

/// The contents of a frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Packet {
    /// The ordering token.
    Token(Token),
    /// A multicast; its contents follow [`MCAST_HEADER`].
    Mcast(Mcast),
    /// An announcement of a ring.
    MergeDetect {
        /// The ring's representative.
        from: NodeId,
        /// Its ring.
        ring: RingId,
    },
    /// A join or leave message.
    Join(Join),
    /// The commit token.
    Commit(CommitToken),
    /// A test of the paths between nodes.
    Beacon(Beacon),
    /// A request to release the held token.
    HoldCancel {
        /// The ring of that token.
        ring: RingId,
    },
}

/// A parsed frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Whether the sender has the other byte order.
    pub swapped: bool,
    /// Its contents.
    pub packet: Packet,
}

/// An error in a received frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadFrame {
    /// Shorter than the common header.
    #[error("message is too short")]
    NoHeader,
    /// Not a totem frame.
    #[error("message has bad magic number")]
    Magic,
    /// Unsupported version of totem.
    #[error("message has unsupported version {0}")]
    Version(u8),
    /// Unknown type of frame.
    #[error("message has wrong type {0}")]
    Type(u8),
    /// Too short for its type.
    #[error("{0} message is too short")]
    Short(&'static str),
    /// Count or index out of range.
    #[error("{0} message has an impossible count")]
    Count(&'static str),
}

/// Parses a frame in either byte order.
pub fn parse(bytes: &[u8]) -> Result<Frame, BadFrame> {
    match bytes.get(..2) {
        Some(magic) if magic == MAGIC.to_le_bytes() => parse_in::<LittleEndian>(bytes, cfg!(target_endian = "big")),
        Some(magic) if magic == MAGIC.to_be_bytes() => parse_in::<BigEndian>(bytes, cfg!(target_endian = "little")),
        Some(_) => Err(BadFrame::Magic),
        None => Err(BadFrame::NoHeader),
    }
}

/// Parses a frame whose sender has the byte order `O`. `swapped` is whether that differs from this machine's.
fn parse_in<O: ByteOrder + 'static>(bytes: &[u8], swapped: bool) -> Result<Frame, BadFrame> {
    let (header, _) = RawHeader::<O>::read_from_prefix(bytes).map_err(|_| BadFrame::NoHeader)?;
    if header.version != VERSION {
        return Err(BadFrame::Version(header.version));
    }
    let packet = match header.kind {
        0 => Packet::Token(parse_token::<O>(bytes)?),
        1 => Packet::Mcast(parse_mcast::<O>(bytes)?),
        2 => parse_merge_detect::<O>(bytes)?,
        3 => Packet::Join(parse_join::<O>(bytes)?),
        4 => Packet::Commit(parse_commit_token::<O>(bytes)?),
        5 => parse_hold_cancel::<O>(bytes)?,
        other => return Err(BadFrame::Type(other)),
    };
    Ok(Frame { swapped, packet })
}

/// Returns the structure at the start of `bytes` and its length. `kind` names the frame's type in the error.
fn read_struct<T: FromBytes + KnownLayout + Immutable>(
    bytes: &[u8],
    kind: &'static str,
) -> Result<(T, usize), BadFrame> {
    let (raw, _) = T::read_from_prefix(bytes).map_err(|_| BadFrame::Short(kind))?;
    Ok((raw, size_of::<T>()))
}

/// Reads and converts `count` structures from the start of `bytes`.
fn read_list<T: FromBytes + KnownLayout + Immutable, U>(
    bytes: &[u8],
    count: usize,
    kind: &'static str,
    convert: impl Fn(&T) -> U,
) -> Result<Vec<U>, BadFrame> {
    let bytes = bytes.get(..count * size_of::<T>()).ok_or(BadFrame::Short(kind))?;
    Ok(bytes
        .chunks_exact(size_of::<T>())
        .filter_map(|chunk| T::read_from_bytes(chunk).ok())
        .map(|t| convert(&t))
        .collect())
}

/// Returns `count`, or an error for the frame type `kind` if it is above `most`.
fn check_count(count: u32, most: usize, kind: &'static str) -> Result<usize, BadFrame> {
    let count = count as usize;
    if count > most { Err(BadFrame::Count(kind)) } else { Ok(count) }
}

fn decode_ring_id<O: ByteOrder>(raw: &RawRing<O>) -> RingId {
    RingId { representative: NodeId(raw.representative.get()), seq: raw.seq.get() }
}

fn decode_node_id<O: ByteOrder>(raw: &U32<O>) -> NodeId {
    NodeId(raw.get())
}

/// Parses the header of a multicast. Does not check the contents after it.
fn parse_mcast<O: ByteOrder>(bytes: &[u8]) -> Result<Mcast, BadFrame> {
    let (raw, _) = read_struct::<RawMcast<O>>(bytes, "mcast")?;
    Ok(Mcast {
        nodeid: decode_node_id(&raw.header.nodeid),
        from: decode_node_id(&raw.from),
        encapsulated: raw.header.encapsulated == ENCAPSULATED,
        seq: raw.seq.get(),
        this_seqno: raw.this_seqno.get(),
        ring: decode_ring_id(&raw.ring),
        guarantee: raw.guarantee.get(),
    })
}

/// Parses a regular token. Refuses more than [`RETRANSMIT_ENTRIES_MAX`] retransmit requests.
fn parse_token<O: ByteOrder>(bytes: &[u8]) -> Result<Token, BadFrame> {
    const KIND: &str = "orf_token";
    let (raw, end) = read_struct::<RawToken<O>>(bytes, KIND)?;
    let count = check_count(raw.entries.get(), RETRANSMIT_ENTRIES_MAX, KIND)?;
    Ok(Token {
        seq: raw.seq.get(),
        token_seq: raw.token_seq.get(),
        aru: raw.aru.get(),
        aru_addr: decode_node_id(&raw.aru_addr),
        ring: decode_ring_id(&raw.ring),
        backlog: raw.backlog.get(),
        fcc: raw.fcc.get(),
        retrans_flg: raw.retrans_flg.get() != 0,
        retransmit: read_list(&bytes[end..], count, KIND, |item: &RawRetransmit<O>| Retransmit {
            ring: decode_ring_id(&item.ring),
            seq: item.seq.get(),
        })?,
    })
}

/// Parses a merge detect message. Fails only if it is too short.
fn parse_merge_detect<O: ByteOrder>(bytes: &[u8]) -> Result<Packet, BadFrame> {
    let (raw, _) = read_struct::<RawMergeDetect<O>>(bytes, "memb_merge_detect")?;
    Ok(Packet::MergeDetect { from: decode_node_id(&raw.from), ring: decode_ring_id(&raw.ring) })
}

/// Parses a token hold cancel message. Fails only if it is too short.
fn parse_hold_cancel<O: ByteOrder>(bytes: &[u8]) -> Result<Packet, BadFrame> {
    let (raw, end) = read_struct::<RawHoldCancel<O>>(bytes, "token_hold_cancel")?;
    Ok(Beacon::parse(&bytes[end..]).map_or(Packet::HoldCancel { ring: decode_ring_id(&raw.ring) }, Packet::Beacon))
}

/// Parses a join or leave message. Refuses lists of more than [`PROCESSOR_COUNT_MAX`] nodes.
fn parse_join<O: ByteOrder>(bytes: &[u8]) -> Result<Join, BadFrame> {
    const KIND: &str = "memb_join";
    let (raw, end) = read_struct::<RawJoin<O>>(bytes, KIND)?;
    let procs = check_count(raw.proc_entries.get(), PROCESSOR_COUNT_MAX, KIND)?;
    let failed = check_count(raw.failed_entries.get(), PROCESSOR_COUNT_MAX, KIND)?;
    let mut nodes = read_list(&bytes[end..], procs + failed, KIND, |id: &U32<O>| decode_node_id(id))?;
    let run = parse_run(&bytes[end + nodes.len() * size_of::<u32>()..]);
    let failed = nodes.split_off(procs);
    Ok(Join {
        nodeid: decode_node_id(&raw.header.nodeid),
        from: decode_node_id(&raw.from),
        procs: nodes,
        failed,
        ring_seq: raw.ring_seq.get(),
        run,
    })
}

/// Parses a commit token. Refuses more than [`PROCESSOR_COUNT_MAX`] members, and a `memb_index` above their number.
fn parse_commit_token<O: ByteOrder>(bytes: &[u8]) -> Result<CommitToken, BadFrame> {
    const KIND: &str = "memb_commit_token";
    let (raw, end) = read_struct::<RawCommit<O>>(bytes, KIND)?;
    let count = check_count(raw.entries.get(), PROCESSOR_COUNT_MAX, KIND)?;
    let memb_index = check_count(raw.memb_index.get(), count, KIND)?;
    let members = read_list(&bytes[end..], count, KIND, |id: &U32<O>| decode_node_id(id))?;
    let entries = &bytes[end + count * size_of::<U32<O>>()..];
    let entries = read_list(entries, count, KIND, |entry: &RawCommitEntry<O>| CommitEntry {
        ring: decode_ring_id(&entry.ring),
        aru: entry.aru.get(),
        high_delivered: entry.high_delivered.get(),
        received: entry.received_flg.get() != 0,
    })?;
    Ok(CommitToken {
        token_seq: raw.token_seq.get(),
        ring: decode_ring_id(&raw.ring),
        retrans_flg: raw.retrans_flg.get(),
        memb_index,
        members,
        entries,
    })
}

/// Returns the header that all frames start with. `nodeid` is the sender, and `target` is 0 for all nodes.
fn raw_header<O: ByteOrder>(kind: Kind, encapsulated: u8, nodeid: NodeId, target: NodeId) -> RawHeader<O> {
    RawHeader {
        magic: MAGIC.into(),
        version: VERSION,
        kind: kind as u8,
        encapsulated,
        nodeid: nodeid.0.into(),
        target: target.0.into(),
    }
}

fn encode_ring_id<O: ByteOrder>(ring: RingId) -> RawRing<O> {
    RawRing { representative: ring.representative.0.into(), seq: ring.seq.into() }
}

/// Returns a multicast's header, in this machine's byte order.
pub fn mcast_header(mcast: &Mcast) -> [u8; MCAST_HEADER] {
    zerocopy::transmute!(RawMcast::<NativeEndian> {
        header: raw_header(
            Kind::Mcast,
            if mcast.encapsulated { ENCAPSULATED } else { NOT_ENCAPSULATED },
            mcast.nodeid,
            NodeId(0),
        ),
        from: mcast.from.0.into(),
        seq: mcast.seq.into(),
        this_seqno: mcast.this_seqno.into(),
        ring: encode_ring_id(mcast.ring),
        node_id: 0.into(),
        guarantee: mcast.guarantee.into(),
    })
}

/// Appends an ordering token from `me` to `target`.
pub fn put_token(out: &mut Vec<u8>, me: NodeId, target: NodeId, token: &Token) {
    let raw = RawToken::<NativeEndian> {
        header: raw_header(Kind::OrfToken, 0, me, target),
        seq: token.seq.into(),
        token_seq: token.token_seq.into(),
        aru: token.aru.into(),
        aru_addr: token.aru_addr.0.into(),
        ring: encode_ring_id(token.ring),
        backlog: token.backlog.into(),
        fcc: token.fcc.into(),
        retrans_flg: u32::from(token.retrans_flg).into(),
        entries: (token.retransmit.len() as u32).into(),
    };
    out.extend_from_slice(raw.as_bytes());
    for item in &token.retransmit {
        let raw = RawRetransmit::<NativeEndian> { ring: encode_ring_id(item.ring), seq: item.seq.into() };
        out.extend_from_slice(raw.as_bytes());
    }
}

/// Appends a join or leave message.
pub fn put_join(out: &mut Vec<u8>, join: &Join) {
    let raw = RawJoin::<NativeEndian> {
        header: raw_header(Kind::Join, 0, join.nodeid, NodeId(0)),
        from: join.from.0.into(),
        proc_entries: (join.procs.len() as u32).into(),
        failed_entries: (join.failed.len() as u32).into(),
        ring_seq: join.ring_seq.into(),
    };
    out.extend_from_slice(raw.as_bytes());
    for node in join.procs.iter().chain(&join.failed) {
        out.extend_from_slice(&node.0.to_ne_bytes());
    }
    if let Some(run) = join.run {
        put_run(out, run);
    }
}

/// Appends a commit token from `me` to `target`.
pub fn put_commit(out: &mut Vec<u8>, me: NodeId, target: NodeId, token: &CommitToken) {
    let raw = RawCommit::<NativeEndian> {
        header: raw_header(Kind::CommitToken, 0, me, target),
        token_seq: token.token_seq.into(),
        ring: encode_ring_id(token.ring),
        retrans_flg: token.retrans_flg.into(),
        memb_index: (token.memb_index as u32).into(),
        entries: (token.members.len() as u32).into(),
    };
    out.extend_from_slice(raw.as_bytes());
    for node in &token.members {
        out.extend_from_slice(&node.0.to_ne_bytes());
    }
    for entry in &token.entries {
        let raw = RawCommitEntry::<NativeEndian> {
            ring: encode_ring_id(entry.ring),
            aru: entry.aru.into(),
            high_delivered: entry.high_delivered.into(),
            received_flg: u32::from(entry.received).into(),
        };
        out.extend_from_slice(raw.as_bytes());
    }
}

/// Appends a merge detect message.
pub fn put_merge_detect(out: &mut Vec<u8>, me: NodeId, ring: RingId) {
    let header = raw_header(Kind::MergeDetect, 0, me, NodeId(0));
    let raw = RawMergeDetect::<NativeEndian> { header, from: me.0.into(), ring: encode_ring_id(ring) };
    out.extend_from_slice(raw.as_bytes());
}

/// Appends a token hold cancel message.
pub fn put_hold_cancel(out: &mut Vec<u8>, me: NodeId, ring: RingId) {
    let header = raw_header(Kind::HoldCancel, 0, me, NodeId(0));
    let raw = RawHoldCancel::<NativeEndian> { header, ring: encode_ring_id(ring) };
    out.extend_from_slice(raw.as_bytes());
}

/// Appends a beacon.
pub fn put_beacon(out: &mut Vec<u8>, beacon: &Beacon) {
    put_hold_cancel(out, beacon.from, RingId::default());
    beacon.put(out);
}
