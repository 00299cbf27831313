//! Goes one step beyond each limit on what clients and scripts ask of the daemon.

use crate::cases::{PERMITTED, sign_on};
use crate::world::{World, seconds, standby};
use core_heartbeat_engine::Input;
use core_heartbeat_engine::messaging::ClientId;
use core_heartbeat_messages::{Message, decode, field};
use std::time::Duration;

/// Returns a pair with a client on each host.
fn with_clients() -> World {
    let mut world = World::running(1, "auto_failback on");
    (0..2).for_each(|host| assert_eq!(sign_on(&mut world, host, 1, "test", PERMITTED), None));
    world.run(seconds(30));
    world
}

fn send(world: &mut World, message: Message) {
    world.input(0, Input::Client(ClientId(1), PERMITTED, message));
}

fn count_lines(world: &World, text: &str) -> usize {
    world.hosts[0].log.iter().filter(|line| line.contains(text)).count()
}

#[test]
fn a_client_name_of_32_bytes_is_refused() {
    let mut world = with_clients();
    assert_eq!(sign_on(&mut world, 0, 2, &"x".repeat(31), PERMITTED), None);
    assert_eq!(sign_on(&mut world, 0, 3, &"x".repeat(32), PERMITTED).unwrap(), "invalid client name");
}

#[test]
fn a_datagram_of_65508_bytes_is_not_sent() {
    let mut world = with_clients();
    let noise: Vec<u8> = (0..65_508).map(|_| world.random.draw() as u8).collect();
    let mut sent_size = |size: usize| {
        world.hosts[0].sent.clear();
        send(&mut world, Message::new("data").with_binary("bytes", &noise[..size]));
        world.hosts[0].sent.first().map(|packet| packet.datagram.len())
    };

    let overhead = sent_size(60_000).unwrap() - 60_000;
    assert_eq!(sent_size(65_507 - overhead), Some(65_507));
    assert_eq!(sent_size(65_508 - overhead), None);
}

#[test]
fn clients_wait_while_200_messages_are_unacknowledged() {
    let mut world = with_clients();
    let is_congested = |world: &World| world.hosts[0].engine.as_ref().unwrap().is_congested();
    let last = |world: &World, host: usize, name: &str| {
        let mut messages = world.hosts[host].sent.iter().rev().map(|packet| decode(&packet.datagram).unwrap());
        messages.find_map(|message| u64::from_str_radix(message.text(name)?, 16).ok()).unwrap()
    };
    world.run(Duration::from_millis(10));

    for _ in last(&world, 0, field::SEQUENCE)..last(&world, 1, "ackseq") + 200 {
        assert!(!is_congested(&world));
        send(&mut world, Message::new("data"));
    }
    assert!(is_congested(&world));

    world.run(seconds(1));
    assert!(!is_congested(&world));
}

#[test]
fn hook_1001_behind_a_running_script_is_left_out() {
    let mut world = with_clients();
    // no time passes, so the first one keeps running
    (0..=1000).for_each(|_| world.write_fifo(0, &Message::new("hb_takeover")));
    assert_eq!(count_lines(&world, "too many scripts wait"), 0);

    world.write_fifo(0, &Message::new("hb_takeover"));
    assert_eq!(count_lines(&world, "too many scripts wait"), 1);
}

#[test]
fn a_standby_request_is_cancelled_after_10_seconds_without_a_reply() {
    let mut world = World::running(1, "auto_failback on\ndeadtime 20");
    world.run(seconds(30));
    world.faults.is_cut = [true; 2];
    world.write_fifo(0, &standby("all"));

    world.run(Duration::from_millis(9999));
    assert_eq!(count_lines(&world, "Standby request cancelled"), 0);
    world.run(Duration::from_millis(2));
    assert_eq!(count_lines(&world, "Standby request cancelled"), 1);
    assert_eq!(world.placement(), ["n1a n1b", "n2a"]);
}
