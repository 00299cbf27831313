//! The configured nodes, and sets of them. Messages and clients identify a node by its position in the order of the names.

use core_heartbeat_messages::client::ccm::{NAME_MAX, NODES_MAX, NodeList};
use std::ops::{BitAnd, Sub};

/// A node's position in the [`Roster`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Node(u8);

impl Node {
    /// Returns the id that clients see.
    pub(crate) fn id(self) -> u32 {
        self.0.into()
    }
}

/// A set of nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeSet(u128);

impl NodeSet {
    /// Returns the set that has node `i` if bit `i` is set.
    pub(crate) fn from_bits(bits: u128) -> NodeSet {
        NodeSet(bits)
    }

    /// Returns the bits for [`NodeSet::from_bits`].
    pub(crate) fn bits(self) -> u128 {
        self.0
    }

    /// Returns the set of one node.
    pub(crate) fn only(node: Node) -> NodeSet {
        NodeSet(1 << node.0)
    }

    pub(crate) fn contains(self, node: Node) -> bool {
        self.includes(NodeSet::only(node))
    }

    /// Returns whether all nodes of `other` are in this set.
    pub(crate) fn includes(self, other: NodeSet) -> bool {
        (other - self).is_empty()
    }

    pub(crate) fn insert(&mut self, node: Node) {
        self.0 |= NodeSet::only(node).0;
    }

    /// Removes a node. Returns whether it was in the set.
    pub(crate) fn remove(&mut self, node: Node) -> bool {
        let was_present = self.contains(node);
        *self = *self - NodeSet::only(node);
        was_present
    }

    pub(crate) fn len(self) -> u32 {
        self.0.count_ones()
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the nodes in ascending order.
    pub(crate) fn iter(mut self) -> impl Iterator<Item = Node> {
        std::iter::from_fn(move || {
            let first = (!self.is_empty()).then(|| Node(self.0.trailing_zeros() as u8))?;
            self.remove(first);
            Some(first)
        })
    }
}

impl BitAnd for NodeSet {
    type Output = NodeSet;

    fn bitand(self, other: NodeSet) -> NodeSet {
        NodeSet(self.0 & other.0)
    }
}

impl Sub for NodeSet {
    type Output = NodeSet;

    fn sub(self, other: NodeSet) -> NodeSet {
        NodeSet(self.0 & !other.0)
    }
}

impl FromIterator<Node> for NodeSet {
    fn from_iter<I: IntoIterator<Item = Node>>(nodes: I) -> NodeSet {
        NodeSet(nodes.into_iter().fold(0, |bits, node| bits | NodeSet::only(node).0))
    }
}

/// A list of nodes with which CCM cannot work.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RosterError {
    /// The protocol has no room for this number of nodes.
    #[error("ha.cf has {0} nodes; CCM supports at most {NODES_MAX}")]
    TooMany(usize),
    /// Clients have no room for this name.
    #[error("the name of node {0} in ha.cf is too long; CCM supports at most {NAME_MAX} bytes")]
    LongName(String),
    /// The local node, which has this name, is not in the list.
    #[error("this node, {0}, is missing in Heartbeat's list; add it to a `node` line of ha.cf")]
    OwnMissing(String),
}

/// All nodes of the cluster, without ping nodes.
#[derive(Debug)]
pub struct Roster {
    names: Vec<String>,
    own: Node,
}

impl Roster {
    /// Creates the roster from names in any order. `own` names the local node.
    pub fn new(mut names: Vec<String>, own: &str) -> Result<Roster, RosterError> {
        names.sort_unstable();
        names.dedup();
        if names.len() > NODES_MAX {
            return Err(RosterError::TooMany(names.len()));
        }
        if let Some(name) = names.iter().find(|name| name.len() > NAME_MAX) {
            return Err(RosterError::LongName(name.clone()));
        }
        let own = position(&names, own).ok_or_else(|| RosterError::OwnMissing(own.to_owned()))?;
        Ok(Roster { names, own })
    }

    /// Returns the list for clients.
    #[must_use]
    pub fn list(&self) -> NodeList {
        NodeList { names: self.names.clone(), own: self.own.id() }
    }

    /// Returns the local node.
    pub(crate) fn own(&self) -> Node {
        self.own
    }

    pub(crate) fn all(&self) -> NodeSet {
        NodeSet((1 << self.names.len()) - 1)
    }

    pub(crate) fn find(&self, name: &str) -> Option<Node> {
        position(&self.names, name)
    }

    pub(crate) fn name(&self, node: Node) -> &str {
        &self.names[usize::from(node.0)]
    }

    /// Returns whether these members have quorum: they are a majority, or the cluster has two nodes.
    pub(crate) fn has_quorum(&self, members: NodeSet) -> bool {
        let nodes = self.all().len();
        nodes == 2 || members.len() > nodes / 2
    }
}

/// Finds a name among at most [`NODES_MAX`] sorted ones.
fn position(names: &[String], name: &str) -> Option<Node> {
    names.binary_search_by(|known| known.as_str().cmp(name)).ok().map(|index| Node(index as u8))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn roster(nodes: usize) -> Result<Roster, RosterError> {
        Roster::new((0..nodes).map(|node| format!("n{node}")).collect(), "n0")
    }

    #[test]
    fn half_of_the_nodes_have_quorum_only_in_a_pair() {
        for (nodes, members, expected) in [(2, 0b1, true), (3, 0b1, false), (3, 0b11, true), (4, 0b11, false)] {
            assert_eq!(roster(nodes).unwrap().has_quorum(NodeSet(members)), expected, "{members:b} of {nodes}");
        }
    }

    #[test]
    fn lists_beyond_the_limits_are_refused() {
        assert_eq!(roster(NODES_MAX).unwrap().all().iter().count(), NODES_MAX);
        assert_eq!(roster(NODES_MAX + 1).unwrap_err(), RosterError::TooMany(NODES_MAX + 1));
        assert_eq!(roster(0).unwrap_err(), RosterError::OwnMissing("n0".to_owned()));
        let long = "n".repeat(NAME_MAX + 1);
        assert_eq!(Roster::new(vec![long.clone()], &long).unwrap_err(), RosterError::LongName(long));
    }
}
