//! Actions that totem requests from its host, such as sending frames and delivering messages.

use crate::buffer::Bytes;
use crate::pg::Group;
use core_types::{Level, NodeId, RingId};

/// An ordered message.
#[derive(Clone, Debug, PartialEq)]
pub struct Delivery {
    /// The sender.
    pub from: NodeId,
    /// The receivers.
    pub group: Group,
    /// Its bytes, not aligned.
    pub message: Bytes,
    /// Whether the sender has the other byte order.
    pub swapped: bool,
}

/// A configuration change. The last messages of the old ring are delivered between the transitional configuration and
/// the regular one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configuration {
    /// The new ring, also in transitional configurations.
    pub ring: RingId,
    /// Its members, or in a transitional configuration those that move together from the old ring.
    pub members: Vec<NodeId>,
    /// Lost members of the old ring. Empty in regular configurations.
    pub left: Vec<NodeId>,
    /// New members. Empty in transitional configurations.
    pub joined: Vec<NodeId>,
    /// Whether it is transitional.
    pub transitional: bool,
}

/// An action for the host, to be carried out in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Send a token to another node.
    SendToken {
        /// The receiver.
        to: NodeId,
        /// The frame.
        frame: Bytes,
    },
    /// Send a frame to all other configured nodes, members or not. Totem keeps this node's own copy.
    Multicast {
        /// The frame.
        frame: Bytes,
    },
    /// Store the ring's sequence number, so that no other ring uses it; see [`crate::RingReserve`].
    StoreRingId(RingId),
    /// Deliver a message to the services or to sync.
    Deliver(Delivery),
    /// Report a configuration change.
    Configuration(Configuration),
    /// Report that the token was passed on, as requested with [`Totem::notify_token`](crate::Totem::notify_token).
    TokenSent,
    /// Check whether the network interface is still up, since the token was lost (see [`crate::InterfaceMonitor`]).
    CheckInterface,
    /// Discard all unread frames, which are outdated because the process was paused.
    DiscardReceived,
    /// Log a line under `TOTEM`.
    Log {
        /// The log level.
        level: Level,
        /// The line.
        line: String,
    },
}
