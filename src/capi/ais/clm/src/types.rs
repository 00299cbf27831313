//! The types and constants of `saClm.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{
    SaAisErrorT, SaBoolT, SaInvocationT, SaNameT, SaTimeT, SaUint8T, SaUint16T, SaUint32T, SaUint64T,
};
use capi_ffi::Enum;

/// A handle from saClmInitialize().
pub type SaClmHandleT = SaUint64T;

/// A node id of corosync.
pub type SaClmNodeIdT = SaUint32T;

/// Stands for the id of the caller's node.
pub const SA_CLM_LOCAL_NODE_ID: u32 = 0xffff_ffff_u32;

/// Maximum length of an address in bytes.
pub const SA_CLM_MAX_ADDRESS_LENGTH: usize = 64;

/// The IP version of an address.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaClmNodeAddressFamilyT {
    SA_CLM_AF_INET = 1,
    SA_CLM_AF_INET6 = 2,
}

/// A node's address as text of `length` bytes.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaClmNodeAddressT {
    pub family: SaClmNodeAddressFamilyT,
    pub length: SaUint16T,
    pub value: [SaUint8T; SA_CLM_MAX_ADDRESS_LENGTH],
}

/// A node. `initialViewNumber` is the first view in which the local aisd saw it. `bootTimestamp` is SA_TIME_UNKNOWN
/// until the node runs aisd.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaClmClusterNodeT {
    pub nodeId: SaClmNodeIdT,
    pub nodeAddress: SaClmNodeAddressT,
    pub nodeName: SaNameT,
    pub member: SaBoolT,
    pub bootTimestamp: SaTimeT,
    pub initialViewNumber: SaUint64T,
}

/// What happened to a node since the previous view.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaClmClusterChangesT {
    SA_CLM_NODE_NO_CHANGE = 1,
    SA_CLM_NODE_JOINED = 2,
    SA_CLM_NODE_LEFT = 3,
    SA_CLM_NODE_RECONFIGURED = 4,
}

/// A node and its change.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaClmClusterNotificationT {
    pub clusterNode: SaClmClusterNodeT,
    pub clusterChange: Enum<SaClmClusterChangesT>,
}

/// A list of nodes. `viewNumber` grows with each membership change.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaClmClusterNotificationBufferT {
    pub viewNumber: SaUint64T,
    pub numberOfItems: SaUint32T,
    pub notification: *mut SaClmClusterNotificationT,
}

/// Receives the result of saClmClusterNodeGetAsync().
pub type SaClmClusterNodeGetCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, clusterNode: &SaClmClusterNodeT, error: Enum<SaAisErrorT>)>;

/// Receives the reports of saClmClusterTrack().
pub type SaClmClusterTrackCallbackT = Option<
    extern "C-unwind" fn(
        notificationBuffer: &SaClmClusterNotificationBufferT,
        numberOfMembers: SaUint32T,
        error: Enum<SaAisErrorT>,
    ),
>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaClmCallbacksT {
    pub saClmClusterNodeGetCallback: SaClmClusterNodeGetCallbackT,
    pub saClmClusterTrackCallback: SaClmClusterTrackCallbackT,
}
