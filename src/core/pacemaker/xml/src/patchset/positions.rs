//! Positions among siblings while a patchset is applied. Counting from the first child for each change would be quadratic.

use crate::{document::Document, node::Element, rank_index::RankIndex};
use rustc_hash::{FxHashMap, FxHashSet};

/// The positions of children that are deleted or moved to the end one by one.
#[derive(Default)]
pub(super) struct Departures {
    /// The original index of each child that is still in its place, for the parents in `ranks`.
    indexes: FxHashMap<Element, usize>,
    ranks: FxHashMap<Element, RankIndex>,
}

impl Departures {
    /// Records that a node is about to move to the end. Returns its position, or `None` if it has moved before.
    pub(super) fn record_move(&mut self, document: &Document, node: Element) -> Option<usize> {
        let Some(parent) = document.parent(node) else { return Some(0) };
        self.ranks.entry(parent).or_insert_with(|| {
            self.indexes.extend(document.children(parent).zip(0..));
            RankIndex::new(document.children(parent).count())
        });
        self.record_removal(document, node)
    }

    /// Records that a node is about to leave its place. Returns its position if its siblings are counted.
    pub(super) fn record_removal(&mut self, document: &Document, node: Element) -> Option<usize> {
        let index = self.indexes.remove(&node)?;
        let ranks = self.ranks.get_mut(&document.parent(node)?)?;
        ranks.remove(index);
        Some(ranks.before(index))
    }
}

/// A place among the children of a parent, for insertions in the order of their positions.
pub(super) struct Cursor {
    /// The children before the place.
    passed: FxHashSet<Element>,
    /// The child after the place; `None` at the end.
    next: Option<Element>,
}

impl Cursor {
    /// Creates a cursor before the first child.
    pub(super) fn new(document: &Document, parent: Element) -> Cursor {
        Cursor { passed: FxHashSet::default(), next: document.first_child(parent) }
    }

    /// Returns the number of children before the place.
    pub(super) fn position(&self) -> usize {
        self.passed.len()
    }

    /// Advances to a position, or to the end if there are fewer children. `moving` is a child that does not count.
    /// Returns the child after the place.
    pub(super) fn advance(&mut self, document: &Document, position: usize, moving: Option<Element>) -> Option<Element> {
        if let Some(node) = moving {
            self.passed.remove(&node);
        }
        while let Some(next) = self.next.filter(|next| self.position() < position || Some(*next) == moving) {
            if Some(next) != moving {
                self.passed.insert(next);
            }
            self.next = document.next(next);
        }
        self.next
    }

    /// Records that a node was inserted at the place. The place is then before that node.
    pub(super) fn record_insertion(&mut self, node: Element) {
        self.next = Some(node);
    }
}
