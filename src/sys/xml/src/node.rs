//! Converts between libxml2's nodes and Systole's documents, and changes nodes in place.
//!
//! Changes are not tracked here; see [`crate::live`]. Upstream's libcrmcommon has registered functions with libxml2 that create and
//! free its private data for each node. Bytes that are not UTF-8 are kept, and values are encoded so that libcrmcommon can write them. Entities,
//! which pacemaker's parser never creates, and processing instructions are left out.

use crate::{
    ffi,
    live::{Node, View},
    plain,
    tree::Tree,
};
use core_types::text::{from_bytes, resolve_stand_ins, to_bytes};
use core_xml::{Document, Element, relayable};
use std::{
    borrow::Cow,
    collections::HashMap,
    ffi::{CStr, CString, c_char},
    ptr::{NonNull, null_mut},
};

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

/// Returns the value of an element's attribute, or `None` if there is no such attribute.
///
/// # Safety
/// As for [`read`]; the text is valid until the attribute is changed.
#[must_use]
pub unsafe fn attribute<'a>(node: *const XmlNode, wanted: &str) -> Option<Cow<'a, str>> {
    // SAFETY: the caller's contract: null or a node
    let node = unsafe { node.as_ref() }?;
    if node.type_ != ffi::xmlElementType_XML_ELEMENT_NODE {
        return None;
    }
    let mut at = node.properties.cast_const();
    // SAFETY: null or an attribute of the element
    while let Some(attribute) = unsafe { at.as_ref() } {
        // SAFETY: an attribute's name is a string
        if unsafe { text(attribute.name) } == wanted {
            // SAFETY: an attribute of a living tree
            return Some(unsafe { attribute_value(attribute) });
        }
        at = attribute.next;
    }
    None
}

/// Returns an element's name. Empty for other nodes.
///
/// # Safety
/// As for [`read`].
#[must_use]
pub unsafe fn name<'a>(node: *const XmlNode) -> Cow<'a, str> {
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

/// Sets an attribute, or removes it if `value` is `None`.
///
/// # Safety
/// `node` points to an element of a tree that nothing else uses meanwhile.
pub unsafe fn set_attribute(node: *mut XmlNode, name: &str, value: Option<&str>) {
    let name = c_text(name);
    match value.map(|value| c_text(&relayable(value))) {
        // SAFETY: xmlSetProp(): an element, and texts that end with NUL
        Some(value) => drop(unsafe { ffi::xmlSetProp(node, name.as_ptr().cast(), value.as_ptr().cast()) }),
        // SAFETY: xmlUnsetProp(): an element, and a text that ends with NUL
        None => drop(unsafe { ffi::xmlUnsetProp(node, name.as_ptr().cast()) }),
    }
}

/// Replaces an element's attributes and content by those of a document's root. Its name stays, and pointers to it stay valid;
/// its old content is freed. Returns false without any change if the document nests too deep.
///
/// # Safety
/// As for [`set_attribute`]; no pointers into the element's content are left.
#[must_use]
pub unsafe fn overwrite(node: *mut XmlNode, document: &Document) -> bool {
    let Some(new) = create(document) else { return false };
    // SAFETY: an element, by the caller's contract
    let (old_attributes, owner) = unsafe { ((*node).properties, (*node).doc) };
    let mut names = Vec::new();
    let mut at = old_attributes.cast_const();
    // SAFETY: null or an attribute of the element
    while let Some(attribute) = unsafe { at.as_ref() } {
        // SAFETY: an attribute's name is a string
        names.push(unsafe { text(attribute.name) }.into_owned());
        at = attribute.next;
    }
    for name in names {
        // SAFETY: an element, by the caller's contract
        unsafe { set_attribute(node, &name, None) };
    }
    for attribute in document.attributes(document.root()) {
        // SAFETY: the same
        unsafe { set_attribute(node, attribute.name(), Some(attribute.value())) };
    }
    // SAFETY: an element; each iteration removes its first child
    while let Some(child) = NonNull::new(unsafe { (*node).children }) {
        // SAFETY: xmlUnlinkNode(), xmlFreeNode(): a node of the tree that nothing else uses
        unsafe {
            ffi::xmlUnlinkNode(child.as_ptr());
            ffi::xmlFreeNode(child.as_ptr());
        }
    }
    // SAFETY: an element of this function's own; each iteration removes its first child
    while let Some(child) = NonNull::new(unsafe { (*new.as_ptr()).children }) {
        // SAFETY: xmlDocCopyNode(), xmlAddChild(): a living node is copied for the other document and added to its element
        unsafe {
            let copy = ffi::xmlDocCopyNode(child.as_ptr(), owner, 1);
            ffi::xmlAddChild(node, copy);
            ffi::xmlUnlinkNode(child.as_ptr());
            ffi::xmlFreeNode(child.as_ptr());
        }
    }
    // SAFETY: the root of this function's own document
    unsafe { free(new.as_ptr()) };
    true
}

/// Adds a copy of a document as the last child of an element. Returns false without any change if the document nests too deep.
///
/// # Safety
/// As for [`set_attribute`].
#[must_use]
pub unsafe fn append(parent: *mut XmlNode, document: &Document) -> bool {
    let Some(new) = create(document) else { return false };
    // SAFETY: xmlDocCopyNode(), xmlAddChild(): this function's own node is copied for the element's document, and then freed
    unsafe {
        ffi::xmlAddChild(parent, ffi::xmlDocCopyNode(new.as_ptr(), (*parent).doc, 1));
        free(new.as_ptr());
    }
    true
}

/// Frees a node with its content, and its document if it is the root (`free_xml()`). Ignores null.
///
/// # Safety
/// `node` is null or a node that is no longer used.
pub unsafe fn free(node: *mut XmlNode) {
    // SAFETY: the caller's contract: null or a node
    let Some(document) = (unsafe { node.as_ref() }).map(|node| node.doc) else { return };
    // SAFETY: xmlDocGetRootElement(): the node's document, where it has one
    let root = if document.is_null() { null_mut() } else { unsafe { ffi::xmlDocGetRootElement(document) } };
    if root == node {
        // SAFETY: its content is no longer used, by the caller's contract
        unsafe { plain::free_document(document) };
    } else {
        // SAFETY: xmlUnlinkNode(), xmlFreeNode(): a node that is no longer used
        unsafe {
            ffi::xmlUnlinkNode(node);
            ffi::xmlFreeNode(node);
        }
    }
}

/// Returns an attribute's value; empty if it has none.
///
/// # Safety
/// `attribute` is one of a living tree.
unsafe fn attribute_value<'a>(attribute: &ffi::xmlAttr) -> Cow<'a, str> {
    // SAFETY: an attribute's content is null or a text
    match unsafe { attribute.children.as_ref() } {
        // SAFETY: a text's content is null or a string
        Some(content) => resolve_stand_ins(unsafe { text(content.content) }),
        None => Cow::Borrowed(""),
    }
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

/// Converts a text for C. It is cut at the first NUL, which XML can't contain.
pub(crate) fn c_text(text: &str) -> CString {
    let end = text.find('\0').unwrap_or(text.len());
    CString::new(to_bytes(&text[..end])).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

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
            assert_eq!(attribute(read.nodes[&inner], "id").as_deref(), Some("i"));
            assert_eq!(attribute(node, "y").as_deref(), Some("<"));
            assert_eq!(attribute(node, "z"), None);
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
            let value = attribute(node, "x").unwrap().into_owned();
            assert_eq!(to_bytes(&value).as_ref(), b"f\xfcr");
            set_attribute(node, "y", Some(&value));
            assert_eq!(attribute(node, "y").as_deref(), Some(value.as_str()));
            free(node);
        }
    }

    #[test]
    fn elements_are_overwritten_in_place() {
        let node = create(&document(TEXT)).unwrap().as_ptr();
        // SAFETY: a tree of this test
        unsafe {
            let inner = child(node, Some("b")).unwrap().as_ptr();
            assert!(overwrite(inner, &document("<b id=\"j\"><f/><!--g--></b>")));
            assert_eq!(compact(&read(node).unwrap()), TEXT.replace("\"i\"><d/>", "\"j\"><f/><!--g-->"));
            free(inner);
            assert_eq!(compact(&read(node).unwrap()), "<a x=\"1\" y=\"&lt;\"><!--c--><e/></a>");
            free(node);
        }
    }
}
