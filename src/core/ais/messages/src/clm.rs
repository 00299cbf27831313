//! The membership service (`saClm.h`).

use crate::common::{Change, Name, Time, Track};
use borsh::{BorshDeserialize, BorshSerialize};

/// The id that stands for the caller's node.
pub const LOCAL_NODE: u32 = u32::MAX;

/// A request about the cluster's nodes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    /// Replies with `Nodes`.
    Track(Track),
    TrackStop,
    /// Replies with `Node`.
    NodeGet(u32),
}

/// A node. It is a member unless it is listed as removed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Node {
    pub id: u32,
    /// The address of the first link as text, or nothing. An IPv6 address contains a colon.
    pub address: String,
    pub name: Name,
    pub boot_time: Time,
    pub initial_view: u64,
}

/// A membership, or its changes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct View {
    pub number: u64,
    pub nodes: Vec<(Node, Change)>,
}
