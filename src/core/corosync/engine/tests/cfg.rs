//! Tests that the CFG service's replies, their order and their errors equal the reference's.

use core_corosync_engine::cfg::Cfg;
use core_corosync_engine::cfg::exec;
use core_corosync_engine::service::{Configuration, Guarantee, Link, NodeStatus, Request, Service};
use core_corosync_messages::cfg::{self as wire, request, response, shutdown};
use core_types::{ConnId, CsError, Nanos, NodeId, RingId, ServiceId};
use test_doubles::FakeHost;
use zerocopy::FromBytes;

const OK: i32 = 1;

fn started() -> (Cfg, FakeHost) {
    (Cfg::new(), FakeHost::new(ServiceId::Cfg, &[Guarantee::Safe]))
}

/// Removes the next event. Returns its client, error and number.
fn event_number(host: &mut FakeHost) -> Option<(u64, i32, u32)> {
    let (conn, bytes) = host.events.pop_front()?;
    let event = wire::NumberReply::read_from_bytes(&bytes).unwrap();
    Some((conn.0, event.header.error, event.number))
}

/// Returns the armed timer, if any. The service uses one at a time.
fn armed(host: &FakeHost) -> Option<(u32, Nanos)> {
    assert!(host.timers.len() <= 1);
    host.timers.first_key_value().map(|(key, at)| (*key, *at))
}

fn link(number: u8, address: &str) -> Link {
    Link {
        number,
        address: address.parse().unwrap(),
        status: "OK".into(),
        enabled: true,
        connected: true,
        dynamic: false,
        mtu: 1397,
        source: address.into(),
        destination: address.into(),
    }
}

fn request_shutdown(cfg: &mut Cfg, host: &mut FakeHost, conn: u64, flags: u32) {
    host.send_request(cfg, conn, request::TRY_SHUTDOWN, &flags.to_ne_bytes());
}

fn answer(cfg: &mut Cfg, host: &mut FakeHost, conn: u64, yes: u32) {
    host.send_request(cfg, conn, request::REPLY_TO_SHUTDOWN, &yes.to_ne_bytes());
}

fn track(cfg: &mut Cfg, host: &mut FakeHost, conn: u64) {
    host.send_request(cfg, conn, request::TRACK_START, &[0; 8]);
    assert_eq!(host.reply(), Some((conn, response::TRACK_START, OK)));
}

#[test]
fn without_trackers_the_node_shuts_down_at_once() {
    let (mut cfg, mut host) = started();
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
    assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, OK)));
    assert_eq!(host.requests, []);
    host.deliver(&mut cfg, NodeId(1));
    assert_eq!(host.requests, [Request::Shutdown]);
    assert_eq!(host.log, ["Node 1 was shut down by sysadmin"]);
}

#[test]
fn a_shutdown_of_another_node_is_only_logged() {
    let (mut cfg, mut host) = started();
    request_shutdown(&mut cfg, &mut host, 1, shutdown::IMMEDIATE);
    host.deliver(&mut cfg, NodeId(2));
    assert!(host.requests.is_empty());
    assert_eq!(host.log.len(), 1);
}

#[test]
fn the_node_shuts_down_if_all_trackers_agree() {
    for (yes, error, down) in [(1, OK, true), (0, CsError::Busy as i32, false)] {
        let (mut cfg, mut host) = started();
        track(&mut cfg, &mut host, 2);
        track(&mut cfg, &mut host, 3);
        request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
        assert_eq!(armed(&host), Some((0, 5_000_000_000)));
        assert_eq!(event_number(&mut host), Some((2, OK, shutdown::REQUEST)));
        assert_eq!(event_number(&mut host), Some((3, OK, shutdown::REQUEST)));
        request_shutdown(&mut cfg, &mut host, 4, shutdown::REQUEST);
        assert_eq!(host.reply(), Some((4, response::TRY_SHUTDOWN, CsError::Exist as i32)));
        answer(&mut cfg, &mut host, 2, 1);
        assert_eq!(host.reply(), Some((2, response::REPLY_TO_SHUTDOWN, OK)));
        answer(&mut cfg, &mut host, 3, yes);
        assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, error)));
        assert_eq!(host.reply(), Some((3, response::REPLY_TO_SHUTDOWN, OK)));
        assert_eq!(host.sent.len(), usize::from(down));
        assert_eq!(armed(&host), None);
    }
}

#[test]
fn repeated_replies_and_those_of_other_clients_do_not_outvote_a_refusal() {
    let (mut cfg, mut host) = started();
    track(&mut cfg, &mut host, 2);
    track(&mut cfg, &mut host, 3);
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
    for conn in [2, 2, 4] {
        answer(&mut cfg, &mut host, conn, 1);
        assert_eq!(host.reply(), Some((conn, response::REPLY_TO_SHUTDOWN, OK)));
    }

    answer(&mut cfg, &mut host, 3, 0);
    assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, CsError::Busy as i32)));
}

#[test]
fn a_regardless_shutdown_ignores_refusals() {
    let (mut cfg, mut host) = started();
    track(&mut cfg, &mut host, 2);
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REGARDLESS);
    assert_eq!(event_number(&mut host), Some((2, OK, shutdown::REGARDLESS)));
    answer(&mut cfg, &mut host, 2, 0);
    assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, OK)));
    assert_eq!(host.sent.len(), 1);
}

#[test]
fn missing_replies_refuse_and_only_requesters_are_notified() {
    let (mut cfg, mut host) = started();
    host.map.set("cfg.shutdown_timeout", 70u32).unwrap();
    track(&mut cfg, &mut host, 2);
    track(&mut cfg, &mut host, 1);
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
    assert_eq!(armed(&host), Some((0, 70_000_000)));
    assert_eq!(event_number(&mut host), Some((2, OK, 0)));
    cfg.timer(&mut host, 0);
    assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, CsError::Busy as i32)));
    assert_eq!(event_number(&mut host), Some((1, CsError::Timeout as i32, 0)));
    assert_eq!(event_number(&mut host), None);
    answer(&mut cfg, &mut host, 2, 1);
    assert_eq!(host.reply(), Some((2, response::REPLY_TO_SHUTDOWN, CsError::Access as i32)));
}

#[test]
fn disconnected_trackers_agree_and_new_ones_are_asked() {
    let (mut cfg, mut host) = started();
    track(&mut cfg, &mut host, 2);
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
    track(&mut cfg, &mut host, 3);
    assert_eq!(host.events.len(), 2);
    cfg.disconnected(&mut host, ConnId(2));
    assert!(host.replies.is_empty());
    answer(&mut cfg, &mut host, 3, 1);
    assert_eq!(host.reply(), Some((1, response::TRY_SHUTDOWN, OK)));
}

#[test]
fn a_disconnected_requester_cancels_its_request() {
    let (mut cfg, mut host) = started();
    track(&mut cfg, &mut host, 2);
    request_shutdown(&mut cfg, &mut host, 1, shutdown::REQUEST);
    cfg.disconnected(&mut host, ConnId(1));
    assert_eq!(armed(&host), None);
    answer(&mut cfg, &mut host, 2, 1);
    assert_eq!(host.reply(), Some((2, response::REPLY_TO_SHUTDOWN, CsError::Access as i32)));
    request_shutdown(&mut cfg, &mut host, 3, shutdown::REQUEST);
    assert_eq!(host.events.len(), 2);
}

#[test]
fn a_shutdown_without_room_in_totem_is_sent_later() {
    let (mut cfg, mut host) = started();
    host.full = true;
    request_shutdown(&mut cfg, &mut host, 1, shutdown::IMMEDIATE);
    assert_eq!(host.sent.len(), 0);
    assert_eq!(armed(&host), Some((1, 10_000_000)));
    host.full = false;
    cfg.timer(&mut host, 1);
    assert_eq!(host.sent.len(), 1);
}

#[test]
fn only_members_can_be_killed_and_then_exit() {
    let (mut cfg, mut host) = started();
    let mut kill = vec![0; 272];
    kill[0] = 1;
    kill[8] = 4;
    kill[10..14].copy_from_slice(b"why\0");
    host.send_request(&mut cfg, 1, request::KILL_NODE, &kill);
    assert_eq!(host.reply(), Some((1, response::KILL_NODE, CsError::NotExist as i32)));
    host.map.set("runtime.members.1.status", "left").unwrap();
    host.send_request(&mut cfg, 1, request::KILL_NODE, &kill);
    assert_eq!(host.reply(), Some((1, response::KILL_NODE, CsError::NotExist as i32)));
    host.map.set("runtime.members.1.status", "joined").unwrap();
    host.send_request(&mut cfg, 1, request::KILL_NODE, &kill);
    assert_eq!(host.reply(), Some((1, response::KILL_NODE, OK)));
    assert_eq!(host.sent[0].1.len(), 288);
    host.deliver(&mut cfg, NodeId(2));
    assert_eq!(host.requests, [Request::Exit(-1)]);
    assert_eq!(host.log, ["request to kill node 1 (us=1)", "Killed by node 2 : why"]);
    kill[8..10].copy_from_slice(&300u16.to_ne_bytes());
    host.send_request(&mut cfg, 1, request::KILL_NODE, &kill);
    assert_eq!(host.reply(), Some((1, response::KILL_NODE, CsError::InvalidParam as i32)));
}

#[test]
fn errors_of_reopened_log_files_are_returned() {
    let (mut cfg, mut host) = started();
    for (reopening, answer) in [(None, OK), (Some(CsError::NotExist), CsError::NotExist as i32)] {
        host.reopening = reopening;
        host.send_request(&mut cfg, 1, request::REOPEN_LOGS, &[]);
        assert_eq!(host.reply(), Some((1, response::REOPEN_LOGS, answer)));
    }
}

#[test]
fn a_reload_gets_its_reply_after_the_daemon_has_finished() {
    let (mut cfg, mut host) = started();
    host.send_request(&mut cfg, 7, request::RELOAD, &[]);
    host.send_request(&mut cfg, 8, request::RELOAD, &[]);
    host.deliver(&mut cfg, NodeId(1));
    assert_eq!(host.requests, [Request::Reload]);
    assert!(host.replies.is_empty());
    cfg.disconnected(&mut host, ConnId(7));
    cfg.reloaded(&mut host, Ok(()));
    assert!(host.replies.is_empty());
    assert_eq!(host.requests.len(), 2);
    cfg.reloaded(&mut host, Err(CsError::InvalidParam));
    assert_eq!(host.reply(), Some((8, response::RELOAD, CsError::InvalidParam as i32)));
}

#[test]
fn a_reload_from_another_node_gets_no_reply() {
    let (mut cfg, mut host) = started();
    host.send_request(&mut cfg, 7, request::RELOAD, &[]);
    host.deliver(&mut cfg, NodeId(2));
    assert_eq!(host.requests, [Request::Reload]);
    cfg.reloaded(&mut host, Ok(()));
    assert!(host.replies.is_empty());
}

#[test]
fn the_number_of_waiting_reloads_is_limited() {
    let (mut cfg, mut host) = started();
    for conn in 0..200 {
        host.send_request(&mut cfg, conn, request::RELOAD, &[]);
    }
    host.deliver(&mut cfg, NodeId(1));
    assert_eq!(host.replies.len(), 200 - 65);
    for _ in 0..65 {
        cfg.reloaded(&mut host, Ok(()));
    }
    assert_eq!(host.replies.len(), 200);
    assert_eq!(host.requests.len(), 65);
    for _ in 0..9 {
        host.send_request(&mut cfg, 1, request::RELOAD, &[]);
    }
    assert_eq!(host.replies.len(), 201);
    assert_eq!(host.sent.len(), 8);
}

#[test]
fn old_crypto_keys_are_dropped_after_the_new_ones_are_used() {
    let (mut cfg, mut host) = started();
    cfg.crypto_loaded(&mut host);
    while !host.sent.is_empty() {
        host.deliver(&mut cfg, NodeId(1));
    }
    assert_eq!(host.requests, [Request::CryptoReconfig, Request::CryptoCleanup]);
    assert_eq!(armed(&host), None);
}

/// Returns a node in a ring of three that has loaded new keys. Its own phase messages are dropped.
fn with_new_keys() -> (Cfg, FakeHost) {
    let (mut cfg, mut host) = started();
    host.members = [1, 2, 3].map(NodeId).to_vec();
    cfg.deliver(&mut host, exec::RELOAD, &[0; 32], NodeId(2), false);
    host.requests.clear();
    cfg.crypto_loaded(&mut host);
    assert_eq!(host.sent.pop_front().unwrap().0, exec::CRYPTO_RECONFIG);
    (cfg, host)
}

/// Delivers a member's message for a phase.
fn phase(cfg: &mut Cfg, host: &mut FakeHost, from: u32, phase: u32) {
    let message = [[0; 16].as_slice(), &phase.to_ne_bytes(), &[0; 4]].concat();
    cfg.deliver(host, exec::CRYPTO_RECONFIG, &message, NodeId(from), false);
}

#[test]
fn new_keys_are_used_after_all_members_have_them() {
    let (mut cfg, mut host) = with_new_keys();
    phase(&mut cfg, &mut host, 2, 1);
    phase(&mut cfg, &mut host, 1, 1);
    assert_eq!(host.requests, []);
    phase(&mut cfg, &mut host, 3, 1);
    assert_eq!(host.requests, [Request::CryptoReconfig]);
    phase(&mut cfg, &mut host, 3, 2);
    phase(&mut cfg, &mut host, 1, 2);
    assert_eq!(host.requests.len(), 1);
    phase(&mut cfg, &mut host, 2, 2);
    assert_eq!(host.requests, [Request::CryptoReconfig, Request::CryptoCleanup]);
}

#[test]
fn new_keys_are_used_at_once_if_a_member_uses_them() {
    let (mut cfg, mut host) = with_new_keys();
    phase(&mut cfg, &mut host, 2, 2);
    assert_eq!(host.requests, [Request::CryptoReconfig]);
}

#[test]
fn the_wait_for_members_without_new_keys_ends_after_a_timeout() {
    let (mut cfg, mut host) = with_new_keys();
    let (timer, _) = armed(&host).unwrap();
    cfg.timer(&mut host, timer);
    assert_eq!(host.requests, [Request::CryptoReconfig]);
    cfg.timer(&mut host, timer);
    assert_eq!(host.requests, [Request::CryptoReconfig, Request::CryptoCleanup]);
    cfg.timer(&mut host, timer);
    assert_eq!(host.requests.len(), 2);
}

#[test]
fn new_keys_do_not_wait_for_nodes_that_left() {
    let (mut cfg, mut host) = with_new_keys();
    phase(&mut cfg, &mut host, 1, 1);
    phase(&mut cfg, &mut host, 2, 1);
    let members = [NodeId(1), NodeId(2)];
    let ring = RingId::default();
    let view = Configuration { ring, members: &members, left: &[NodeId(3)], joined: &[], transitional: false };
    cfg.handle_configuration(&mut host, &view);
    assert_eq!(host.requests, [Request::CryptoReconfig]);
}

#[test]
fn the_link_status_equals_the_reference() {
    let (mut cfg, mut host) = started();
    host.transport.links.insert(NodeId(1), vec![link(0, "10.1.2.3"), link(3, "127.0.0.1")]);
    host.send_request(&mut cfg, 1, request::RING_STATUS, &[]);
    let (_, bytes) = host.replies.pop_front().unwrap();
    let ring = wire::RingStatusReply::read_from_bytes(&bytes).unwrap();
    assert_eq!(ring.header.error, OK);
    assert_eq!(ring.count, 2);
    assert_eq!(wire::field_text(&ring.names[1]), b"3 127.0.0.1");
    assert_eq!(wire::field_text(&ring.statuses[0]), b"OK");
    host.transport.links.get_mut(&NodeId(1)).unwrap()[1].status = "x".repeat(512);
    host.send_request(&mut cfg, 1, request::RING_STATUS, &[]);
    assert_eq!(host.reply(), Some((1, response::RING_STATUS, CsError::NameTooLong as i32)));
}

#[test]
fn the_addresses_of_a_node_are_returned() {
    let (mut cfg, mut host) = started();
    host.transport.links.insert(NodeId(1), vec![link(0, "10.1.2.3"), link(1, "0.0.0.0"), link(2, "127.0.0.1")]);
    host.send_request(&mut cfg, 1, request::NODE_ADDRESSES, &0u32.to_ne_bytes());
    let (_, bytes) = host.replies.pop_front().unwrap();
    let (head, addresses) = wire::AddressesReply::read_from_prefix(&bytes).unwrap();
    assert_eq!(head.family, 2);
    assert_eq!(head.count, 2);
    assert_eq!(head.header.size as usize, bytes.len());
    assert_eq!(addresses[..4], [10, 1, 2, 3]);
    assert_eq!(addresses[16..20], [127, 0, 0, 1]);
    host.send_request(&mut cfg, 1, request::NODE_ADDRESSES, &9u32.to_ne_bytes());
    assert_eq!(host.reply(), Some((1, response::NODE_ADDRESSES, CsError::NotExist as i32)));
}

#[test]
fn an_address_that_begins_with_zeros_is_returned() {
    let (mut cfg, mut host) = started();
    host.transport.links.insert(NodeId(1), vec![link(0, "::1")]);
    host.send_request(&mut cfg, 1, request::NODE_ADDRESSES, &0u32.to_ne_bytes());

    let (_, bytes) = host.replies.pop_front().unwrap();
    let (head, addresses) = wire::AddressesReply::read_from_prefix(&bytes).unwrap();
    assert_eq!(head.count, 1);
    assert_eq!(addresses, std::net::Ipv6Addr::LOCALHOST.octets());
}

#[test]
fn the_status_of_a_node_is_returned() {
    let (mut cfg, mut host) = started();
    let status = NodeStatus {
        nodeid: NodeId(2),
        reachable: true,
        remote: false,
        external: false,
        onwire: (1, 2, 1),
        links: vec![link(2, "10.1.2.3")],
    };
    host.transport.nodes.insert(status.nodeid, status);
    let status_request = |node: u32, version: u32| [node.to_ne_bytes(), [0; 4], version.to_ne_bytes(), [0; 4]].concat();
    host.send_request(&mut cfg, 1, request::NODE_STATUS, &status_request(2, 1));
    let (_, bytes) = host.replies.pop_front().unwrap();
    let reply = wire::NodeStatusReply::read_from_bytes(&bytes).unwrap();
    assert_eq!(reply.status.version, 1);
    assert_eq!(reply.status.nodeid, 2);
    assert_eq!(reply.status.reachable, 1);
    assert_eq!(reply.status.links[2].mtu, 1397);
    assert_eq!(reply.status.links[0].enabled, 0);
    assert_eq!(reply.status.onwire_min, 1);
    assert_eq!(reply.status.onwire_max, 2);
    assert_eq!(reply.status.onwire_version, 1);
    host.send_request(&mut cfg, 1, request::NODE_STATUS, &status_request(2, 2));
    assert_eq!(host.reply(), Some((1, response::NODE_STATUS, CsError::NotSupported as i32)));
    host.send_request(&mut cfg, 1, request::NODE_STATUS, &status_request(5, 1));
    assert_eq!(host.reply(), Some((1, response::NODE_STATUS, CsError::FailedOperation as i32)));
}

#[test]
fn each_short_request_gets_one_reply() {
    for id in 0..12 {
        let (mut cfg, mut host) = started();
        host.send_request(&mut cfg, 1, id, &[]);
        host.deliver(&mut cfg, NodeId(1));
        cfg.reloaded(&mut host, Ok(()));
        assert_eq!(host.replies.len(), 1, "request {id}");
    }
}

#[test]
fn short_messages_from_the_ring_are_ignored() {
    let (mut cfg, mut host) = started();
    for id in [0, 1, 4, 5, 65535] {
        for length in 0..40 {
            cfg.deliver(&mut host, id, &vec![0; length], NodeId(1), true);
        }
    }
    assert_eq!(host.requests, []);
}
