//! Test of what the members of a CPG group see when a node stops.

mod network;

use core_corosync_config::map::Map;
use core_corosync_engine::cpg::Cpg;
use core_corosync_engine::service::Peer;
use core_corosync_engine::{Admission, Engine};
use core_corosync_messages::cpg::ipc::{ConfchgEvent, JoinRequest, McastRequest, response};
use core_corosync_messages::cpg::{Address, GroupName, reason};
use core_totem::{Config, Totem};
use core_types::{ConnId, MILLIS, Nanos, NodeId, ServiceId};
use network::{FORMED, Network, Node};
use std::collections::VecDeque;
use test_doubles::null_shell::NullShell;
use test_doubles::{FakeBufferFiles, Shared};
use zerocopy::{FromBytes, IntoBytes};

/// The number of members on the node that stops. Their leaves need more room than a full queue has.
const MEMBERS: u32 = 20;

fn start(id: u32, now: Nanos) -> Node {
    let mut engine = Engine::new(NodeId(id), Map::new(), Totem::new(Config::new(NodeId(id)), now));
    let mut shell = NullShell::at(now);
    engine.load(&mut shell, vec![Box::new(Cpg::new(Shared::<FakeBufferFiles>::default()))]).unwrap();
    engine.start(&mut shell);
    Node { engine, shell }
}

fn join(Node { engine, shell }: &mut Node, pid: u32) {
    let conn = ConnId(pid.into());
    engine.client_connected(shell, conn, ServiceId::Cpg, Peer { pid: 1, uid: 0, gid: 0 });
    engine.client_request(shell, conn, JoinRequest::new(GroupName::new(b"g").unwrap(), pid, 0).as_bytes());
}

/// Sends ever shorter messages until totem's queue has room for none.
fn fill_queue(Node { engine, shell }: &mut Node) {
    for length in [100_000, 1000, 1] {
        let request = [McastRequest::new(2, length).as_bytes(), &vec![0; length]].concat();
        while engine.client_request(shell, ConnId(1), &request) == Admission::Handled {}
    }
}

/// Returns the reasons of all leaves that the node's clients have seen.
fn reasons(node: &Node) -> Vec<u32> {
    let events = node.shell.events.iter().filter_map(|(_, event)| ConfchgEvent::read_from_prefix(event).ok());
    let changes = events.filter(|(head, _)| head.header.id == response::CONFCHG);
    let left = changes.flat_map(|(head, lists)| {
        lists.chunks(size_of::<Address>()).skip(head.members as usize).take(head.left as usize)
    });
    left.map(|bytes| Address::read_from_bytes(bytes).unwrap().reason).collect()
}

#[test]
fn members_leave_as_ended_processes_before_their_node_does() {
    for is_busy in [false, true] {
        let now = 1000 * MILLIS;
        let mut network =
            Network { nodes: vec![Some(start(1, now)), Some(start(2, now))], now, frames: VecDeque::new() };
        network.pass(FORMED);
        join(network.nodes[0].as_mut().unwrap(), 1);
        (1..=MEMBERS).for_each(|pid| join(network.nodes[1].as_mut().unwrap(), pid));
        network.pass(FORMED);

        if is_busy {
            fill_queue(network.nodes[1].as_mut().unwrap());
        }
        network.stop(1);
        assert_eq!(
            reasons(network.nodes[0].as_ref().unwrap()),
            [reason::PROCDOWN; MEMBERS as usize],
            "busy: {is_busy}"
        );
    }
}
