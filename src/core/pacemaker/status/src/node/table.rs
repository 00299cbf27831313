//! The nodes of a cluster, by id and by name.

use super::{Node, NodeKind};
use crate::{
    NodeIndex,
    sort::{compare_names, sort_list},
};
use std::{
    collections::HashMap,
    ops::{Index, IndexMut},
};

/// All nodes. They stay sorted by name, with numbers in names compared by value.
#[derive(Clone, Debug, Default)]
pub struct Nodes {
    all: Vec<Node>,
    sorted: Vec<NodeIndex>,
    /// The first node with each name, in lower case.
    names: HashMap<String, NodeIndex>,
    has_remote: bool,
}

impl Nodes {
    /// Adds a node before those with the same name, so that the name finds it. Returns `None` if there are too many.
    pub(crate) fn add(&mut self, node: Node) -> Option<NodeIndex> {
        let id = NodeIndex::new(self.all.len())?;
        let place = self.sorted.partition_point(|other| compare_names(&self[*other].name, &node.name).is_lt());
        self.sorted.insert(place, id);
        self.names.insert(node.name.to_ascii_lowercase(), id);
        self.has_remote |= node.kind == NodeKind::Remote;
        self.all.push(node);
        Some(id)
    }

    /// Returns the node with this name, or adds a remote node whose id is its name.
    pub(crate) fn find_or_add_remote(&mut self, name: &str) -> Option<NodeIndex> {
        self.find(name).or_else(|| self.add(Node::new(name, name, NodeKind::Remote, 0)))
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn count(&self) -> usize {
        self.all.len()
    }

    /// Returns all nodes in the order in which they are shown.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = NodeIndex> + '_ {
        self.sorted.iter().copied()
    }

    /// Returns a copy of [`Nodes::ids`], for loops that change the cluster's state.
    #[must_use]
    pub fn to_vec(&self) -> Vec<NodeIndex> {
        self.sorted.clone()
    }

    /// Returns whether any node is a remote node or a guest. A connection with the name of a cluster node creates none.
    #[must_use]
    pub fn has_remote(&self) -> bool {
        self.has_remote
    }

    /// Returns the node with a name. Ignores case.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<NodeIndex> {
        self.names.get(&name.to_ascii_lowercase()).copied()
    }

    /// Returns the node with an id, or else with a name. Ignores case.
    #[must_use]
    pub fn find_any(&self, id: &str, name: &str) -> Option<NodeIndex> {
        self.ids().find(|node| self[*node].id.eq_ignore_ascii_case(id)).or_else(|| self.find(name))
    }

    /// Sorts nodes by name.
    pub fn sort_by_name(&self, nodes: &mut [NodeIndex]) {
        sort_list(nodes, |one, other| compare_names(&self[*one].name, &self[*other].name));
    }
}

impl Index<NodeIndex> for Nodes {
    type Output = Node;

    fn index(&self, node: NodeIndex) -> &Node {
        &self.all[node.index()]
    }
}

impl IndexMut<NodeIndex> for Nodes {
    fn index_mut(&mut self, node: NodeIndex) -> &mut Node {
        &mut self.all[node.index()]
    }
}
