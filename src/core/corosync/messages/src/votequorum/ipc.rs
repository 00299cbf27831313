//! Clients' requests, and the replies and events for clients.

use super::NameField;
use core_types::mar::{MarRingId, RequestHeader, ResponseHeader};
pub use core_types::mar::{NumberRequest, track};
use core_types::{CsError, RingId};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// A client's requests (`req_votequorum_types`).
pub mod request {
    /// [`super::NumberRequest`]: the node, 0 for the local one.
    pub const GET_INFO: u32 = 0;
    /// [`super::NumberRequest`]: the votes.
    pub const SET_EXPECTED: u32 = 1;
    /// [`super::SetVotesRequest`].
    pub const SET_VOTES: u32 = 2;
    /// [`super::TrackRequest`].
    pub const TRACK_START: u32 = 3;
    /// The header alone.
    pub const TRACK_STOP: u32 = 4;
    /// [`super::NameRequest`].
    pub const QDEVICE_REGISTER: u32 = 5;
    /// [`super::NameRequest`].
    pub const QDEVICE_UNREGISTER: u32 = 6;
    /// [`super::UpdateRequest`].
    pub const QDEVICE_UPDATE: u32 = 7;
    /// [`super::PollRequest`].
    pub const QDEVICE_POLL: u32 = 8;
    /// [`super::MasterWinsRequest`].
    pub const QDEVICE_MASTER_WINS: u32 = 9;
    /// See [`crate::votequorum::extra_info::encode_request`].
    pub const SET_EXTRA_INFO: u32 = 10;
    /// [`super::NumberRequest`]: the node.
    pub const GET_EXTRA_INFO: u32 = 11;
}

/// Replies and events (`res_votequorum_types`).
pub mod response {
    /// The header alone: the reply to most requests.
    pub const STATUS: i32 = 0;
    /// [`super::InfoReply`].
    pub const GET_INFO: i32 = 1;
    /// The event [`super::QuorumEvent`].
    pub const QUORUM: i32 = 3;
    /// The event [`super::ExpectedVotesEvent`].
    pub const EXPECTED_VOTES: i32 = 4;
    /// The event [`super::NodelistEvent`].
    pub const NODELIST: i32 = 5;
    /// See [`crate::votequorum::extra_info::encode_reply`].
    pub const GET_EXTRA_INFO: i32 = 6;
    /// The event [`crate::votequorum::extra_info::ExtraInfoEvent`].
    pub const EXTRA_INFO: i32 = 7;
}

/// Flags in [`InfoReply::flags`] (`VOTEQUORUM_INFO_*`).
pub mod info {
    /// One of two nodes is enough for quorum.
    pub const TWONODE: u32 = 1;
    /// This partition has quorum.
    pub const QUORATE: u32 = 2;
    /// After a start, quorum needs all nodes once.
    pub const WAIT_FOR_ALL: u32 = 4;
    /// The expected votes follow the remaining nodes.
    pub const LAST_MAN_STANDING: u32 = 8;
    /// Exactly half of the votes may be enough for quorum.
    pub const AUTO_TIE_BREAKER: u32 = 16;
    /// The expected votes decrease when nodes leave in an orderly way.
    pub const ALLOW_DOWNSCALE: u32 = 32;
    /// The node has a quorum device.
    pub const QDEVICE_REGISTERED: u32 = 64;
    /// The node's device polls in time.
    pub const QDEVICE_ALIVE: u32 = 128;
    /// The node's device casts its vote.
    pub const QDEVICE_CAST_VOTE: u32 = 256;
    /// A partition with the vote of the node's device has quorum.
    pub const QDEVICE_MASTER_WINS: u32 = 512;
    /// The node's device has set extra information.
    pub const QDEVICE_HAS_EXTRA_INFO: u32 = 1024;
}

/// Returns the header of a request whose structure is `T`.
fn request_header<T>(id: u32) -> RequestHeader {
    RequestHeader::new(id as i32, size_of::<T>())
}

/// Returns the header of an event with `more` bytes after its structure.
fn event_header<T>(id: i32, more: usize) -> ResponseHeader {
    ResponseHeader::new(id, size_of::<T>() + more, CsError::code(Ok(())))
}

/// `req_lib_votequorum_setvotes`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct SetVotesRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The votes.
    pub votes: u32,
    /// The node's id.
    pub nodeid: u32,
}

/// `req_lib_votequorum_trackstart`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct TrackRequest {
    /// Common header.
    pub header: RequestHeader,
    /// A value that the client chooses and receives in each event.
    pub context: u64,
    /// A set of [`track`].
    pub flags: u32,
    pad: u32,
}

impl TrackRequest {
    /// Returns a request.
    pub fn new(context: u64, flags: u32) -> Self {
        TrackRequest { header: request_header::<Self>(request::TRACK_START), context, flags, pad: 0 }
    }
}

/// `req_lib_votequorum_qdevice_register`, `_unregister`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NameRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The device's name.
    pub name: NameField,
    pad: u8,
}

impl NameRequest {
    /// Returns a request. `id` is [`request::QDEVICE_REGISTER`] or [`request::QDEVICE_UNREGISTER`].
    pub fn new(id: u32, name: NameField) -> Self {
        NameRequest { header: request_header::<Self>(id), name, pad: 0 }
    }
}

/// `req_lib_votequorum_qdevice_update`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct UpdateRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The device's old name.
    pub old: NameField,
    /// The device's new name.
    pub new: NameField,
    pad: [u8; 2],
}

impl UpdateRequest {
    /// Returns a request.
    pub fn new(old: NameField, new: NameField) -> Self {
        UpdateRequest { header: request_header::<Self>(request::QDEVICE_UPDATE), old, new, pad: [0; 2] }
    }
}

/// `req_lib_votequorum_qdevice_poll`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct PollRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The device's name.
    pub name: NameField,
    pad0: u8,
    /// Whether the device casts its vote.
    pub cast_vote: i32,
    pad1: u32,
    /// The ring for which the device polls.
    pub ring: MarRingId,
}

impl PollRequest {
    /// Returns a request.
    pub fn new(name: NameField, cast_vote: i32, ring: RingId) -> Self {
        let header = request_header::<Self>(request::QDEVICE_POLL);
        PollRequest { header, name, pad0: 0, cast_vote, pad1: 0, ring: ring.into() }
    }
}

/// `req_lib_votequorum_qdevice_master_wins`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct MasterWinsRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The device's name.
    pub name: NameField,
    pad0: u8,
    /// Whether the device's vote alone is enough for quorum.
    pub allow: u32,
    pad1: u32,
}

impl MasterWinsRequest {
    /// Returns a request.
    pub fn new(name: NameField, allow: u32) -> Self {
        let header = request_header::<Self>(request::QDEVICE_MASTER_WINS);
        MasterWinsRequest { header, name, pad0: 0, allow, pad1: 0 }
    }
}

/// `res_lib_votequorum_getinfo`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct InfoReply {
    /// Common header.
    pub header: ResponseHeader,
    /// The node's id.
    pub nodeid: u32,
    /// 1 member, 2 dead, 3 leaving.
    pub state: u32,
    /// The node's votes.
    pub votes: u32,
    /// The votes that the node expects.
    pub expected_votes: u32,
    /// The highest number of votes that a member expects.
    pub highest_expected: u32,
    /// The sum of the members' votes and, if this node's device casts them, the device's.
    pub total_votes: u32,
    /// The number of votes needed for quorum.
    pub quorum: u32,
    /// A set of [`info`].
    pub flags: u32,
    /// The quorum device's votes.
    pub qdevice_votes: u32,
    /// The quorum device's name.
    pub qdevice_name: NameField,
    pad: [u8; 5],
}

/// `votequorum_node`, which callbacks get as `votequorum_node_t`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct ListedNode {
    /// The node's id, or 0 for the quorum device.
    pub nodeid: u32,
    /// 1 member, 2 dead, 3 leaving.
    pub state: u32,
}

/// `res_lib_votequorum_quorum_notification`; followed by `count` [`ListedNode`]s.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct QuorumEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// 1 if this partition has quorum.
    pub quorate: u32,
    pad0: u32,
    /// The context that the client chose.
    pub context: u64,
    /// The number of nodes that follow.
    pub count: u32,
    pad1: u32,
}

impl QuorumEvent {
    /// Returns an event that `count` nodes follow.
    pub fn new(quorate: bool, context: u64, count: usize) -> Self {
        let header = event_header::<Self>(response::QUORUM, count * size_of::<ListedNode>());
        QuorumEvent { header, quorate: quorate.into(), pad0: 0, context, count: count as u32, pad1: 0 }
    }
}

/// `res_lib_votequorum_nodelist_notification`; followed by `count` node ids.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NodelistEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// The context that the client chose.
    pub context: u64,
    /// The ring.
    pub ring: MarRingId,
    /// The number of nodes that follow.
    pub count: u32,
    pad: u32,
}

impl NodelistEvent {
    /// Returns an event that `count` node ids follow.
    pub fn new(context: u64, ring: RingId, count: usize) -> Self {
        let header = event_header::<Self>(response::NODELIST, count * size_of::<u32>());
        NodelistEvent { header, context, ring: ring.into(), count: count as u32, pad: 0 }
    }
}

/// `res_lib_votequorum_expectedvotes_notification`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ExpectedVotesEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// The context that the client chose.
    pub context: u64,
    /// The local node's new expected votes.
    pub expected_votes: u32,
    pad: u32,
}

impl ExpectedVotesEvent {
    /// Returns an event.
    pub fn new(context: u64, expected_votes: u32) -> Self {
        ExpectedVotesEvent {
            header: event_header::<Self>(response::EXPECTED_VOTES, 0),
            context,
            expected_votes,
            pad: 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::mem::offset_of;

    /// Compares with `sizeof` and `offsetof` of the reference's header.
    #[test]
    fn layouts_match_the_reference() {
        assert_eq!(size_of::<NumberRequest>(), 24);
        assert_eq!(size_of::<SetVotesRequest>(), 24);
        assert_eq!(size_of::<TrackRequest>(), 32);
        assert_eq!(offset_of!(TrackRequest, flags), 24);
        assert_eq!(size_of::<NameRequest>(), 272);
        assert_eq!(size_of::<UpdateRequest>(), 528);
        assert_eq!(size_of::<PollRequest>(), 296);
        assert_eq!(offset_of!(PollRequest, cast_vote), 272);
        assert_eq!(offset_of!(PollRequest, ring), 280);
        assert_eq!(size_of::<MasterWinsRequest>(), 280);
        assert_eq!(offset_of!(MasterWinsRequest, allow), 272);
        assert_eq!(size_of::<InfoReply>(), 320);
        assert_eq!(offset_of!(InfoReply, qdevice_name), 60);
        assert_eq!(size_of::<QuorumEvent>(), 48);
        assert_eq!(offset_of!(QuorumEvent, context), 32);
        assert_eq!(size_of::<NodelistEvent>(), 56);
        assert_eq!(offset_of!(NodelistEvent, ring), 32);
        assert_eq!(size_of::<ExpectedVotesEvent>(), 40);
        assert_eq!(offset_of!(ExpectedVotesEvent, expected_votes), 32);
    }
}
