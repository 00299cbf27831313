//! The document tree: nodes in an arena, linked as siblings under a parent.
//!
//! A [`Element`] is only valid for its own document and until its node is removed. Using another one is an error of the caller. It
//! panics or accesses the wrong node, like a wrong index into a `Vec`.

use crate::{
    journal::{Deletion, Journal},
    node::{Attribute, Element, Kind, Marks},
    storage::{Content, Entry, Node, Span, Storage},
};
use std::{collections::HashMap, sync::OnceLock};

/// A tree with one element at its root. `Display` and `Debug` write it as XML.
#[derive(Clone)]
pub struct Document {
    /// The nodes; `None` for released ones until their place is used again.
    nodes: Vec<Option<Node>>,
    free: Vec<Element>,
    pub(crate) root: Element,
    /// Number of text nodes that are not released.
    pub(crate) texts: usize,
    pub(crate) storage: Storage,
    /// Changes since tracking began; `None` without tracking.
    pub(crate) journal: Option<Journal>,
    /// Nodes that were deleted since tracking began, in order.
    pub(crate) deletions: Vec<Deletion>,
    /// Exists from the first search until the next change.
    ids: OnceLock<Box<Ids>>,
}

/// Elements by `id`.
#[derive(Clone, Debug, Default)]
struct Ids(HashMap<String, Vec<Element>>);

impl Document {
    /// Creates a document with one element without attributes.
    #[must_use]
    pub fn new(root: &str) -> Document {
        let mut document = Document::without_root(String::new());
        document.allocate(Kind::Element(root));
        document
    }

    /// Creates a document with a text to which nodes can refer. The first node becomes the root.
    pub(crate) fn without_root(text: String) -> Document {
        Document {
            nodes: Vec::new(),
            free: Vec::new(),
            root: Element::of_index(0),
            texts: 0,
            storage: Storage::with_text(text),
            journal: None,
            deletions: Vec::new(),
            ids: OnceLock::new(),
        }
    }

    /// Returns false only for a document from [`Document::without_root`] before its first node is created.
    pub(crate) fn has_root(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// Returns the root element.
    #[must_use]
    #[inline]
    pub fn root(&self) -> Element {
        self.root
    }

    /// Returns a stored node. Panics if it was released.
    #[inline]
    pub(crate) fn node(&self, node: Element) -> &Node {
        self.nodes[node.index()].as_ref().expect("a node that is still there")
    }

    /// Drops the index of [`Document::with_id`]. Must be called before each change of a node, an attribute or the root.
    pub(crate) fn forget_ids(&mut self) {
        self.ids.take();
    }

    /// Returns a stored node for a change, and drops the index of ids. Panics if the node was released.
    pub(crate) fn node_mut(&mut self, node: Element) -> &mut Node {
        self.forget_ids();
        self.nodes[node.index()].as_mut().expect("a node that is still there")
    }

    /// Returns the kind of a node.
    #[must_use]
    #[inline]
    pub fn kind(&self, node: Element) -> Kind<'_> {
        match self.node(node).content {
            Content::Element(name) => Kind::Element(self.storage.text(name)),
            Content::Text(text) => Kind::Text(self.storage.text(text)),
            Content::Comment(comment) => Kind::Comment(self.storage.text(comment)),
            Content::Cdata(data) => Kind::Cdata(self.storage.text(data)),
        }
    }

    /// Returns the name of an element; `None` for other nodes.
    #[must_use]
    #[inline]
    pub fn name(&self, node: Element) -> Option<&str> {
        match self.node(node).content {
            Content::Element(name) => Some(self.storage.text(name)),
            _ => None,
        }
    }

    /// Returns whether a node is an element with this name.
    #[must_use]
    #[inline]
    pub fn is_named(&self, node: Element, name: &str) -> bool {
        matches!(self.node(node).content, Content::Element(own) if self.storage.is_text(own, name))
    }

    /// Returns the value of an attribute.
    #[must_use]
    #[inline]
    pub fn attribute(&self, node: Element, name: &str) -> Option<&str> {
        let entries = self.storage.entries(self.node(node).attributes);
        let is_it = |entry: &&Entry| self.storage.is_text(entry.name, name) && !entry.marks.contains(Marks::DELETED);
        entries.iter().find(is_it).map(|entry| self.storage.text(entry.value))
    }

    /// Returns the value of the attribute `id`.
    #[must_use]
    #[inline]
    pub fn id(&self, node: Element) -> Option<&str> {
        self.attribute(node, "id")
    }

    /// Returns the elements with this `id`, in document order. The first call after a change visits all nodes.
    #[must_use]
    pub fn with_id(&self, id: &str) -> &[Element] {
        let ids = self.ids.get_or_init(|| {
            let mut ids = Ids::default();
            for node in self.walk(self.root).nodes() {
                if let Some(id) = self.id(node) {
                    ids.0.entry(id.to_owned()).or_default().push(node);
                }
            }
            Box::new(ids)
        });
        ids.0.get(id).map_or(&[], Vec::as_slice)
    }

    /// Returns an attribute as a number (`crm_element_value_int()`). Ignores text after the digits. Other text and numbers beyond
    /// an i32 are -1.
    #[must_use]
    pub fn integer(&self, node: Element, name: &str) -> Option<i32> {
        self.attribute(node, name).map(parse_integer)
    }

    /// Returns the attributes of an element in document order.
    #[inline]
    pub fn attributes(&self, node: Element) -> impl Iterator<Item = Attribute<'_>> {
        let attributes = self.storage.attributes(self.node(node).attributes);
        attributes.filter(|attribute| !attribute.marks.contains(Marks::DELETED))
    }

    /// Returns the parent of a node; `None` for the root.
    #[must_use]
    #[inline]
    pub fn parent(&self, node: Element) -> Option<Element> {
        self.node(node).parent
    }

    /// Returns the next sibling.
    #[must_use]
    #[inline]
    pub fn next(&self, node: Element) -> Option<Element> {
        self.node(node).next
    }

    /// Returns the previous sibling.
    #[must_use]
    pub fn previous(&self, node: Element) -> Option<Element> {
        self.node(node).previous
    }

    /// Returns the first child.
    #[must_use]
    #[inline]
    pub fn first_child(&self, node: Element) -> Option<Element> {
        self.node(node).first
    }

    /// Returns the children that are elements.
    pub fn elements(&self, node: Element) -> impl Iterator<Item = Element> {
        self.children(node).filter(|child| matches!(self.node(*child).content, Content::Element(_)))
    }

    /// Returns the number of siblings before a node: the `position` in patchsets.
    #[must_use]
    pub fn position(&self, node: Element) -> usize {
        std::iter::successors(self.previous(node), |sibling| self.previous(*sibling)).count()
    }

    /// Creates a node without a parent.
    pub(crate) fn allocate(&mut self, kind: Kind<'_>) -> Element {
        let content = self.store(kind);
        self.allocate_stored(content, Span::default())
    }

    /// Stores the text of a node.
    pub(crate) fn store(&mut self, kind: Kind<'_>) -> Content {
        match kind {
            Kind::Element(name) => Content::Element(self.storage.push_text(name)),
            Kind::Text(text) => Content::Text(self.storage.push_text(text)),
            Kind::Comment(comment) => Content::Comment(self.storage.push_text(comment)),
            Kind::Cdata(data) => Content::Cdata(self.storage.push_text(data)),
        }
    }

    /// Creates a node without a parent from text and attributes that the document already has.
    pub(crate) fn allocate_stored(&mut self, content: Content, attributes: Span) -> Element {
        self.texts += usize::from(matches!(content, Content::Text(_)));
        let node = Node {
            content,
            attributes,
            marks: Marks::empty(),
            parent: None,
            previous: None,
            next: None,
            first: None,
            last: None,
        };
        if let Some(place) = self.free.pop() {
            self.nodes[place.index()] = Some(node);
            return place;
        }
        let place = Element::of_index(self.nodes.len());
        self.nodes.push(Some(node));
        place
    }

    /// Releases a node without a parent, with its descendants.
    pub(crate) fn release(&mut self, node: Element) {
        let nodes: Vec<Element> = self.walk(node).nodes().collect();
        for node in nodes {
            self.texts -= usize::from(matches!(self.node(node).content, Content::Text(_)));
            self.nodes[node.index()] = None;
            self.free.push(node);
        }
    }

    /// Inserts a node without a parent below `parent`, before `next` or as the last child.
    pub(crate) fn link(&mut self, node: Element, parent: Element, next: Option<Element>) {
        let previous = match next {
            Some(next) => self.node(next).previous,
            None => self.node(parent).last,
        };
        let this = self.node_mut(node);
        (this.parent, this.previous, this.next) = (Some(parent), previous, next);
        match previous {
            Some(previous) => self.node_mut(previous).next = Some(node),
            None => self.node_mut(parent).first = Some(node),
        }
        match next {
            Some(next) => self.node_mut(next).previous = Some(node),
            None => self.node_mut(parent).last = Some(node),
        }
    }

    /// Removes unused text and attributes, if there are many. Changes must not be tracked.
    pub(crate) fn compact(&mut self) {
        if !self.storage.has_grown() {
            return;
        }
        let new = self.storage.empty_like();
        let old = std::mem::replace(&mut self.storage, new);
        for node in self.nodes.iter_mut().flatten() {
            let (Content::Element(text) | Content::Text(text) | Content::Comment(text) | Content::Cdata(text)) =
                &mut node.content;
            *text = self.storage.push_text(old.text(*text));
            node.attributes = self.storage.push_attributes(old.attributes(node.attributes));
        }
        self.storage.set_used();
    }

    /// Makes a node without a parent the root. The old root stays in the arena.
    pub(crate) fn set_root(&mut self, root: Element) {
        self.forget_ids();
        self.root = root;
    }

    /// Removes a node from its parent.
    pub(crate) fn unlink(&mut self, node: Element) {
        let this = self.node_mut(node);
        let (parent, previous, next) = (this.parent.take(), this.previous.take(), this.next.take());
        let Some(parent) = parent else { return };
        match previous {
            Some(previous) => self.node_mut(previous).next = next,
            None => self.node_mut(parent).first = next,
        }
        match next {
            Some(next) => self.node_mut(next).previous = previous,
            None => self.node_mut(parent).last = previous,
        }
    }
}

/// Parses a number as [`Document::integer`] does.
#[must_use]
pub fn parse_integer(text: &str) -> i32 {
    leading_integer(text).parse().unwrap_or(-1)
}

/// Returns the sign and the digits that a text begins with, after white space.
#[must_use]
pub fn leading_integer(text: &str) -> &str {
    let text = text.trim_start_matches(|character: char| character.is_ascii_whitespace() || character == '\u{b}');
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    let length = digits.bytes().take_while(u8::is_ascii_digit).count() + (text.len() - digits.len());
    &text[..length]
}
