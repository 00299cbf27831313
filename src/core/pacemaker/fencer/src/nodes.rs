//! The ids and names of cluster nodes, for requests that give a target by its id and for agents that want the id.
//!
//! Replaces the known-node cache in `lib/cluster/membership.c` (2.1.5). Corosync only tells about members, and the CIB can be
//! older or newer than that. Members count first, then what was learned last.

use core_peers::Host;

/// The nodes that a fencer knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Nodes {
    /// Members of the group of fencers that have a name.
    members: Vec<Host>,
    /// Former members that nothing has contradicted since.
    former: Vec<Host>,
    /// Nodes in the CIB.
    configured: Vec<Host>,
}

/// Returns whether two nodes have the same id or name.
fn overlaps(one: &Host, other: &Host) -> bool {
    one.node == other.node || one.name.eq_ignore_ascii_case(&other.name)
}

impl Nodes {
    /// Replaces the members of the group of fencers.
    pub(crate) fn set_members(&mut self, members: &[Host]) {
        self.former.append(&mut self.members);
        self.members = members.iter().filter(|host| !host.name.is_empty()).cloned().collect();
        self.former.retain(|former| !self.members.iter().any(|member| overlaps(member, former)));
    }

    /// Replaces the nodes in the CIB. Entries that were added or removed replace what is known about former members.
    pub(crate) fn configure(&mut self, nodes: Vec<Host>) {
        let old = std::mem::replace(&mut self.configured, nodes);
        let added: Vec<&Host> = self.configured.iter().filter(|node| !old.contains(node)).collect();
        let is_removed = |former: &Host| old.contains(former) && !self.configured.contains(former);
        self.former.retain(|former| !is_removed(former) && !added.iter().any(|node| overlaps(node, former)));
    }

    /// Removes a node that `crm_node --remove` names, unless it is a member.
    pub(crate) fn forget(&mut self, id: Option<u32>, name: Option<&str>) {
        let is_meant =
            |host: &Host| id == Some(host.node) || name.is_some_and(|name| name.eq_ignore_ascii_case(&host.name));
        self.former.retain(|host| !is_meant(host));
        self.configured.retain(|host| !is_meant(host));
    }

    /// Returns all nodes. Entries of the CIB are left out if corosync has told otherwise about their id or name.
    fn iter(&self) -> impl Iterator<Item = &Host> {
        let seen = || self.members.iter().chain(&self.former);
        seen().chain(self.configured.iter().filter(move |node| !seen().any(|host| overlaps(host, node))))
    }

    /// Returns the name of the node with this id.
    pub(crate) fn name(&self, id: u32) -> Option<&str> {
        self.iter().find(|host| host.node == id).map(|host| host.name.as_str())
    }

    /// Returns the id of the node with this name, ignoring case.
    pub(crate) fn id(&self, name: &str) -> Option<u32> {
        self.iter().find(|host| host.name.eq_ignore_ascii_case(name)).map(|host| host.node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts(pairs: &[(u32, &str)]) -> Vec<Host> {
        pairs.iter().map(|(node, name)| Host { node: *node, name: (*name).to_owned() }).collect()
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
