//! How resources relate to nodes: where they are active, where they may run, and which nodes they connect to.

use super::{Kind, RscFlags};
use crate::{Entry, NodeIndex, RscId, Status};

/// A resource's current node, and two counts of the nodes on which it is active.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ActiveSummary {
    /// The node that counts as the current one; `None` if the resource is not active.
    pub node: Option<NodeIndex>,
    /// Number of nodes on which the resource is active.
    pub all: usize,
    /// Number of those nodes that are online and clean.
    pub clean: usize,
}

impl Status {
    /// Counts the nodes on which a resource is active, and selects one as its current node. That is the source of a
    /// partial migration, or the first online and clean node if the resource needs no fencing. Otherwise it is the
    /// first node.
    #[must_use]
    pub fn summarize_active(&self, rsc: RscId) -> ActiveSummary {
        self.summarize_nodes(rsc, &self[rsc].running_on)
    }

    /// Does the same as [`Status::summarize_active`], but for a bundle counts only the nodes that run its containers.
    #[must_use]
    pub fn summarize_hosts(&self, rsc: RscId) -> ActiveSummary {
        let Some(bundle) = self[rsc].bundle() else { return self.summarize_active(rsc) };
        let mut hosts = Vec::new();
        for node in bundle.replicas.iter().flat_map(|replica| self[replica.container].running_on.iter()) {
            if !hosts.contains(node) {
                hosts.push(*node);
            }
        }
        self.summarize_nodes(rsc, &hosts)
    }

    fn summarize_nodes(&self, rsc: RscId, nodes: &[NodeIndex]) -> ActiveSummary {
        let resource = &self[rsc];
        let is_clean = |node: NodeIndex| self[node].online && !self[node].is_unclean();
        let mut active = ActiveSummary { all: nodes.len(), ..ActiveSummary::default() };
        for node in nodes.iter().copied() {
            active.clean += usize::from(is_clean(node));
            let is_preferred = match resource.partial_migration {
                Some((source, _)) => node == source,
                None if resource.is(RscFlags::NEEDS_FENCING) => false,
                None => is_clean(node) && !active.node.is_some_and(is_clean),
            };
            if is_preferred || active.node.is_none() {
                active.node = Some(node);
            }
        }
        active
    }

    /// Returns the node that [`Status::summarize_active`] selects; `None` if the resource is not active.
    #[must_use]
    pub fn current_node(&self, rsc: RscId) -> Option<NodeIndex> {
        self.summarize_active(rsc).node
    }

    /// Returns whether a primitive is active on several nodes. Offline and unclean nodes count only if it requires
    /// fencing.
    #[must_use]
    pub fn is_multiply_active(&self, rsc: RscId) -> bool {
        let active = self.summarize_active(rsc);
        let count = if self[rsc].is(RscFlags::NEEDS_FENCING) { active.all } else { active.clean };
        self[rsc].is_primitive() && count > 1
    }

    /// Returns whether any part of a resource is active, or with `all` every part. A managed primitive
    /// does not count as active on a node that is cleanly offline.
    #[must_use]
    pub fn is_active(&self, rsc: RscId, all: bool) -> bool {
        let resource = &self[rsc];
        let children = &resource.children;
        match &resource.kind {
            Kind::Primitive => resource.running_on.iter().any(|node| {
                let node = &self[*node];
                node.is_unclean() || node.online || !resource.is(RscFlags::MANAGED)
            }),
            Kind::Group(_) if children.is_empty() => false,
            Kind::Group(_) | Kind::Clone(_) if all => children.iter().all(|child| self.is_active(*child, all)),
            Kind::Group(_) | Kind::Clone(_) => children.iter().any(|child| self.is_active(*child, all)),
            Kind::Bundle(bundle) => {
                let mut parts = bundle.replicas.iter().flat_map(|replica| replica.outer_parts().chain(replica.child));
                if all {
                    parts.all(|part| self.is_active(part, all))
                } else {
                    parts.any(|part| self.is_active(part, all))
                }
            }
        }
    }

    /// Returns the connection to the guest that a resource contains.
    #[must_use]
    pub fn guest_connection(&self, container: RscId) -> Option<RscId> {
        self[container].fillers.iter().copied().find(|filler| self[*filler].is_connection && self.nodes.has_remote())
    }

    /// Returns whether a resource is the connection to a remote node that is no guest.
    #[must_use]
    pub fn is_remote_connection(&self, rsc: RscId) -> bool {
        self[rsc].is_connection && self.nodes.find(&self[rsc].id).is_some_and(|node| self.is_remote(node))
    }

    /// Returns whether a connection's address is the name of the node on which its container runs.
    #[must_use]
    pub fn needs_host_name(&self, rsc: RscId) -> bool {
        self.resources.definition(rsc).is_connection()
            && self.parameters(rsc, None).get("addr").is_some_and(|address| address.eq_ignore_ascii_case("#uname"))
    }

    /// Returns the name of the node on which a bundle's container runs or will run, if a connection needs it as its address.
    #[must_use]
    pub fn host_name_of(&self, connection: RscId) -> Option<String> {
        if !self.needs_host_name(connection) {
            return None;
        }
        let container = self.resources.replica_of(connection)?.container;
        let node = self[container].assigned.or_else(|| self.current_node(container))?;
        Some(self[node].name.clone())
    }

    /// Adds to the score of a resource and everything inside it, on one node or all.
    pub fn add_location(&mut self, rsc: RscId, node: Option<NodeIndex>, score: i32) {
        let nodes = node.map_or_else(|| self.nodes.to_vec(), |node| vec![node]);
        for rsc in self.resources.tree(rsc) {
            for node in &nodes {
                let default = self.default_entry(*node);
                self[rsc].allowed.add(*node, score, default);
            }
        }
    }

    /// Returns the entry with which a node is added to a resource's scores.
    #[must_use]
    pub fn default_entry(&self, node: NodeIndex) -> Entry {
        Entry { score: self[node].score, discovery: self[node].discovery, count: 0 }
    }
}
