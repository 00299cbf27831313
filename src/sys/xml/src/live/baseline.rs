//! Finds the changes that a program has made to a tree, with any function, by comparing it with an earlier copy.
//!
//! Nodes are recognised by their address, so siblings without an `id` are told apart. A node that moved ahead of others makes
//! these count as deleted and created. Changes of text are ignored.

use super::Node;
use crate::node;
use core_types::text::from_bytes;
use core_xml::{Document, Element, Kind};
use rustc_hash::{FxHashMap, FxHashSet};
use std::{
    collections::HashMap,
    ptr::without_provenance_mut,
    sync::atomic::{AtomicUsize, Ordering},
};

/// A copy of a tree, and which of its nodes is which.
#[derive(Debug)]
pub struct Baseline {
    document: Document,
    /// The address and the copy of each known node.
    known: Vec<(usize, Element)>,
    /// The private field of the first known node, from which those of the others count up. A new node at the address of a freed
    /// one does not have it.
    first_stamp: usize,
}

impl Baseline {
    /// Pairs a tree with a document that has the same nodes. The document may have tracked changes.
    #[must_use]
    pub fn new(root: Node, document: Document) -> Baseline {
        static STAMPS: AtomicUsize = AtomicUsize::new(1);
        let copies = document.walk(document.root()).nodes().filter(|id| is_compared_id(&document, *id));
        let mut known: Vec<(usize, Element)> = copies.map(|id| (0, id)).collect();

        let first_stamp = STAMPS.fetch_add(known.len(), Ordering::Relaxed);
        let nodes = root.walk().filter(|node| is_compared(*node));
        for (index, (node, (address, _))) in nodes.zip(&mut known).enumerate() {
            node.set_private(without_provenance_mut(first_stamp.wrapping_add(index)));
            *address = node.as_ptr().addr();
        }
        Baseline { document, known, first_stamp }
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
            if !element.has_attributes_of(document, id)
                && let Some(new) = element.read_attributes()
            {
                assign_attributes(document, id, &new);
            }
            if self.has_same_children(element, document, id) {
                // the last child comes last, as below
                let first = open.len();
                open.extend(element.elements().zip(document.elements(id)));
                open[first..].reverse();
                continue;
            }

            let children = self.pair_children(element, document, id);
            let kept: FxHashSet<Element> = children.iter().filter_map(|(_, id)| *id).collect();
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

    /// Returns the copy of a node, unless the node is new.
    fn copy_of(&self, node: Node) -> Option<Element> {
        let (address, id) = *self.known.get(node.private().addr().wrapping_sub(self.first_stamp))?;
        (address == node.as_ptr().addr()).then_some(id)
    }

    /// Returns whether an element still has exactly its old children, in their order.
    fn has_same_children(&self, element: Node, document: &Document, id: Element) -> bool {
        let new = element.children().filter(|child| is_compared(*child));
        let kept = new.map(|child| self.copy_of(child).filter(|old| is_same_kind(child, document, *old)));
        kept.eq(document.children(id).filter(|old| is_compared_id(document, *old)).map(Some))
    }

    /// Returns an element's children, each with the old child that it continues. These keep their order. A new element continues a
    /// deleted one if no other old child has its name and `id`.
    fn pair_children(&self, element: Node, document: &Document, id: Element) -> Vec<(Node, Option<Element>)> {
        let places: FxHashMap<Element, usize> = document.children(id).zip(0..).collect();
        let known =
            |child| self.copy_of(child).filter(|old| places.contains_key(old) && is_same_kind(child, document, *old));
        let mut children: Vec<_> =
            element.children().filter(|child| is_compared(*child)).map(|child| (child, known(child))).collect();
        if children.iter().any(|(_, old)| old.is_none()) {
            let present: FxHashSet<Element> = children.iter().filter_map(|(_, old)| *old).collect();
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
        // SAFETY: a living node
        None => document.is_named(id, &unsafe { node::name(node.as_ptr()) }),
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
