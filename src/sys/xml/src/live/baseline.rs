//! Finds the changes that a program has made to a tree, with any function, by comparing it with an earlier copy.
//!
//! Nodes are recognised by their address, so siblings without an `id` are told apart. A node that moved ahead of others makes
//! these count as deleted and created. Changes of text are ignored.

use super::Node;
use crate::node;
use core_types::text::from_bytes;
use core_xml::{Document, Element, Kind};
use std::{
    collections::{HashMap, HashSet},
    ptr::without_provenance_mut,
    sync::atomic::{AtomicUsize, Ordering},
};

/// A copy of a tree, and which of its nodes is which.
#[derive(Debug)]
pub struct Baseline {
    document: Document,
    ids: HashMap<usize, Element>,
    /// The private field of the known nodes. A new node at the address of a freed one does not have it.
    stamp: usize,
}

impl Baseline {
    /// Pairs a tree with a document that has the same nodes. The document may have tracked changes.
    #[must_use]
    pub fn new(root: Node, document: Document) -> Baseline {
        static STAMPS: AtomicUsize = AtomicUsize::new(1);
        let stamp = STAMPS.fetch_add(1, Ordering::Relaxed);
        let copies = document.walk(document.root()).nodes().filter(|id| is_compared_id(&document, *id));
        let mut ids = HashMap::new();
        for (node, id) in root.walk().filter(|node| is_compared(*node)).zip(copies) {
            node.set_private(without_provenance_mut(stamp));
            ids.insert(node.as_ptr().addr(), id);
        }
        Baseline { document, ids, stamp }
    }

    /// Returns the document as it was.
    #[must_use]
    pub fn document(&self) -> &Document {
        &self.document
    }

    /// Makes the changes of the tree to a clone of [`Baseline::document`].
    pub fn replay(&self, root: Node, document: &mut Document) {
        let mut open = vec![(root, document.root())];
        while let Some((element, id)) = open.pop() {
            if let Some(new) = element.read_attributes() {
                assign_attributes(document, id, &new);
            }
            let children = self.pair_children(element, document, id);
            let kept: HashSet<Element> = children.iter().filter_map(|(_, id)| *id).collect();
            let gone = document.children(id).filter(|old| is_compared_id(document, *old) && !kept.contains(old));
            for old in gone.collect::<Vec<_>>() {
                document.remove(old);
            }
            let mut next = None;
            for (child, old) in children.into_iter().rev() {
                open.extend(old.filter(|_| child.is_element()).map(|old| (child, old)));
                next = old.or_else(|| insert(document, id, next, child)).or(next);
            }
        }
    }

    /// Returns an element's children, each with the old child that it continues. These keep their order. A new element continues a
    /// deleted one if no other old child has its name and `id`.
    fn pair_children(&self, element: Node, document: &Document, id: Element) -> Vec<(Node, Option<Element>)> {
        let places: HashMap<Element, usize> = document.children(id).zip(0..).collect();
        let known = |child: Node| {
            let old = self.ids.get(&child.as_ptr().addr()).filter(|_| child.private().addr() == self.stamp);
            old.copied().filter(|old| places.contains_key(old) && is_same_kind(child, document, *old))
        };
        let mut children: Vec<_> =
            element.children().filter(|child| is_compared(*child)).map(|child| (child, known(child))).collect();
        if children.iter().any(|(_, old)| old.is_none()) {
            let present: HashSet<Element> = children.iter().filter_map(|(_, old)| *old).collect();
            let mut deleted = HashMap::new();
            for old in document.elements(id) {
                let key = (document.name(old).unwrap_or_default().to_owned(), document.id(old).map(str::to_owned));
                deleted.entry(key).and_modify(|only| *only = None).or_insert((!present.contains(&old)).then_some(old));
            }
            for (child, old) in children.iter_mut().filter(|(child, old)| child.is_element() && old.is_none()) {
                // SAFETY: a living node
                let id = unsafe { node::attribute(child.as_ptr(), "id") }.map(String::from);
                *old = deleted.remove(&(from_bytes(child.name().to_bytes()).into_owned(), id)).flatten();
            }
        }
        let mut reached = None;
        for (_, old) in &mut children {
            *old = old.filter(|old| places.get(old) > reached);
            reached = old.and_then(|old| places.get(&old)).or(reached);
        }
        children
    }
}

fn is_compared(node: Node) -> bool {
    node.is_element() || node.is_comment()
}

fn is_compared_id(document: &Document, id: Element) -> bool {
    matches!(document.kind(id), Kind::Element(_) | Kind::Comment(_))
}

/// Returns whether a node has the name of an element, or the text of a comment.
fn is_same_kind(node: Node, document: &Document, id: Element) -> bool {
    match node.comment() {
        Some(comment) => document.kind(id) == Kind::Comment(&from_bytes(comment.to_bytes())),
        None => document.is_named(id, &from_bytes(node.name().to_bytes())),
    }
}

/// Inserts a copy of an element or comment before `next`, or as the last child.
fn insert(document: &mut Document, parent: Element, next: Option<Element>, node: Node) -> Option<Element> {
    if let Some(comment) = node.comment() {
        let mut holder = Document::new("holder");
        let copy = holder.append_comment(holder.root(), &from_bytes(comment.to_bytes()));
        return Some(document.insert_copy(parent, next, &holder, copy));
    }
    let copy = node.read()?;
    Some(document.insert_copy(parent, next, &copy, copy.root()))
}

/// Gives an element the attributes of another document's root, in their order, with as few changes as possible.
fn assign_attributes(document: &mut Document, id: Element, new: &Document) {
    let is_gone = |name: &str| new.attribute(new.root(), name).is_none();
    if document.attributes(id).any(|old| is_gone(old.name())) {
        document.remove_attributes(id, is_gone);
    }
    let pairs = document.attributes(id).zip(new.attributes(new.root()));
    let in_place = pairs.take_while(|(old, new)| old.name() == new.name()).count();
    for (index, attribute) in new.attributes(new.root()).enumerate() {
        if index >= in_place {
            document.remove_attribute(id, attribute.name());
        }
        document.set_attribute(id, attribute.name(), attribute.value());
    }
}
