//! The media of ha.cf: ways to other nodes, and ping nodes.

use core_heartbeat_messages::NodeName;
use std::net::{Ipv4Addr, Ipv6Addr};

/// UDP to one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unicast {
    /// The network interface.
    pub interface: String,
    /// The host's name or address. It may be the local node's, so that all nodes can have the same file.
    pub peer: String,
    /// The port on both sides.
    pub port: u16,
}

/// UDP to a multicast group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Multicast<Address> {
    /// The network interface.
    pub interface: String,
    /// The group.
    pub group: Address,
    /// The port.
    pub port: u16,
    /// The packets' time to live, or hop limit.
    pub ttl: u8,
    /// Whether the sender receives its own packets.
    pub loopback: bool,
}

/// A medium, named after its directive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Medium {
    /// Unicast over IPv4.
    Ucast(Unicast),
    /// Unicast over IPv6.
    Ucast6(Unicast),
    /// Broadcast.
    Bcast {
        /// The network interface.
        interface: String,
        /// The UDP port.
        port: u16,
    },
    /// Multicast over IPv4.
    Mcast(Multicast<Ipv4Addr>),
    /// Multicast over IPv6.
    Mcast6(Multicast<Ipv6Addr>),
    /// A serial line.
    Serial {
        /// The device's path.
        device: String,
        /// The speed in bits per second.
        baud: u32,
    },
    /// A ping node over IPv4. Its name is its host name or address.
    Ping(NodeName),
    /// A ping node over IPv6.
    Ping6(NodeName),
    /// A ping node that is alive while any of its hosts answers.
    PingGroup {
        /// The node's name.
        name: NodeName,
        /// Host names or IPv4 addresses; at least one.
        hosts: Vec<String>,
    },
}

impl Medium {
    /// Returns the name that clients see for its links: the interface, the device or the ping node.
    pub fn name(&self) -> &str {
        match self {
            Medium::Ucast(Unicast { interface, .. })
            | Medium::Ucast6(Unicast { interface, .. })
            | Medium::Bcast { interface, .. }
            | Medium::Mcast(Multicast { interface, .. })
            | Medium::Mcast6(Multicast { interface, .. }) => interface,
            Medium::Serial { device, .. } => device,
            Medium::Ping(name) | Medium::Ping6(name) | Medium::PingGroup { name, .. } => name.as_str(),
        }
    }

    /// Returns the ping node that it defines, if any.
    pub fn ping_node(&self) -> Option<&NodeName> {
        match self {
            Medium::Ping(name) | Medium::Ping6(name) | Medium::PingGroup { name, .. } => Some(name),
            _ => None,
        }
    }

    /// Returns whether it carries messages over UDP.
    pub fn is_udp(&self) -> bool {
        self.ping_node().is_none() && !matches!(self, Medium::Serial { .. })
    }
}
