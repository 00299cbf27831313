//! Converts between documents and the nodes of C callers, and says who frees which tree.

use capi_ffi::Out;
use core_xml::{Document, Element, PatchError};
use std::collections::HashMap;
use std::mem::ManuallyDrop;
use sys_xml::live::{self, Node, Values};
use sys_xml::node;

/// An `xmlNode **` for a result. Its old value is not freed.
pub(crate) type XmlOut<'a> = Out<'a, Option<Node>>;

/// Converts a document to nodes that the caller frees. Returns `None` if it nests too deep for libxml2.
pub(crate) fn to_node(document: &Document) -> Option<Node> {
    let root = node::create(document)?;
    // SAFETY: the root element of a new tree
    unsafe { Node::from_ptr(root.as_ptr()) }
}

/// Copies a caller's element into a document. Returns `None` for null and for other nodes.
pub(crate) fn read(element: Option<Node>) -> Option<Document> {
    element?.read()
}

/// Does the same as [`read`], and also returns the node of each element.
pub(crate) fn read_with_nodes(element: Option<Node>) -> Option<(Document, HashMap<Element, Node>)> {
    // SAFETY: a `Node` is part of a living tree, and so are the elements below it
    unsafe {
        let node::Read { document, nodes } = node::read_with_nodes(element?.as_ptr())?;
        let nodes = nodes.into_iter().filter_map(|(element, node)| Some((element, Node::from_ptr(node)?)));
        Some((document, nodes.collect()))
    }
}

/// Returns the first element inside a message's child `name` (`get_message_xml()`).
pub(crate) fn message_field(message: Node, name: &str) -> Option<Node> {
    message.elements().find(|field| field.name().to_bytes() == name.as_bytes())?.elements().next()
}

/// Replaces an element's attributes and content by those of a document's root. Returns false without any change if the document
/// nests too deep.
///
/// # Safety
/// No node below the element is used again.
#[must_use]
pub(crate) unsafe fn overwrite(element: Node, document: &Document) -> bool {
    let Some(new) = Tree::of(document) else { return false };

    for (name, _) in element.attributes() {
        element.unset(&name);
    }
    for (name, value) in new.0.attributes() {
        element.set(&name, value);
    }

    for child in element.children() {
        // SAFETY: a node below the element, which the caller has given up
        unsafe { child.remove() };
    }
    for child in new.0.children() {
        element.append_copy(child);
    }
    true
}

/// An element that this library owns, or that a caller has handed over for changing or replacing it. It is freed on drop, so safe
/// code gets no [`Node`] of it. `Option<Tree>` has the ABI of `xmlNode *`.
#[repr(transparent)]
#[derive(Debug)]
pub(crate) struct Tree(Node);

impl Tree {
    /// Converts a document. Returns `None` if it nests too deep for libxml2.
    pub(crate) fn of(document: &Document) -> Option<Tree> {
        to_node(document).map(Tree)
    }

    /// Copies a node with its content.
    pub(crate) fn copy_of(original: Node) -> Option<Tree> {
        original.copy().map(Tree)
    }

    /// Returns the root, for example to lend it to a callback.
    ///
    /// # Safety
    /// No node of the tree is used after the tree has been changed or dropped.
    pub(crate) unsafe fn root(&self) -> Node {
        self.0
    }

    /// Returns the root's address, for a public field.
    pub(crate) fn as_ptr(&self) -> *mut node::XmlNode {
        self.0.as_ptr()
    }

    /// Hands the tree over to a caller, who frees it.
    pub(crate) fn into_node(self) -> Node {
        ManuallyDrop::new(self).0
    }

    /// Copies the tree into a document. Returns `None` if the root is no element.
    pub(crate) fn read(&self) -> Option<Document> {
        self.0.read()
    }

    /// Appends a document to the root's children. Returns false if it nests too deep.
    pub(crate) fn append(&mut self, document: &Document) -> bool {
        Tree::of(document).is_some_and(|new| self.0.append_copy(new.0).is_some())
    }

    /// Does what [`overwrite`] does. The root keeps its address.
    pub(crate) fn overwrite(&mut self, document: &Document) -> bool {
        // SAFETY: nobody has a node of a `Tree` while it changes
        unsafe { overwrite(self.0, document) }
    }

    /// Applies a patchset to a CIB, if it is for the CIB's version.
    pub(crate) fn apply(&mut self, patchset: &Document) -> Result<(), PatchError> {
        // SAFETY: nobody has a node of a `Tree` while it changes
        unsafe { live::apply_patchset(self.0, patchset, true, Values::Relayable) }
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        // SAFETY: nobody has a node of a `Tree` after its drop
        unsafe { self.0.free() };
    }
}
