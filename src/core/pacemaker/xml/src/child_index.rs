//! Finds children by name and id while a document changes, so that many searches below one parent have linear cost.

use crate::{
    node::{Element, Kind},
    tree::Tree,
};
use rustc_hash::FxHashMap;
use std::{
    collections::BTreeMap,
    hash::{BuildHasher, Hash, RandomState},
};

/// Number of children that every search visits before it considers an index.
const SHORT_LIST: usize = 16;
/// Number of searches through all children of a parent after which they are indexed. An index costs about as much.
const LONG_SEARCHES_MAX: u32 = 16;

/// The child that a search is for.
#[derive(Clone, Copy, Debug)]
pub enum Wanted<'a> {
    /// An element with this name.
    Named(&'a str),
    /// An element with this name and this `id`.
    WithId(&'a str, &'a str),
    /// An element with this name and this `id-ref`.
    WithReference(&'a str, &'a str),
    /// A comment with this text, ignoring case.
    Comment(&'a str),
}

impl<'a> Wanted<'a> {
    /// Returns the search for an element with a name, and with an `id` if one is given.
    #[must_use]
    pub fn element(name: &'a str, id: Option<&'a str>) -> Wanted<'a> {
        id.map_or(Wanted::Named(name), |id| Wanted::WithId(name, id))
    }

    /// Returns all searches that match a node.
    fn all_for<T: Tree>(document: &'a T, node: T::Node) -> [Option<Wanted<'a>>; 3] {
        match document.kind(node) {
            Kind::Element(name) => [
                Some(Wanted::Named(name)),
                document.id(node).map(|id| Wanted::WithId(name, id)),
                document.attribute(node, "id-ref").map(|id| Wanted::WithReference(name, id)),
            ],
            Kind::Comment(text) => [Some(Wanted::Comment(text)), None, None],
            Kind::Text(_) | Kind::Cdata(_) => [None; 3],
        }
    }

    #[inline]
    pub(crate) fn matches<T: Tree>(self, document: &T, node: T::Node) -> bool {
        match self {
            Wanted::Named(name) => document.is_named(node, name),
            Wanted::WithId(name, id) => document.is_named(node, name) && document.has_value(node, "id", id),
            Wanted::WithReference(name, id) => document.is_named(node, name) && document.has_value(node, "id-ref", id),
            Wanted::Comment(text) => {
                matches!(document.kind(node), Kind::Comment(own) if own.eq_ignore_ascii_case(text))
            }
        }
    }

    fn hash(self, hasher: &RandomState) -> u64 {
        match self {
            Wanted::Named(name) => hasher.hash_one((0, name)),
            Wanted::WithId(name, id) => hasher.hash_one((1, name, id)),
            Wanted::WithReference(name, id) => hasher.hash_one((2, name, id)),
            Wanted::Comment(text) => hasher.hash_one((3, text.to_ascii_lowercase())),
        }
    }
}

/// An index for one series of tracked changes of a document.
///
/// Call [`ChildIndex::update`] after a child was appended or its attributes changed. Deletions need no call.
#[derive(Debug)]
pub struct ChildIndex<Node = Element> {
    long_searches: FxHashMap<Node, u32>,
    indexed: FxHashMap<Node, Siblings<Node>>,
}

impl<Node> Default for ChildIndex<Node> {
    fn default() -> Self {
        ChildIndex { long_searches: FxHashMap::default(), indexed: FxHashMap::default() }
    }
}

/// The indexed children of one parent.
#[derive(Debug)]
struct Siblings<Node> {
    /// A number for each child that increases in document order.
    ranks: FxHashMap<Node, usize>,
    next_rank: usize,
    /// The children that matched a search once, by its hash and their rank.
    matches: BTreeMap<(u64, usize), Node>,
    hasher: RandomState,
}

impl<Node: Copy + Eq + Hash> ChildIndex<Node> {
    /// Returns the first child of `parent` that matches.
    pub fn find(&mut self, document: &impl Tree<Node = Node>, parent: Node, wanted: Wanted<'_>) -> Option<Node> {
        if let Some(siblings) = self.indexed.get_mut(&parent) {
            return siblings.find(document, parent, wanted);
        }
        let mut visited = 0;
        let found = document.children(parent).inspect(|_| visited += 1).find(|child| wanted.matches(document, *child));
        if visited > SHORT_LIST {
            let count = self.long_searches.entry(parent).or_default();
            *count += 1;
            if *count > LONG_SEARCHES_MAX {
                let siblings = self.indexed.entry(parent).or_insert_with(Siblings::new);
                document.children(parent).for_each(|child| siblings.add(document, child));
            }
        }
        found
    }

    /// Records a node that was appended, or whose attributes changed.
    pub fn update(&mut self, document: &impl Tree<Node = Node>, node: Node) {
        if let Some(siblings) = self.siblings_of(document, node) {
            siblings.add(document, node);
        }
    }

    /// Records that a node has become the last child.
    pub(crate) fn move_to_end(&mut self, document: &impl Tree<Node = Node>, node: Node) {
        if let Some(siblings) = self.siblings_of(document, node) {
            siblings.ranks.remove(&node);
            siblings.add(document, node);
        }
    }

    fn siblings_of(&mut self, document: &impl Tree<Node = Node>, node: Node) -> Option<&mut Siblings<Node>> {
        self.indexed.get_mut(&document.parent(node)?)
    }
}

impl<Node: Copy + Eq + Hash> Siblings<Node> {
    fn new() -> Self {
        Siblings { ranks: FxHashMap::default(), next_rank: 0, matches: BTreeMap::new(), hasher: RandomState::new() }
    }

    /// Adds a child under all searches that match it. An unknown child comes after all others.
    fn add(&mut self, document: &impl Tree<Node = Node>, node: Node) {
        let rank = *self.ranks.entry(node).or_insert(self.next_rank);
        self.next_rank += 1;
        for wanted in Wanted::all_for(document, node).into_iter().flatten() {
            self.matches.insert((wanted.hash(&self.hasher), rank), node);
        }
    }

    /// Returns the first child that matches. Drops the entries of children that were deleted, moved or changed.
    fn find(&mut self, document: &impl Tree<Node = Node>, parent: Node, wanted: Wanted<'_>) -> Option<Node> {
        let hash = wanted.hash(&self.hasher);
        loop {
            let (&(_, rank), &node) = self.matches.range((hash, 0)..=(hash, usize::MAX)).next()?;
            let is_in_place = document.parent(node) == Some(parent) && self.ranks.get(&node) == Some(&rank);
            if is_in_place && wanted.matches(document, node) {
                return Some(node);
            }
            self.matches.remove(&(hash, rank));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::Document;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn results_are_those_of_a_plain_search(steps in prop::collection::vec((0..5_u8, 0..3_u8, 0..40_u8), 0..400)) {
            let mut document = Document::new("a");
            let root = document.root();
            for _ in 0..=SHORT_LIST {
                document.append_element(root, "filler");
            }
            document.track();
            let mut index = ChildIndex::default();
            for (action, name, number) in steps {
                let (name, id) = (format!("n{name}"), number.to_string());
                let wanted = Wanted::element(&name, (number < 30).then_some(&id));
                let found = index.find(&document, root, wanted);
                prop_assert_eq!(found, document.children(root).find(|child| wanted.matches(&document, *child)));
                match (action, found) {
                    (0, Some(node)) => document.remove(node),
                    (1, Some(node)) => {
                        document.reorder(node, None);
                        index.move_to_end(&document, node);
                    }
                    (2, Some(node)) => {
                        document.set_attribute(node, "id", &(number / 2).to_string());
                        index.update(&document, node);
                    }
                    _ => {
                        let node = document.append_element_with(root, &name, [("id", id.as_str())]);
                        index.update(&document, node);
                    }
                }
            }
        }
    }
}
