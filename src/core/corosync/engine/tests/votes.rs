//! Test of votequorum's events on rings of several nodes.

mod network;

use core_corosync_config::map::Map;
use core_corosync_engine::service::Peer;
use core_corosync_engine::votequorum::Votequorum;
use core_corosync_engine::{Admission, Engine};
use core_corosync_messages::votequorum::ipc::{ExpectedVotesEvent, TrackRequest, response};
use core_totem::{Config, Totem};
use core_types::mar::track;
use core_types::{ConnId, MILLIS, Nanos, NodeId, ServiceId};
use network::{FORMED, Network, Node};
use std::collections::VecDeque;
use test_doubles::null_shell::NullShell;
use test_doubles::{FakeStateDirectory, Shared};
use zerocopy::{FromBytes, IntoBytes};

const NODES: u32 = 3;
const CLIENT: ConnId = ConnId(1);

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
