//! The types of `saf/ais_base.h` and `saf/ais_membership.h`. Their `SaUint32T` is an `unsigned long`. Callers own all structures.

use core_heartbeat_messages::client::ccm::NamedMember;
use std::ffi::{c_int, c_longlong, c_uint, c_ulong, c_ulonglong};

/// `SA_OK`.
pub(crate) const OK: c_uint = 1;
/// `SA_MAX_NAME_LENGTH`.
const NAME_SIZE: usize = 32;
/// `SA_CLM_MAX_ADDRESS_LENGTH`.
const ADDRESS_SIZE: usize = 64;

/// The errors of `SaErrorT` that this library returns.
#[derive(Clone, Copy)]
pub(crate) enum Error {
    Library = 2,
    Init = 4,
    Timeout = 5,
    InvalidParam = 7,
    BadHandle = 9,
    NoSpace = 15,
}

/// `SaVersionT`, which this library ignores.
#[repr(C)]
pub struct CVersion([u8; 0]);

/// `SaNameT`.
#[repr(C)]
struct CName {
    length: u16,
    value: [u8; NAME_SIZE],
}

impl CName {
    /// Returns as much of a name as fits before a NUL.
    fn new(text: &str) -> CName {
        let length = text.len().min(NAME_SIZE - 1);
        let mut value = [0; NAME_SIZE];
        value[..length].copy_from_slice(&text.as_bytes()[..length]);
        CName { length: length as u16, value }
    }
}

/// `SaClmClusterNodeT`. CCM knows no addresses, no name of the cluster, and no times.
#[repr(C)]
pub struct CNode {
    id: c_ulong,
    address_length: u8,
    address: [u8; ADDRESS_SIZE],
    name: CName,
    cluster: CName,
    is_member: c_uint,
    boot_time: c_longlong,
}

impl CNode {
    pub(crate) fn new(node: &NamedMember, change: Change) -> CNode {
        CNode {
            id: node.id.into(),
            address_length: 0,
            address: [0; ADDRESS_SIZE],
            name: CName::new(&node.name),
            cluster: CName::new(""),
            is_member: (change != Change::Left).into(),
            boot_time: 0,
        }
    }
}

/// `SaClmClusterChangesT`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    None = 1,
    Joined = 2,
    Left = 3,
}

/// `SaClmClusterNotificationT`.
#[repr(C)]
pub struct CNotification {
    node: CNode,
    change: c_uint,
}

impl CNotification {
    pub(crate) fn new(node: &NamedMember, change: Change) -> CNotification {
        CNotification { node: CNode::new(node, change), change: change as c_uint }
    }
}

/// `SaClmClusterTrackCallbackT`.
pub(crate) type TrackCallback = unsafe extern "C-unwind" fn(
    buffer: *mut CNotification,
    items: c_ulong,
    members: c_ulong,
    view: c_ulonglong,
    error: c_uint,
);

/// `SaClmCallbacksT`.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct CCallbacks {
    pub(crate) node_get: Option<unsafe extern "C-unwind" fn(invocation: c_int, node: *mut CNode, error: c_uint)>,
    pub(crate) track: Option<TrackCallback>,
}
