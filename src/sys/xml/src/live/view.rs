//! Presents the nodes of libxml2 as a [`Tree`], so that core's code works on them without a copy.
//!
//! A view has what a [`Document`] can hold. Entities, which pacemaker's parser never creates, and processing instructions are left
//! out. Bytes that are not UTF-8 get stand-ins.

use super::{Node, attribute::Property, compare};
use crate::ffi;
use core_types::text::{from_bytes, resolve_stand_ins};
use core_xml::{Attribute, Attributes, Document, Escapes, Form, Kind, Outline, Tree};
use std::{borrow::Cow, cell::RefCell, ffi::CStr};

/// A node and its descendants.
///
/// Its texts are libxml2's own strings, which any handle of a [`Node`] could free. So no view leaves this crate, and nothing
/// changes a tree while a text of it is borrowed.
pub(crate) struct View {
    top: Node,
    /// The texts that differ from libxml2's strings. It only grows.
    decoded: RefCell<Vec<String>>,
}

impl View {
    /// Creates the view of a node that [`is_shown`].
    pub(super) fn new(top: Node) -> View {
        View { top, decoded: RefCell::default() }
    }

    /// Creates the view of an element. Returns `None` for other nodes.
    pub(crate) fn of_element(top: Node) -> Option<View> {
        top.is_element().then(|| View::new(top))
    }

    /// Creates the view of the whole tree that a node is in.
    pub(super) fn around(node: Node) -> View {
        View::new(node.ancestors().take_while(|above| !above.is_document()).last().unwrap_or(node))
    }

    /// Keeps a text as long as the view.
    pub(super) fn keep(&self, text: String) -> &str {
        let kept: *const str = text.as_str();
        self.decoded.borrow_mut().push(text);
        // SAFETY: a string's bytes stay in place when the string moves, and the list drops it only with the view
        unsafe { &*kept }
    }

    /// Decodes a string of the tree. Null gives the empty text.
    ///
    /// # Safety
    /// `text` is null or a string of a node or attribute.
    #[inline]
    unsafe fn decode(&self, text: *const u8, is_value: bool) -> &str {
        // SAFETY: the caller's contract; the tree does not change while the result is borrowed
        let bytes = unsafe { super::c_str(text) }.map_or(&[][..], CStr::to_bytes);
        if bytes.is_ascii() {
            // SAFETY: ASCII is valid UTF-8
            return unsafe { str::from_utf8_unchecked(bytes) };
        }
        self.decode_other(bytes, is_value)
    }

    #[cold]
    fn decode_other<'a>(&'a self, bytes: &'a [u8], is_value: bool) -> &'a str {
        let text = from_bytes(bytes);
        match if is_value { resolve_stand_ins(text) } else { text } {
            Cow::Borrowed(text) => text,
            Cow::Owned(text) => self.keep(text),
        }
    }

    /// Returns whether a string of the tree decodes to `wanted`. Most differ early, and are then not read to their end.
    ///
    /// # Safety
    /// As for [`View::decode`].
    #[inline]
    unsafe fn is_text(&self, text: *const u8, is_value: bool, wanted: &str) -> bool {
        // SAFETY: the caller's contract, passed on
        unsafe { compare::is_ascii_match(text, wanted).unwrap_or_else(|| self.decode(text, is_value) == wanted) }
    }

    /// Decodes an attribute.
    #[inline]
    pub(super) fn read(&self, property: Property) -> Attribute<'_> {
        // SAFETY: the strings of an attribute
        unsafe { Attribute::new(self.decode(property.name(), false), self.decode(property.value(), true)) }
    }

    #[inline]
    fn property(&self, node: Node, name: &str) -> Option<Property> {
        // SAFETY: the name of an attribute
        node.properties().find(|property| unsafe { self.is_text(property.name(), false, name) })
    }
}

/// Returns whether a view has a node.
#[inline]
fn is_shown(node: Node) -> bool {
    matches!(
        node.kind(),
        ffi::xmlElementType_XML_ELEMENT_NODE
            | ffi::xmlElementType_XML_TEXT_NODE
            | ffi::xmlElementType_XML_COMMENT_NODE
            | ffi::xmlElementType_XML_CDATA_SECTION_NODE
    )
}

#[inline]
fn first_shown(from: Option<Node>) -> Option<Node> {
    let mut node = from?;
    while !is_shown(node) {
        node = node.next()?;
    }
    Some(node)
}

impl Tree for View {
    type Node = Node;

    #[inline]
    fn root(&self) -> Node {
        self.top
    }

    #[inline]
    fn parent(&self, node: Node) -> Option<Node> {
        if node == self.top { None } else { node.parent() }
    }

    #[inline]
    fn first_child(&self, node: Node) -> Option<Node> {
        if node.is_element() { first_shown(node.first_link()) } else { None }
    }

    #[inline]
    fn next(&self, node: Node) -> Option<Node> {
        if node == self.top { None } else { first_shown(node.next()) }
    }

    #[inline]
    fn kind(&self, node: Node) -> Kind<'_> {
        if node.is_element() {
            // SAFETY: the name of a node
            return Kind::Element(unsafe { self.decode(node.name_ptr(), false) });
        }

        // SAFETY: the other nodes of a view have this field: null or a string
        let content = unsafe { self.decode((*node.as_ptr()).content, false) };
        match node.kind() {
            ffi::xmlElementType_XML_COMMENT_NODE => Kind::Comment(content),
            ffi::xmlElementType_XML_CDATA_SECTION_NODE => Kind::Cdata(content),
            _ => Kind::Text(content),
        }
    }

    #[inline]
    fn attributes(&self, node: Node) -> impl Iterator<Item = Attribute<'_>> {
        node.distinct_properties().map(|property| self.read(property))
    }

    #[inline]
    fn attribute(&self, node: Node, name: &str) -> Option<&str> {
        // SAFETY: the value of an attribute
        self.property(node, name).map(|property| unsafe { self.decode(property.value(), true) })
    }

    #[inline]
    fn is_named(&self, node: Node, name: &str) -> bool {
        // SAFETY: the name of a node
        node.is_element() && unsafe { self.is_text(node.name_ptr(), false, name) }
    }

    #[inline]
    fn has_value(&self, node: Node, name: &str, value: &str) -> bool {
        // SAFETY: the value of an attribute
        self.property(node, name).is_some_and(|property| unsafe { self.is_text(property.value(), true, value) })
    }

    #[inline]
    fn has_attributes_of(&self, node: Node, _other: &View, other_node: Node) -> bool {
        let mut others = other_node.properties();
        node.properties().all(|own| others.next().is_some_and(|other| own.is_equal(other))) && others.next().is_none()
    }
}

impl Node {
    /// Copies this element and its content into a document. Returns `None` for other nodes.
    #[must_use]
    pub fn read(self) -> Option<Document> {
        Some(Document::copy_of(&View::of_element(self)?, |_, _| ()))
    }

    /// Does the same without the content.
    #[must_use]
    pub fn read_attributes(self) -> Option<Document> {
        let view = View::of_element(self)?;
        let mut document = Document::new(view.name(self)?);
        for attribute in view.attributes(self) {
            document.set_attribute(document.root(), attribute.name(), attribute.value());
        }
        Some(document)
    }

    /// Returns this node as pacemaker writes it, without its text.
    #[must_use]
    pub fn dump(self, form: Form, escapes: Escapes) -> String {
        if is_shown(self) { core_xml::text_of(&View::new(self), self, form, escapes) } else { String::new() }
    }

    /// Returns the lines for a log that show this node and its descendants.
    #[must_use]
    pub fn outline(self, outline: Outline<'_>) -> Vec<String> {
        if is_shown(self) { outline.tree(&View::new(self), self) } else { Vec::new() }
    }

    /// Does the same for a half of a format 1 patchset; see [`Outline::half`].
    #[must_use]
    pub fn outline_half(self, outline: Outline<'_>, sign: char, is_short: bool) -> Vec<String> {
        if is_shown(self) { outline.half(&View::new(self), self, sign, is_short) } else { Vec::new() }
    }

    /// Returns an element's [`core_xml::compact_digest`].
    #[must_use]
    pub fn compact_digest(self, attributes: Attributes, escapes: Escapes) -> Option<String> {
        Some(core_xml::compact_digest(&View::of_element(self)?, self, attributes, escapes))
    }

    /// Returns an element's [`core_xml::disk_digest`].
    #[must_use]
    pub fn disk_digest(self, escapes: Escapes) -> Option<String> {
        Some(core_xml::disk_digest(&View::of_element(self)?, self, escapes))
    }

    /// Returns this node's path as in patchsets.
    #[must_use]
    pub fn path(self) -> String {
        if is_shown(self) { View::around(self).path(self) } else { "/".to_owned() }
    }
}
