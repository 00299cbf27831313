//! Simulated nodes with links between them, a clock, and a network that the test controls.

use core_knet::{Endpoints, Knet, LinkStatus, Pings, Policy, SendError, Shell};
use core_types::{Level, MILLIS, Nanos, NodeId};
use std::collections::{BTreeSet, VecDeque};
use std::fmt::{Arguments, Write};
use std::net::SocketAddr;

/// The MTU of an Ethernet, in bytes.
pub const ETHERNET: u32 = 1500;
/// Length of the IP and UDP headers, in bytes.
pub const HEADERS: usize = 28;
/// The clock's step. A packet arrives one step after it was sent.
const STEP: Nanos = MILLIS;
/// Maximum number of packets that are recorded.
const SEEN_MAX: usize = 400;

/// A packet in transit: the sender's address, the receiver's address, the content.
type Packet = (SocketAddr, SocketAddr, Vec<u8>);

struct Node {
    knet: Knet,
    shell: FakeShell,
    received: Vec<Vec<u8>>,
}

#[derive(Default)]
struct FakeShell {
    now: Nanos,
    interface: u32,
    sent: Vec<Packet>,
    log: String,
    salt: u8,
}

impl Shell for FakeShell {
    fn send(&mut self, ends: &Endpoints, packets: &[u8], size: usize) -> Result<(), SendError> {
        for packet in packets.chunks(size) {
            if packet.len() + HEADERS > self.interface as usize {
                return Err(SendError::TooLong(Some(self.interface)));
            }
            self.sent.push((ends.local, ends.remote, packet.to_vec()));
        }
        Ok(())
    }

    fn randomise(&mut self, salt: &mut [u8]) {
        self.salt = self.salt.wrapping_add(1);
        salt.fill(self.salt);
    }

    fn clock(&mut self) -> Nanos {
        self.now
    }

    fn log(&mut self, _level: Level, subsystem: &'static str, line: Arguments<'_>) {
        let _ignored = writeln!(self.log, "{subsystem}: {line}"); // writing to a text can't fail
    }
}

/// Random faults of the network. The first three are numbers of packets in a million.
#[derive(Clone, Copy, Debug, Default)]
pub struct Disturbance {
    /// Packets that get lost.
    pub lost: u64,
    /// Packets that arrive late, so that later ones overtake them.
    pub late: u64,
    /// Packets that arrive twice, the second time late.
    pub copied: u64,
    /// Maximum delay of late packets.
    pub delay: Nanos,
}

/// The nodes and the network between them.
pub struct SimulatedNetwork {
    nodes: Vec<Node>,
    links: u8,
    policy: Policy,
    in_transit: VecDeque<Packet>,
    cuts: BTreeSet<(SocketAddr, SocketAddr)>,
    /// The longest packet that arrives at each node, in bytes.
    path_mtus: Vec<u32>,
    disturbance: Disturbance,
    /// Delayed packets and their arrival times.
    late: Vec<(Nanos, Packet)>,
    /// The last random number.
    random: u64,
    /// The first packets that were sent.
    pub seen: Vec<Vec<u8>>,
}

/// Returns a node's address on a link.
pub fn address(node: usize, link: u8) -> SocketAddr {
    SocketAddr::from(([10, link, 0, node as u8 + 1], 5405 + u16::from(link)))
}

/// Returns the id of the node with this index. Ids start at 1.
fn node_id(node: usize) -> NodeId {
    NodeId(node as u32 + 1)
}

impl SimulatedNetwork {
    /// Creates `count` nodes with `links` links between each two.
    pub fn new(count: usize, links: u8, policy: Policy) -> SimulatedNetwork {
        let (nodes, seen, in_transit, cuts, disturbance, late) = Default::default();
        let path_mtus = vec![ETHERNET; count];
        let mut network =
            SimulatedNetwork { nodes, links, policy, in_transit, cuts, path_mtus, disturbance, late, random: 1, seen };
        network.nodes = (0..count).map(|node| network.create_node(node, count, 0)).collect();
        network
    }

    /// Returns the node with index `own` in its initial state, with enabled links to all other `nodes`.
    fn create_node(&self, own: usize, nodes: usize, now: Nanos) -> Node {
        let mut knet = Knet::new(own as u16 + 1);
        let mut shell = FakeShell { now, interface: ETHERNET, salt: (now / MILLIS) as u8, ..FakeShell::default() };
        for node in (0..nodes).filter(|&node| node != own) {
            knet.add_node(node_id(node), self.policy).expect("a new node");
            for link in 0..self.links {
                let ends = Endpoints { local: address(own, link), remote: address(node, link) };
                let pings = Pings { interval: 250, timeout: 500, precision: 2048 };
                let on = knet
                    .add_link(node_id(node), link, ends, now)
                    .and_then(|()| knet.set_pings(node_id(node), link, pings, 0))
                    .and_then(|()| knet.set_pong_count(node_id(node), link, 2))
                    .and_then(|()| knet.enable_link(node_id(node), link, true, &mut shell));
                on.expect("a new link");
            }
        }
        Node { knet, shell, received: Vec::new() }
    }

    /// Replaces a node by one without any state.
    pub fn restart(&mut self, node: usize) {
        let now = self.nodes[node].shell.now;
        self.nodes[node] = self.create_node(node, self.nodes.len(), now);
    }

    /// Advances the clock until all nodes reach each other. Panics after ten simulated seconds.
    pub fn await_links(&mut self) {
        let nodes = self.nodes.len();
        for _ in 0..100 {
            self.run(100 * MILLIS);
            if (0..nodes).all(|one| (0..nodes).all(|other| one == other || self.reaches(one, other))) {
                return;
            }
        }
        panic!("no links after ten seconds: {}", self.log(0));
    }

    /// Advances the clock by `time`, in steps of a millisecond. Delivers packets and fires timers on the way.
    pub fn run(&mut self, time: Nanos) {
        (0..time / STEP).for_each(|_| self.step(None));
    }

    /// Advances the clock while one node does not run. Then the node receives the packets that have arrived.
    pub fn sleep(&mut self, sleeper: usize, time: Nanos) {
        (0..time / STEP).for_each(|_| self.step(Some(sleeper)));
        self.step(None);
    }

    /// Advances the clock by [`STEP`], delivers the packets that survive the network's faults, and fires the nodes'
    /// timers. The node `sleeper` does not run; its packets stay in transit.
    fn step(&mut self, sleeper: Option<usize>) {
        for state in &mut self.nodes {
            state.shell.now += STEP;
            self.in_transit.extend(state.shell.sent.drain(..));
        }
        let now = self.nodes[0].shell.now;
        let due = self.late.extract_if(.., |(due, _)| *due <= now).map(|(_, packet)| packet);
        let mut arriving: Vec<Packet> = due.collect();
        for packet in std::mem::take(&mut self.in_transit) {
            let late = now + self.random(self.disturbance.delay.max(STEP));
            if self.happens(self.disturbance.copied) {
                self.late.push((late, packet.clone()));
            }
            if self.happens(self.disturbance.late) {
                self.late.push((late, packet));
            } else if !self.happens(self.disturbance.lost) {
                arriving.push(packet);
            }
        }
        for packet in arriving {
            let (from, to, bytes) = &packet;
            let node = (0..self.nodes.len()).find(|&node| (0..self.links).any(|link| address(node, link) == *to));
            let Some(node) = node else { continue };
            if sleeper == Some(node) {
                self.in_transit.push_back(packet);
                continue;
            }
            if self.seen.len() < SEEN_MAX {
                self.seen.push(bytes.clone());
            }
            if !self.cuts.contains(&(*from, *to)) && bytes.len() + HEADERS <= self.path_mtus[node] as usize {
                self.arrive(node, *from, bytes);
            }
        }
        for (_, state) in self.nodes.iter_mut().enumerate().filter(|&(node, _)| sleeper != Some(node)) {
            state.knet.handle_timeout(state.shell.now, &mut state.shell);
        }
    }

    /// Returns a random number below `limit`.
    fn random(&mut self, limit: u64) -> u64 {
        self.random = self.random.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (self.random >> 33) % limit
    }

    /// Returns true in `millionths` of all calls.
    fn happens(&mut self, millionths: u64) -> bool {
        millionths > 0 && self.random(1_000_000) < millionths
    }

    /// Delivers a packet to a node. It may come from any address.
    pub fn arrive(&mut self, node: usize, from: SocketAddr, packet: &[u8]) {
        let (state, mut frame) = (&mut self.nodes[node], Vec::new());
        if state.knet.receive(from, packet, state.shell.now, &mut frame, &mut state.shell) {
            state.received.push(frame);
        }
    }

    /// Sends a frame to one node, or to all.
    pub fn send(&mut self, from: usize, to: Option<usize>, frame: &[u8]) {
        self.with_node(from, |knet, shell| {
            let now = shell.clock();
            knet.send(to.map(node_id), frame, now, shell);
        });
    }

    /// Removes and returns the frames that a node has received since the last call.
    pub fn take_received(&mut self, node: usize) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.nodes[node].received)
    }

    /// Calls a function with a node's state machine.
    pub fn with_node<T>(&mut self, node: usize, act: impl FnOnce(&mut Knet, &mut dyn Shell) -> T) -> T {
        let state = &mut self.nodes[node];
        act(&mut state.knet, &mut state.shell)
    }

    /// Returns whether a node can send frames to another one.
    pub fn reaches(&self, from: usize, to: usize) -> bool {
        self.nodes[from].knet.is_reachable(node_id(to)) == Some(true)
    }

    /// Returns the state of the first link between two nodes.
    pub fn status(&self, from: usize, to: usize) -> LinkStatus {
        self.nodes[from].knet.link_status(node_id(to), 0).expect("every two nodes have one")
    }

    /// Returns a node's log.
    pub fn log(&self, node: usize) -> &str {
        &self.nodes[node].shell.log
    }

    /// Cuts the path from one node to another, or restores it.
    pub fn cut(&mut self, from: usize, to: usize, link: u8, cut: bool) {
        let path = (address(from, link), address(to, link));
        if cut {
            self.cuts.insert(path)
        } else {
            self.cuts.remove(&path)
        };
    }

    /// Sets the path MTU towards a node, in bytes with IP and UDP headers. Longer packets are lost without an error.
    pub fn set_path_mtu(&mut self, node: usize, mtu: u32) {
        self.path_mtus[node] = mtu;
    }

    /// Sets the MTU of a node's own interface, in bytes. Sending a longer packet fails with [`SendError::TooLong`].
    pub fn set_interface_mtu(&mut self, node: usize, mtu: u32) {
        self.nodes[node].shell.interface = mtu;
    }

    /// Makes the network lose a percentage of all packets.
    pub fn lose(&mut self, percent: u64) {
        self.disturb(Disturbance { lost: percent * 10_000, ..Disturbance::default() });
    }

    /// Sets the network's random faults.
    pub fn disturb(&mut self, disturbance: Disturbance) {
        self.disturbance = disturbance;
    }
}
