//! Reports the state of nodes and links to services (`totemknet_ifaces_get`, `totemknet_nodestatus_get`).

use super::{Network, Transport};
use core_corosync_engine::service::{Link, NodeStatus};
use core_knet::{HandleStatistics, HiddenFault, LinkStatistics};
use core_types::{CsError, NodeId};
use std::net::IpAddr;

/// The MTU that knet reports for the loopback link, without any header subtracted.
const LOOPBACK_MTU: u32 = 65535;
/// The lowest, highest and current version of knet's protocol. The reference does not get them from libknet 1.25.
const ONWIRE: (u8, u8, u8) = (0, 0, 0);

impl Network {
    /// Returns whether the configured transport is knet, even if no handle is open for lack of peers.
    fn is_knet(&self) -> bool {
        matches!(self.transport, Transport::Alone | Transport::Knet(_))
    }

    /// Returns a node's configured addresses by link.
    pub(crate) fn addresses(&self, node: NodeId) -> Vec<(u8, IpAddr)> {
        self.nodes.get(&node).into_iter().flatten().map(|(&link, &address)| (link, address)).collect()
    }

    /// Returns a node's links, or `None` for an unknown node.
    pub(crate) fn links(&self, node: NodeId) -> Option<Vec<Link>> {
        Some(self.nodes.get(&node)?.iter().map(|(&number, &address)| self.link(node, number, address)).collect())
    }

    /// Returns the status of one link to a node. Without a status from knet, only the local node's links count as
    /// enabled and connected.
    fn link(&self, node: NodeId, number: u8, address: IpAddr) -> Link {
        let status = match &self.transport {
            Transport::Knet(knet) if node != self.local => knet.links.link_status(node, number),
            _ => None,
        };
        let own = node == self.local;
        let known = |get: fn(&sys_knet::LinkStatus) -> bool| status.as_ref().map_or(own, get);
        Link {
            number,
            address,
            status: self.link_text(number),
            enabled: known(|status| status.enabled),
            connected: known(|status| status.connected),
            dynamic: status.as_ref().is_some_and(|status| status.dynamic),
            mtu: status.as_ref().map_or(LOOPBACK_MTU, |status| status.mtu),
            source: self
                .nodes
                .get(&self.local)
                .and_then(|links| links.get(&number))
                .map_or(String::new(), IpAddr::to_string),
            destination: address.to_string(),
        }
    }

    /// Returns a link's state. For knet, this is a character for each node, in the order of their ids: `n` for the
    /// local node, `d` if nothing is known, else the sum of 1 (enabled), 2 (connected) and 4 (dynamic address).
    fn link_text(&self, number: u8) -> String {
        if !self.is_knet() {
            return "OK".into();
        }
        let character = |&node: &NodeId| match &self.transport {
            _ if node == self.local => 'n',
            Transport::Knet(knet) => knet.links.link_status(node, number).map_or('d', |status| {
                let bits = u8::from(status.enabled) | u8::from(status.connected) << 1 | u8::from(status.dynamic) << 2;
                char::from(b'0' + bits)
            }),
            _ => 'd',
        };
        self.nodes.keys().map(character).collect()
    }

    /// Returns a node's status. `heard` is whether totem receives messages from the node, which is all that UDP knows.
    pub(crate) fn node_status(&self, node: NodeId, heard: bool) -> Result<NodeStatus, CsError> {
        let links = self.links(node);
        let reachable = match &self.transport {
            Transport::Udpu(unicast) => return Ok(self.udp_status(node, links, unicast.is_bound_to_network(), heard)),
            Transport::Udp(multicast) => {
                return Ok(self.udp_status(node, links, multicast.is_bound_to_network(), heard));
            }
            #[cfg(feature = "heartbeat")]
            Transport::Heartbeat(_) => return Ok(self.udp_status(node, links, true, heard)),
            Transport::Knet(knet) if node != self.local => knet.links.is_reachable(node).unwrap_or(heard),
            Transport::Knet(_) | Transport::Alone => true,
        };
        let links = links.ok_or(CsError::NotExist)?;
        Ok(NodeStatus { nodeid: node, reachable, remote: false, external: false, onwire: ONWIRE, links })
    }

    /// Returns a node's status with a UDP transport. An unknown node gets id 0 and no links.
    fn udp_status(&self, node: NodeId, links: Option<Vec<Link>>, enabled: bool, heard: bool) -> NodeStatus {
        let nodeid = if links.is_some() { node } else { NodeId(0) };
        let mut links = links.unwrap_or_default();
        for link in &mut links {
            link.enabled = enabled;
            link.connected = heard;
            link.mtu = self.mtu;
            link.source = std::mem::take(&mut link.destination);
        }
        NodeStatus { nodeid, reachable: heard, remote: false, external: false, onwire: (0, 0, 0), links }
    }

    /// Returns knet's counters, or `None` without knet.
    pub(crate) fn knet_handle_stats(&self) -> Option<HandleStatistics> {
        match &self.transport {
            Transport::Alone => Some(initial_stats()),
            Transport::Knet(knet) => knet.links.statistics(),
            _ => None,
        }
    }

    /// Returns the faults of the network that knet works round.
    pub(crate) fn hidden_faults(&self) -> Vec<HiddenFault> {
        match &self.transport {
            Transport::Knet(knet) => knet.links.hidden_faults(),
            _ => Vec::new(),
        }
    }

    /// Returns the links that knet counts: those to peers and the loopback link.
    pub(crate) fn knet_links(&self) -> Vec<(NodeId, u8)> {
        let mut links = match &self.transport {
            Transport::Alone => Vec::new(),
            Transport::Knet(knet) => knet.links.links(),
            _ => return Vec::new(),
        };
        links.push((self.local, 0));
        links.sort_unstable();
        links
    }

    /// Returns knet's counters for one link, or `None` if there is no such link.
    pub(crate) fn knet_link_stats(&self, node: NodeId, link: u8) -> Option<LinkStatistics> {
        match &self.transport {
            Transport::Alone | Transport::Knet(_) if node == self.local => (link == 0).then(loopback_stats),
            Transport::Knet(knet) => knet.links.link_statistics(node, link),
            _ => None,
        }
    }
}

/// Returns libknet's counters before anything is compressed or encrypted.
fn initial_stats() -> HandleStatistics {
    HandleStatistics {
        tx_compress_time_min: u64::MAX,
        rx_compress_time_min: u64::MAX,
        tx_crypt_time_min: u64::MAX,
        rx_crypt_time_min: u64::MAX,
        ..Default::default()
    }
}

/// Returns the counters of the loopback link, which carries no traffic.
fn loopback_stats() -> LinkStatistics {
    LinkStatistics {
        enabled: 1,
        connected: 1,
        mtu: LOOPBACK_MTU,
        latency_min: u32::MAX,
        up_count: 1,
        ..Default::default()
    }
}
