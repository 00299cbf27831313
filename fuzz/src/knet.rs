//! Targets for kronosnet's packets: a single packet, and three nodes with attackers that know every address and perhaps the keys.

use crate::mutate::edges;
use crate::records::{self, Writer};
use core_knet::crypto::{Keys, SALT};
use core_knet::wire::{self, Data, Ends, Packet, Ping, Probe, Reach, Report};
use core_knet::{FRAME_MAX, Policy};
use core_types::MILLIS;
use test_doubles::links::{SimulatedNetwork, address};

/// The kinds of steps.
pub mod step {
    /// `arg` milliseconds pass.
    pub const PASS: u8 = 0;
    /// `bytes` arrive at node `selector` as a packet from the other node's address, or from an attacker's if `arg` is odd. If
    /// bit 1 of `arg` is set, the packet is encrypted with the right keys.
    pub const PACKET: u8 = 1;
    /// Recorded packet number `arg` arrives at node `selector` again. Each `[offset u16, edge, width]` in `bytes` changes it.
    pub const REPLAY: u8 = 2;
    /// Node `selector` sends a frame of `arg` bytes.
    pub const SEND: u8 = 3;
    /// Node `selector` restarts.
    pub const RESTART: u8 = 4;
    /// The path from node `selector` to the other one is cut if `arg` is odd, and restored otherwise.
    pub const CUT: u8 = 5;
    /// Number of kinds.
    pub const COUNT: u8 = 6;
}

/// Maximum waiting time of one step, in milliseconds.
const PASS_MAX: u64 = 300;
/// Number of nodes. The third one is only a relay.
const NODES: usize = 3;
const KEY: [u8; 128] = [7; 128];

fn keys() -> Keys {
    Keys::new("aes128", "sha1", &KEY).expect("valid")
}

/// Makes a node take part in the relay. If `encrypted` is set, it encrypts its packets and accepts no others.
fn configure(world: &mut SimulatedNetwork, node: usize, encrypted: bool) {
    world.with_node(node, |knet, shell| {
        knet.set_relay(true, shell);
        if encrypted {
            let used = knet.set_keys(1, Some(keys())).and_then(|()| knet.use_keys(1, shell));
            used.expect("the node had no keys");
            knet.allow_clear(false, shell);
        }
    });
}

/// Runs a stream of steps. The nodes encrypt their packets if the first step's `selector` is odd. Frames must arrive again
/// afterwards.
pub fn run(input: &[u8]) {
    let encrypted = input.get(1).is_some_and(|selector| selector % 2 == 1);
    let mut world = SimulatedNetwork::new(NODES, 1, Policy::Passive);
    (0..NODES).for_each(|node| configure(&mut world, node, encrypted));
    world.await_links();
    let (mut steps, mut cuts) = (0, [false; 2]);
    for record in records::read(input) {
        steps += 1;
        let node = usize::from(record.selector) % 2;
        match record.kind % step::COUNT {
            step::PASS => world.run(u64::from(record.arg).min(PASS_MAX) * MILLIS),
            step::PACKET => {
                let mut packet = Vec::new();
                if record.arg & 2 == 0 {
                    packet.extend_from_slice(record.bytes);
                } else {
                    keys().seal(&[1; SALT], record.bytes, b"", &mut packet);
                }
                let attacker = usize::from(record.arg) & 1;
                world.arrive(node, address(1 - node + NODES * attacker, 0), &packet);
            }
            step::REPLAY => {
                let at = usize::from(record.arg) % world.seen.len();
                let mut packet = world.seen[at].clone();
                edges(&mut packet, record.bytes);
                world.arrive(node, address(1 - node, 0), &packet);
            }
            step::SEND => world.send(node, None, &vec![record.selector; record.arg.into()]),
            step::CUT => {
                cuts[node] = record.arg % 2 == 1;
                set_cuts(&mut world, cuts);
            }
            _ => {
                world.restart(node);
                configure(&mut world, node, encrypted);
            }
        }
        assert!((0..NODES).all(|node| world.take_received(node).iter().all(|frame| frame.len() <= FRAME_MAX)));
    }

    // A forged ping can say that a node takes no part in the relay. Only a real one corrects that, and it needs the path.
    if cuts.contains(&true) {
        set_cuts(&mut world, [false; 2]);
        world.run(2000 * MILLIS);
        set_cuts(&mut world, cuts);
    }
    check_recovery(&mut world, steps);
}

/// Cuts or restores the path from each of the first two nodes to the other.
fn set_cuts(world: &mut SimulatedNetwork, cuts: [bool; 2]) {
    for (node, is_cut) in cuts.into_iter().enumerate() {
        world.cut(node, 1 - node, 0, is_cut);
    }
}

/// Checks that the links recover by themselves. An attacker that sends future sequence numbers can make a node drop as many
/// frames.
fn check_recovery(world: &mut SimulatedNetwork, steps: usize) {
    // the relay's reports and the links' pings may have been forged
    world.run(2000 * MILLIS);
    world.await_links();
    for (from, to) in [(0, 1), (1, 0)] {
        for _ in 0..=steps {
            world.send(from, None, &[1; 4000]);
            world.run(2 * MILLIS);
        }
        assert!(world.take_received(to).contains(&vec![1; 4000]), "frames arrive after the input: {}", world.log(to));
    }
}

/// Reads a single packet. A valid one must stay the same when it is written again.
pub fn packet(input: &[u8]) {
    let Some((sender, packet)) = wire::read(input) else { return };
    let written = match packet.clone() {
        Packet::Data(data, body) => [&wire::data_header(sender, data)[..], body].concat(),
        Packet::Ping(ping) => wire::ping(sender, ping, false).to_vec(),
        Packet::Pong(ping) => wire::ping(sender, ping, true).to_vec(),
        Packet::Probe(probe) => wire::probe(sender, probe, false).to_vec(),
        Packet::ProbeReply(probe) => wire::probe(sender, probe, true).to_vec(),
        Packet::Report(report) => wire::report(sender, &report),
        Packet::Relayed(ends, data, body) => [&wire::relayed_header(sender, ends, data)[..], body].concat(),
    };
    assert_eq!(wire::read(&written), Some((sender, packet)), "a packet stays the same");
}

/// Returns one packet of each kind, as node 2 sends them.
pub(crate) fn packets() -> Vec<Vec<u8>> {
    let part = |index, count| Data { seq: 2, compression: 0, everyone: true, count, index };
    let ping = Ping { link: 0, time: [1; 16], seq: 1, timed: true };
    let probe = Probe { link: 0, size: 1500 };
    vec![
        [&wire::data_header(2, part(0, 1))[..], b"whole"].concat(),
        [&wire::data_header(2, part(1, 2))[..], b"first"].concat(),
        [&wire::data_header(2, part(2, 2))[..], b"last"].concat(),
        [&wire::data_header(2, Data { compression: 2, ..part(0, 1) })[..], b"\x50lub dub "].concat(),
        wire::ping(2, ping, false).to_vec(),
        wire::ping(2, Ping { timed: false, ..ping }, false).to_vec(),
        wire::ping(2, ping, true).to_vec(),
        wire::probe(2, probe, false).to_vec(),
        wire::probe(2, probe, true).to_vec(),
        wire::ping(2, Ping { time: wire::ping_time(1, true), ..ping }, false).to_vec(),
        wire::report(2, &Report { run: 5, ids: 0..=u16::MAX, reached: vec![Reach { node: 3, payload: 900 }] }),
        [&wire::relayed_header(2, Ends { origin: 3, destination: 1, run: 5 }, part(0, 1))[..], b"for it"].concat(),
        [&wire::relayed_header(2, Ends { origin: 2, destination: 3, run: 5 }, part(1, 2))[..], b"onwards"].concat(),
    ]
}

pub(crate) fn streams() -> Vec<Vec<u8>> {
    let stream = |selector: u8| {
        let begin =
            Writer::new().and(step::PASS, selector, 5, b"").and(step::SEND, 1, 9000, b"").and(step::PASS, 0, 3, b"");
        let attacked =
            packets().iter().fold(begin, |stream, packet| stream.and(step::PACKET, 0, u16::from(selector) * 2, packet));
        let attacked = attacked.and(step::CUT, 0, 1, b"").and(step::PASS, 0, 300, b"").and(step::SEND, 0, 9000, b"");
        attacked.and(step::REPLAY, 0, 20, &[8, 0, 1, 1]).and(step::RESTART, 1, 0, b"").and(step::PASS, 0, 300, b"").0
    };
    vec![stream(0), stream(1)]
}
