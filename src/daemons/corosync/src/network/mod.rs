//! Runs the transport below totem and reports the state of its links to services.

#[cfg(feature = "heartbeat")]
mod heartbeat;
mod knet;
mod multicast;
mod status;
mod unicast;

use core_corosync_config::{TotemConfig, TransportChange, TransportKind, transport_changes};
use core_corosync_engine::Destination;
use core_totem::Interface;
use core_types::{Level, NodeId};
use knet::Knet;
use multicast::Multicast;
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, BorrowedFd};
use sys_knet::{LogLine, Received};
use sys_net::DATAGRAM_MAX;
use unicast::Unicast;

/// Maximum size of a frame in bytes.
pub(crate) const FRAME_MAX: usize = if sys_knet::FRAME_MAX > DATAGRAM_MAX { sys_knet::FRAME_MAX } else { DATAGRAM_MAX };
/// Maximum number of old frames that are discarded after a pause.
const DISCARD_MAX: usize = 4096;

/// The nodes' configured addresses by link.
type Nodes = BTreeMap<NodeId, BTreeMap<u8, IpAddr>>;

/// The transport that carries totem's frames.
enum Transport {
    /// knet without peers. No handle is opened, as totem delivers a node's own messages itself.
    Alone,
    Knet(Knet),
    Udpu(Unicast),
    Udp(Multicast),
    #[cfg(feature = "heartbeat")]
    Heartbeat(Box<heartbeat::Heartbeat>),
}

/// The transport, with the configured nodes and the ring's members.
pub(crate) struct Network {
    local: NodeId,
    nodes: Nodes,
    members: Vec<NodeId>,
    transport: Transport,
    /// Maximum size of a totem multicast over UDP, in bytes.
    mtu: u32,
    /// Whether knet may run without privileged socket buffers.
    fallback: bool,
    /// Whether knet reached every node at the last check.
    are_all_reachable: bool,
    /// Whether the cluster runs a program that needs a direct path between each two members.
    needs_direct_paths: bool,
}

/// Lines to log under TOTEM, in order.
pub(crate) type Lines = Vec<(Level, String)>;

impl Network {
    /// Opens the configured transport. The error names the part that failed.
    pub(crate) fn open(config: &TotemConfig, fallback: bool, lines: &mut Lines) -> Result<Network, String> {
        let transport = match config.transport {
            TransportKind::Knet => Transport::Alone,
            TransportKind::Udpu => Transport::Udpu(Unicast::open(config, lines)?),
            TransportKind::Udp => Transport::Udp(Multicast::open(config, lines)?),
            #[cfg(feature = "heartbeat")]
            TransportKind::Heartbeat => Transport::Heartbeat(heartbeat::Heartbeat::open(config.nodeid)?.into()),
            #[cfg(not(feature = "heartbeat"))]
            TransportKind::Heartbeat => return Err("This corosync was built without transport heartbeat".into()),
        };
        let local = config.nodeid;
        let mtu = config.net_mtu.saturating_sub(2 * core_totem::wire::MCAST_HEADER as u32);
        let mut network = Network {
            local,
            nodes: Nodes::new(),
            members: vec![local],
            transport,
            mtu,
            fallback,
            are_all_reachable: false,
            needs_direct_paths: false,
        };
        network.apply_changes(config, &transport_changes(None, config), lines)?;
        Ok(network)
    }

    /// Applies the changes to a new configuration. Returns an error if knet cannot be opened for its first peer.
    pub(crate) fn apply_changes(
        &mut self,
        config: &TotemConfig,
        changes: &[TransportChange],
        lines: &mut Lines,
    ) -> Result<(), String> {
        let mut nodes = Nodes::new();
        for (node, link, address) in config.nodes() {
            nodes.entry(node).or_default().insert(link, address);
        }
        let others = nodes.keys().any(|&node| node != self.local);
        self.nodes = nodes;
        if matches!(self.transport, Transport::Alone) && others {
            self.transport = Transport::Knet(Knet::open(config, self.fallback, lines)?);
            self.change_transport(config, &transport_changes(None, config), lines);
        } else {
            self.change_transport(config, changes, lines);
        }
        self.set_direct_paths(config, self.needs_direct_paths, lines);
        Ok(())
    }

    /// Records whether the cluster needs direct paths, and switches knet's relay as `knet_relay` then demands.
    pub(crate) fn set_direct_paths(&mut self, config: &TotemConfig, are_needed: bool, lines: &mut Lines) {
        self.needs_direct_paths = are_needed;
        if let Transport::Knet(knet) = &mut self.transport {
            knet.set_relay(config.timers.knet_relay.is_on(are_needed), lines);
        }
    }

    /// Logs changes of links and members, and applies all changes to the transport. Only knet and udpu need them.
    fn change_transport(&mut self, config: &TotemConfig, changes: &[TransportChange], lines: &mut Lines) {
        for &change in changes {
            match change {
                TransportChange::Local { link, address: Some(_), .. } => {
                    lines.push((Level::Info, format!("Configuring link {link}")));
                }
                TransportChange::Remove { link, member } => {
                    let line = format!("removing dynamic member {} for ring {link}", member.address);
                    lines.push((Level::Debug, line));
                }
                TransportChange::Add { link, member } => {
                    lines.push((Level::Debug, format!("adding dynamic member {} for ring {link}", member.address)));
                }
                _ => {}
            }
            match &mut self.transport {
                Transport::Alone => knet::log_local_link(change, lines),
                Transport::Knet(knet) => knet.change(config, change, lines),
                Transport::Udpu(unicast) => unicast.change(config, change, lines),
                Transport::Udp(_) => {}
                #[cfg(feature = "heartbeat")]
                Transport::Heartbeat(_) => {}
            }
        }
    }

    /// Performs a phase of a key change: sends with the new keys or, if `forget` is set, removes the old ones.
    pub(crate) fn switch_crypto(&mut self, config: &TotemConfig, forget: bool, lines: &mut Lines) {
        match &mut self.transport {
            Transport::Knet(knet) if forget => knet.clean_crypto(config, lines),
            Transport::Knet(knet) => knet.activate_crypto(config, lines),
            _ => {}
        }
    }

    /// Returns the descriptor to poll for frames, or `None` if there is none.
    pub(crate) fn fd(&self) -> Option<BorrowedFd<'_>> {
        match &self.transport {
            Transport::Alone => None,
            Transport::Knet(knet) => Some(knet.links.fd()),
            Transport::Udpu(unicast) => Some(unicast.socket.as_fd()),
            Transport::Udp(multicast) => Some(multicast.socket.as_fd()),
            #[cfg(feature = "heartbeat")]
            Transport::Heartbeat(heartbeat) => Some(heartbeat.as_fd()),
        }
    }

    /// Receives a frame, if there is one. `buffer` must have [`FRAME_MAX`] bytes.
    pub(crate) fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Received> {
        let frame = match &mut self.transport {
            Transport::Alone => None,
            Transport::Knet(knet) => return knet.links.receive(buffer),
            Transport::Udpu(unicast) => unicast.socket.receive(buffer)?,
            Transport::Udp(multicast) => multicast.socket.receive(buffer)?,
            #[cfg(feature = "heartbeat")]
            Transport::Heartbeat(heartbeat) => return heartbeat.receive(buffer),
        };
        Ok(frame.map_or(Received::Nothing, |frame| Received::Frame(frame.len())))
    }

    /// Returns whether the transport is a connection, which delivers nothing more after an error.
    pub(crate) fn is_connection(&self) -> bool {
        !matches!(self.transport, Transport::Alone | Transport::Knet(_) | Transport::Udpu(_) | Transport::Udp(_))
    }

    /// Returns the next log line about links, if there is one.
    pub(crate) fn next_line(&mut self) -> Option<LogLine> {
        match &mut self.transport {
            Transport::Knet(knet) => knet.links.next_line(),
            _ => None,
        }
    }

    /// Checks the network interface: every `downcheck` milliseconds, or after a token loss. Returns whether it went
    /// down or came up.
    pub(crate) fn check_interface(&mut self, token_lost: bool, lines: &mut Lines) -> bool {
        let alone = self.members.len() <= 1;
        match &mut self.transport {
            Transport::Udp(multicast) => multicast.check(alone, token_lost, lines),
            Transport::Udpu(unicast) => unicast.check(alone, token_lost, lines),
            _ => false,
        }
    }

    /// Returns whether the last unreachable node became reachable while some node is not a member of the ring. A gather
    /// before that would be too early: the reachable nodes may not reach each other.
    pub(crate) fn last_node_became_reachable(&mut self) -> bool {
        let Transport::Knet(knet) = &self.transport else { return false };
        let others = self.nodes.keys().filter(|&&node| node != self.local);
        let before = self.are_all_reachable;
        self.are_all_reachable = others.into_iter().all(|&node| knet.links.is_reachable(node).unwrap_or(false));
        self.are_all_reachable && !before && self.nodes.keys().any(|node| !self.members.contains(node))
    }

    /// Reads and drops the frames that have arrived, at most [`DISCARD_MAX`].
    pub(crate) fn discard_received(&mut self) {
        let mut buffer = vec![0; FRAME_MAX];
        for _ in 0..DISCARD_MAX {
            if matches!(self.receive(&mut buffer), Ok(Received::Nothing) | Err(_)) {
                return;
            }
        }
    }

    /// Records the ring's members, for the checks of the interface and of reachable nodes. Does not change where frames
    /// are sent.
    pub(crate) fn set_members(&mut self, members: &[NodeId]) {
        self.members = members.to_vec();
    }

    /// Tells the transport that a frame had to be sent again.
    pub(crate) fn handle_loss(&mut self) {
        if let Transport::Knet(knet) = &mut self.transport {
            knet.links.handle_loss();
        }
    }

    /// Sends a frame. Returns false on an error.
    pub(crate) fn send(&mut self, destination: Destination, frame: &[u8]) -> bool {
        let sent = match (&mut self.transport, destination) {
            (Transport::Alone, _) => Ok(()),
            (Transport::Knet(knet), Destination::Node(node)) => knet.links.send(Some(node), frame),
            (Transport::Knet(knet), Destination::Everyone) => knet.links.send(None, frame),
            (Transport::Udp(multicast), Destination::Node(node)) => {
                let address = self.nodes.get(&node).and_then(|links| links.get(&0));
                address.map_or(Err(io::ErrorKind::NotFound.into()), |&address| multicast.socket.send(address, frame))
            }
            (Transport::Udp(multicast), _) => multicast.socket.send_all(frame),
            (Transport::Udpu(unicast), destination) => unicast.send(destination, frame),
            #[cfg(feature = "heartbeat")]
            (Transport::Heartbeat(heartbeat), destination) => heartbeat.send(destination, frame),
        };
        sent.is_ok()
    }
}

/// Returns the host's addresses and whether they are usable. Returns none if the kernel reports an error.
fn interfaces() -> Vec<Interface> {
    let addresses = sys_os::interface_addresses().unwrap_or_default();
    let interface =
        |sys_os::InterfaceAddress { address, netmask, up, index }| Interface { address, netmask, up, index };
    addresses.into_iter().map(interface).collect()
}
