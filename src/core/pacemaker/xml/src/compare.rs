//! Compares two trees to find changes that were not tracked, for example after the replacement of a CIB or section.
//!
//! Replaces `xml_calculate_changes()` and `xml_calculate_significant_changes()`. Elements are the same if name and `id` are
//! equal, or only the name if one has no `id`. Only the first of several such children is compared. Comments are the same if text
//! and position are equal. Positions ignore siblings that were created, deleted or moved away, so that one change does not move
//! all later siblings.

use crate::{
    document::Document,
    journal::Deletion,
    node::{Attribute, Element, Kind, Marks},
    rank_index::RankIndex,
    tree::{Step, Tree},
};
use std::{collections::HashMap, hash::Hash};

/// Number of children up to which a search visits all of them, because an index would cost more.
const SHORT_LIST: usize = 8;

/// Whether the order of attributes is significant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttributeOrder {
    /// A different order is a change (`xml_calculate_changes()`).
    Significant,
    /// The order is ignored (`xml_calculate_significant_changes()`).
    Ignored,
}

impl Document {
    /// Marks the differences from `old` as if they were tracked changes, and starts tracking. A revert only undoes later changes.
    /// [`Document::touched`] does not contain deleted nodes, because they were never part of this document.
    pub fn infer_changes(&mut self, old: &Document, order: AttributeOrder) {
        self.track();
        self.mark_differences(Differences::between((old, old.root()), (self, self.root()), order));
        for deletion in &mut self.deletions {
            deletion.place = None;
        }
    }

    /// Replaces an element, or the whole document, by a copy from another document. With tracking, only the differences count as
    /// changes (`replace_xml_child()`). Returns the new element.
    pub fn replace(&mut self, node: Element, from: &Document, top: Element) -> Element {
        let new = self.replace_unmarked(node, from, top);
        if self.journal.is_some() {
            let same = self.name(node) == self.name(new) && self.id(node) == self.id(new);
            match self.parent(new).filter(|_| !same) {
                Some(parent) => {
                    let mut path = self.path(parent);
                    self.write_path_step(node, &mut path);
                    self.deletions.push(Deletion { path, position: None, place: Some((node, parent)) });
                    self.mark_created(new);
                }
                None => {
                    let found = Differences::between((self, node), (self, new), AttributeOrder::Significant);
                    self.mark_differences(found);
                }
            }
        }
        new
    }

    /// Returns whether the root has exactly the name and the descendants of another document's element.
    #[must_use]
    pub fn has_content_of(&self, other: &Document, top: Element) -> bool {
        let is_same = |steps| match steps {
            (Step::Enter(own), Step::Enter(node)) => {
                self.kind(own) == other.kind(node) && (node == top || self.attributes(own).eq(other.attributes(node)))
            }
            (Step::Leave(_), Step::Leave(_)) => true,
            _ => false,
        };
        self.walk(self.root()).zip(other.walk(top)).all(is_same)
    }

    /// Replaces the root's attributes by those of another document's element. With tracking, only differences count as changes.
    pub fn replace_root_attributes(&mut self, other: &Document, top: Element) {
        if !self.attributes(self.root()).eq(other.attributes(top)) {
            self.set_attributes(self.root(), other.attributes(top));
        }
    }

    /// Records the result of a comparison as deletions and marks, as if the changes had been tracked.
    fn mark_differences(&mut self, found: Differences) {
        for Deleted { deletion, node, parent } in found.deleted {
            self.deletions.push(Deletion { place: Some((node, parent)), ..deletion });
        }
        for Modified { new, attributes, .. } in found.modified {
            self.mark_attributes(new, attributes);
            self.mark_dirty(new);
        }
        for node in found.created {
            self.mark_created(node);
        }
        found.moved.into_iter().for_each(|node| self.mark_moved(node));
    }
}

/// The differences between two trees. They are marked after the comparison, because that reads both.
#[derive(Debug)]
pub struct Differences<Node = Element> {
    /// The old nodes without a match.
    pub deleted: Vec<Deleted<Node>>,
    /// The matching elements whose attributes differ.
    pub modified: Vec<Modified<Node>>,
    /// The new nodes without a match.
    pub created: Vec<Node>,
    /// The new nodes that have another position than their match.
    pub moved: Vec<Node>,
}

/// A node that only the old tree has.
#[derive(Debug)]
pub struct Deleted<Node> {
    /// Its description for a patchset.
    pub deletion: Deletion,
    /// The node of the old tree.
    pub node: Node,
    /// The match of its parent in the new tree.
    pub parent: Node,
}

/// An element whose attributes differ between the trees.
#[derive(Debug)]
pub struct Modified<Node> {
    /// The element of the old tree.
    pub old: Node,
    /// Its match in the new tree.
    pub new: Node,
    /// What differs.
    pub attributes: Differing,
}

impl<Node: Copy + Eq + Hash> Differences<Node> {
    /// Compares two matching elements and their descendants.
    #[must_use]
    pub fn between<T: Tree<Node = Node>>(old: (&T, Node), new: (&T, Node), order: AttributeOrder) -> Self {
        let found = Differences { deleted: Vec::new(), modified: Vec::new(), created: Vec::new(), moved: Vec::new() };
        let mut comparison = Comparison { old: old.0, new: new.0, order, found };

        let mut open = Vec::from_iter(comparison.enter(old.1, new.1));
        while let Some(pair) = open.last_mut() {
            if pair.done == pair.old.children.len() {
                comparison.find_created_and_moved(pair);
                open.pop();
            } else if let Some((before, after)) = comparison.match_next_old_child(pair) {
                open.extend(comparison.enter(before, after));
            }
        }
        comparison.found
    }
}

struct Comparison<'a, T: Tree> {
    old: &'a T,
    new: &'a T,
    order: AttributeOrder,
    found: Differences<T::Node>,
}

/// The key by which elements are matched: name, and `id` if present.
type Key<'a> = (&'a str, Option<&'a str>);

/// The children of an element in one of the trees, without text.
pub(crate) struct Side<'a, T: Tree = Document> {
    document: &'a T,
    children: Vec<T::Node>,
    /// Index of the first child for each name, and for each name with an `id`. Empty for a short list.
    first: HashMap<Key<'a>, usize>,
    /// Index of the children that count for positions.
    ranks: RankIndex,
}

/// Two matching elements whose children are being compared.
struct Pair<'a, T: Tree> {
    old: Side<'a, T>,
    new: Side<'a, T>,
    /// The new element.
    parent: T::Node,
    /// Number of old children that were compared.
    done: usize,
    /// Which new children were compared. Of several equal old children, only the first is.
    is_compared: Vec<bool>,
}

impl<'a, T: Tree> Comparison<'a, T> {
    /// Compares the attributes of an old element and its new match, and returns the state for comparing their children,
    /// unless neither has any.
    fn enter(&mut self, before: T::Node, after: T::Node) -> Option<Pair<'a, T>> {
        self.compare_attributes(before, after);
        self.old.first_child(before).or(self.new.first_child(after))?;

        let new = Side::new(self.new, after);
        let is_compared = vec![false; new.children.len()];
        Some(Pair { old: Side::new(self.old, before), new, parent: after, done: 0, is_compared })
    }

    /// Looks up the next old child among the new ones. Returns it with its match, unless that was compared already.
    /// Records a deletion if there is no match.
    fn match_next_old_child(&mut self, pair: &mut Pair<'a, T>) -> Option<(T::Node, T::Node)> {
        let index = pair.done;
        pair.done += 1;
        let child = pair.old.children[index];
        if let Some(found) = pair.new.find(&pair.old, index) {
            let was_compared = std::mem::replace(&mut pair.is_compared[found], true);
            return (!was_compared).then_some((child, pair.new.children[found]));
        }
        let comment = matches!(self.old.kind(child), Kind::Comment(_));
        let mut path = self.new.path(pair.parent);
        self.old.write_path_step(child, &mut path);
        let position = comment.then(|| pair.old.ranks.before(index));
        self.found.deleted.push(Deleted { deletion: Deletion::new(path, position), node: child, parent: pair.parent });
        pair.old.ranks.remove(index);
        None
    }

    /// Records the new children that have no old match, and those whose position changed.
    fn find_created_and_moved(&mut self, pair: &mut Pair<'a, T>) {
        for index in 0..pair.new.children.len() {
            let child = pair.new.children[index];
            let Some(found) = pair.old.find(&pair.new, index) else {
                self.found.created.push(child);
                pair.new.ranks.remove(index);
                continue;
            };
            let (before, after) = (pair.old.ranks.before(found), pair.new.ranks.before(index));
            if before != after {
                self.found.moved.push(child);
                if before > after {
                    pair.old.ranks.remove(found);
                } else {
                    pair.new.ranks.remove(index);
                }
            }
        }
    }

    /// Records the differing attributes of an old element and its new match, if there are any.
    fn compare_attributes(&mut self, before: T::Node, after: T::Node) {
        if self.old.has_attributes_of(before, self.new, after) {
            return;
        }

        let old: Vec<Attribute<'_>> = self.old.attributes(before).collect();
        let new: Vec<Attribute<'_>> = self.new.attributes(after).collect();
        let differing = Differing::of(&old, &new, self.order);
        if !differing.deleted.is_empty() || differing.marks.iter().any(|marks| !marks.is_empty()) {
            self.found.modified.push(Modified { old: before, new: after, attributes: differing });
        }
    }
}

/// The attributes of an element that differ from those of an older one.
#[derive(Debug, Default)]
pub struct Differing {
    /// The marks of the new attributes: those that are new, changed or, if the order is significant, moved are dirty.
    pub marks: Vec<Marks>,
    /// Names and values of deleted attributes.
    pub deleted: Vec<(String, String)>,
}

impl Differing {
    /// Compares the old attributes of an element with the new ones by name.
    pub(crate) fn of(old: &[Attribute<'_>], new: &[Attribute<'_>], order: AttributeOrder) -> Differing {
        let mut marks = vec![Marks::DIRTY | Marks::CREATED; new.len()];
        let mut is_counted = vec![true; new.len()];
        let mut old_place = 0;
        let mut deleted = Vec::new();
        for (old_index, attribute) in old.iter().enumerate() {
            let here = old_place;
            old_place += 1;
            let is_same = |new: &Attribute<'_>| new.name == attribute.name;
            let unmoved = new.get(old_index).is_some_and(is_same).then_some(old_index);
            let Some(index) = unmoved.or_else(|| new.iter().position(is_same)) else {
                deleted.push((attribute.name.to_owned(), attribute.value.to_owned()));
                continue;
            };
            if new[index].value != attribute.value {
                marks[index] = Marks::DIRTY;
                continue;
            }
            marks[index] = Marks::DIRTY | Marks::MOVED;
            let new_place = is_counted[..index].iter().filter(|counts| **counts).count();
            if order == AttributeOrder::Ignored || here == new_place {
                marks[index] = Marks::empty();
            } else if here > new_place {
                old_place -= 1;
            } else {
                is_counted[index] = false;
            }
        }
        Differing { marks, deleted }
    }
}

impl<'a, T: Tree> Side<'a, T> {
    /// Indexes the children of an element by name and `id`. Leaves out text.
    pub(crate) fn new(document: &'a T, parent: T::Node) -> Side<'a, T> {
        let is_text = |child: &T::Node| matches!(document.kind(*child), Kind::Text(_));
        let children: Vec<T::Node> = document.children(parent).filter(|child| !is_text(child)).collect();
        let indexed = if children.len() > SHORT_LIST { &children[..] } else { &[] };
        let mut first = HashMap::with_capacity(indexed.len());
        for (index, child) in indexed.iter().enumerate() {
            if let Some(name) = document.name(*child) {
                first.entry((name, None)).or_insert(index);
                if let Some(id) = document.id(*child) {
                    first.entry((name, Some(id))).or_insert(index);
                }
            }
        }
        let ranks = RankIndex::new(children.len());
        Side { document, children, first, ranks }
    }

    /// Returns the index of the first element with a name, and with an `id` if one is given.
    fn first_with(&self, name: &str, id: Option<&str>) -> Option<usize> {
        if self.children.len() > SHORT_LIST {
            return self.first.get(&(name, id)).copied();
        }
        let has_id = |child: T::Node| id.is_none_or(|id| self.document.has_value(child, "id", id));
        self.children.iter().position(|child| self.document.is_named(*child, name) && has_id(*child))
    }

    /// Returns the child that matches a node of a document, regardless of positions. Comments match by text only.
    pub(crate) fn find_like(&self, document: &T, node: T::Node) -> Option<T::Node> {
        let same = |child: &T::Node| match (document.kind(node), self.document.kind(*child)) {
            (Kind::Comment(one), Kind::Comment(other)) => one.eq_ignore_ascii_case(other),
            (one, other) => one == other,
        };
        match document.kind(node) {
            Kind::Element(name) => self.first_with(name, document.id(node)).map(|index| self.children[index]),
            _ => self.children.iter().copied().find(same),
        }
    }

    /// Returns the index of the child that matches a child of the other side.
    fn find(&self, other: &Side<'_, T>, index: usize) -> Option<usize> {
        let child = other.children[index];
        match other.document.kind(child) {
            Kind::Element(name) => self.first_with(name, other.document.id(child)),
            Kind::Comment(comment) => {
                let found = self.ranks.at(other.ranks.before(index))?;
                match self.document.kind(self.children[found]) {
                    Kind::Comment(same) if same.eq_ignore_ascii_case(comment) => Some(found),
                    _ => None,
                }
            }
            kind => self.children.iter().position(|candidate| self.document.kind(*candidate) == kind),
        }
    }
}
