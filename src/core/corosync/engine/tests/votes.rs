//! Test of votequorum's events on rings of several nodes.

use core_engine::{Admission, Destination, Engine};
use core_icmap::Map;
use core_service::Peer;
use core_totem::{Config, Totem};
use core_types::mar::track;
use core_types::{ConnId, MILLIS, Nanos, NodeId, ServiceId};
use core_votequorum::Votequorum;
use core_votequorum::wire::ipc::{ExpectedVotesEvent, TrackRequest, response};
use std::collections::VecDeque;
use test_doubles::null_shell::NullShell;
use test_doubles::{FakeStateDirectory, Shared};
use zerocopy::{FromBytes, IntoBytes};

const NODES: u32 = 3;
/// Time that a frame needs from node to node.
const LATENCY: Nanos = MILLIS / 5;
/// Minimum time between two steps.
const STEP_MIN: Nanos = LATENCY / 2;
/// Time in which a ring forms and its sync ends.
const FORMED: Nanos = 5000 * MILLIS;
const CLIENT: ConnId = ConnId(1);

/// A node that runs.
struct Node {
    engine: Engine,
    shell: NullShell,
}

/// Nodes with `allow_downscale` and their network.
struct Network {
    /// The nodes in the order of their ids. `None`: the node is stopped.
    nodes: Vec<Option<Node>>,
    now: Nanos,
    /// Frames with their time of arrival and their sender.
    frames: VecDeque<(Nanos, usize, Destination, Vec<u8>)>,
}

impl Node {
    fn start(id: u32, now: Nanos) -> Node {
        let mut map = Map::new();
        for node in 0..NODES {
            map.set(&format!("nodelist.node.{node}.nodeid"), node + 1).unwrap();
        }
        map.set("nodelist.local_node_pos", id - 1).unwrap();
        map.set("quorum.provider", "corosync_votequorum").unwrap();
        map.set("quorum.allow_downscale", 1u8).unwrap();
        let mut engine = Engine::new(NodeId(id), map, Totem::new(Config::new(NodeId(id)), now));
        let mut shell = NullShell::at(now);
        let votequorum = Votequorum::new(Shared::<FakeStateDirectory>::default());
        engine.load(&mut shell, vec![Box::new(votequorum)]).unwrap();
        engine.start(&mut shell);
        engine.client_connected(&mut shell, CLIENT, ServiceId::Votequorum, Peer { pid: 1, uid: 0, gid: 0 });
        let track = TrackRequest::new(0, track::CHANGES);
        assert_eq!(engine.client_request(&mut shell, CLIENT, track.as_bytes()), Admission::Handled);
        Node { engine, shell }
    }
}

impl Network {
    /// Stops a node in an orderly way and waits until the others have formed a ring.
    fn stop(&mut self, index: usize) {
        let Node { engine, shell } = self.nodes[index].as_mut().expect("a node that runs");
        engine.stop(shell);
        self.pass(FORMED);
        let Node { engine, shell } = self.nodes[index].as_mut().expect("a node that runs");
        engine.leave(shell);
        self.pass(FORMED);
        self.nodes[index] = None;
    }

    fn pass(&mut self, time: Nanos) {
        let until = self.now + time;
        while self.now < until {
            for (index, node) in self.nodes.iter_mut().enumerate() {
                let Some(Node { engine, shell }) = node else { continue };
                shell.now = self.now;
                engine.run(shell);
                let sent = shell.frames.drain(..);
                self.frames.extend(sent.map(|(destination, frame)| (self.now + LATENCY, index, destination, frame)));
            }
            let deadlines = self.nodes.iter().flatten().filter_map(|node| node.engine.next_deadline());
            let next = deadlines.chain(self.frames.front().map(|frame| frame.0)).min().unwrap_or(until);
            self.now = next.max(self.now + STEP_MIN).min(until);
            let arrived = self.frames.iter().take_while(|frame| frame.0 <= self.now).count();
            for (_, from, destination, frame) in self.frames.drain(..arrived) {
                for (index, node) in self.nodes.iter_mut().enumerate().filter(|(index, _)| *index != from) {
                    let is_receiver = destination == Destination::Everyone
                        || destination == Destination::Node(NodeId(index as u32 + 1));
                    if let Some(Node { engine, shell }) = node.as_mut().filter(|_| is_receiver) {
                        shell.now = self.now;
                        engine.handle_frame(shell, &frame);
                    }
                }
            }
        }
    }
}

/// Returns the expected votes in the events that the node's client has received since the last call.
fn expected_votes(node: &mut Node) -> Vec<u32> {
    let events = node.shell.events.drain(..);
    let expected = events.filter_map(|(_, event)| ExpectedVotesEvent::read_from_bytes(&event).ok());
    expected.filter(|event| event.header.id == response::EXPECTED_VOTES).map(|event| event.expected_votes).collect()
}

/// The members go on with a sync in an order that depends on the token. It decides whether the returning node's votes are
/// counted again after another member's message.
#[test]
fn a_returning_node_causes_as_many_events_with_expected_votes_as_in_the_reference() {
    // measured with corosync 3.1.7 on three nodes
    let reference = [(0, [vec![3, 3], vec![3, 3]]), (1, [vec![3], vec![3, 3]]), (2, [vec![3], vec![3]])];
    for (returning, expected) in reference {
        let now = 1000 * MILLIS;
        let nodes = (1..=NODES).map(|id| Some(Node::start(id, now))).collect();
        let mut network = Network { nodes, now, frames: VecDeque::new() };
        network.pass(FORMED);
        network.stop(returning);
        network.nodes.iter_mut().flatten().for_each(|node| node.shell.events.clear());
        network.nodes[returning] = Some(Node::start(returning as u32 + 1, network.now));
        network.pass(FORMED);
        let others = network.nodes.iter_mut().enumerate().filter(|(index, _)| *index != returning);
        let events: Vec<Vec<u32>> = others.filter_map(|(_, node)| node.as_mut().map(expected_votes)).collect();
        assert_eq!(events, expected, "node {} returns", returning + 1);
    }
}
