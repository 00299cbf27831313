//! Makes a [`Document`] a [`Tree`]. Its most used functions are also its own, so that its users need not import the traits.

use crate::{
    document::Document,
    journal::Deletion,
    node::{Attribute, Element, Kind, Marks},
    tree::{Children, Editable, Tracked, Tree, Walk},
};
use std::borrow::Cow;

impl Document {
    /// Copies a tree whose root is an element. Passes each element's copy with the original to `report`.
    #[must_use]
    pub fn copy_of<T: Tree>(tree: &T, report: impl FnMut(Element, T::Node)) -> Document {
        let mut document = Document::without_root(String::new());
        document.root = document.copy_reporting(tree, tree.root(), report);
        document
    }

    /// Returns the children of every kind.
    #[must_use]
    pub fn children(&self, node: Element) -> Children<'_> {
        Tree::children(self, node)
    }

    /// Returns the first child element with this name, or with any.
    #[must_use]
    pub fn child(&self, node: Element, name: Option<&str>) -> Option<Element> {
        Tree::child(self, node, name)
    }

    /// Returns a walk through a node and its descendants in document order.
    #[must_use]
    pub fn walk(&self, node: Element) -> Walk<'_> {
        Tree::walk(self, node)
    }

    /// Returns whether a node is the root or below it. While changes are tracked, deleted nodes still exist but are not.
    #[must_use]
    pub fn is_attached(&self, node: Element) -> bool {
        Tree::is_attached(self, node)
    }

    /// Returns the path of a node; see [`Tree::path`].
    #[must_use]
    pub fn path(&self, node: Element) -> String {
        Tree::path(self, node)
    }

    /// Returns whether tracked changes affect `/cib/configuration`.
    #[must_use]
    pub fn configuration_changed(&self) -> bool {
        Tracked::configuration_changed(self)
    }
}

impl Tree for Document {
    type Node = Element;

    #[inline]
    fn root(&self) -> Element {
        Document::root(self)
    }

    #[inline]
    fn parent(&self, node: Element) -> Option<Element> {
        Document::parent(self, node)
    }

    #[inline]
    fn first_child(&self, node: Element) -> Option<Element> {
        Document::first_child(self, node)
    }

    #[inline]
    fn next(&self, node: Element) -> Option<Element> {
        Document::next(self, node)
    }

    #[inline]
    fn kind(&self, node: Element) -> Kind<'_> {
        Document::kind(self, node)
    }

    #[inline]
    fn attributes(&self, node: Element) -> impl Iterator<Item = Attribute<'_>> {
        Document::attributes(self, node)
    }

    #[inline]
    fn attribute(&self, node: Element, name: &str) -> Option<&str> {
        Document::attribute(self, node, name)
    }

    #[inline]
    fn is_named(&self, node: Element, name: &str) -> bool {
        Document::is_named(self, node, name)
    }

    fn text_size(&self) -> usize {
        self.storage.text_size()
    }
}

impl Tracked for Document {
    #[inline]
    fn marks(&self, node: Element) -> Marks {
        self.node(node).marks
    }

    fn marked_attributes(&self, node: Element) -> impl Iterator<Item = Attribute<'_>> {
        self.storage.attributes(self.node(node).attributes)
    }

    fn deletions(&self) -> Cow<'_, [Deletion]> {
        Cow::Borrowed(&self.deletions)
    }
}

/// The document's changes must be tracked, because that keeps deleted nodes.
impl Editable for Document {
    fn set_attribute(&mut self, node: Element, name: &str, value: &str) {
        Document::set_attribute(self, node, name, value);
    }

    fn replace_attributes<T: Tree>(&mut self, node: Element, from: &T, element: T::Node) {
        self.set_attributes(node, from.attributes(element));
    }

    fn append_element(&mut self, parent: Element, name: &str) -> Element {
        Document::append_element(self, parent, name)
    }

    fn insert_copy<T: Tree>(&mut self, parent: Element, next: Option<Element>, from: &T, top: T::Node) -> Element {
        self.insert_tree(parent, next, from, top)
    }

    fn remove(&mut self, node: Element) {
        Document::remove(self, node);
    }

    fn reorder(&mut self, node: Element, next: Option<Element>) {
        Document::reorder(self, node, next);
    }

    fn mark_moved(&mut self, node: Element) {
        Document::mark_moved(self, node);
    }
}
