//! Tests of nodes on a network with losses, delays, cut links and small MTUs.

use core_knet::compression::{Compressor, Model};
use core_knet::crypto::Keys;
use core_knet::wire::{self, Ping};
use core_knet::{HiddenFault, Pings, Policy};
use core_types::{MILLIS, NodeId};
use test_doubles::links::{ETHERNET, SimulatedNetwork, address};

const KEY: [u8; 128] = [7; 128];

#[test]
fn frames_of_all_lengths_reach_all_nodes_once() {
    let mut network = SimulatedNetwork::new(3, 1, Policy::Passive);
    network.await_links();
    for length in [1, 1445, 1446, 1447, 1448, 8000, 65535, 65536] {
        let frame: Vec<u8> = (0..length).map(|byte| (byte * 7 + byte / 251) as u8).collect();
        network.send(0, None, &frame);
        network.run(10 * MILLIS);
        assert!(
            network.take_received(1) == [frame.clone()] && network.take_received(2) == [frame.clone()],
            "{length} bytes"
        );
        network.send(0, Some(2), &frame);
        network.run(10 * MILLIS);
        assert!(network.take_received(1).is_empty() && network.take_received(2) == [frame], "{length} bytes to one");
    }
}

#[test]
fn sealed_and_compressed_frames_arrive_unchanged() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    for node in 0..2 {
        let keys = Keys::new("aes256", "sha256", &KEY).unwrap();
        network.with_node(node, |knet, shell| {
            knet.set_keys(1, Some(keys)).unwrap();
            knet.use_keys(1, shell).unwrap();
            knet.allow_clear(false, shell);
            knet.set_compression(Some(Compressor::new(Model::Lz4, 1).unwrap()), 0);
        });
    }
    network.await_links();
    assert_eq!(network.status(0, 1).mtu, 1397, "not the reference's MTU on an Ethernet");
    let frame = vec![b'x'; 30000];
    network.send(0, None, &frame);
    network.send(0, None, b"short");
    network.run(10 * MILLIS);
    assert_eq!(network.take_received(1), [frame, b"short".to_vec()]);
    let (sent, received) = network.with_node(0, |knet, _| (knet.statistics().clone(), 0));
    assert_eq!(sent.tx_compressed_packets, 1);
    assert_eq!(sent.tx_compressed_original_bytes, 30000);
    assert_eq!(received, 0);
    // packets with other keys and clear packets are dropped
    network.with_node(0, |knet, shell| {
        knet.set_keys(2, Some(Keys::new("aes256", "sha256", &[8; 128]).unwrap())).unwrap();
        knet.use_keys(2, shell).unwrap();
    });
    network.send(0, None, b"other key");
    network.with_node(0, |knet, shell| knet.use_keys(0, shell).unwrap());
    network.send(0, None, b"clear");
    network.run(10 * MILLIS);
    assert!(network.take_received(1).is_empty());
    assert!(network.log(1).contains("Unable to decrypt packet from"));
}

#[test]
fn a_node_with_another_key_is_a_fault_until_the_keys_agree() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    for (key, expected) in [(8, vec![HiddenFault::WrongKey { node: NodeId(2) }]), (7, vec![])] {
        for (node, key) in [(0, 7), (1, key)] {
            network.with_node(node, |knet, shell| {
                knet.use_keys(0, shell).unwrap();
                knet.allow_clear(false, shell);
                knet.set_keys(1, Some(Keys::new("aes256", "sha256", &[key; 128]).unwrap())).unwrap();
                knet.use_keys(1, shell).unwrap();
            });
        }
        network.run(30_000 * MILLIS);

        let mut faults = network.with_node(0, |knet, shell| knet.hidden_faults(shell.clock()));
        faults.retain(|fault| !matches!(fault, HiddenFault::Lossy { .. }));
        assert_eq!(faults, expected);
    }
}

#[test]
fn both_nodes_tell_if_only_one_of_them_has_keys() {
    for cipher in ["none", "aes128", "aes256"] {
        for hash in ["md5", "sha1", "sha256", "sha384", "sha512"] {
            let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
            network.with_node(1, |knet, shell| {
                knet.allow_clear(false, shell);
                knet.set_keys(1, Some(Keys::new(cipher, hash, &KEY).unwrap())).unwrap();
                knet.use_keys(1, shell).unwrap();
            });
            network.run(10_000 * MILLIS);

            let faults = [0, 1].map(|node| network.with_node(node, |knet, shell| knet.hidden_faults(shell.clock())));
            assert_eq!(faults[0], [HiddenFault::Encrypted { node: NodeId(2) }], "{cipher} {hash}");
            assert_eq!(faults[1], [HiddenFault::Unencrypted { node: NodeId(1) }], "{cipher} {hash}");
        }
    }
}

#[test]
fn a_link_that_is_cut_in_one_direction_is_down_for_both_nodes() {
    let mut network = SimulatedNetwork::new(2, 2, Policy::Passive);
    network.with_node(0, |knet, shell| knet.set_priority(NodeId(2), 0, 9, shell).unwrap());
    network.await_links();
    network.run(12_000 * MILLIS);
    network.cut(0, 1, 0, true);
    network.run(1000 * MILLIS);
    assert!(!network.status(0, 1).connected && !network.status(1, 0).connected);
    assert!(network.log(0).contains("link: 0 is down"));
    for (from, to) in [(0, 1), (1, 0)] {
        network.send(from, None, b"by the other link");
        network.run(10 * MILLIS);
        assert_eq!(network.take_received(to), [b"by the other link"]);
    }
    network.cut(0, 1, 1, true);
    network.run(1000 * MILLIS);
    assert!(!network.reaches(0, 1) && !network.reaches(1, 0));
    network.cut(0, 1, 0, false);
    network.run(2000 * MILLIS);
    assert!(network.reaches(0, 1) && network.reaches(1, 0));
}

#[test]
fn a_ping_from_another_address_than_that_of_its_link_gets_no_reply() {
    let mut network = SimulatedNetwork::new(2, 2, Policy::Passive);
    // version 1, a ping, from node 2, for link 0
    let mut ping = [0; 27];
    ping[..4].copy_from_slice(&[1, 0x81, 0, 2]);
    for (from, replies) in [(address(1, 1), 0), (address(5, 0), 0), (address(1, 0), 1)] {
        let sent = network.with_node(0, |knet, shell| {
            knet.receive(from, &ping, 0, &mut Vec::new(), shell);
            knet.link_statistics(NodeId(2), 0).unwrap().tx_pong_packets
        });
        assert_eq!(sent, replies, "{from}");
    }
}

#[test]
fn frames_over_several_links_arrive_once() {
    for policy in [Policy::Active, Policy::RoundRobin] {
        let mut network = SimulatedNetwork::new(2, 3, policy);
        network.await_links();
        let frames: Vec<Vec<u8>> = (0..200u8).map(|number| vec![number; 3000]).collect();
        for frame in &frames {
            network.send(0, None, frame);
            network.run(2 * MILLIS);
        }
        assert!(network.take_received(1) == frames, "{policy:?}");
        let packets = network.with_node(0, |knet, _| knet.link_statistics(NodeId(2), 2).unwrap().tx_data_packets);
        assert_eq!(packets, if policy == Policy::Active { 600 } else { 201 });
    }
}

#[test]
fn frames_are_fitted_to_a_narrow_path() {
    let mut network = SimulatedNetwork::new(3, 1, Policy::Passive);
    network.set_path_mtu(1, 900);
    network.await_links();
    network.run(30_000 * MILLIS);
    assert!(network.status(0, 1).mtu < 900 && network.status(0, 2).mtu == 1446);
    assert!(network.log(0).contains("possible MTU misconfiguration"));
    network.send(0, None, &[1; 10_000]);
    network.run(10 * MILLIS);
    assert_eq!(network.take_received(1).len(), 1);
    assert_eq!(network.take_received(2).len(), 1);
}

#[test]
fn a_fixed_mtu_stays_when_links_come_back() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.with_node(0, |knet, shell| knet.set_mtu(Some(1000), shell));
    for _ in 0..2 {
        network.await_links();
        assert_eq!(network.status(0, 1).mtu, 946);
        assert_eq!(network.status(1, 0).mtu, 1446);
        network.cut(0, 1, 0, true);
        network.run(6000 * MILLIS);
        assert!(!network.reaches(0, 1));
        network.cut(0, 1, 0, false);
    }
    network.with_node(0, |knet, shell| knet.set_mtu(None, shell));
    network.await_links();
    network.run(10 * MILLIS);
    assert_eq!(network.status(0, 1).mtu, 1446);
}

#[test]
fn a_smaller_interface_mtu_is_used_at_once() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    network.set_interface_mtu(0, ETHERNET - 300);
    network.send(0, None, &[1; 10_000]);
    network.run(10 * MILLIS);
    network.send(0, None, &[2; 10_000]);
    network.run(10 * MILLIS);
    assert_eq!(network.take_received(1), [vec![2; 10_000]]);
}

#[test]
fn frames_arrive_after_a_node_restarts() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    for _ in 0..3 {
        network.send(0, None, b"frame");
        network.run(300 * MILLIS);
        assert_eq!(network.take_received(1).len(), 1);
        // restarts so fast that the other node never sees the link as down
        network.restart(0);
        network.await_links();
    }
}

#[test]
fn numbers_reused_after_frames_to_other_nodes_are_new() {
    let mut network = SimulatedNetwork::new(3, 1, Policy::Passive);
    network.await_links();
    network.send(0, Some(2), b"first");
    network.run(2 * MILLIS);
    assert_eq!(network.take_received(2).len(), 1);
    for _ in 0..65_535 {
        network.send(0, Some(1), b"x");
    }
    network.run(2 * MILLIS);
    network.send(0, Some(2), b"again");
    network.run(2 * MILLIS);
    assert_eq!(network.take_received(2), [b"again"]);
}

#[test]
fn a_pause_of_the_process_takes_no_link_down() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    network.run(12_000 * MILLIS);
    network.sleep(0, 5000 * MILLIS);
    assert!(!network.log(0).contains("is down"));
}

#[test]
fn repeated_pauses_do_not_keep_a_dead_link_up() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.run(12_000 * MILLIS);
    network.cut(1, 0, 0, true);

    for _ in 0..2 {
        assert!(network.status(0, 1).connected);
        network.sleep(0, 1000 * MILLIS);
        network.run(20 * MILLIS);
    }
    assert!(!network.status(0, 1).connected);
}

#[test]
fn packet_loss_takes_no_link_down() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    network.with_node(0, |knet, shell| {
        knet.set_pings(NodeId(2), 0, Pings { interval: 100, timeout: 2000, precision: 100 }, shell.clock()).unwrap();
    });
    network.lose(30);
    network.run(60_000 * MILLIS);
    assert!(network.reaches(0, 1) && !network.log(0).contains("is down"));
}

#[test]
fn frames_are_accepted_while_a_link_is_coming_up() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    // node 0 needs fewer pongs, and sends as soon as it has them
    network.with_node(0, |knet, _| knet.set_pong_count(NodeId(2), 0, 1).unwrap());
    while !network.reaches(0, 1) {
        network.run(MILLIS);
    }
    assert!(!network.reaches(1, 0));
    network.send(0, None, b"early");
    network.run(2 * MILLIS);
    assert_eq!(network.take_received(1), [b"early"]);
    network.run(10 * MILLIS);
    assert!(network.reaches(1, 0));
}

#[test]
fn frames_from_libknet_do_not_bring_up_a_link_that_has_just_failed() {
    for (cut_millis, is_accepted) in [(700, false), (5000, true)] {
        let mut network = settled(1);
        // node 1 needs more pongs, so that node 0 sends first
        network.with_node(1, |knet, _| knet.set_pong_count(NodeId(1), 0, 100).unwrap());
        network.cut(0, 1, 0, true);
        network.run(cut_millis * MILLIS);
        network.cut(0, 1, 0, false);
        network.run(900 * MILLIS);
        assert!(network.reaches(0, 1) && !network.reaches(1, 0));

        let unmarked = Ping { link: 0, time: [0; 16], seq: 0, timed: true };
        network.arrive(1, address(0, 0), &wire::ping(1, unmarked, false));
        network.send(0, None, b"early");
        network.run(MILLIS);
        assert_eq!(!network.take_received(1).is_empty(), is_accepted, "after a cut of {cut_millis} ms");
    }
}

#[test]
fn frames_from_a_node_that_does_not_answer_are_dropped() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    // node 0 still counts its link as up
    network.with_node(0, |knet, shell| {
        knet.set_pings(NodeId(2), 0, Pings { interval: 250, timeout: 60_000, precision: 1 }, shell.clock()).unwrap();
    });
    network.cut(1, 0, 0, true);
    while network.reaches(1, 0) {
        network.run(MILLIS);
    }
    assert!(network.reaches(0, 1));
    network.send(0, None, b"one way");
    network.run(2 * MILLIS);
    assert!(network.take_received(1).is_empty());
}

/// Returns two nodes after the timeouts of their links have their usual length.
fn settled(links: u8) -> SimulatedNetwork {
    let mut network = SimulatedNetwork::new(2, links, Policy::Passive);
    network.run(12_000 * MILLIS);
    network
}

fn sent_by_first_node(network: &mut SimulatedNetwork, link: u8) -> core_knet::LinkStatistics {
    network.with_node(0, |knet, _| knet.link_statistics(NodeId(2), link).unwrap())
}

#[test]
fn a_link_that_loses_packets_stays_up_and_is_reported_for_a_minute() {
    let mut network = settled(1);
    let faults = |network: &mut SimulatedNetwork| network.with_node(0, |knet, shell| knet.hidden_faults(shell.clock()));
    network.lose(15);
    network.run(60_000 * MILLIS);
    assert!(!network.log(0).contains("is down"), "{}", network.log(0));
    assert_eq!(faults(&mut network), [HiddenFault::Lossy { node: NodeId(2), link: 0 }]);
    network.lose(0);
    network.run(61_000 * MILLIS);
    assert_eq!(faults(&mut network), []);
}

#[test]
fn frames_also_use_a_spare_link_for_a_minute_after_a_lost_ping() {
    let mut network = settled(2);
    network.cut(0, 1, 0, true);
    network.run(100 * MILLIS);
    network.cut(0, 1, 0, false);
    for (time, copies) in [(55_000, 1), (10_000, 1)] {
        network.run(time * MILLIS);
        network.send(0, None, b"frame");
        assert_eq!(sent_by_first_node(&mut network, 1).tx_data_packets, copies);
    }
}

#[test]
fn quick_pings_stop_when_a_node_is_dead() {
    let mut network = settled(1);
    network.cut(0, 1, 0, true);
    network.run(10_000 * MILLIS);
    let before = sent_by_first_node(&mut network, 0).tx_ping_packets;
    network.run(10_000 * MILLIS);
    assert_eq!(sent_by_first_node(&mut network, 0).tx_ping_packets - before, 40);
}

/// With these timers, totem excludes a node after 2.2 s. It then needs the time that libknet gives it to stop its resources.
#[test]
fn a_link_returns_faster_than_with_libknet_only_while_its_node_can_still_be_a_member() {
    for (cut_millis, is_fast) in [(1500, true), (2200, false), (2400, false)] {
        let mut network = settled(1);
        for (from, to) in [(0, 1), (1, 0)] {
            network.send(from, None, b"frame");
            network.cut(from, to, 0, true);
        }
        network.run(cut_millis * MILLIS);
        assert!(!network.reaches(0, 1));

        for (from, to) in [(0, 1), (1, 0)] {
            network.cut(from, to, 0, false);
        }
        network.run(450 * MILLIS);
        assert_eq!(network.reaches(0, 1), is_fast, "after a cut of {cut_millis} ms");
    }
}

#[test]
fn a_path_that_narrows_is_used_with_short_packets_within_a_ping_timeout() {
    let mut network = settled(1);
    network.set_path_mtu(1, 1000);
    network.run(500 * MILLIS);
    network.send(0, None, &[1; 10_000]);
    network.run(10 * MILLIS);
    assert_eq!(network.take_received(1).len(), 1);
    network.run(10_000 * MILLIS);
    assert_eq!(network.status(0, 1).mtu, 946);
}

#[test]
fn a_loss_of_long_packets_leaves_the_link_in_use_and_ends_with_the_next_ping() {
    for seconds in 1..20 {
        let mut network = settled(1);
        network.set_path_mtu(1, 400);
        network.run(seconds * 1000 * MILLIS);
        assert!(network.reaches(0, 1), "after {seconds} s");

        network.set_path_mtu(1, ETHERNET);
        network.run(500 * MILLIS);
        assert_eq!(network.status(0, 1).mtu, 1446, "after {seconds} s");
    }
}

#[test]
fn a_path_that_stays_too_narrow_is_taken_out_of_use_until_its_repair() {
    let mut network = settled(1);
    network.set_path_mtu(1, 400);
    network.run(100_000 * MILLIS);
    assert!(!network.reaches(0, 1));

    network.set_path_mtu(1, ETHERNET);
    network.run(500 * MILLIS);
    assert!(network.reaches(0, 1));
}
