//! Tests of frames that go round a broken path.

use core_knet::wire::{self, Data, Ends};
use core_knet::{HiddenFault, Policy};
use core_types::{MILLIS, NodeId};
use test_doubles::links::{SimulatedNetwork, address};

fn set_relay(network: &mut SimulatedNetwork, node: usize, is_on: bool) {
    network.with_node(node, |knet, shell| knet.set_relay(is_on, shell));
}

/// Returns nodes that take part in the relay, after the timeouts of their links have their usual length.
fn settled(nodes: usize) -> SimulatedNetwork {
    let mut network = SimulatedNetwork::new(nodes, 1, Policy::Passive);
    (0..nodes).for_each(|node| set_relay(&mut network, node, true));
    network.run(12_000 * MILLIS);
    network
}

/// Returns three nodes, of which the first two have not reached each other for some time.
fn broken() -> SimulatedNetwork {
    let mut network = settled(3);
    network.cut(0, 1, 0, true);
    network.run(2000 * MILLIS);
    assert!(!network.status(0, 1).connected && !network.status(1, 0).connected);
    network
}

/// Sends a frame from one node to another, and returns whether it has arrived exactly once.
fn arrives(network: &mut SimulatedNetwork, from: usize, to: usize, frame: &[u8]) -> bool {
    network.send(from, Some(to), frame);
    network.run(5 * MILLIS);
    network.take_received(to) == [frame]
}

fn hidden_faults(network: &mut SimulatedNetwork, node: usize) -> Vec<HiddenFault> {
    network.with_node(node, |knet, shell| knet.hidden_faults(shell.clock()))
}

#[test]
fn a_broken_path_is_used_through_a_third_node_and_reported_until_it_works() {
    let mut network = broken();
    assert!(arrives(&mut network, 0, 1, &[1; 30_000]) && arrives(&mut network, 1, 0, b"back"));
    assert!(network.take_received(2).is_empty());
    assert_eq!(hidden_faults(&mut network, 0), [HiddenFault::Relayed { node: NodeId(2), via: NodeId(3) }]);
    network.cut(0, 1, 0, false);
    network.run(1000 * MILLIS);
    assert_eq!(hidden_faults(&mut network, 0), []);
}

#[test]
fn no_frame_arrives_twice_while_the_relay_takes_over_and_hands_back() {
    let mut network = settled(3);
    // only the pongs of the second node are lost, so the first one's frames arrive on both ways
    network.cut(1, 0, 0, true);
    for number in 0..3000u32 {
        network.cut(1, 0, 0, number < 1500);
        network.send(0, None, &number.to_be_bytes());
        network.run(MILLIS);
    }
    network.run(5 * MILLIS);
    let mut received = network.take_received(1);
    received.sort();
    assert!(
        received.iter().cloned().eq((0..3000u32).map(|number| number.to_be_bytes().to_vec())),
        "{}",
        received.len()
    );
}

#[test]
fn frames_arrive_after_a_node_behind_a_relay_restarts() {
    let mut network = broken();
    assert!(arrives(&mut network, 0, 1, b"first life"));
    // so fast that the relay does not notice it
    network.restart(0);
    set_relay(&mut network, 0, true);
    network.run(2000 * MILLIS);
    assert!(arrives(&mut network, 0, 1, b"second life"));
}

#[test]
fn numbers_reused_after_frames_to_other_nodes_are_new_behind_a_relay() {
    let mut network = broken();
    assert!(arrives(&mut network, 0, 1, b"first"));
    (0..2 * 65_535 - 1).for_each(|_| network.send(0, Some(2), b"x"));
    network.run(5 * MILLIS);
    assert!(arrives(&mut network, 0, 1, b"again"));
}

#[test]
fn frames_fit_a_narrower_second_hop() {
    let mut network = broken();
    network.set_path_mtu(1, 900);
    network.run(2000 * MILLIS);
    assert!(arrives(&mut network, 0, 1, &[1; 30_000]));
}

#[test]
fn both_ends_and_the_relay_must_take_part() {
    for node in 0..3 {
        let mut network = broken();
        set_relay(&mut network, node, false);
        network.run(1000 * MILLIS);
        assert!(!network.reaches(0, 1) && !network.reaches(1, 0), "without node {node}");
        set_relay(&mut network, node, true);
        network.run(1000 * MILLIS);
        assert!(arrives(&mut network, 0, 1, b"again"));
    }
}

#[test]
fn a_dead_node_is_not_reachable_through_a_relay() {
    let mut network = settled(3);
    (1..3).for_each(|node| network.cut(node, 0, 0, true));
    network.run(1000 * MILLIS);
    assert!(!network.reaches(1, 0) && !network.reaches(2, 0));
}

#[test]
fn only_a_packet_from_its_origin_s_address_is_forwarded() {
    let mut network = settled(4);
    let data = Data { seq: 9, compression: 0, everyone: false, count: 1, index: 0 };
    let ends = Ends { origin: 1, destination: 2, run: 0 };
    // from a stranger's address, from another relay, and from the origin
    for (from, sender, frames) in [(7, 1, 0), (3, 4, 0), (0, 1, 1)] {
        network.arrive(2, address(from, 0), &[&wire::relayed_header(sender, ends, data)[..], b"frame"].concat());
        network.run(5 * MILLIS);
        assert_eq!(network.take_received(1).len(), frames, "from {from}");
    }
}

#[test]
fn a_sender_is_known_by_its_ip_address_whatever_its_port_is() {
    let mut network = broken();
    let data = Data { seq: 9, compression: 0, everyone: false, count: 1, index: 0 };
    let direct = wire::data_header(3, data).to_vec();
    let relayed = wire::relayed_header(3, Ends { origin: 2, destination: 1, run: 7 }, data).to_vec();

    for header in [direct, relayed] {
        let packet = [&header[..], b"frame"].concat();
        network.arrive(0, address(7, 0), &packet);
        assert!(network.take_received(0).is_empty());

        network.arrive(0, (address(2, 0).ip(), 40_000).into(), &packet);
        assert_eq!(network.take_received(0), [b"frame"]);
    }
}
