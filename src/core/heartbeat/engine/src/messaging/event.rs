//! What the messaging layer reports and requests.

use crate::config::NodeIds;
use core_heartbeat_messages::{Message, NodeName};
use core_types::Level;
use std::rc::Rc;

/// A signed message, in the forms that the media need.
#[derive(Debug, PartialEq, Eq)]
pub struct Packet {
    /// The message's type.
    pub kind: String,
    /// The form for UDP.
    pub datagram: Vec<u8>,
    /// The form for serial lines, unless they are left out.
    pub text: Option<Vec<u8>>,
}

/// A break in the contact with another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerChange {
    /// A new run of its daemon is heard for the first time.
    Started,
    /// It has been silent for too long.
    Died,
    /// It was considered dead, but has been running all the time.
    Returned,
    /// Some of its messages will never arrive.
    LostMessages,
}

/// An output of the messaging layer.
#[derive(Debug)]
pub enum Event {
    /// Send this on all media.
    Transmit(Rc<Packet>),
    /// Send this on all media again. The reference handles it after later messages.
    Retransmit(Rc<Packet>),
    /// Send these bytes to a ping node, in an echo request.
    Ping(NodeName, Vec<u8>),
    /// A regular heartbeat went out.
    Beat,
    /// A message for this node, which may be its own, or a change of a node's or link's status.
    Deliver(Message),
    /// A message that only matters to clients which have asked for this class.
    Observe(u32, Message),
    /// Each node has been heard or is dead. Clients and resources can start.
    Active,
    /// A break in the contact with a node that is not a ping node.
    Peer(NodeName, PeerChange),
    /// This daemon has not run for so long that its peers may consider it dead.
    Stalled,
    /// Store this text as `hostcache`.
    StoreHosts(String),
    /// Store corosync's node ids. Each node of ha.cf has one.
    StoreIds(NodeIds),
    /// The node with this name has got another id while corosync may be using the previous one.
    Renumbered(NodeName),
    /// Log a line.
    Log(Level, String),
}
