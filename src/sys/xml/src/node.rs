//! Converts between libxml2's nodes and Systole's documents.
//!
//! For changes in place, see [`crate::live`]. Upstream's libcrmcommon has registered functions with libxml2 that create and
//! free its private data for each node. Bytes that are not UTF-8 are kept, and values are encoded so that libcrmcommon can write them. Entities,
//! which pacemaker's parser never creates, and processing instructions are left out.

use crate::{
    ffi,
    live::{Node, View},
    tree::Tree,
};
use core_types::text::from_bytes;
use core_xml::{Document, Element};
use std::{
    borrow::Cow,
    collections::HashMap,
    ffi::{CStr, c_char},
    ptr::NonNull,
};

pub use crate::plain::free;

/// `xmlNode`.
pub type XmlNode = ffi::xmlNode;

/// A document that was read from nodes, and the node of each element.
#[derive(Debug)]
pub struct Read {
    /// The document.
    pub document: Document,
    /// The node of each element.
    pub nodes: HashMap<Element, *mut XmlNode>,
}

/// Copies a document into a new document of libxml2 and returns its root element: free it with [`free`]. Returns `None`
/// if it nests deeper than libxml2 can handle.
#[must_use]
pub fn create(document: &Document) -> Option<NonNull<XmlNode>> {
    let tree = Tree::build(document)?.into_ptr();
    // SAFETY: xmlDocGetRootElement(): a document of libxml2's that lives
    NonNull::new(unsafe { ffi::xmlDocGetRootElement(tree) })
}

/// Copies an element of libxml2 with its content into a document. Returns `None` for null and for other nodes.
///
/// # Safety
/// `top` points to a node of a tree that is not changed meanwhile.
#[must_use]
pub unsafe fn read(top: *const XmlNode) -> Option<Document> {
    // SAFETY: the caller's contract: null or a node
    unsafe { Node::from_ptr(top.cast_mut()) }?.read()
}

/// Like [`read`], and also returns the node of each element.
///
/// # Safety
/// As for [`read`].
#[must_use]
pub unsafe fn read_with_nodes(top: *const XmlNode) -> Option<Read> {
    // SAFETY: the caller's contract: null or a node
    let view = View::of_element(unsafe { Node::from_ptr(top.cast_mut()) }?)?;

    // A map that knows its size is filled much faster.
    let mut nodes = Vec::new();
    let document = Document::copy_of(&view, |element, node| nodes.push((element, node.as_ptr())));
    Some(Read { document, nodes: HashMap::from_iter(nodes) })
}

/// Returns a copy of an element with its attributes and without content. `None` for other nodes.
///
/// # Safety
/// As for [`read`].
#[must_use]
pub unsafe fn attributes_of(node: *const XmlNode) -> Option<Document> {
    // SAFETY: the caller's contract: null or a node
    unsafe { Node::from_ptr(node.cast_mut()) }?.read_attributes()
}

/// Returns an element's name. Empty for other nodes.
///
/// # Safety
/// As for [`read`].
#[must_use]
unsafe fn name<'a>(node: *const XmlNode) -> Cow<'a, str> {
    // SAFETY: the caller's contract: null or a node
    match unsafe { node.as_ref() } {
        // SAFETY: an element's name is a string
        Some(node) if node.type_ == ffi::xmlElementType_XML_ELEMENT_NODE => unsafe { text(node.name) },
        _ => Cow::Borrowed(""),
    }
}

/// Returns the first child element with a name, or with any name if `wanted` is `None`.
///
/// # Safety
/// As for [`read`].
#[must_use]
pub unsafe fn child(node: *const XmlNode, wanted: Option<&str>) -> Option<NonNull<XmlNode>> {
    // SAFETY: the caller's contract: null or a node
    let mut at = unsafe { node.as_ref() }?.children;
    // SAFETY: null or a node of the tree
    while let Some(child) = unsafe { at.as_ref() } {
        let element = child.type_ == ffi::xmlElementType_XML_ELEMENT_NODE;
        // SAFETY: a node of a living tree
        if element && wanted.is_none_or(|wanted| unsafe { name(at) } == wanted) {
            return NonNull::new(at);
        }
        at = child.next;
    }
    None
}

/// Converts a string of libxml2, with stand-ins for bytes that are not UTF-8. Null gives the empty text.
///
/// # Safety
/// `pointer` is null or a string that lives as long as `'a`.
#[inline]
unsafe fn text<'a>(pointer: *const u8) -> Cow<'a, str> {
    if pointer.is_null() {
        return Cow::Borrowed("");
    }
    // SAFETY: a string, by the caller's contract
    let bytes = unsafe { CStr::from_ptr(pointer.cast::<c_char>()) }.to_bytes();
    if bytes.is_ascii() {
        // SAFETY: ASCII is valid UTF-8
        return Cow::Borrowed(unsafe { str::from_utf8_unchecked(bytes) });
    }
    from_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_types::text::to_bytes;
    use core_xml::{Form, Limits};
    use std::ptr::null_mut;

    const TEXT: &str = "<a x=\"1\" y=\"&lt;\"><!--c--><b id=\"i\"><d/></b><e/></a>";

    fn document(text: &str) -> Document {
        Document::parse(text, Limits::default()).unwrap()
    }

    fn compact(document: &Document) -> String {
        document.text(document.root(), Form::Compact)
    }

    #[test]
    fn created_nodes_are_read_back() {
        let node = create(&document(TEXT)).unwrap().as_ptr();
        // SAFETY: a tree of this test
        unsafe {
            let read = read_with_nodes(node).unwrap();
            assert_eq!(compact(&read.document), TEXT);
            let inner = read.document.child(read.document.root(), Some("b")).unwrap();
            assert_eq!(child(node, Some("b")).map(NonNull::as_ptr), Some(read.nodes[&inner]));
            assert_eq!(child(node, Some("z")), None);
            assert_eq!(name(child(node, None).unwrap().as_ptr()), "b");
            free(node);
            free(null_mut());
        }
    }

    #[test]
    fn values_that_are_not_utf8_are_kept() {
        let node = create(&document("<a/>")).unwrap().as_ptr();
        // SAFETY: a tree of this test, and texts that end with NUL
        unsafe {
            ffi::xmlSetProp(node, c"x".as_ptr().cast(), c"f\xfcr".as_ptr().cast());
            let read = read(node).unwrap();
            assert_eq!(to_bytes(read.attribute(read.root(), "x").unwrap()).as_ref(), b"f\xfcr");
            free(node);
        }
    }

    #[test]
    fn a_freed_element_leaves_its_tree() {
        let node = create(&document(TEXT)).unwrap().as_ptr();
        // SAFETY: a tree of this test
        unsafe {
            let inner = child(node, Some("b")).unwrap().as_ptr();
            free(inner);
            assert_eq!(compact(&read(node).unwrap()), "<a x=\"1\" y=\"&lt;\"><!--c--><e/></a>");
            free(node);
        }
    }
}
