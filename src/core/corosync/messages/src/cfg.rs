//! CFG's messages with their memory layout on x86-64: requests, replies and events (`ipc_cfg.h`).

pub use core_types::mar::{NumberReply, NumberRequest};
use core_types::mar::{RequestHeader, ResponseHeader};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The name of the IPC socket.
pub const SERVICE: &str = "cfg";

/// The numbers of the clients' requests (`req_lib_cfg_types`).
pub mod request {
    /// Header only.
    pub const RING_STATUS: i32 = 0;
    /// Header only, always refused.
    pub const RING_REENABLE: i32 = 1;
    /// [`super::KillRequest`].
    pub const KILL_NODE: i32 = 2;
    /// [`super::NumberRequest`] with the mode ([`super::shutdown`]).
    pub const TRY_SHUTDOWN: i32 = 3;
    /// [`super::NumberRequest`] with 0 for a refusal.
    pub const REPLY_TO_SHUTDOWN: i32 = 4;
    /// [`super::NumberRequest`] with the node id, or 0 for the local node.
    pub const NODE_ADDRESSES: i32 = 5;
    /// Header only.
    pub const LOCAL_GET: i32 = 6;
    /// Header only.
    pub const RELOAD: i32 = 7;
    /// Header only.
    pub const REOPEN_LOGS: i32 = 8;
    /// [`super::NodeStatusRequest`].
    pub const NODE_STATUS: i32 = 9;
    /// [`super::TrackRequest`].
    pub const TRACK_START: i32 = 10;
    /// Header only.
    pub const TRACK_STOP: i32 = 11;
}

/// The numbers of replies and events (`res_lib_cfg_types`).
pub mod response {
    /// [`super::RingStatusReply`].
    pub const RING_STATUS: i32 = 0;
    /// Header only.
    pub const RING_REENABLE: i32 = 1;
    /// Header only.
    pub const TRACK_START: i32 = 2;
    /// Header only.
    pub const TRACK_STOP: i32 = 3;
    /// Header only.
    pub const KILL_NODE: i32 = 8;
    /// Header only, sent after the decision on the shutdown.
    pub const TRY_SHUTDOWN: i32 = 9;
    /// The event for a shutdown request: [`super::NumberReply`] with the mode.
    pub const TEST_SHUTDOWN: i32 = 10;
    /// [`super::AddressesReply`], followed by the addresses.
    pub const NODE_ADDRESSES: i32 = 11;
    /// [`super::NumberReply`] with the local node's id.
    pub const LOCAL_GET: i32 = 12;
    /// Header only.
    pub const REPLY_TO_SHUTDOWN: i32 = 13;
    /// Header only.
    pub const RELOAD: i32 = 14;
    /// Header only.
    pub const REOPEN_LOGS: i32 = 15;
    /// [`super::NodeStatusReply`], or [`super::NumberReply`] with an error.
    pub const NODE_STATUS: i32 = 16;
}

/// The mode of a shutdown (`corosync_cfg_shutdown_flags_t`).
pub mod shutdown {
    /// Every tracker must agree.
    pub const REQUEST: u32 = 0;
    /// Trackers are asked, but their replies do not matter.
    pub const REGARDLESS: u32 = 1;
    /// Trackers are not asked.
    pub const IMMEDIATE: u32 = 2;
}

/// Maximum length of an interface's name, including the NUL (`CFG_INTERFACE_NAME_MAX_LEN`).
pub const INTERFACE_NAME_MAX: usize = 128;
/// Maximum length of an interface's status, including the NUL (`CFG_INTERFACE_STATUS_MAX_LEN`).
pub const INTERFACE_STATUS_MAX: usize = 512;
/// Maximum number of interfaces in a reply (`CFG_MAX_INTERFACES`).
pub const INTERFACES_MAX: usize = 16;
/// Maximum length of an address as text, including the NUL (`CFG_MAX_HOST_LEN`).
pub const HOST_MAX: usize = 256;
/// Maximum number of links in a node's status (`CFG_MAX_LINKS`).
pub const LINKS_MAX: usize = 8;
/// The only version of a node's status (`CFG_NODE_STATUS_V1`).
pub const NODE_STATUS_V1: u32 = 1;
/// Length of each address in a reply, in bytes (`TOTEMIP_ADDRLEN`).
pub const ADDRESS_LEN: usize = 16;

/// Minimum length of a [`NumberRequest`], in bytes. Senders may omit the padding.
pub const NUMBER_REQUEST_MIN: usize = 20;

/// `cs_name_t`: like [`MarName`](core_types::mar::MarName), but without padding before the bytes.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct CsName {
    /// The number of used bytes in `value`.
    pub length: u16,
    /// The name and its NUL.
    pub value: [u8; 256],
}

/// `req_lib_cfg_killnode`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct KillRequest {
    /// The header with size and type.
    pub header: RequestHeader,
    /// The node to kill.
    pub nodeid: u32,
    pad0: u32,
    /// The reason, for that node's log. Its length includes the NUL.
    pub reason: CsName,
    pad1: [u8; 6],
}

impl KillRequest {
    /// Returns a request.
    pub fn new(nodeid: u32, reason: CsName) -> Self {
        let header = RequestHeader::new(request::KILL_NODE, size_of::<Self>());
        KillRequest { header, nodeid, pad0: 0, reason, pad1: [0; 6] }
    }
}

/// `req_lib_cfg_nodestatusget`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NodeStatusRequest {
    /// The header with size and type.
    pub header: RequestHeader,
    /// The node's id.
    pub nodeid: u32,
    pad0: u32,
    /// The requested version of the status: [`NODE_STATUS_V1`].
    pub version: u32,
    pad1: u32,
}

impl NodeStatusRequest {
    /// Returns a request for version 1 of the status.
    pub fn new(nodeid: u32) -> Self {
        let header = RequestHeader::new(request::NODE_STATUS, size_of::<Self>());
        NodeStatusRequest { header, nodeid, pad0: 0, version: NODE_STATUS_V1, pad1: 0 }
    }
}

/// `req_lib_cfg_trackstart`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct TrackRequest {
    /// The header with size and type.
    pub header: RequestHeader,
    /// Unused by the daemon.
    pub flags: u8,
    pad: [u8; 7],
}

impl TrackRequest {
    /// Returns a request.
    pub fn new(flags: u8) -> Self {
        TrackRequest { header: RequestHeader::new(request::TRACK_START, size_of::<Self>()), flags, pad: [0; 7] }
    }
}

/// `res_lib_cfg_ringstatusget`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct RingStatusReply {
    /// The header with size, type and error.
    pub header: ResponseHeader,
    /// The number of interfaces.
    pub count: u32,
    pad: u32,
    /// Each interface's number and address, NUL-terminated.
    pub names: [[u8; INTERFACE_NAME_MAX]; INTERFACES_MAX],
    /// Each interface's status, NUL-terminated.
    pub statuses: [[u8; INTERFACE_STATUS_MAX]; INTERFACES_MAX],
}

/// `corosync_knet_link_status_v1`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct LinkStatusV1 {
    /// Whether the link is enabled.
    pub enabled: u8,
    /// Whether the other node answers on it.
    pub connected: u8,
    /// Whether the remote address is dynamic.
    pub dynconnected: u8,
    pad: u8,
    /// Maximum frame data in a packet, in bytes.
    pub mtu: u32,
    /// The local address as NUL-terminated text.
    pub source: [u8; HOST_MAX],
    /// The remote address as NUL-terminated text.
    pub destination: [u8; HOST_MAX],
}

/// `corosync_cfg_node_status_v1`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct NodeStatusV1 {
    /// [`NODE_STATUS_V1`].
    pub version: u32,
    /// The node.
    pub nodeid: u32,
    /// Whether it is reachable over any link.
    pub reachable: u8,
    /// Whether it is reached through another node.
    pub remote: u8,
    /// Whether it is reached through an external device.
    pub external: u8,
    /// The lowest version of the wire protocol that it supports.
    pub onwire_min: u8,
    /// The highest version of the wire protocol that it supports.
    pub onwire_max: u8,
    /// The current version of the wire protocol.
    pub onwire_version: u8,
    pad: [u8; 2],
    /// Its links, by number.
    pub links: [LinkStatusV1; LINKS_MAX],
}

/// `res_lib_cfg_nodestatusget_v1`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NodeStatusReply {
    /// The header with size, type and error.
    pub header: ResponseHeader,
    /// The status.
    pub status: NodeStatusV1,
}

/// `res_lib_cfg_get_node_addrs`, followed by `count` addresses of [`ADDRESS_LEN`] bytes.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct AddressesReply {
    /// The header with size, type and error.
    pub header: ResponseHeader,
    /// The family of the first address: `AF_INET` or `AF_INET6`.
    pub family: u32,
    /// The number of addresses.
    pub count: u32,
}

/// Copies text with a NUL to a field of fixed length. Returns `None` if it does not fit.
pub fn text_field<const N: usize>(text: &str) -> Option<[u8; N]> {
    let mut field = [0; N];
    (text.len() < N).then(|| field[..text.len()].copy_from_slice(text.as_bytes()))?;
    Some(field)
}

/// Returns the text in a field of fixed length, up to its NUL or the end.
pub fn field_text(field: &[u8]) -> &[u8] {
    field.split(|&byte| byte == 0).next().unwrap_or(field)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::mem::{offset_of, size_of};

    /// Compares the layout with `sizeof` and `offsetof` of the reference's headers.
    #[test]
    fn structures_have_the_reference_layout() {
        assert_eq!(size_of::<NumberRequest>(), 24);
        assert_eq!(size_of::<NumberReply>(), 32);
        assert_eq!(size_of::<KillRequest>(), 288);
        assert_eq!(offset_of!(KillRequest, reason), 24);
        assert_eq!(size_of::<NodeStatusRequest>(), 32);
        assert_eq!(size_of::<TrackRequest>(), 24);
        assert_eq!(offset_of!(TrackRequest, flags), 16);
        assert_eq!(size_of::<RingStatusReply>(), 10272);
        assert_eq!(offset_of!(RingStatusReply, statuses), 2080);
        assert_eq!(size_of::<LinkStatusV1>(), 520);
        assert_eq!(offset_of!(LinkStatusV1, source), 8);
        assert_eq!(size_of::<NodeStatusV1>(), 4176);
        assert_eq!(offset_of!(NodeStatusV1, links), 16);
        assert_eq!(size_of::<NodeStatusReply>(), 4200);
        assert_eq!(size_of::<AddressesReply>(), 32);
    }

    #[test]
    fn fields_need_room_for_their_nul() {
        assert_eq!(text_field::<4>("abc"), Some(*b"abc\0"));
        assert_eq!(text_field::<3>("abc"), None);
        assert_eq!(field_text(b"ab\0c"), b"ab");
        assert_eq!(field_text(b"abc"), b"abc");
    }
}
