//! Defines quorum's messages: clients' requests, replies and events (`ipc_quorum.h`). Their layout is that of x86-64.
//!
//! Events end with a list of node ids. The list starts inside the structure's padding, [`LIST_IN`] bytes before its
//! end. Nevertheless, an event is as long as the structure and the list together.

use core_types::mar::{MarRingId, ResponseHeader};
pub use core_types::mar::{NumberReply, NumberRequest, track};
use core_types::{CsError, NodeId, RingId};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The name of the socket for clients.
pub const SERVICE: &str = "quorum";

/// The distance between the start of the node list and the end of the event's structure, in bytes.
pub const LIST_IN: usize = 4;

/// A client's requests (`req_quorum_types`).
pub mod request {
    /// The header alone.
    pub const GET_QUORATE: u32 = 0;
    /// [`super::NumberRequest`]: a set of [`super::track`] (`req_lib_quorum_trackstart`).
    pub const TRACK_START: u32 = 1;
    /// The header alone.
    pub const TRACK_STOP: u32 = 2;
    /// The header alone.
    pub const GET_TYPE: u32 = 3;
    /// [`super::NumberRequest`]: one of [`super::model`] (`req_lib_quorum_model_gettype`).
    pub const MODEL_GET_TYPE: u32 = 4;
}

/// Replies and events (`res_quorum_types`).
pub mod response {
    /// [`super::NumberReply`]: 1 if this partition has quorum.
    pub const GET_QUORATE: i32 = 0;
    /// The header alone.
    pub const TRACK_START: i32 = 1;
    /// The header alone.
    pub const TRACK_STOP: i32 = 2;
    /// The event [`super::QuorumEvent`], of model v0.
    pub const NOTIFICATION: i32 = 3;
    /// [`super::NumberReply`]: 1 if there is a provider.
    pub const GET_TYPE: i32 = 4;
    /// [`super::NumberReply`], as [`GET_TYPE`].
    pub const MODEL_GET_TYPE: i32 = 5;
    /// The event [`super::QuorumEventV1`].
    pub const QUORUM_V1: i32 = 6;
    /// The event [`super::NodelistEvent`], of model v1.
    pub const NODELIST_V1: i32 = 7;
}

/// The events that a client receives (`lib_quorum_model`).
pub mod model {
    /// [`super::QuorumEvent`] only.
    pub const V0: u32 = 0;
    /// [`super::QuorumEventV1`] and [`super::NodelistEvent`].
    pub const V1: u32 = 1;
}

/// `res_lib_quorum_notification`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct QuorumEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// 1 if this partition has quorum.
    pub quorate: i32,
    pad: u32,
    /// The ring's sequence number.
    pub ring_seq: u64,
    /// The number of members in the list.
    pub members: u32,
    /// The start of the list.
    pub list: [u8; LIST_IN],
}

impl QuorumEvent {
    /// Returns an event with `members` nodes.
    pub fn new(quorate: bool, ring: RingId, members: usize) -> Self {
        let header = event_header::<Self>(response::NOTIFICATION, members);
        let (quorate, ring_seq, members) = (quorate.into(), ring.seq, members as u32);
        QuorumEvent { header, quorate, pad: 0, ring_seq, members, list: [0; LIST_IN] }
    }
}

/// `res_lib_quorum_v1_quorum_notification`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct QuorumEventV1 {
    /// Common header.
    pub header: ResponseHeader,
    /// 1 if this partition has quorum.
    pub quorate: i32,
    pad: u32,
    /// The ring.
    pub ring: MarRingId,
    /// The number of members in the list.
    pub members: u32,
    /// The start of the list.
    pub list: [u8; LIST_IN],
}

impl QuorumEventV1 {
    /// Returns an event with `members` nodes.
    pub fn new(quorate: bool, ring: RingId, members: usize) -> Self {
        let header = event_header::<Self>(response::QUORUM_V1, members);
        let (quorate, ring, members) = (quorate.into(), ring.into(), members as u32);
        QuorumEventV1 { header, quorate, pad: 0, ring, members, list: [0; LIST_IN] }
    }
}

/// `res_lib_quorum_v1_nodelist_notification`: three lists, one after the other.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NodelistEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// The ring.
    pub ring: MarRingId,
    /// The number of members in the list.
    pub members: u32,
    pad0: u32,
    /// The number of joined nodes in the list.
    pub joined: u32,
    pad1: u32,
    /// The number of nodes in the list that left.
    pub left: u32,
    /// The start of the lists.
    pub list: [u8; LIST_IN],
}

impl NodelistEvent {
    /// Returns an event with this many nodes in each list.
    pub fn new(ring: RingId, members: usize, joined: usize, left: usize) -> Self {
        let header = event_header::<Self>(response::NODELIST_V1, members + joined + left);
        let [members, joined, left] = [members, joined, left].map(|count| count as u32);
        NodelistEvent { header, ring: ring.into(), members, pad0: 0, joined, pad1: 0, left, list: [0; LIST_IN] }
    }
}

/// Returns the header of an event with this many nodes.
fn event_header<T>(id: i32, nodes: usize) -> ResponseHeader {
    ResponseHeader::new(id, size_of::<T>() + nodes * size_of::<u32>(), CsError::code(Ok(())))
}

/// Returns an event with its structure and list of nodes.
pub fn event<T: IntoBytes + Immutable>(head: &T, nodes: &[NodeId]) -> Vec<u8> {
    let head = head.as_bytes();
    let mut bytes = head[..head.len() - LIST_IN].to_vec();
    for node in nodes {
        bytes.extend_from_slice(&node.0.to_ne_bytes());
    }
    bytes.extend_from_slice(&[0; LIST_IN]);
    bytes
}

/// Returns the lists of nodes in an event. `counts` contains their lengths. Returns `None` if the event is too short.
pub fn nodes<T>(event: &[u8], counts: &[u32]) -> Option<Vec<Vec<u32>>> {
    let mut rest = event.get(size_of::<T>() - LIST_IN..)?;
    let mut lists = Vec::new();
    for &count in counts {
        let (list, after) = rest.split_at_checked(usize::try_from(count).ok()?.checked_mul(4)?)?;
        lists.push(list.as_chunks().0.iter().copied().map(u32::from_ne_bytes).collect());
        rest = after;
    }
    Some(lists)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::mem::offset_of;

    /// Compares with `sizeof` and `offsetof` of the reference's header.
    #[test]
    fn layouts_match_the_reference() {
        assert_eq!(size_of::<NumberRequest>(), 24);
        assert_eq!(size_of::<NumberReply>(), 32);
        assert_eq!(size_of::<QuorumEvent>(), 48);
        assert_eq!(offset_of!(QuorumEvent, list), 44);
        assert_eq!(size_of::<QuorumEventV1>(), 56);
        assert_eq!(offset_of!(QuorumEventV1, list), 52);
        assert_eq!(offset_of!(QuorumEventV1, ring), 32);
        assert_eq!(size_of::<NodelistEvent>(), 64);
        assert_eq!(offset_of!(NodelistEvent, list), 60);
        assert_eq!(offset_of!(NodelistEvent, joined), 48);
    }

    #[test]
    fn lists_are_restored_and_invalid_counts_are_refused() {
        let head = NodelistEvent::new(RingId::default(), 2, 0, 1);
        let bytes = event(&head, &[NodeId(1), NodeId(2), NodeId(3)]);
        assert_eq!(bytes.len(), 64 + 12);
        let lists = nodes::<NodelistEvent>(&bytes, &[2, 0, 1]).unwrap();
        assert_eq!(lists, [vec![1, 2], vec![], vec![3]]);
        assert_eq!(nodes::<NodelistEvent>(&bytes, &[2, 0, 3]), None);
        assert_eq!(nodes::<NodelistEvent>(&bytes, &[u32::MAX]), None);
        assert_eq!(nodes::<NodelistEvent>(&bytes[..8], &[0]), None);
    }
}
