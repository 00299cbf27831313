//! The configuration and status functions of [`Knet`].

use crate::compression::Compressor;
use crate::crypto::Keys;
use crate::link::{Link, SendContext};
use crate::mismatch::Mismatch;
use crate::node::{Node, Policy};
use crate::packet_crypto::PacketCrypto;
use crate::path;
use crate::pinger::Pings;
use crate::relay::Relay;
use crate::shell::{Endpoints, Shell};
use crate::statistics::{HandleStatistics, LinkStatistics};
use core_types::{Level, Nanos, NodeId};
use std::collections::BTreeMap;
use thiserror::Error;

/// Default length in bytes up to which frames are not compressed (`KNET_COMPRESS_THRESHOLD`).
const COMPRESSION_THRESHOLD: usize = 100;
/// Default interval between searches for a path's MTU, in seconds.
const MTU_INTERVAL: u32 = 60;

/// An error for a setting that cannot be applied.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum Refused {
    /// Unknown node, link or set of keys, invalid value, or duplicate node.
    #[error("there is no such node, link or key, or one already")]
    Invalid,
    /// The object is in use.
    #[error("it is in use")]
    Busy,
}

/// The compressor for outgoing frames, and the length in bytes up to which they stay uncompressed.
#[derive(Debug)]
pub(crate) struct Compression {
    pub(crate) compressor: Compressor,
    pub(crate) threshold: usize,
}

/// A link's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkStatus {
    /// Whether the link is enabled.
    pub enabled: bool,
    /// Whether the link is up: the other node answers.
    pub connected: bool,
    /// Whether its remote address is dynamic.
    pub dynamic: bool,
    /// Maximum frame data in a packet, in bytes.
    pub mtu: u32,
}

/// A fault of the network that [`Knet`] hides from its user. Somebody should repair it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HiddenFault {
    /// No link to a node is up, and its frames go through another one.
    Relayed {
        /// The node.
        node: NodeId,
        /// The relay.
        via: NodeId,
    },
    /// A link is up, but loses packets.
    Lossy {
        /// The node at its other end.
        node: NodeId,
        /// Its number.
        link: u8,
    },
    /// No link to a node is up, and the packets from its address cannot be decrypted.
    WrongKey {
        /// The node.
        node: NodeId,
    },
    /// No link to a node is up. Its packets are encrypted or signed, and this node has no keys.
    Encrypted {
        /// The node.
        node: NodeId,
    },
    /// No link to a node is up. Its packets are neither encrypted nor signed, and this node demands that.
    Unencrypted {
        /// The node.
        node: NodeId,
    },
}

/// All links to all nodes.
///
/// The calls, in order:
/// 1. [`Knet::new`]. For encryption, [`Knet::set_keys`] and [`Knet::use_keys`].
/// 2. For each node [`Knet::add_node`], and for each of its links [`Knet::add_link`] and [`Knet::enable_link`].
/// 3. [`Knet::send`] for each frame, and [`Knet::receive`] for each packet. Packets leave through the [`Shell`] at once.
/// 4. [`Knet::handle_timeout`] at [`Knet::next_timeout`], and continue with 3.
///
/// # Example
/// A new link is pinged. Its node is unreachable as long as it does not answer.
/// ```
/// use core_knet::{Endpoints, Knet, Policy, SendError, Shell};
/// use core_types::{Level, MILLIS, Nanos, NodeId};
///
/// struct Destinations(Vec<std::net::SocketAddr>);
///
/// impl Shell for Destinations {
///     fn send(&mut self, endpoints: &Endpoints, _packets: &[u8], _size: usize) -> Result<(), SendError> {
///         self.0.push(endpoints.remote);
///         Ok(())
///     }
///     // ...
/// #   fn randomise(&mut self, _: &mut [u8]) {}
/// #   fn clock(&mut self) -> Nanos { 0 }
/// #   fn log(&mut self, _: Level, _: &'static str, _: std::fmt::Arguments<'_>) {}
/// }
///
/// let (local, remote) = ("192.0.2.1:5405".parse().unwrap(), "192.0.2.2:5405".parse().unwrap());
/// let mut shell = Destinations(Vec::new());
/// let mut knet = Knet::new(1);
/// knet.add_node(NodeId(2), Policy::Passive).unwrap();
/// knet.add_link(NodeId(2), 0, Endpoints { local, remote }, 0).unwrap();
/// knet.enable_link(NodeId(2), 0, true, &mut shell).unwrap();
/// knet.handle_timeout(2000 * MILLIS, &mut shell);
/// assert_eq!(shell.0, [remote]);
/// assert_eq!(knet.is_reachable(NodeId(2)), Some(false));
/// ```
#[derive(Debug)]
pub struct Knet {
    pub(crate) local: u16,
    pub(crate) nodes: BTreeMap<NodeId, Node>,
    pub(crate) crypto: PacketCrypto,
    pub(crate) compression: Option<Compression>,
    mtu_interval: u32,
    fixed_mtu: Option<u32>,
    /// Maximum frame data in a packet that fits all usable links, in bytes.
    pub(crate) payload: usize,
    /// The last frame's sequence number.
    pub(crate) seq: u16,
    /// The time of the next timeout.
    pub(crate) due: Nanos,
    /// The earliest time of the next log line about an invalid packet.
    pub(crate) next_error_log: Nanos,
    /// `None` unless this node takes part in the relay.
    pub(crate) relay: Option<Relay>,
    pub(crate) buffers: Buffers,
}

/// Buffers for packets and frames, kept for reuse.
#[derive(Debug, Default)]
pub(crate) struct Buffers {
    pub(crate) out: Vec<u8>,
    pub(crate) plain: Vec<u8>,
    pub(crate) compressed: Vec<u8>,
}

impl Knet {
    /// Returns an instance for node `local`.
    pub fn new(local: u16) -> Knet {
        let crypto = PacketCrypto::new();
        let payload = path::min_payload(crypto.overhead());
        Knet {
            local,
            nodes: BTreeMap::new(),
            crypto,
            compression: None,
            mtu_interval: MTU_INTERVAL,
            fixed_mtu: None,
            payload,
            seq: 0,
            due: 0,
            next_error_log: 0,
            relay: None,
            buffers: Buffers::default(),
        }
    }

    /// Sets the interval between searches for the paths' MTU, in seconds.
    pub fn set_mtu_interval(&mut self, seconds: u32) {
        self.mtu_interval = seconds;
    }

    /// Sets a fixed MTU, or searches for it if `mtu` is `None`.
    pub fn set_mtu(&mut self, mtu: Option<u32>, shell: &mut dyn Shell) {
        self.fixed_mtu = mtu;
        self.links_mut().for_each(|link| link.set_mtu(mtu));
        self.due = 0;
        self.apply_link_changes(shell);
    }

    /// Selects whether this node sends frames round broken paths, and forwards those of other nodes. At first it does not.
    pub fn set_relay(&mut self, is_on: bool, shell: &mut dyn Shell) {
        if is_on == self.relay.is_some() {
            return;
        }
        self.relay = is_on.then(|| {
            let mut run = [0; 4];
            shell.randomise(&mut run);
            Relay::new(u32::from_ne_bytes(run))
        });
        for node in self.nodes.values_mut() {
            node.offer.withdraw();
            node.route = None;
        }
        self.apply_link_changes(shell);
    }

    /// Loads keys as set 1 or 2, so that packets sealed with them are accepted. `None` removes the set. Returns
    /// [`Refused::Busy`] if the set is in use for sending, or if `set` is neither 1 nor 2.
    pub fn set_keys(&mut self, set: u8, keys: Option<Keys>) -> Result<(), Refused> {
        if self.crypto.set_keys(set, keys) { Ok(()) } else { Err(Refused::Busy) }
    }

    /// Selects the set of keys for sending. 0 sends clear packets. Returns [`Refused::Invalid`] if the set is not
    /// loaded.
    pub fn use_keys(&mut self, set: u8, shell: &mut dyn Shell) -> Result<(), Refused> {
        if !self.crypto.select_keys(set) {
            return Err(Refused::Invalid);
        }
        // the keys' overhead reduces the room for data in a packet
        self.apply_link_changes(shell);
        Ok(())
    }

    /// Selects whether clear packets are accepted.
    pub fn allow_clear(&mut self, allow: bool, shell: &mut dyn Shell) {
        self.crypto.accepts_clear = allow;
        let allowed = if allow { "Both crypto and clear" } else { "Only crypto" };
        shell.log(Level::Debug, "crypto", format_args!("{allowed} traffic allowed for RX"));
    }

    /// Compresses frames above `threshold` bytes (0: the reference's default), or none.
    pub fn set_compression(&mut self, compressor: Option<Compressor>, threshold: u32) {
        let threshold = if threshold == 0 { COMPRESSION_THRESHOLD } else { threshold as usize };
        self.compression = compressor.map(|compressor| Compression { compressor, threshold });
    }

    /// Adds a node without links. Returns [`Refused::Invalid`] if it exists already or its id is above 65535.
    pub fn add_node(&mut self, node: NodeId, policy: Policy) -> Result<(), Refused> {
        if u16::try_from(node.0).is_err() || self.nodes.contains_key(&node) {
            return Err(Refused::Invalid);
        }
        self.nodes.insert(node, Node::new(policy));
        Ok(())
    }

    /// Removes a node. Returns [`Refused::Busy`] while it has links, and [`Refused::Invalid`] if it is unknown.
    pub fn remove_node(&mut self, node: NodeId) -> Result<(), Refused> {
        match self.nodes.get(&node) {
            None => Err(Refused::Invalid),
            Some(state) if !state.links.is_empty() => Err(Refused::Busy),
            Some(_) => {
                self.nodes.remove(&node);
                Ok(())
            }
        }
    }

    /// Adds a disabled link to a node. Returns [`Refused::Invalid`] for an unknown node, and [`Refused::Busy`] if the
    /// link exists.
    pub fn add_link(&mut self, node: NodeId, link: u8, endpoints: Endpoints, now: Nanos) -> Result<(), Refused> {
        let links = &mut self.nodes.get_mut(&node).ok_or(Refused::Invalid)?.links;
        if links.contains_key(&link) {
            return Err(Refused::Busy);
        }
        links.insert(link, Link::new(endpoints, now));
        Ok(())
    }

    /// Removes a link. Returns [`Refused::Busy`] while it is enabled, and [`Refused::Invalid`] if it is unknown.
    pub fn remove_link(&mut self, node: NodeId, link: u8) -> Result<(), Refused> {
        let links = &mut self.nodes.get_mut(&node).ok_or(Refused::Invalid)?.links;
        match links.get(&link) {
            None => Err(Refused::Invalid),
            Some(state) if state.enabled => Err(Refused::Busy),
            Some(_) => {
                links.remove(&link);
                Ok(())
            }
        }
    }

    /// Sets a link's priority. [`Policy::Passive`] prefers the highest one.
    pub fn set_priority(&mut self, node: NodeId, link: u8, priority: u8, shell: &mut dyn Shell) -> Result<(), Refused> {
        self.link_mut(node, link)?.priority = priority;
        self.apply_link_changes(shell);
        Ok(())
    }

    /// Sets a link's ping parameters. Refuses values of 0.
    pub fn set_pings(&mut self, node: NodeId, link: u8, pings: Pings, now: Nanos) -> Result<(), Refused> {
        if pings.interval == 0 || pings.timeout == 0 || pings.precision == 0 {
            return Err(Refused::Invalid);
        }
        self.link_mut(node, link)?.set_pings(pings, now);
        self.due = 0;
        Ok(())
    }

    /// Sets how many pongs a link needs to count as up. Refuses 0.
    pub fn set_pong_count(&mut self, node: NodeId, link: u8, count: u8) -> Result<(), Refused> {
        let link = self.link_mut(node, link)?;
        if count == 0 {
            return Err(Refused::Invalid);
        }
        link.pong_count = count;
        Ok(())
    }

    /// Enables or disables a link, and selects the links for frames anew. A disabled link is not pinged either.
    pub fn enable_link(&mut self, node: NodeId, link: u8, on: bool, shell: &mut dyn Shell) -> Result<(), Refused> {
        self.link_mut(node, link)?.enabled = on;
        self.due = 0;
        self.apply_link_changes(shell);
        Ok(())
    }

    /// Returns a link, or [`Refused::Invalid`] if it or its node is unknown.
    fn link_mut(&mut self, node: NodeId, link: u8) -> Result<&mut Link, Refused> {
        self.nodes.get_mut(&node).and_then(|node| node.links.get_mut(&link)).ok_or(Refused::Invalid)
    }

    /// Returns the links of all nodes, also the disabled ones.
    pub(crate) fn links_mut(&mut self) -> impl Iterator<Item = &mut Link> {
        self.nodes.values_mut().flat_map(|node| node.links.values_mut())
    }

    /// Borrows the nodes and the context for sending at the same time.
    pub(crate) fn split_send_context<'a>(
        &'a mut self,
        shell: &'a mut dyn Shell,
    ) -> (&'a mut BTreeMap<NodeId, Node>, SendContext<'a>) {
        let context = SendContext {
            shell,
            crypto: &mut self.crypto,
            local: self.local,
            seq: self.seq,
            fixed_mtu: self.fixed_mtu,
            mtu_interval: self.mtu_interval,
            is_relaying: self.relay.is_some(),
            packet: &mut self.buffers.out,
        };
        (&mut self.nodes, context)
    }

    /// Selects each node's links and relay anew, and the length of packets that fits all of them.
    ///
    /// Beside libknet there are no quick pings, no checks of the MTU and no relay. If only Systole's nodes coped with a faulty
    /// node, libknet's would seem to be the faulty ones, and totem would exclude them.
    pub(crate) fn apply_link_changes(&mut self, shell: &mut dyn Shell) {
        let is_mixed = self.links_mut().any(|link| link.enabled && link.is_peer_upstream);
        self.links_mut().for_each(|link| link.is_mixed = is_mixed);

        for (&id, node) in &mut self.nodes {
            node.choose_links(id, &self.crypto, shell);
        }
        if let Some(relay) = &mut self.relay {
            relay.update(self.local, &mut self.nodes, &self.crypto, is_mixed, shell.clock());
            self.due = self.due.min(relay.report_due);
        }
        for (&id, node) in &mut self.nodes {
            node.update_reachability(id, shell);
        }
        let payloads = |node: &Node| [node.link_payload(&self.crypto), node.route.map(|route| route.payload)];
        let payload = self.nodes.values().flat_map(payloads).flatten().min();
        let payload = payload.unwrap_or_else(|| path::min_payload(self.crypto.overhead()));
        if std::mem::replace(&mut self.payload, payload) != payload {
            shell.log(Level::Info, "pmtud", format_args!("Global data MTU changed to: {payload}"));
        }
    }

    /// Returns all links, ordered by node.
    pub fn links(&self) -> impl Iterator<Item = (NodeId, u8)> + '_ {
        self.nodes.iter().flat_map(|(&id, node)| node.links.keys().map(move |&link| (id, link)))
    }

    /// Returns whether a node was added.
    pub fn has_node(&self, node: NodeId) -> bool {
        self.nodes.contains_key(&node)
    }

    /// Returns whether a node is reachable over any link or through a relay, or `None` if it was not added.
    pub fn is_reachable(&self, node: NodeId) -> Option<bool> {
        self.nodes.get(&node).map(Node::is_reachable)
    }

    /// Returns the faults that last. A relay counts once the node's own links have had the time to come up.
    pub fn hidden_faults(&self, now: Nanos) -> Vec<HiddenFault> {
        let mut faults = Vec::new();
        for (&id, node) in &self.nodes {
            let time_to_come_up = node.links.values().map(|link| 2 * link.pinger.timeout()).max().unwrap_or(0);
            let route = node.route.filter(|route| now.saturating_sub(route.since) > time_to_come_up);
            faults.extend(route.map(|route| HiddenFault::Relayed { node: id, via: route.via }));
            let lossy = node.links.iter().filter(|(_, link)| link.connected && link.pinger.is_lossy(now));
            faults.extend(lossy.map(|(&link, _)| HiddenFault::Lossy { node: id, link }));

            let latest = node.links.values().filter_map(|link| link.mismatch).max_by_key(|(at, _)| *at);
            if let Some((at, mismatch)) = latest
                && !node.has_usable_link()
                && now.saturating_sub(at) <= time_to_come_up
            {
                faults.push(match mismatch {
                    Mismatch::OtherKeys => HiddenFault::WrongKey { node: id },
                    Mismatch::PeerIsSealed => HiddenFault::Encrypted { node: id },
                    Mismatch::PeerIsClear => HiddenFault::Unencrypted { node: id },
                });
            }
        }
        faults
    }

    /// Returns a link's addresses.
    pub fn endpoints(&self, node: NodeId, link: u8) -> Option<Endpoints> {
        self.nodes.get(&node)?.links.get(&link).map(|link| link.endpoints)
    }

    /// Returns a link's state.
    pub fn link_status(&self, node: NodeId, link: u8) -> Option<LinkStatus> {
        let link = self.nodes.get(&node)?.links.get(&link)?;
        let mtu = link.payload(&self.crypto).unwrap_or_default() as u32;
        Some(LinkStatus { enabled: link.enabled, connected: link.connected, dynamic: false, mtu })
    }

    /// Returns the statistics of compression and encryption.
    pub fn statistics(&self) -> &HandleStatistics {
        &self.crypto.stats
    }

    /// Returns a link's statistics.
    pub fn link_statistics(&self, node: NodeId, link: u8) -> Option<LinkStatistics> {
        let mtu = self.link_status(node, link)?.mtu;
        Some(self.nodes.get(&node)?.links.get(&link)?.statistics(mtu))
    }
}
