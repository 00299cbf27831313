//! Tests the extra information of quorum devices, also against the bytes of upstream's 3.2.0.

use crate::fake::{Cluster, Config, Node};
use core_corosync_engine::service::Service;
use core_corosync_engine::votequorum::{Votequorum, exec};
use core_corosync_messages::votequorum::encode_name;
use core_corosync_messages::votequorum::extra_info::{self, ExtraInfoEvent, TRACK_EXTRA_INFO};
use core_corosync_messages::votequorum::ipc::{NumberRequest, TrackRequest, request, response, track};
use core_types::{ConnId, NodeId};
use zerocopy::{FromBytes, IntoBytes};

const OK: Option<i32> = Some(1);
const TIMER_RETRY: u32 = 2;
const HEADER: usize = 16;
const DEVICE: Config = Config { nodes: &[(1, 1), (2, 1)], quorum: &[("device.model", "net"), ("device.votes", "1")] };

fn device_name() -> Vec<u8> {
    [&encode_name(b"disk").unwrap()[..], &[0]].concat()
}

/// Returns two nodes whose devices are registered.
fn with_devices() -> Cluster {
    let mut cluster = Cluster::new(DEVICE, true);
    for id in [1, 2] {
        cluster.node(id).request(1, request::QDEVICE_REGISTER, &device_name());
        cluster.deliver(0);
        assert_eq!(cluster.node(id).reply(), Some((1, 1)));
    }
    cluster
}

fn set(node: &mut Node, info: &[u8]) {
    assert_eq!(node.request(1, request::SET_EXTRA_INFO, &extra_info::encode_request(info)[HEADER..]), OK);
}

fn ask(node: &mut Node, id: u32) -> Vec<u8> {
    let question = NumberRequest::new(request::GET_EXTRA_INFO as i32, id);
    node.service.request(&mut node.host, ConnId(9), request::GET_EXTRA_INFO, question.as_bytes());
    node.host.replies.pop_front().expect("an answer").1
}

fn get(node: &mut Node, id: u32) -> Vec<u8> {
    extra_info::decode_reply(&ask(node, id)).expect("a length").to_vec()
}

fn start_tracking(node: &mut Node, flags: u32) {
    let tracking = TrackRequest::new(5, track::CHANGES | flags);
    assert_eq!(node.request(7, request::TRACK_START, &tracking.as_bytes()[HEADER..]), OK);
}

/// Removes all events, and returns the node and the length of those about extra information.
fn take_events(node: &mut Node) -> Vec<(u32, u32)> {
    let events =
        node.host.events.drain(..).filter_map(|(_, bytes)| Some(ExtraInfoEvent::read_from_prefix(&bytes).ok()?.0));
    events.filter(|event| event.header.id == response::EXTRA_INFO).map(|event| (event.nodeid, event.length)).collect()
}

#[test]
fn information_reaches_late_nodes_and_ends_with_its_device_or_daemon() {
    let mut cluster = with_devices();
    start_tracking(cluster.node(2), TRACK_EXTRA_INFO);
    set(cluster.node(1), b"one");
    set(cluster.node(2), b"second");
    cluster.deliver(0);
    assert_eq!(get(cluster.node(1), 2), b"second");
    assert_eq!(take_events(cluster.node(2)), [(1, 3), (2, 6)]);

    cluster.down(1);
    cluster.up(1, 0);
    assert_eq!(get(cluster.node(1), 2), b"second");
    assert_eq!(get(cluster.node(2), 1), b"");
    assert!(take_events(cluster.node(2)).contains(&(1, 0)));

    assert_eq!(cluster.node(2).request(1, request::QDEVICE_UNREGISTER, &device_name()), OK);
    cluster.deliver(0);
    assert_eq!(get(cluster.node(1), 2), b"");
    assert_eq!(take_events(cluster.node(2)), [(2, 0)]);
}

#[test]
fn a_full_queue_loses_no_information() {
    let mut cluster = with_devices();
    cluster.node(1).host.full = true;
    set(cluster.node(1), b"old");
    set(cluster.node(1), b"new");

    cluster.node(1).host.full = false;
    cluster.expire(TIMER_RETRY);
    assert_eq!(get(cluster.node(2), 1), b"new");
}

#[test]
fn older_libraries_and_nodes_get_nothing_that_they_do_not_know() {
    let mut cluster = with_devices();
    start_tracking(cluster.node(2), 0);
    set(cluster.node(1), b"one");
    cluster.deliver(0);
    assert_eq!(take_events(cluster.node(2)), []);

    assert_eq!(cluster.node(2).request(1, request::QDEVICE_UNREGISTER, &device_name()), OK);
    assert!(cluster.node(2).host.sent.iter().all(|(kind, _)| *kind != exec::EXTRA_INFO));
}

#[test]
fn messages_with_a_wrong_length_or_an_unknown_sender_are_ignored() {
    let mut cluster = with_devices();
    let node = cluster.node(2);
    let mut deliver = |from, length: u32, room, swapped| {
        let message = [&[0; HEADER][..], [from, length].as_bytes(), &vec![b'x'; room]].concat();
        node.service.deliver(&mut node.host, exec::EXTRA_INFO, &message, NodeId(from), swapped);
        get(node, from).len()
    };
    assert_eq!(deliver(1, 4, 3, false), 0);
    assert_eq!(deliver(1, 4097, 4097, false), 0);
    assert_eq!(deliver(8, 3, 3, false), 0);
    assert_eq!(deliver(1, 3u32.swap_bytes(), 3, true), 3);
}

/// Returns a message of `corosync-3.2.0.txt`.
fn upstream(name: &str) -> Vec<u8> {
    let line = include_str!("corosync-3.2.0.txt").lines().find_map(|line| line.strip_prefix(name));
    line.expect("a message").split_whitespace().map(|byte| u8::from_str_radix(byte, 16).unwrap()).collect()
}

#[test]
#[cfg_attr(target_endian = "big", ignore = "the messages are little-endian")]
fn the_messages_are_those_of_upstream() {
    let mut cluster = Cluster::new(DEVICE, true);
    let node = cluster.node(1);
    node.service = Votequorum::new(node.files.clone()).for_release("3.2.0".parse().unwrap());
    node.service.start(&mut node.host).unwrap();
    node.request(1, request::QDEVICE_REGISTER, &device_name());
    cluster.deliver(0);

    let node = cluster.node(1);
    node.reply();
    start_tracking(node, 0);
    node.host.events.clear();

    assert_eq!(extra_info::encode_request(b"first"), upstream("set-request"));
    set(node, b"first");
    assert_eq!(node.host.sent.back(), Some(&(exec::EXTRA_INFO, upstream("multicast"))));
    assert_eq!(ask(node, 1), upstream("get-reply"));
    assert_eq!(NumberRequest::new(request::GET_EXTRA_INFO as i32, 1).as_bytes(), upstream("get-request"));

    cluster.deliver(0);
    assert_eq!(cluster.node(1).host.events.pop_back(), Some((ConnId(7), upstream("event"))));
}
