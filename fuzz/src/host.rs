//! A host for one service. It does what the real host does, but without effects outside: it delivers multicasts to their sender
//! in order, runs timers on a virtual clock, and checks and discards answers.

use core_corosync_engine::service::{Guarantee, Link, NodeStatus, Service};
use core_types::{MILLIS, NodeId, ServiceId};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use test_doubles::FakeHost;

/// Maximum number of waiting multicasts. Totem's queue is limited too.
const QUEUE_MAX: usize = 256;
/// Number of nodes. Node n has n links.
const NODES: u32 = 8;

/// Returns the host of a service. It keeps track of its clients, and knows some nodes and statistics.
pub(crate) fn host(service: ServiceId) -> FakeHost {
    let mut host = FakeHost::new(service, &[Guarantee::Agreed, Guarantee::Safe]);
    host.now = 1000 * MILLIS;
    host.room = QUEUE_MAX;
    host.clients = Some(BTreeSet::new());
    for nodeid in (1..=NODES).map(NodeId) {
        let links: Vec<Link> = (0..nodeid.0 as u8).map(link).collect();
        host.transport.links.insert(nodeid, links.clone());
        let status = NodeStatus { nodeid, reachable: true, remote: false, external: false, onwire: (0, 1, 1), links };
        host.transport.nodes.insert(nodeid, status);
    }
    update_statistics(&mut host);
    host
}

fn link(number: u8) -> Link {
    Link {
        number,
        address: IpAddr::V4(Ipv4Addr::new(127, 0, number, 1)),
        status: "OK".to_owned(),
        enabled: true,
        connected: true,
        dynamic: false,
        mtu: 1397,
        source: "127.0.0.1".to_owned(),
        destination: "127.0.0.2".to_owned(),
    }
}

/// Updates the statistics, which grow as time passes.
fn update_statistics(host: &mut FakeHost) {
    for key in ["stats.pg.msg_reserved", "stats.srp.tx", "stats.srp.version"] {
        host.transport.set(key, (host.now / MILLIS).into());
    }
}

/// Maximum number of rounds until nothing is left to do. More mean an endless loop.
const ROUNDS_MAX: usize = 20_000;

/// Discards the service's output. The fake host checked it when it came.
fn discard_output(host: &mut FakeHost) {
    host.replies.clear();
    host.events.clear();
    host.requests.clear();
    host.log.clear();
}

/// Does everything that follows from the service's calls: delivers its multicasts to the service itself, and reports changes of
/// the map and of quorum.
pub(crate) fn run_until_idle(host: &mut FakeHost, service: &mut dyn Service) {
    for _ in 0..ROUNDS_MAX {
        discard_output(host);
        if let Some((quorate, members, ring)) = host.quorum_updates.pop_front() {
            service.quorum_changed(host, quorate, &members, ring);
        } else if let Some(change) = host.map.next_change() {
            service.map_changed(host, &change);
        } else if let Some(conn) = host.ended.pop() {
            if host.clients.as_mut().is_some_and(|clients| clients.remove(&conn)) {
                service.disconnected(host, conn);
            }
        } else if let Some((id, message)) = host.sent.pop_front() {
            service.deliver(host, id, &message, NodeId(1), false);
        } else {
            return;
        }
    }
    panic!("the service never stops reacting to itself");
}

/// Lets time pass. Runs the timers that expire.
pub(crate) fn pass(host: &mut FakeHost, service: &mut dyn Service, millis: u64) {
    const EXPIRIES_MAX: usize = 1000;
    let until = host.now + millis * MILLIS;
    for _ in 0..EXPIRIES_MAX {
        update_statistics(host);
        if !host.expire_next(service, until) {
            break;
        }
        run_until_idle(host, service);
    }
    host.now = until;
    update_statistics(host);
}
