//! Targets for `aisd`: requests of programs, and messages of the group. Both run a simulated cluster of three nodes.

use crate::records::{self, Record, Writer};
use ais_sim::{Client, Network, SECOND, requests};
use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::FRAME_MAX;
use core_ais_messages::{Mode, Request};

const NODES: usize = 3;
const PIECE_MAX: usize = 1 << 16;

/// The kinds of steps. `selector` chooses the node.
mod step {
    /// The node's program sends the mode and the request in `bytes`.
    pub(super) const CALL: u8 = 0;
    /// The nodes in the bits of `arg` form one ring, and the others another.
    pub(super) const REGROUP: u8 = 1;
    /// The node's daemon is restarted.
    pub(super) const RESTART: u8 = 2;
    /// `arg` seconds pass, and all messages are delivered.
    pub(super) const SETTLE: u8 = 3;
    /// Each node's next message is delivered. In this node's, the bits of `bytes` are flipped from offset `arg` on.
    pub(super) const EXCHANGE: u8 = 4;
    pub(super) const COUNT: u8 = 5;
}

fn run(input: &[u8], damages_messages: bool) -> Network {
    let mut network = Network::new(NODES, PIECE_MAX);
    network.settle();
    let mut clients: [Client; NODES] = std::array::from_fn(|node| network.connect(node));
    for Record { kind, selector, arg, bytes } in records::read(input) {
        let node = usize::from(selector) % NODES;
        match kind % step::COUNT {
            step::CALL => {
                let mut reader = Reader::default();
                reader.push(&[&(bytes.len() as u32).to_le_bytes(), bytes].concat());
                if let Ok(Some((mode, request))) = reader.take(FRAME_MAX) {
                    network.begin(clients[node], mode, request);
                }
            }
            step::REGROUP => network.regroup(&[0, 1, 2].map(|bit| u64::from(arg >> bit & 1)), node),
            step::RESTART => {
                network.kill(node);
                network.start(node);
                clients[node] = network.connect(node);
            }
            step::SETTLE => {
                network.advance(SECOND * i64::from(arg));
                network.settle();
            }
            _ => {
                if let Some(packet) = network.next_packet(node).filter(|_| damages_messages) {
                    let start = usize::from(arg) % packet.len();
                    packet[start..].iter_mut().zip(bytes).for_each(|(byte, flips)| *byte ^= flips);
                }
                for sender in 0..NODES {
                    network.order(sender);
                }
            }
        }
        network.deliver_all();
    }
    network.regroup(&[0; NODES], 0);
    network.settle();
    network
}

/// Sends any requests. The replicas must be equal afterwards.
pub fn calls(input: &[u8]) {
    let mut network = run(input, false);
    let first = network.server(0).snapshot();
    assert!((0..NODES).all(|node| network.server(node).is_synchronized() && network.server(node).snapshot() == first));
}

/// Also damages reports, states and operations on their way, so that they still belong to the current round.
pub fn group(input: &[u8]) {
    run(input, true);
}

/// Returns a tour of each service, with a split and a merge in its middle. Most of them damage one of the merge's states.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let call = |stream: Writer, request: &Request| {
        stream.and(step::CALL, 0, 0, &frame::encode(&(Mode::WaitFor(9 * SECOND), request))[frame::HEADER..]).and(
            step::EXCHANGE,
            0,
            40,
            &[0; 40],
        )
    };
    let mut seeds = Vec::new();
    for tour in requests::tours(5 * SECOND) {
        let (before, after) = tour.split_at(tour.len() / 2);
        for (offset, flips) in (0..40).map(|place| (13 * place, u8::from(place > 0))) {
            let split =
                before.iter().fold(Writer::new(), call).and(step::REGROUP, 0, 4, b"").and(step::SETTLE, 0, 1, b"");
            let reported = (0..5)
                .fold(split.and(step::REGROUP, 0, 0, b""), |stream, _| stream.and(step::EXCHANGE, 0, 0, &[0; 100]));
            let merged = reported.and(step::EXCHANGE, 0, offset, &[flips; 2]).and(step::SETTLE, 0, 1, b"");
            seeds.push(after.iter().fold(merged, call).and(step::RESTART, 1, 0, b"").and(step::SETTLE, 0, 60, b"").0);
        }
    }
    seeds
}
