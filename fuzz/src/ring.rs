//! A target with a ring of totem machines. They have a perfect network and a virtual clock, and receive frames from attackers.

use crate::mutate::edges;
use crate::records::{self, Record};
use core_totem::wire::{self, Kind, MCAST_HEADER};
use core_totem::{Action, Config, Group, State, Totem};
use core_types::{Guarantee, MILLIS, Nanos, NodeId};

/// The kinds of steps.
pub mod step {
    /// `arg` milliseconds pass.
    pub const PASS: u8 = 0;
    /// Recorded frame number `arg` arrives at node `selector` again. Each `[offset u16, edge, width]` in `bytes` changes it.
    pub const REPLAY: u8 = 1;
    /// `bytes` arrive at node `selector` as a frame.
    pub const FRAME: u8 = 2;
    /// Node `selector` sends a message of `arg` bytes.
    pub const SEND: u8 = 3;
    /// Node `selector` restarts with the sequence number that it stored.
    pub const RESTART: u8 = 4;
    /// Node `selector` is cut off or connected again.
    pub const CUT: u8 = 5;
    /// `bytes` replace the packed contents of the next multicast frame of node `selector`. If `arg` is not 0, the frame has the
    /// other byte order.
    pub const PACKED: u8 = 6;
    /// Node `selector` forms a new ring, as if the token was lost.
    pub const GATHER: u8 = 7;
    /// Number of kinds.
    pub const COUNT: u8 = 8;
}

const NODES: usize = 3;
/// Maximum number of actions that one input may cause. A full queue of frames and messages causes far fewer.
const ACTIONS_MAX: usize = 50_000;
/// Maximum number of recorded frames.
const SEEN_MAX: usize = 400;
/// Maximum waiting time of one step and of all steps, in milliseconds.
const PASS_MAX: u64 = 300;
const PASSES_MAX: u64 = 1500;
/// Maximum time until the ring has formed again, in milliseconds.
const RECOVERY_MAX: u64 = 8000;

struct Node {
    totem: Totem,
    ring_seq: u64,
    cut: bool,
    packed: Option<(Vec<u8>, bool)>,
}

struct Ring {
    now: Nanos,
    nodes: Vec<Node>,
    seen: Vec<Vec<u8>>,
}

fn totem(index: usize, ring_seq: u64, now: Nanos) -> Totem {
    let id = NodeId(index as u32 + 1);
    let timers = Config { token: 100, token_retransmit: 23, hold: 8, consensus: 120, merge: 50, ..Config::new(id) };
    // only this limit ends a token that reports messages which no node sent, as in the reference
    let timers = Config { fail_recv_const: 100, ..timers };
    let mut totem = Totem::new(Config { mtu: 1472, ring_seq, ..timers }, now);
    totem.start(now);
    totem
}

/// Runs a stream of steps in a ring. Checks that the ring forms again afterwards.
pub fn run(input: &[u8]) {
    let mut ring = Ring::formed();
    let mut passed = 0;
    for record in records::read(input) {
        let millis = ring.step(&record).min(PASSES_MAX - passed);
        passed += millis;
        ring.run(millis);
    }
    ring.nodes.iter_mut().for_each(|node| node.cut = false);
    for _ in 0..RECOVERY_MAX / 100 {
        if ring.is_formed() {
            return;
        }
        ring.run(100);
    }
    assert!(ring.is_formed(), "no ring {RECOVERY_MAX} ms after the input: {}", ring.describe());
}

impl Ring {
    fn formed() -> Ring {
        let node = |index| Node { totem: totem(index, 0, 0), ring_seq: 0, cut: false, packed: None };
        let mut ring = Ring { now: 0, nodes: (0..NODES).map(node).collect(), seen: Vec::new() };
        for _ in 0..400 {
            ring.run(1);
            if ring.is_formed() {
                break;
            }
        }
        assert!(ring.is_formed(), "the ring forms");
        ring
    }

    fn is_formed(&self) -> bool {
        let first = self.nodes[0].totem.ring();
        let is_formed = |node: &Node| {
            node.totem.state() == State::Operational
                && node.totem.members().len() == NODES
                && node.totem.ring() == first
        };
        self.nodes.iter().all(is_formed)
    }

    fn describe(&self) -> String {
        let one = |node: &Node| format!("{:?} {:?} {}", node.totem.state(), node.totem.members(), node.totem.ring());
        self.nodes.iter().map(one).collect::<Vec<_>>().join("; ")
    }

    /// Carries out a step. Returns how many milliseconds must pass afterwards.
    fn step(&mut self, record: &Record<'_>) -> u64 {
        let (index, now) = (usize::from(record.selector) % NODES, self.now);
        let node = &mut self.nodes[index];
        match record.kind % step::COUNT {
            step::PASS => return u64::from(record.arg).min(PASS_MAX),
            step::REPLAY => {
                let Some(at) = usize::from(record.arg).checked_rem(self.seen.len()) else { return 0 };
                let mut frame = self.seen[at].clone();
                edges(&mut frame, record.bytes);
                node.totem.handle_frame(now, &frame);
            }
            step::FRAME => node.totem.handle_frame(now, record.bytes),
            step::SEND => {
                let guarantee = if record.bytes.is_empty() { Guarantee::Agreed } else { Guarantee::Safe };
                let message = vec![index as u8; usize::from(record.arg)];
                // The queue may be full.
                let _ignored = node.totem.multicast(now, Group::Services, guarantee, &[&message]);
            }
            step::RESTART => node.totem = totem(index, node.ring_seq, now),
            step::CUT => node.cut = !node.cut,
            step::PACKED => {
                node.packed = Some((record.bytes.to_vec(), record.arg != 0));
                // The queue may be full.
                let _ignored = node.totem.multicast(now, Group::Services, Guarantee::Agreed, &[b"in its place"]);
            }
            _ => node.totem.force_gather(now),
        }
        self.exchange(1);
        1
    }

    fn run(&mut self, millis: u64) {
        for _ in 0..millis {
            self.now += MILLIS;
            for node in &mut self.nodes {
                node.totem.handle_timeout(self.now);
            }
            self.exchange(3);
        }
    }

    /// Carries out the actions of all nodes this many times.
    fn exchange(&mut self, rounds: usize) {
        for index in (0..rounds).flat_map(|_| 0..NODES) {
            let mut actions = 0;
            while let Some(action) = self.nodes[index].totem.next_action(self.now) {
                actions += 1;
                assert!(actions < ACTIONS_MAX, "one input causes endless actions");
                match action {
                    Action::SendToken { to, frame } => self.send(index, &frame, |other| other + 1 == to.0 as usize),
                    Action::Multicast { frame } => {
                        let packed = if is_mcast(&frame) { self.nodes[index].packed.take() } else { None };
                        match packed {
                            Some((contents, swapped)) => {
                                self.send(index, &repacked(&frame, &contents, swapped), |_| true);
                            }
                            None => self.send(index, &frame, |_| true),
                        }
                    }
                    Action::Configuration(configuration) if !configuration.transitional => {
                        self.nodes[index].totem.finish_sync(self.now);
                    }
                    Action::StoreRingId(ring) => self.nodes[index].ring_seq = ring.seq,
                    _ => {}
                }
            }
        }
    }

    fn send(&mut self, from: usize, frame: &[u8], to: impl Fn(usize) -> bool) {
        if self.nodes[from].cut {
            return;
        }
        if self.seen.len() < SEEN_MAX {
            self.seen.push(frame.to_vec());
        }
        for index in (0..NODES).filter(|&index| index != from && to(index)) {
            if !self.nodes[index].cut {
                self.nodes[index].totem.handle_frame(self.now, frame);
            }
        }
    }
}

fn is_mcast(frame: &[u8]) -> bool {
    frame.len() >= MCAST_HEADER && frame[3] == Kind::Mcast as u8
}

/// Returns a multicast frame with other contents. Swaps the byte order if wanted.
fn repacked(frame: &[u8], contents: &[u8], swapped: bool) -> Vec<u8> {
    /// Sizes of the fields in a multicast's header, in bytes.
    const FIELDS: [usize; 13] = [2, 1, 1, 1, 4, 4, 4, 4, 4, 4, 8, 4, 4];
    let mut head = frame[..MCAST_HEADER].to_vec();
    if swapped {
        let mut at = 0;
        for width in FIELDS {
            head[at..at + width].reverse();
            at += width;
        }
        debug_assert_eq!(at, MCAST_HEADER);
    }
    head.extend_from_slice(contents);
    head
}

/// Reads a single frame. A valid one must stay the same when it is written again.
pub fn frame(input: &[u8]) {
    let Ok(read) = wire::parse(input) else { return };
    let sender = input.get(5..9).and_then(|bytes| bytes.try_into().ok()).map_or(0, u32::from_ne_bytes);
    let sender = NodeId(if read.swapped { sender.swap_bytes() } else { sender });
    let mut out = Vec::new();
    match &read.packet {
        wire::Packet::Token(token) => wire::put_token(&mut out, sender, NodeId(0), token),
        wire::Packet::Mcast(mcast) => out.extend_from_slice(&wire::mcast_header(mcast)),
        wire::Packet::MergeDetect { from, ring } => wire::put_merge_detect(&mut out, *from, *ring),
        wire::Packet::Join(join) => wire::put_join(&mut out, join),
        wire::Packet::Commit(token) => wire::put_commit(&mut out, sender, NodeId(0), token),
        wire::Packet::Beacon(beacon) => wire::put_beacon(&mut out, beacon),
        wire::Packet::HoldCancel { ring } => wire::put_hold_cancel(&mut out, sender, *ring),
    }
    let again = wire::parse(&out).expect("what was read can be written");
    assert_eq!(again.packet, read.packet, "a frame stays the same");
}

/// Returns the frames of a ring that forms, carries messages, loses a node and gets it back. Corpora start with them.
pub fn valid_frames() -> Vec<Vec<u8>> {
    let mut ring = Ring::formed();
    let step = |kind, selector, arg| Record { kind, selector, arg, bytes: b"" };
    for record in [
        step(step::SEND, 0, 100),
        step(step::SEND, 1, 4000),
        step(step::PASS, 0, 20),
        step(step::CUT, 2, 0),
        step(step::SEND, 0, 900),
        step(step::PASS, 0, 300),
        step(step::CUT, 2, 0),
        step(step::SEND, 2, 10),
        step(step::PASS, 0, 300),
    ] {
        let millis = ring.step(&record);
        ring.run(millis);
    }
    ring.seen
}
