//! The CPG services of several nodes, with a queue instead of totem.

use core_corosync_engine::cpg::Cpg;
use core_corosync_engine::service::{Guarantee, Peer, Service, SyncStep};
use core_corosync_messages::cpg::ipc::{self, JoinRequest, McastRequest};
use core_corosync_messages::cpg::{Address, GroupName};
use core_types::mar::{RequestHeader, ResponseHeader};
use core_types::{ConnId, NodeId, RingId, ServiceId};
use test_doubles::{FakeBufferFiles, FakeHost, Shared};
use zerocopy::{FromBytes, IntoBytes};

pub(crate) struct Node {
    pub(crate) cpg: Cpg,
    pub(crate) host: FakeHost,
    pub(crate) files: Shared<FakeBufferFiles>,
}

/// The nodes 1, 2, ... and their partitions.
pub(crate) struct Net {
    pub(crate) nodes: Vec<Node>,
    partitions: Vec<Vec<usize>>,
    seq: u64,
}

impl Net {
    /// Returns this many nodes in one ring.
    pub(crate) fn new(nodes: u32) -> Net {
        let guarantees = &[Guarantee::Agreed];
        let host = |node| FakeHost { node: NodeId(node), ..FakeHost::new(ServiceId::Cpg, guarantees) };
        let node = |id| {
            let files = Shared::default();
            Node { cpg: Cpg::new(files.clone()), host: host(id), files }
        };
        let nodes: Vec<Node> = (1..=nodes).map(node).collect();
        let alone = (0..nodes.len()).map(|node| vec![node]).collect();
        let mut net = Net { nodes, partitions: alone, seq: 0 };
        let all = (0..net.nodes.len()).collect();
        net.regroup(vec![all]);
        net
    }

    /// Delivers all sent messages, node by node, to all members of the sender's ring.
    pub(crate) fn flush(&mut self) {
        for partition in self.partitions.clone() {
            for &sender in &partition {
                for (id, message) in std::mem::take(&mut self.nodes[sender].host.sent) {
                    for &receiver in &partition {
                        let Node { cpg, host, .. } = &mut self.nodes[receiver];
                        cpg.deliver(host, id, &message, NodeId(sender as u32 + 1), false);
                    }
                }
            }
        }
    }

    /// Forms new rings and runs a sync in each.
    pub(crate) fn regroup(&mut self, partitions: Vec<Vec<usize>>) {
        self.flush();
        let before = std::mem::replace(&mut self.partitions, partitions);
        for partition in self.partitions.clone() {
            self.seq += 4;
            let ids = |list: &[usize]| list.iter().map(|&node| NodeId(node as u32 + 1)).collect::<Vec<_>>();
            let ring = RingId { representative: ids(&partition)[0], seq: self.seq };
            for &node in &partition {
                let old = before.iter().find(|old| old.contains(&node)).unwrap();
                let transitional: Vec<usize> = partition.iter().filter(|other| old.contains(other)).copied().collect();
                let Node { cpg, host, .. } = &mut self.nodes[node];
                cpg.sync_start(host, &ids(&transitional), &ids(&partition), ring);
            }
            for &node in &partition {
                let Node { cpg, host, .. } = &mut self.nodes[node];
                assert_eq!(cpg.sync_process(host), SyncStep::Done);
            }
            self.flush();
            for &node in &partition {
                let Node { cpg, host, .. } = &mut self.nodes[node];
                cpg.sync_activate(host);
            }
        }
    }

    pub(crate) fn connect(&mut self, node: usize, conn: u64) {
        let Node { cpg, host, .. } = &mut self.nodes[node];
        cpg.connected(host, ConnId(conn), Peer { pid: 1, uid: 0, gid: 0 });
    }

    /// Sends a client's request. Returns the reply, if there is one.
    pub(crate) fn request(&mut self, node: usize, conn: u64, request: &[u8]) -> Option<Vec<u8>> {
        let (header, _) = RequestHeader::read_from_prefix(request).unwrap();
        let Node { cpg, host, .. } = &mut self.nodes[node];
        cpg.request(host, ConnId(conn), header.id as u32, request);
        let mut replies = std::mem::take(&mut host.replies);
        assert!(replies.len() <= 1, "{} replies to a request", replies.len());
        let (to, reply) = replies.pop_front()?;
        assert_eq!(to, ConnId(conn));
        Some(reply)
    }

    /// Sends a client's request. Returns the result code of the reply.
    pub(crate) fn code(&mut self, node: usize, conn: u64, request: &[u8]) -> i32 {
        let reply = self.request(node, conn, request).expect("a reply");
        ResponseHeader::read_from_prefix(&reply).unwrap().0.error
    }

    /// Connects a client that joins a group, and delivers the join to all nodes.
    pub(crate) fn join(&mut self, node: usize, conn: u64, pid: u32, group: &[u8]) {
        self.connect(node, conn);
        assert_eq!(self.code(node, conn, &join(pid, group, 0)), 1);
        self.flush();
    }

    /// Removes and returns a client's events as text.
    pub(crate) fn events(&mut self, node: usize, conn: u64) -> Vec<String> {
        let events = &mut self.nodes[node].host.events;
        let (own, others) = std::mem::take(events).into_iter().partition(|(to, _)| *to == ConnId(conn));
        *events = others;
        own.iter().map(|(_, event)| event_text(event)).collect()
    }

    pub(crate) fn clear_events(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.host.events.clear());
    }
}

fn list(bytes: &[u8], count: u32) -> (String, &[u8]) {
    let (list, rest) = bytes.split_at(count as usize * size_of::<Address>());
    let one = |chunk: &[u8]| {
        let address = Address::read_from_bytes(chunk).unwrap();
        format!("{}:{}/{}", address.nodeid, address.pid, address.reason)
    };
    (list.chunks(size_of::<Address>()).map(one).collect::<Vec<_>>().join(" "), rest)
}

fn event_text(event: &[u8]) -> String {
    let (header, _) = ResponseHeader::read_from_prefix(event).unwrap();
    match header.id {
        ipc::response::DELIVER => {
            let (head, payload) = ipc::DeliverEvent::read_from_prefix(event).unwrap();
            assert_eq!(head.msglen as usize, payload.len());
            format!("{} {}:{} {}", head.group, head.nodeid, head.pid, String::from_utf8_lossy(payload))
        }
        ipc::response::PARTIAL_DELIVER => {
            let (head, payload) = ipc::PartialDeliverEvent::read_from_prefix(event).unwrap();
            assert_eq!(head.fraglen as usize, payload.len());
            format!("part {} of {} from {}:{}", head.part, head.msglen, head.nodeid, head.pid)
        }
        ipc::response::CONFCHG => {
            let (head, rest) = ipc::ConfchgEvent::read_from_prefix(event).unwrap();
            let (members, rest) = list(rest, head.members);
            let (left, rest) = list(rest, head.left);
            let (joined, rest) = list(rest, head.joined);
            assert!(rest.is_empty());
            format!("{} [{members}] left [{left}] joined [{joined}]", head.group)
        }
        ipc::response::TOTEM_CONFCHG => {
            let (head, rest) = ipc::TotemConfchgEvent::read_from_prefix(event).unwrap();
            let count = head.count as usize;
            assert_eq!(rest.len(), count * 4 + ipc::TOTEM_CONFCHG_TAIL);
            let members: Vec<u32> = rest.chunks(4).take(count).map(|id| u32::read_from_bytes(id).unwrap()).collect();
            format!("ring of {members:?}")
        }
        other => panic!("unknown event {other}"),
    }
}

pub(crate) fn join(pid: u32, group: &[u8], flags: u32) -> Vec<u8> {
    JoinRequest::new(GroupName::new(group).unwrap(), pid, flags).as_bytes().to_vec()
}

pub(crate) fn leave(pid: u32, group: &[u8]) -> Vec<u8> {
    ipc::LeaveRequest::new(GroupName::new(group).unwrap(), pid).as_bytes().to_vec()
}

pub(crate) fn mcast(payload: &[u8]) -> Vec<u8> {
    [McastRequest::new(2, payload.len()).as_bytes(), payload].concat()
}

/// Returns a request with 4 bytes of a message of 3 MB.
pub(crate) fn fragment(part: u32) -> Vec<u8> {
    fragment_of(part, 3_000_000, b"data")
}

/// Returns a request with a fragment of a message of this length.
pub(crate) fn fragment_of(part: u32, msglen: u32, bytes: &[u8]) -> Vec<u8> {
    let head = ipc::PartialMcastRequest::new(2, msglen, bytes.len(), part);
    [head.as_bytes(), bytes].concat()
}

/// Returns a request without a body.
pub(crate) fn header_only(id: i32) -> Vec<u8> {
    RequestHeader::new(id, size_of::<RequestHeader>()).as_bytes().to_vec()
}
