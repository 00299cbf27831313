//! What a playground runs: its nodes, its first CIB and its stubs.

use std::collections::BTreeSet;
use virtual_hosts::{
    cluster::conf::{NetworkSettings, TWO_NODES},
    lan,
};

/// The network, with Corosync's default token timeout.
pub const NETWORK: NetworkSettings = NetworkSettings { crypto: true, token: 3000, ..NetworkSettings::KNET };

/// The name of the cluster, unless its CIB has one.
pub(super) const CLUSTER_NAME: &str = "playground";

/// A member of the cluster. Its node id is its position, counted from 1.
#[derive(Debug, PartialEq, Eq)]
pub struct Node {
    /// A name that is safe in corosync.conf, in `/etc/hosts` and as a word of a command.
    pub name: String,
    /// What it is in the user's cluster.
    pub kind: Kind,
}

/// What a node is in the user's cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A full member.
    Cluster,
    /// A remote node.
    Remote,
    /// A guest node.
    Guest,
}

/// The cluster that a playground boots.
#[derive(Debug)]
pub struct Setup {
    pub(super) cluster_name: String,
    /// All its nodes.
    pub nodes: Vec<Node>,
    /// Its first CIB.
    pub cib: String,
    /// The paths of the agents that the CIB names, if all agents are to be stubs.
    pub stubs: Option<BTreeSet<String>>,
    /// How the cluster differs from the user's.
    pub notes: Vec<String>,
}

impl Setup {
    /// Returns three nodes with fencing, a virtual IP, nginx and a promotable resource.
    pub(super) fn example() -> Setup {
        Setup {
            cluster_name: CLUSTER_NAME.to_owned(),
            nodes: (0..3).map(|host| Node { name: lan::host_name(host), kind: Kind::Cluster }).collect(),
            cib: include_str!("files/example.xml").to_owned(),
            stubs: None,
            notes: Vec::new(),
        }
    }

    /// Returns corosync.conf. Only the user's cluster nodes have a vote.
    pub(super) fn corosync_conf(&self) -> String {
        let is_pair = self.nodes.len() == 2 && self.nodes.iter().all(|node| node.kind == Kind::Cluster);
        let mut text = NETWORK.configuration_with(self.nodes.len(), if is_pair { TWO_NODES } else { "" });

        for (host, node) in self.nodes.iter().enumerate() {
            let id = format!("\t\tnodeid: {}\n", host + 1);
            let votes = u8::from(node.kind == Kind::Cluster);
            let own = format!("name: {}\n{id}\t\tquorum_votes: {votes}\n", node.name);
            text = text.replace(&format!("name: {}\n{id}", lan::host_name(host)), &own);
        }
        text.replace("cluster_name: clusters", &format!("cluster_name: {}", self.cluster_name))
    }
}
