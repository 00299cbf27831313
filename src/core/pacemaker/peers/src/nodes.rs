//! The identity of nodes: which name belongs to which id.
//!
//! The pair is not fixed. A node is rebuilt under a new id, an id is used again for another node, or corosync has no name for
//! it. The latest report counts. Names ignore case, and no two nodes have the same one.

use crate::Host;
use core_cib_model::values::NodeName;
use std::{
    collections::BTreeMap,
    ops::{Deref, DerefMut},
};

/// A node, with what a daemon knows about it.
#[derive(Clone, Debug)]
pub struct Node<T> {
    host: Host,
    state: T,
}

impl<T> Node<T> {
    /// Returns the node's id in corosync.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.host.node
    }

    /// Returns the node's name; empty if it is unknown.
    #[must_use]
    pub fn name(&self) -> &NodeName {
        &self.host.name
    }

    /// Returns the node's id and name.
    #[must_use]
    pub fn host(&self) -> &Host {
        &self.host
    }

    /// Returns whether this is the node's name. A node without a name has none.
    #[must_use]
    pub fn is_named(&self, name: &str) -> bool {
        !name.is_empty() && self.host.name == name
    }
}

impl<T> Deref for Node<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.state
    }
}

impl<T> DerefMut for Node<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.state
    }
}

/// What a report of an id and a name has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Learned {
    /// Whether the node's name is new, or is spelled differently.
    pub has_changed: bool,
    /// The name of another node that had this id before.
    pub former_name: Option<NodeName>,
    /// The id that had this name before. It has no name now.
    pub former_id: Option<u32>,
}

/// The nodes that a daemon knows, in the order of their ids.
#[derive(Clone, Debug)]
pub struct Nodes<T> {
    own: u32,
    all: BTreeMap<u32, Node<T>>,
}

impl<T: Default> Nodes<T> {
    /// Creates the table with the local node. Its id and name never change.
    #[must_use]
    pub fn new(own: Host, state: T) -> Nodes<T> {
        Nodes { own: own.node, all: BTreeMap::from([(own.node, Node { host: own, state })]) }
    }

    /// Returns the node with an id. Adds it without a name if it is new.
    pub fn get_or_add(&mut self, id: u32) -> &mut Node<T> {
        self.all
            .entry(id)
            .or_insert_with(|| Node { host: Host { node: id, name: NodeName::default() }, state: T::default() })
    }

    /// Adds a node if it is new, and gives it its name. An empty name changes no name.
    pub fn learn(&mut self, host: &Host) -> Learned {
        let is_known = self.get_or_add(host.node).name().as_str() == host.name.as_str();
        if is_known || host.name.is_empty() || host.node == self.own || self.all[&self.own].is_named(&host.name) {
            return Learned::default();
        }
        let namesake = self.all.values_mut().find(|node| node.id() != host.node && node.is_named(&host.name));
        let former_id = namesake.map(|node| {
            node.host.name = NodeName::default();
            node.id()
        });
        let before = std::mem::replace(&mut self.get_or_add(host.node).host.name, host.name.clone());
        let former_name = Some(before).filter(|before| !before.is_empty() && *before != host.name);
        Learned { has_changed: true, former_name, former_id }
    }

    /// Returns the node with an id.
    #[must_use]
    pub fn get(&self, id: u32) -> Option<&Node<T>> {
        self.all.get(&id)
    }

    /// Returns the node with an id.
    pub fn get_mut(&mut self, id: u32) -> Option<&mut Node<T>> {
        self.all.get_mut(&id)
    }

    /// Returns the node with a name.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<&Node<T>> {
        self.iter().find(|node| node.is_named(name))
    }

    /// Returns the node with a name.
    pub fn find_mut(&mut self, name: &str) -> Option<&mut Node<T>> {
        self.iter_mut().find(|node| node.is_named(name))
    }

    /// Returns all nodes.
    pub fn iter(&self) -> impl Iterator<Item = &Node<T>> {
        self.all.values()
    }

    /// Returns all nodes.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Node<T>> {
        self.all.values_mut()
    }

    /// Removes and returns a node. The local node stays.
    pub fn remove(&mut self, id: u32) -> Option<Node<T>> {
        if id == self.own { None } else { self.all.remove(&id) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(node: u32, name: &str) -> Host {
        Host { node, name: name.into() }
    }

    fn nodes() -> Nodes<()> {
        let mut nodes = Nodes::new(host(1, "n1"), ());
        nodes.learn(&host(3, "n3"));
        nodes
    }

    #[test]
    fn a_rebuilt_node_takes_its_name_to_the_new_id() {
        let mut nodes = nodes();
        assert_eq!(nodes.learn(&host(7, "N3")), Learned { has_changed: true, former_name: None, former_id: Some(3) });
        assert_eq!(nodes.find("n3").map(Node::id), Some(7));
        assert_eq!(nodes.get(3).map(|node| node.name().as_str()), Some(""));
        assert!(nodes.find("").is_none());
    }

    #[test]
    fn an_id_that_is_used_again_gets_the_new_name() {
        let mut nodes = nodes();
        assert_eq!(nodes.learn(&host(3, "N3")), Learned { has_changed: true, ..Learned::default() });
        assert_eq!(nodes.learn(&host(3, "n4")).former_name.as_deref(), Some("N3"));
        assert!(nodes.find("n3").is_none());
        assert_eq!(nodes.learn(&host(3, "")), Learned::default());
        assert_eq!(nodes.get(3).map(|node| node.name().as_str()), Some("n4"));
    }

    #[test]
    fn no_report_changes_the_local_node() {
        let mut nodes = nodes();
        for report in [host(1, "other"), host(3, "N1")] {
            assert_eq!(nodes.learn(&report), Learned::default());
        }
        assert!(nodes.remove(1).is_none());
        assert_eq!(nodes.iter().map(Node::name).collect::<Vec<_>>(), ["n1", "n3"]);
    }
}
