//! The interface to totem's links and to the statistics.

use core_corosync_config::map::Value;
use core_types::{CsError, NodeId};
use std::net::IpAddr;

/// A link of a node (`totempg_ifaces_get`, `totem_node_status`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Its number, 0 to 7.
    pub number: u8,
    /// The node's address on it.
    pub address: IpAddr,
    /// The status for `corosync-cfgtool -s`: `"OK"`, `"FAULTY"`, or knet's string with one flag for each node.
    pub status: String,
    /// Whether it is enabled.
    pub enabled: bool,
    /// Whether the other node answers on it.
    pub connected: bool,
    /// Whether its remote address is dynamic.
    pub dynamic: bool,
    /// Maximum frame data in a packet, in bytes.
    pub mtu: u32,
    /// Its local address as text (`src_ipaddr`).
    pub source: String,
    /// Its remote address as text (`dst_ipaddr`).
    pub destination: String,
}

/// A node's status from the transport (`corosync_knet_node_status`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    /// The node.
    pub nodeid: NodeId,
    /// Whether it is reachable over any link.
    pub reachable: bool,
    /// Whether it is reached through another node.
    pub remote: bool,
    /// Whether it is reached through an external device.
    pub external: bool,
    /// Versions of the wire protocol: minimum, maximum and current.
    pub onwire: (u8, u8, u8),
    /// Its links.
    pub links: Vec<Link>,
}

/// Access to the links and the statistics, without I/O.
pub trait Transport {
    /// Returns a node's links, ascending by number, or `None` for an unknown node.
    fn links(&self, node: NodeId) -> Option<Vec<Link>>;
    /// Returns a node's status. For an unknown node, returns `NotExist`, or an empty status with UDP, as in the reference.
    fn node_status(&self, node: NodeId) -> Result<NodeStatus, CsError>;
    /// Returns all keys of the stats map (`stats.srp.*`, `stats.pg.*`, `stats.ipcs.*`, `stats.knet.*`, ...). They are sorted by
    /// object, and the keys of an object are in the order in which the reference reports them.
    fn stats_keys(&self) -> Vec<String>;
    /// Returns the value of a key of the stats map, or `None`.
    fn stats(&self, key: &str) -> Option<Value>;
}
