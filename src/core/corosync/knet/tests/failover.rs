//! Tests that a ring survives the failure of one of its two links, because the token arrives over the other one in time.

use core_knet::Policy;
use core_totem::{Action, Config, State, Totem};
use core_types::{MILLIS, Nanos, NodeId};
use test_doubles::links::SimulatedNetwork;

/// The token timeout in milliseconds. The links' timers of [`SimulatedNetwork`] and the other timeouts here depend on it.
const TOKEN: u32 = 1000;

struct Ring {
    network: SimulatedNetwork,
    totems: Vec<Totem>,
    now: Nanos,
}

impl Ring {
    /// Forms a ring of nodes with two links between them.
    fn form(nodes: usize) -> Ring {
        let mut network = SimulatedNetwork::new(nodes, 2, Policy::Passive);
        network.await_links();
        let now = network.with_node(0, |_, shell| shell.clock());
        let config = |node| Config {
            token: TOKEN,
            token_retransmit: 238,
            hold: 180,
            consensus: 1200,
            ..Config::new(NodeId(node as u32 + 1))
        };
        let mut totems: Vec<Totem> = (0..nodes).map(|node| Totem::new(config(node), now)).collect();
        totems.iter_mut().for_each(|totem| totem.start(now));
        let mut ring = Ring { network, totems, now };
        ring.run(2000);
        assert!(ring.is_whole());
        ring
    }

    fn is_whole(&self) -> bool {
        let nodes = self.totems.len();
        self.totems.iter().all(|totem| totem.state() == State::Operational && totem.members().len() == nodes)
    }

    fn run(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.network.run(MILLIS);
            self.now += MILLIS;
            for node in 0..self.totems.len() {
                for frame in self.network.take_received(node) {
                    self.totems[node].handle_frame(self.now, &frame);
                    self.act(node);
                }
                if self.totems[node].next_timeout().is_some_and(|due| due <= self.now) {
                    self.totems[node].handle_timeout(self.now);
                }
                self.act(node);
            }
        }
    }

    fn act(&mut self, node: usize) {
        while let Some(action) = self.totems[node].next_action(self.now) {
            match action {
                Action::SendToken { to, frame } => self.network.send(node, Some(to.0 as usize - 1), &frame),
                Action::Multicast { frame } => self.network.send(node, None, &frame),
                Action::Configuration(configuration) if !configuration.transitional => {
                    self.totems[node].finish_sync(self.now);
                }
                _ => {}
            }
        }
    }

    fn gathers(&self) -> u64 {
        self.totems.iter().map(|totem| totem.srp().gather_entered).sum()
    }
}

#[test]
fn a_ring_survives_the_failure_of_its_first_link() {
    for nodes in [2, 3] {
        // soon after the links have come up, when their timeouts are longer, and later
        for age in [0, 12_000] {
            let mut lost = Vec::new();
            for phase in (0..500).step_by(25) {
                let mut ring = Ring::form(nodes);
                ring.run(age + phase);
                let before = ring.gathers();
                for other in 1..nodes {
                    ring.network.cut(0, other, 0, true);
                    ring.network.cut(other, 0, 0, true);
                }
                ring.run(8000);
                if ring.gathers() != before || !ring.is_whole() {
                    lost.push(phase);
                }
            }
            assert!(lost.is_empty(), "{nodes} nodes, links up for {age} ms: new rings after failures at {lost:?}");
        }
    }
}
