//! Single situations, each with the exact result.

use crate::world::{World, seconds, standby};
use core_heartbeat_engine::Input;
use core_heartbeat_engine::config::NodeIds;
use core_heartbeat_engine::messaging::{ClientId, Credentials};
use core_heartbeat_messages::{Message, NodeName, api::Request, decode, field};
use std::time::Duration;

const FENCED: &str = "auto_failback on\nstonith_host * null n1";
const ALL: &str = "n1a n1b n2a";
pub(crate) const PERMITTED: Credentials = Credentials { pid: 50, uid: 7, gid: 7 };

/// Signs a client on, and returns the reason if it is refused.
pub(crate) fn sign_on(world: &mut World, host: usize, id: u64, name: &str, process: Credentials) -> Option<String> {
    world.hosts[host].delivered.clear();
    world.input(
        host,
        Input::Client(ClientId(id), process, Request::SignOn { uid: 7, gid: 8 }.to_message(name, process.pid)),
    );
    world.hosts[host].delivered[0].parse(field::INFO)
}

#[test]
fn a_node_that_starts_alone_starts_nothing_before_the_reset_succeeds() {
    for mode in ["on", "legacy"] {
        let mut world = World::new(1, &format!("auto_failback {mode}\nstonith_host * null n1"));
        world.faults.failures = 1000;
        world.start(0);
        world.run(seconds(19));
        assert_eq!(world.resets, 0);
        world.run(seconds(60));
        assert!(world.resets > 3);
        assert_eq!(world.placement(), ["", ""]);
        world.faults.failures = 0;
        world.faults.devices_lie = true;
        world.run(seconds(30));
        assert_eq!(world.placement(), [ALL, ""]);
    }
}

#[test]
fn failed_resets_end_when_the_peer_is_back() {
    let mut world = World::running(1, FENCED);
    world.faults.failures = 1000;
    world.power_off(1);
    world.run(seconds(30));
    world.start(1);
    let resets = world.resets;
    world.run(seconds(60));
    assert_eq!(world.resets, resets);
    assert_eq!(world.placement(), ["n1a n1b", "n2a"]);
}

#[test]
fn only_the_passive_node_fences_after_a_split() {
    let mut world = World::running(1, FENCED);
    world.write_fifo(1, &standby("all"));
    world.run(seconds(30));
    world.faults.is_cut = [true; 2];
    world.run(seconds(28));
    assert_eq!(world.resets, 1);
    assert_eq!(world.placement(), ["", ALL]);
}

#[test]
fn a_peer_that_dies_before_its_first_claim_is_reset_while_all_groups_are_claimed() {
    let mut world = World::running(1, FENCED);
    world.power_off(1);
    world.start(1);
    world.power_off(1);
    world.faults.failures = 1000;
    world.run(seconds(15));
    assert!(world.resets > 0);
    assert_eq!(world.placement(), ["n1a n1b", ""]);
    let mut sent = world.hosts[0].sent.iter().map(|packet| decode(&packet.datagram).unwrap());
    assert!(sent.any(|message| message.text(field::HOLDING) == Some("all")));
}

#[test]
fn a_group_that_does_not_stop_is_not_handed_over() {
    let mut world = World::running(1, FENCED);
    world.faults.failures = 1000;
    world.input(0, Input::Shutdown);
    world.run(seconds(100));
    assert_eq!(world.placement(), ["n1a n1b", "n2a"]);
    world.faults.failures = 0;
    world.run(seconds(60));
    assert_eq!(world.resets, 0);
    assert_eq!(world.placement(), ["", ALL]);
}

#[test]
fn a_pause_of_both_daemons_fences_neither() {
    let mut world = World::running(1, FENCED);
    world.hosts.iter_mut().for_each(|host| host.frozen_until = seconds(60));
    world.run(seconds(120));
    assert_eq!(world.resets, 0);
    assert_eq!(world.placement(), ["n1a n1b", "n2a"]);
}

#[test]
fn a_reload_does_not_hide_a_split() {
    for mode in ["on", "legacy"] {
        let mut world = World::running(1, &format!("auto_failback {mode}"));
        world.faults.is_cut = [true; 2];
        world.run(seconds(30));
        world.input(0, Input::Reload);
        world.faults.is_cut = [false; 2];
        world.run(seconds(90));
        assert_eq!(world.placement(), ["n1a n1b", "n2a"], "{mode}");
    }
}

#[test]
fn after_a_split_each_node_gets_its_own_groups() {
    for seed in 0..40 {
        let mut world = World::running(seed, "auto_failback off");
        world.faults.is_cut = [true; 2];
        world.run(seconds(30));
        assert_eq!(world.placement(), [ALL; 2]);
        world.faults.is_cut = [false; 2];
        world.run(seconds(40));
        assert_eq!(world.placement(), ["n1a n1b", "n2a"], "seed {seed}");
    }
}

#[test]
fn a_new_node_takes_its_id_from_the_cluster_even_if_it_has_started_alone() {
    for is_alone in [false, true] {
        let mut world = World::new(1, "pacemaker on");
        world.hosts[1].ids = NodeIds::inherited([("1", "n2"), ("2", "gone")]);
        world.start(0);
        world.run(seconds(if is_alone { 60 } else { 1 }));
        world.start(1);
        world.run(seconds(60));
        for host in &world.hosts {
            assert_eq!(["n1", "n2"].map(|name| host.ids.of(&NodeName::new(name))), [Some(3), Some(1)]);
        }
        assert_eq!(world.hosts.each_ref().map(|host| host.generation), [1 + u64::from(is_alone), 1]);
    }
}

#[test]
fn client_messages_arrive_once_and_in_order_despite_loss() {
    let mut world = World::running(1, FENCED);
    (0..2).for_each(|host| assert_eq!(sign_on(&mut world, host, 1, "test", PERMITTED), None));
    world.faults.loss = 450;
    world.faults.jitter = 100;
    for number in 0..2000 {
        while world.hosts[0].engine.as_ref().unwrap().is_congested() {
            assert!(world.now < seconds(120), "the client is stalled at {number}");
            world.run(Duration::from_millis(10));
        }
        world.input(0, Input::Client(ClientId(1), PERMITTED, Message::new("data").with("number", number)));
    }
    world.run(seconds(20));
    assert!(world.hosts[1].delivered.iter().filter_map(|message| message.parse::<u32>("number")).eq(0..2000));
}

#[test]
fn replayed_packets_neither_keep_a_node_alive_nor_bring_it_back() {
    let mut world = World::running(1, "auto_failback on");
    let recorded = std::mem::take(&mut world.hosts[1].sent);
    world.power_off(1);
    for second in 0..60 {
        recorded.iter().for_each(|packet| world.input(0, Input::Packet("e0".into(), packet.datagram.clone())));
        world.run(seconds(1));
        assert!(second < 12 || world.placement() == [ALL, ""]);
    }
}

#[test]
fn a_large_message_is_compressed_and_one_that_cannot_fit_blocks_nothing() {
    let mut world = World::running(1, FENCED);
    (0..2).for_each(|host| assert_eq!(sign_on(&mut world, host, 1, "test", PERMITTED), None));
    let noise: Vec<u8> = (0..70_000).map(|_| world.random.draw() as u8).collect();
    for bytes in [noise, vec![0; 150_000]] {
        world.input(0, Input::Client(ClientId(1), PERMITTED, Message::new("data").with_binary("bytes", bytes)));
    }
    world.run(seconds(1));
    assert!(
        world.hosts[1].delivered.iter().filter_map(|message| message.binary("bytes")).map(<[u8]>::len).eq([150_000])
    );
}

#[test]
fn only_the_kernels_credentials_admit_a_client() {
    let mut world = World::running(1, FENCED);
    let stranger = Credentials { uid: 9, ..PERMITTED };
    assert_eq!(sign_on(&mut world, 0, 1, "test", stranger).unwrap(), "client failed authorization");
    assert_eq!(sign_on(&mut world, 0, 2, "other", PERMITTED).unwrap(), "no default client auth");
    assert_eq!(sign_on(&mut world, 0, 3, "test", Credentials { gid: 8, ..stranger }), None);
    assert_eq!(sign_on(&mut world, 0, 4, "test", PERMITTED).unwrap(), "duplicate add request");
}

#[test]
fn a_client_cannot_speak_for_its_daemon() {
    let mut world = World::running(1, FENCED);
    sign_on(&mut world, 0, 1, "test", PERMITTED);
    for kind in ["shutdone", "status", "ip-request-resp"] {
        let message =
            Message::new(kind).with(field::STATUS, "dead").with(field::SENDERS_DEADTIME, 1).with("ipaddr", "n1a");
        world.input(0, Input::Client(ClientId(1), PERMITTED, message));
        world.run(seconds(20));
    }
    assert_eq!((world.resets, world.ran_twice), (0, None));
}
