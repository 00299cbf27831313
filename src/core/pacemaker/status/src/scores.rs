//! A resource's scores on nodes.

use crate::{NodeIndex, table::table_order};
use core_cib_model::values::add_scores;
use std::sync::Arc;

/// Where the state of a resource is checked before it starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Discovery {
    /// On this node, unless another one is exclusive.
    #[default]
    Always,
    /// Not on this node.
    Never,
    /// Only on nodes with this value.
    Exclusive,
}

/// A node's entry in a table of scores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Entry {
    /// The resource's preference for the node.
    pub score: i32,
    /// Whether the resource is probed there.
    pub discovery: Discovery,
    /// Number of instances of a clone or bundle that are placed on the node.
    pub count: u32,
}

/// A table of scores (`allowed_nodes`). A resource cannot run on a node without an entry.
#[derive(Clone, Debug, Default)]
pub struct Scores {
    entries: Vec<Option<Entry>>,
    /// Nodes in the order in which they were added, with `None` for copies in between.
    events: Arc<Vec<Option<NodeIndex>>>,
    /// Number of copies since the last addition.
    copies: usize,
    /// Nodes that were removed, in this order.
    removed: Vec<NodeIndex>,
}

impl PartialEq for Scores {
    fn eq(&self, other: &Scores) -> bool {
        self.entries == other.entries
    }
}

impl FromIterator<(NodeIndex, Entry)> for Scores {
    fn from_iter<T: IntoIterator<Item = (NodeIndex, Entry)>>(nodes: T) -> Scores {
        let nodes: Vec<(NodeIndex, Entry)> = nodes.into_iter().collect();
        let mut entries = vec![None; nodes.iter().map(|(node, _)| node.index() + 1).max().unwrap_or(0)];
        nodes.iter().for_each(|(node, entry)| entries[node.index()] = Some(*entry));
        Scores { entries, events: Arc::new(nodes.iter().map(|(node, _)| Some(*node)).collect()), ..Scores::default() }
    }
}

impl Scores {
    /// Returns a node's entry; `None` if the resource is not allowed there.
    #[must_use]
    pub fn get(&self, node: NodeIndex) -> Option<&Entry> {
        self.entries.get(node.index())?.as_ref()
    }

    /// Returns a mutable reference to a node's entry; `None` if the resource is not allowed there.
    pub fn get_mut(&mut self, node: NodeIndex) -> Option<&mut Entry> {
        self.entries.get_mut(node.index())?.as_mut()
    }

    /// Returns a node's score; `None` if it has no entry.
    #[must_use]
    pub fn score(&self, node: NodeIndex) -> Option<i32> {
        self.get(node).map(|entry| entry.score)
    }

    /// Sets a node's entry.
    pub fn insert(&mut self, node: NodeIndex, entry: Entry) {
        if self.entries.len() <= node.index() {
            self.entries.resize(node.index() + 1, None);
        }
        if self.entries[node.index()].replace(entry).is_none() {
            let events = Arc::make_mut(&mut self.events);
            events.extend(std::iter::repeat_n(None, std::mem::take(&mut self.copies)));
            events.push(Some(node));
        }
    }

    /// Removes a node's entry.
    pub fn remove(&mut self, node: NodeIndex) {
        if self.entries.get_mut(node.index()).and_then(Option::take).is_some() {
            self.removed.push(node);
        }
    }

    /// Adds to a node's score. A node without an entry gets `default` first.
    pub fn add(&mut self, node: NodeIndex, score: i32, default: Entry) {
        if self.get(node).is_none() {
            self.insert(node, default);
        }
        if let Some(entry) = self.get_mut(node) {
            entry.score = add_scores(entry.score, score);
        }
    }

    /// Returns the nodes that have entries, with these entries, in the order of their [`NodeIndex`].
    pub fn iter(&self) -> impl Iterator<Item = (NodeIndex, &Entry)> {
        self.entries.iter().enumerate().filter_map(|(index, entry)| Some((NodeIndex::new(index)?, entry.as_ref()?)))
    }

    /// Returns the same as [`Scores::iter`], with mutable references to the entries.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (NodeIndex, &mut Entry)> {
        self.entries.iter_mut().enumerate().filter_map(|(index, entry)| Some((NodeIndex::new(index)?, entry.as_mut()?)))
    }

    /// Returns the nodes that have entries, including those with negative scores.
    pub fn nodes(&self) -> impl Iterator<Item = NodeIndex> + '_ {
        self.iter().map(|(node, _)| node)
    }

    /// Returns a copy in which each [`Entry::count`] is 0. As in the reference, copying can
    /// change [`Scores::in_table_order`].
    #[must_use]
    pub fn copy_without_counts(&self) -> Scores {
        self.copy_repeatedly(1)
    }

    /// Returns the last of `times` copies, each made from the one before by [`Scores::copy_without_counts`].
    #[must_use]
    pub fn copy_repeatedly(&self, times: usize) -> Scores {
        let mut copy = self.clone();
        copy.iter_mut().for_each(|(_, entry)| entry.count = 0);
        copy.copies += times;
        copy
    }

    /// Returns the nodes in the order of the reference's hash table, which decides between equally good ones. `id` returns their
    /// ids.
    #[must_use]
    pub fn in_table_order<'a>(&self, id: impl Fn(NodeIndex) -> &'a str) -> Vec<NodeIndex> {
        table_order(&self.events, self.copies, &self.removed, id)
    }
}
