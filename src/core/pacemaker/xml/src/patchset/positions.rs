//! Positions among siblings while a patchset is applied. Counting from the first child for each change would be quadratic.

use crate::{rank_index::RankIndex, tree::Tree};
use rustc_hash::{FxHashMap, FxHashSet};
use std::hash::Hash;

/// The positions of children that are deleted or moved to the end one by one.
pub(super) struct Departures<Node> {
    /// The original index of each child that is still in its place, for the parents in `ranks`.
    indexes: FxHashMap<Node, usize>,
    ranks: FxHashMap<Node, RankIndex>,
}

impl<Node> Default for Departures<Node> {
    fn default() -> Self {
        Departures { indexes: FxHashMap::default(), ranks: FxHashMap::default() }
    }
}

impl<Node: Copy + Eq + Hash> Departures<Node> {
    /// Records that a node is about to move to the end. Returns its position, or `None` if it has moved before.
    pub(super) fn record_move(&mut self, tree: &impl Tree<Node = Node>, node: Node) -> Option<usize> {
        let Some(parent) = tree.parent(node) else { return Some(0) };
        self.ranks.entry(parent).or_insert_with(|| {
            self.indexes.extend(tree.children(parent).zip(0..));
            RankIndex::new(tree.children(parent).count())
        });
        self.record_removal(tree, node)
    }

    /// Records that a node is about to leave its place. Returns its position if its siblings are counted.
    pub(super) fn record_removal(&mut self, tree: &impl Tree<Node = Node>, node: Node) -> Option<usize> {
        let index = self.indexes.remove(&node)?;
        let ranks = self.ranks.get_mut(&tree.parent(node)?)?;
        ranks.remove(index);
        Some(ranks.before(index))
    }
}

/// A place among the children of a parent, for insertions in the order of their positions.
pub(super) struct Cursor<Node> {
    /// The number of children before the place.
    position: usize,
    /// The child after the place; `None` at the end.
    next: Option<Node>,
    /// The children before the place, once a node has moved. Only then does it matter which they are.
    passed: Option<FxHashSet<Node>>,
    parent: Node,
}

impl<Node: Copy + Eq + Hash> Cursor<Node> {
    /// Creates a cursor before the first child.
    pub(super) fn new(tree: &impl Tree<Node = Node>, parent: Node) -> Self {
        Cursor { position: 0, next: tree.first_child(parent), passed: None, parent }
    }

    /// Returns the number of children before the place.
    pub(super) fn position(&self) -> usize {
        self.position
    }

    /// Advances to a position, or to the end if there are fewer children. `moving` is a child that does not count.
    /// Returns the child after the place.
    pub(super) fn advance(
        &mut self,
        tree: &impl Tree<Node = Node>,
        position: usize,
        moving: Option<Node>,
    ) -> Option<Node> {
        if let Some(node) = moving {
            let passed = self.passed.get_or_insert_with(|| tree.children(self.parent).take(self.position).collect());
            self.position -= usize::from(passed.remove(&node));
        }

        while let Some(next) = self.next
            && (self.position < position || Some(next) == moving)
        {
            if Some(next) != moving {
                self.position += 1;
                if let Some(passed) = &mut self.passed {
                    passed.insert(next);
                }
            }
            self.next = tree.next(next);
        }
        self.next
    }

    /// Records that a node was inserted at the place. The place is then before that node.
    pub(super) fn record_insertion(&mut self, node: Node) {
        self.next = Some(node);
    }
}
