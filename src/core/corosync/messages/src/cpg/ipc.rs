//! The messages between a client and the daemon (`ipc_cpg.h`).

use super::{Address, GroupName};
use core_types::RingId;
use core_types::mar::{RequestHeader, ResponseHeader};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The result in a successful reply and in every event (`CS_OK`).
pub const OK: i32 = 1;

/// Maximum length of the path of a zero-copy buffer's file, including the NUL (`CPG_ZC_PATH_LEN`).
pub const ZC_PATH_MAX: usize = 128;

/// Maximum number of addresses in each list for a client (`CPG_MEMBERS_MAX`). The reference's client library and its callers
/// have room for this many, and do not check the length.
pub const MEMBERS_MAX: usize = 128;

/// Number of entries in a [`MembershipResponse`].
pub const MEMBERSHIP_MAX: usize = core_types::PROCESSOR_COUNT_MAX;

/// The numbers of the clients' requests (`req_cpg_types`).
#[allow(missing_docs, reason = "each names its structure")]
pub mod request {
    pub const JOIN: i32 = 0;
    pub const LEAVE: i32 = 1;
    pub const MCAST: i32 = 2;
    pub const MEMBERSHIP: i32 = 3;
    pub const LOCAL_GET: i32 = 4;
    pub const ITERATION_INITIALIZE: i32 = 5;
    pub const ITERATION_NEXT: i32 = 6;
    pub const ITERATION_FINALIZE: i32 = 7;
    pub const FINALIZE: i32 = 8;
    pub const ZC_ALLOC: i32 = 9;
    pub const ZC_FREE: i32 = 10;
    pub const ZC_EXECUTE: i32 = 11;
    pub const PARTIAL_MCAST: i32 = 12;
}

/// The numbers of replies and events (`res_cpg_types`).
#[allow(missing_docs, reason = "each names its structure")]
pub mod response {
    pub const JOIN: i32 = 0;
    pub const LEAVE: i32 = 1;
    pub const MCAST: i32 = 2;
    pub const MEMBERSHIP: i32 = 3;
    pub const CONFCHG: i32 = 4;
    pub const DELIVER: i32 = 5;
    pub const LOCAL_GET: i32 = 7;
    pub const ITERATION_INITIALIZE: i32 = 9;
    pub const ITERATION_NEXT: i32 = 10;
    pub const ITERATION_FINALIZE: i32 = 11;
    pub const FINALIZE: i32 = 12;
    pub const TOTEM_CONFCHG: i32 = 13;
    pub const PARTIAL_DELIVER: i32 = 17;
    pub const PARTIAL_SEND: i32 = 18;
}

/// The items of an iteration (`cpg_iteration_type_t`).
pub mod iteration {
    /// Each group once.
    pub const NAME_ONLY: u32 = 1;
    /// The members of one group.
    pub const ONE_GROUP: u32 = 2;
    /// The members of all groups.
    pub const ALL: u32 = 3;
}

/// Flag of a [`JoinRequest`] that requests the ring's configuration after the first change of a group
/// (`CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF`).
pub const FLAG_INITIAL_TOTEM_CONF: u32 = 1;

/// `req_lib_cpg_join`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct JoinRequest {
    /// The header, with [`request::JOIN`].
    pub header: RequestHeader,
    /// The group.
    pub group: GroupName,
    /// The process id that the client sent.
    pub pid: u32,
    pad0: u32,
    /// [`FLAG_INITIAL_TOTEM_CONF`] or 0.
    pub flags: u32,
    pad1: u32,
}

impl JoinRequest {
    /// Returns a request.
    pub fn new(group: GroupName, pid: u32, flags: u32) -> Self {
        let header = RequestHeader::new(request::JOIN, size_of::<Self>());
        JoinRequest { header, group, pid, pad0: 0, flags, pad1: 0 }
    }
}

/// `req_lib_cpg_leave`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct LeaveRequest {
    /// The header, with [`request::LEAVE`].
    pub header: RequestHeader,
    /// The group.
    pub group: GroupName,
    /// The process id that the client sent.
    pub pid: u32,
    pad: u32,
}

impl LeaveRequest {
    /// Returns a request.
    pub fn new(group: GroupName, pid: u32) -> Self {
        LeaveRequest { header: RequestHeader::new(request::LEAVE, size_of::<Self>()), group, pid, pad: 0 }
    }
}

/// `req_lib_cpg_mcast`; `msglen` bytes follow. It has no reply, and starts with a response header.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct McastRequest {
    /// The header, with [`request::MCAST`].
    pub header: ResponseHeader,
    /// `cpg_guarantee_t`, ignored.
    pub guarantee: u32,
    pad0: u32,
    /// Bytes that follow.
    pub msglen: u32,
    pad1: u32,
}

impl McastRequest {
    /// Returns a request that `msglen` bytes follow.
    pub fn new(guarantee: u32, msglen: usize) -> Self {
        let header = ResponseHeader::new(request::MCAST, size_of::<Self>() + msglen, 0);
        McastRequest { header, guarantee, pad0: 0, msglen: msglen as u32, pad1: 0 }
    }
}

/// `req_lib_cpg_partial_mcast`; `fraglen` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct PartialMcastRequest {
    /// The header, with [`request::PARTIAL_MCAST`].
    pub header: ResponseHeader,
    /// `cpg_guarantee_t`, ignored.
    pub guarantee: u32,
    pad0: u32,
    /// Bytes of the whole message.
    pub msglen: u32,
    pad1: u32,
    /// Bytes that follow.
    pub fraglen: u32,
    pad2: u32,
    /// The fragment's type ([`super::partial`]).
    pub part: u32,
    pad3: u32,
}

impl PartialMcastRequest {
    /// Returns a request that `fraglen` of the message's `msglen` bytes follow.
    pub fn new(guarantee: u32, msglen: u32, fraglen: usize, part: u32) -> Self {
        let header = ResponseHeader::new(request::PARTIAL_MCAST, size_of::<Self>() + fraglen, 0);
        let fraglen = fraglen as u32;
        PartialMcastRequest { header, guarantee, pad0: 0, msglen, pad1: 0, fraglen, pad2: 0, part, pad3: 0 }
    }
}

/// `req_lib_cpg_membership_get`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct MembershipRequest {
    /// The header, with [`request::MEMBERSHIP`].
    pub header: RequestHeader,
    /// The group.
    pub group: GroupName,
}

/// `res_lib_cpg_membership_get`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct MembershipResponse {
    /// The header, with [`response::MEMBERSHIP`].
    pub header: ResponseHeader,
    /// The number of used entries in `members`.
    pub count: u32,
    pad: u32,
    /// The members, by node and pid.
    pub members: [Address; MEMBERSHIP_MAX],
}

impl MembershipResponse {
    /// Returns a reply with the first [`MEMBERSHIP_MAX`] members.
    pub fn new(members: impl Iterator<Item = Address>) -> Self {
        let header = ResponseHeader::new(response::MEMBERSHIP, size_of::<Self>(), OK);
        let mut reply = MembershipResponse { header, count: 0, pad: 0, members: [Address::default(); MEMBERSHIP_MAX] };
        for (slot, member) in reply.members.iter_mut().zip(members) {
            *slot = member;
            reply.count += 1;
        }
        reply
    }
}

/// `res_lib_cpg_local_get`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct LocalGetResponse {
    /// The header, with [`response::LOCAL_GET`].
    pub header: ResponseHeader,
    /// The local node.
    pub nodeid: u32,
    pad: u32,
}

impl LocalGetResponse {
    /// Returns a reply.
    pub fn new(nodeid: u32) -> Self {
        LocalGetResponse { header: ResponseHeader::new(response::LOCAL_GET, size_of::<Self>(), OK), nodeid, pad: 0 }
    }
}

/// `req_lib_cpg_iterationinitialize`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct IterationInitializeRequest {
    /// The header, with [`request::ITERATION_INITIALIZE`].
    pub header: RequestHeader,
    /// The group, for [`iteration::ONE_GROUP`].
    pub group: GroupName,
    /// An [`iteration`] type.
    pub kind: u32,
    pad: u32,
}

impl IterationInitializeRequest {
    /// Returns a request.
    pub fn new(kind: u32, group: GroupName) -> Self {
        let header = RequestHeader::new(request::ITERATION_INITIALIZE, size_of::<Self>());
        IterationInitializeRequest { header, group, kind, pad: 0 }
    }
}

/// `res_lib_cpg_iterationinitialize`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct IterationInitializeResponse {
    /// The header, with [`response::ITERATION_INITIALIZE`].
    pub header: ResponseHeader,
    /// The daemon's handle.
    pub handle: u64,
}

/// `req_lib_cpg_iterationnext` and `req_lib_cpg_iterationfinalize`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct IterationRequest {
    /// The header, with [`request::ITERATION_NEXT`] or [`request::ITERATION_FINALIZE`].
    pub header: RequestHeader,
    /// The daemon's handle.
    pub handle: u64,
}

/// `res_lib_cpg_iterationnext`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct IterationNextResponse {
    /// The header, with [`response::ITERATION_NEXT`].
    pub header: ResponseHeader,
    /// The group.
    pub group: GroupName,
    /// The member's node; 0 for [`iteration::NAME_ONLY`].
    pub nodeid: u32,
    /// The member's process id; 0 for [`iteration::NAME_ONLY`].
    pub pid: u32,
}

/// `mar_req_coroipcc_zc_alloc_t`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ZcAllocRequest {
    /// The header, with [`request::ZC_ALLOC`].
    pub header: RequestHeader,
    /// Size of the file, in bytes.
    pub map_size: u64,
    /// Its path, NUL-terminated.
    pub path: [u8; ZC_PATH_MAX],
}

/// `mar_req_coroipcc_zc_free_t`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ZcFreeRequest {
    /// The header, with [`request::ZC_FREE`].
    pub header: RequestHeader,
    /// Size of the file, ignored.
    pub map_size: u64,
    /// The value of [`ZcHeader::server_address`].
    pub server_address: u64,
}

/// `mar_req_coroipcc_zc_execute_t`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ZcExecuteRequest {
    /// The header, with [`request::ZC_EXECUTE`].
    pub header: RequestHeader,
    /// The value of [`ZcHeader::server_address`].
    pub server_address: u64,
}

/// `coroipcs_zc_header`: the start of a zero-copy buffer's file. A [`McastRequest`] and the message follow.
#[derive(Clone, Copy, Debug, Default, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ZcHeader {
    /// Size of the file in bytes, written by the client.
    pub map_size: i32,
    pad: u32,
    /// The buffer's number, written by the daemon and never 0.
    pub server_address: u64,
}

/// `res_lib_cpg_deliver_callback`; `msglen` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct DeliverEvent {
    /// The header, with [`response::DELIVER`].
    pub header: ResponseHeader,
    /// The group.
    pub group: GroupName,
    /// Bytes that follow.
    pub msglen: u32,
    pad0: u32,
    /// The sender's node.
    pub nodeid: u32,
    pad1: u32,
    /// The sender's process id.
    pub pid: u32,
    pad2: u32,
}

/// `res_lib_cpg_partial_deliver_callback`; `fraglen` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct PartialDeliverEvent {
    /// The header, with [`response::PARTIAL_DELIVER`].
    pub header: ResponseHeader,
    /// The group.
    pub group: GroupName,
    /// Bytes of the whole message.
    pub msglen: u32,
    pad0: u32,
    /// Bytes that follow.
    pub fraglen: u32,
    pad1: u32,
    /// The sender's node.
    pub nodeid: u32,
    pad2: u32,
    /// The sender's process id.
    pub pid: u32,
    pad3: u32,
    /// The fragment's type ([`super::partial`]).
    pub part: u32,
    pad4: u32,
}

/// `res_lib_cpg_confchg_callback`; an [`Address`] follows for each member, each process that left and each that joined.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ConfchgEvent {
    /// The header, with [`response::CONFCHG`].
    pub header: ResponseHeader,
    /// The group.
    pub group: GroupName,
    /// The number of members that follow.
    pub members: u32,
    pad0: u32,
    /// The number of processes that joined.
    pub joined: u32,
    pad1: u32,
    /// The number of processes that left.
    pub left: u32,
    pad2: u32,
}

impl ConfchgEvent {
    /// Returns an event that this many addresses follow.
    pub fn new(group: GroupName, members: usize, joined: usize, left: usize) -> Self {
        let size = size_of::<Self>() + (members + joined + left) * size_of::<Address>();
        let header = ResponseHeader::new(response::CONFCHG, size, OK);
        let [members, joined, left] = [members, joined, left].map(|count| count as u32);
        ConfchgEvent { header, group, members, pad0: 0, joined, pad1: 0, left, pad2: 0 }
    }
}

/// `res_lib_cpg_totem_confchg_callback` without its list. The members' ids follow without padding, each with four bytes, and
/// then [`TOTEM_CONFCHG_TAIL`] unused bytes.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, packed(4))]
pub struct TotemConfchgEvent {
    /// The header, with [`response::TOTEM_CONFCHG`].
    pub header: [u32; 6],
    /// The ring's representative.
    pub representative: u32,
    pad: u32,
    /// The ring's sequence number.
    pub seq: u64,
    /// The number of members that follow.
    pub count: u32,
}

impl TotemConfchgEvent {
    /// Returns an event that the ids of `members` nodes follow.
    pub fn new(ring: RingId, members: usize) -> Self {
        let size = size_of::<Self>() + members * size_of::<u32>() + TOTEM_CONFCHG_TAIL;
        let header = zerocopy::transmute!(ResponseHeader::new(response::TOTEM_CONFCHG, size, OK));
        let (representative, count) = (ring.representative.0, members as u32);
        TotemConfchgEvent { header, representative, pad: 0, seq: ring.seq, count }
    }
}

/// Number of unused bytes after the list of a [`TotemConfchgEvent`]. The reference counts its structure's padding twice.
pub const TOTEM_CONFCHG_TAIL: usize = 4;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn structures_have_the_c_layout() {
        assert_eq!(size_of::<JoinRequest>(), 168);
        assert_eq!(size_of::<LeaveRequest>(), 160);
        assert_eq!(size_of::<McastRequest>(), 40);
        assert_eq!(size_of::<PartialMcastRequest>(), 56);
        assert_eq!(size_of::<MembershipRequest>(), 152);
        assert_eq!(size_of::<MembershipResponse>(), 9248);
        assert_eq!(size_of::<LocalGetResponse>(), 32);
        assert_eq!(size_of::<IterationInitializeRequest>(), 160);
        assert_eq!(size_of::<IterationInitializeResponse>(), 32);
        assert_eq!(size_of::<IterationRequest>(), 24);
        assert_eq!(size_of::<IterationNextResponse>(), 168);
        assert_eq!(size_of::<ZcAllocRequest>(), 152);
        assert_eq!(size_of::<ZcFreeRequest>(), 32);
        assert_eq!(size_of::<ZcExecuteRequest>(), 24);
        assert_eq!(size_of::<ZcHeader>(), 16);
        assert_eq!(size_of::<DeliverEvent>(), 184);
        assert_eq!(size_of::<PartialDeliverEvent>(), 200);
        assert_eq!(size_of::<ConfchgEvent>(), 184);
        assert_eq!(size_of::<TotemConfchgEvent>(), 44);
    }
}
