//! The ids and names of cluster nodes, for requests that give a target by its id and for agents that want the id.
//!
//! Replaces the known-node cache in `lib/cluster/membership.c` (2.1.5). Corosync only tells about members, and the CIB can be
//! older or newer than that. Members count first, then what was learned last, by the rules of [`core_peers::Nodes`].

use core_cib_model::values::NodeName;
use core_peers::{Host, Node};

/// The nodes that a fencer knows.
#[derive(Clone, Debug)]
pub(crate) struct Nodes {
    known: core_peers::Nodes<()>,
    /// Members of the group of fencers.
    members: Vec<Host>,
    /// Nodes in the CIB.
    configured: Vec<Host>,
}

impl Default for Nodes {
    fn default() -> Nodes {
        // the local node is learned as a member; no node has the id 0
        let known = core_peers::Nodes::new(Host { node: 0, name: NodeName::default() }, ());
        Nodes { known, members: Vec::new(), configured: Vec::new() }
    }
}

impl Nodes {
    /// Replaces the members of the group of fencers.
    pub(crate) fn set_members(&mut self, members: &[Host]) {
        self.members = members.to_vec();
        self.learn_members();
    }

    /// Lets the members override all other reports.
    fn learn_members(&mut self) {
        for member in &self.members {
            self.known.learn(member);
        }
    }

    /// Replaces the nodes in the CIB. Only new entries override what is known: the others may be out of date.
    pub(crate) fn configure(&mut self, nodes: Vec<Host>) {
        let old = std::mem::take(&mut self.configured);
        for removed in old.iter().filter(|node| !nodes.contains(node)) {
            if self.id(&removed.name) == Some(removed.node) {
                self.known.remove(removed.node);
            }
        }
        for node in &nodes {
            if !old.contains(node) || (self.name(node.node).is_none() && self.id(&node.name).is_none()) {
                self.known.learn(node);
            }
        }
        self.configured = nodes;
        self.learn_members();
    }

    /// Removes a node that `crm_node --remove` names, unless it is a member.
    pub(crate) fn forget(&mut self, id: Option<u32>, name: Option<&str>) {
        for id in [id, name.and_then(|name| self.id(name))].into_iter().flatten() {
            self.known.remove(id);
        }
        self.learn_members();
    }

    /// Returns the name of the node with this id.
    pub(crate) fn name(&self, id: u32) -> Option<&str> {
        self.known.get(id).map(|node| node.name().as_str()).filter(|name| !name.is_empty())
    }

    /// Returns the id of the node with this name, ignoring case.
    pub(crate) fn id(&self, name: &str) -> Option<u32> {
        self.known.find(name).map(Node::id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts(pairs: &[(u32, &str)]) -> Vec<Host> {
        pairs.iter().map(|(node, name)| Host { node: *node, name: (*name).into() }).collect()
    }

    #[test]
    fn an_old_cib_does_not_override_corosync() {
        let mut nodes = Nodes::default();
        let cib = hosts(&[(2, "rebuilt"), (3, "retired"), (9, "absent")]);
        nodes.configure(cib.clone());
        nodes.set_members(&hosts(&[(5, "Rebuilt"), (3, "new")]));
        for _ in ["as members", "after they left"] {
            nodes.configure(cib.clone());
            assert_eq!([2, 3, 5, 9].map(|id| nodes.name(id)), [None, Some("new"), Some("Rebuilt"), Some("absent")]);
            assert_eq!(["rebuilt", "retired", "ABSENT"].map(|name| nodes.id(name)), [Some(5), None, Some(9)]);
            nodes.set_members(&[]);
        }
    }

    #[test]
    fn a_changed_cib_overrides_former_members() {
        let mut nodes = Nodes::default();
        nodes.configure(hosts(&[(2, "retired"), (3, "removed")]));
        nodes.set_members(&hosts(&[(2, "retired"), (3, "removed"), (4, "forgotten")]));
        nodes.set_members(&[]);
        nodes.configure(hosts(&[(2, "new")]));
        nodes.forget(None, Some("Forgotten"));
        assert_eq!([2, 3, 4].map(|id| nodes.name(id)), [Some("new"), None, None]);
    }
}
