//! Simulates a cluster of hosts that run only votequorum.

use core_corosync_config::map::Map;
use core_corosync_engine::service::{Guarantee, Service, SyncStep};
use core_corosync_engine::votequorum::Votequorum;
use core_types::{NodeId, RingId, ServiceId};
use std::collections::BTreeMap;
use test_doubles::{FakeHost, FakeStateDirectory, Shared};

pub(crate) struct Node {
    pub(crate) host: FakeHost,
    pub(crate) service: Votequorum,
    pub(crate) files: Shared<FakeStateDirectory>,
    pub(crate) partition: u32,
}

impl Node {
    /// Reports map changes to the service until there are none.
    pub(crate) fn deliver_map_changes(&mut self) {
        self.host.deliver_map_changes(&mut self.service);
    }

    /// Sends a client's request with the number `id` and `body` after the header. Returns the error code of the reply,
    /// or `None` if there is none yet.
    pub(crate) fn request(&mut self, conn: u64, id: u32, body: &[u8]) -> Option<i32> {
        self.host.send_request(&mut self.service, conn, id as i32, body);
        self.deliver_map_changes();
        self.reply().map(|(to, error)| {
            assert_eq!(to, conn);
            error
        })
    }

    /// Removes the oldest reply and returns its client and error code.
    pub(crate) fn reply(&mut self) -> Option<(u64, i32)> {
        self.host.reply().map(|(conn, _, error)| (conn, error))
    }

    /// Returns whether the node is quorate and its members, as the service reported them last.
    pub(crate) fn last_quorum(&self) -> Option<(bool, Vec<u32>)> {
        let (quorate, members, _) = self.host.quorum_updates.back()?;
        Some((*quorate, members.iter().map(|node| node.0).collect()))
    }

    /// Lets a timer expire if it is armed.
    pub(crate) fn expire(&mut self, key: u32) {
        if self.host.timers.remove(&key).is_some() {
            self.service.timer(&mut self.host, key);
            self.deliver_map_changes();
        }
    }
}

/// The part of `corosync.conf` that matters for votes.
#[derive(Clone, Copy)]
pub(crate) struct Config {
    /// Each node's id and votes.
    pub(crate) nodes: &'static [(u32, u32)],
    /// The keys and values of the quorum section.
    pub(crate) quorum: &'static [(&'static str, &'static str)],
}

impl Config {
    pub(crate) fn map(&self, local: u32) -> Map {
        let mut map = Map::new();
        map.set("quorum.provider", "corosync_votequorum").unwrap();
        let position = self.nodes.iter().position(|&(id, _)| id == local).expect("a configured node");
        map.set("nodelist.local_node_pos", position as u32).unwrap();
        for (position, &(id, votes)) in self.nodes.iter().enumerate() {
            map.set(&format!("nodelist.node.{position}.nodeid"), id).unwrap();
            map.set(&format!("nodelist.node.{position}.quorum_votes"), votes).unwrap();
        }
        for (key, value) in self.quorum {
            let name = format!("quorum.{key}");
            match *key {
                "auto_tie_breaker_node" | "device.model" => map.set(&name, *value),
                "expected_votes" | "last_man_standing_window" | "device.votes" | "device.timeout" => {
                    map.set(&name, value.parse::<u32>().unwrap())
                }
                _ => map.set(&name, value.parse::<u8>().unwrap()),
            }
            .unwrap();
        }
        map.discard_changes();
        map
    }

    pub(crate) fn start(&self, id: u32) -> (Node, Result<(), String>) {
        let host = FakeHost::new(ServiceId::Votequorum, &[Guarantee::Agreed]);
        let host = FakeHost { node: NodeId(id), map: self.map(id), quorate: false, ..host };
        let files = Shared::default();
        let mut node = Node { host, service: Votequorum::new(files.clone()), files, partition: 0 };
        let result = node.service.start(&mut node.host);
        node.deliver_map_changes();
        (node, result)
    }
}

/// Nodes in partitions, each of which is a ring.
pub(crate) struct Cluster {
    pub(crate) config: Config,
    pub(crate) nodes: BTreeMap<u32, Node>,
    seq: u64,
    /// Whether a sync ends only after its messages are delivered, as on a real ring. `corosync-vqsim` does not wait.
    barrier: bool,
}

impl Cluster {
    /// Starts all configured nodes, one after the other, in one ring.
    pub(crate) fn new(config: Config, barrier: bool) -> Cluster {
        let mut cluster = Cluster { config, nodes: BTreeMap::new(), seq: 0, barrier };
        for &(id, _) in config.nodes {
            cluster.up(id, 0);
        }
        cluster
    }

    pub(crate) fn node(&mut self, id: u32) -> &mut Node {
        self.nodes.get_mut(&id).expect("a node that is up")
    }

    /// Starts a node in a ring of its own, which then joins the partition's ring.
    pub(crate) fn up(&mut self, id: u32, partition: u32) {
        let (mut node, result) = self.config.start(id);
        result.unwrap();
        // Totem keeps messages that were sent before the first ring, and delivers them in it.
        node.partition = 1000 + id;
        self.nodes.insert(id, node);
        self.form(1000 + id);
        self.node(id).partition = partition;
        self.form(partition);
    }

    /// Ends a node without a shutdown.
    pub(crate) fn down(&mut self, id: u32) {
        let node = self.nodes.remove(&id).expect("a node that is up");
        self.form(node.partition);
    }

    pub(crate) fn split(&mut self, partition: u32, nodes: &[u32]) {
        for &id in nodes {
            self.node(id).partition = partition;
        }
        self.form_all();
    }

    pub(crate) fn join(&mut self, into: u32, from: u32) {
        self.nodes.values_mut().filter(|node| node.partition == from).for_each(|node| node.partition = into);
        self.form_all();
    }

    fn form_all(&mut self) {
        let mut partitions: Vec<u32> = self.nodes.values().map(|node| node.partition).collect();
        partitions.sort_unstable();
        partitions.dedup();
        for partition in partitions {
            self.form(partition);
        }
    }

    /// Forms a new ring of a partition's nodes and syncs it.
    pub(crate) fn form(&mut self, partition: u32) {
        self.seq += 4;
        let members = self.members(partition);
        let Some(&representative) = members.first() else { return };
        let ring = RingId { representative, seq: self.seq };
        for id in &members {
            let node = self.node(id.0);
            node.service.sync_start(&mut node.host, &[], &members, ring);
        }
        for id in &members {
            let node = self.node(id.0);
            if node.service.sync_process(&mut node.host) == SyncStep::Again {
                return;
            }
        }
        if self.barrier {
            self.deliver(partition);
        }
        self.activate(partition);
    }

    pub(crate) fn activate(&mut self, partition: u32) {
        for id in self.members(partition) {
            let node = self.node(id.0);
            node.service.sync_activate(&mut node.host);
            node.deliver_map_changes();
        }
        self.deliver(partition);
    }

    pub(crate) fn members(&self, partition: u32) -> Vec<NodeId> {
        let here = self.nodes.iter().filter(|(_, node)| node.partition == partition);
        here.map(|(&id, _)| NodeId(id)).collect()
    }

    /// Delivers all messages of a partition's nodes to each of them, until there are no more.
    pub(crate) fn deliver(&mut self, partition: u32) {
        let members = self.members(partition);
        loop {
            let mut messages = Vec::new();
            for id in &members {
                messages.extend(self.node(id.0).host.sent.pop_front().map(|message| (*id, message)));
            }
            if messages.is_empty() {
                return;
            }
            for (from, (kind, message)) in messages {
                for to in &members {
                    let node = self.node(to.0);
                    node.service.deliver(&mut node.host, kind, &message, from, false);
                    node.deliver_map_changes();
                }
            }
        }
    }

    pub(crate) fn expire(&mut self, key: u32) {
        let ids: Vec<u32> = self.nodes.keys().copied().collect();
        for id in ids {
            self.node(id).expire(key);
            let partition = self.node(id).partition;
            self.deliver(partition);
        }
    }

    /// Returns a line for each node with its partition, quorum and members.
    pub(crate) fn show(&self) -> Vec<String> {
        let line = |(id, node): (&u32, &Node)| {
            let (quorate, members) = node.last_quorum().unwrap_or_default();
            format!("{}:{id}: q={} nodes={members:?}", node.partition, u8::from(quorate))
        };
        self.nodes.iter().map(line).collect()
    }

    pub(crate) fn quorate(&self) -> Vec<u32> {
        let quorate = self.nodes.iter().filter(|(_, node)| node.host.quorate);
        quorate.map(|(&id, _)| id).collect()
    }
}
