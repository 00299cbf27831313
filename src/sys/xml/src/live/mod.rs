//! Trees of libxml2 that a C program owns, and that are read and changed where they are.
//!
//! [`Node`] has the small operations. For larger ones, a [`Mirror`] lends part of a tree to code that works on documents, and a
//! [`Baseline`] finds out what the program has changed.

mod attached;
mod baseline;
mod branches;
mod compare;
mod mirror;
mod search;
mod text;

pub use baseline::Baseline;
pub use mirror::{Mirror, apply_patchset};
pub use search::Matches;
pub use text::{Parsed, initialize, parse};

pub use crate::tree::Values;
use crate::{
    ffi,
    node::{self, XmlNode},
    tree::Tree,
};
use core_xml::Document;
use std::{
    ffi::{CStr, CString, c_char, c_void},
    iter::successors,
    ptr::{NonNull, null, null_mut},
};

/// A node in a tree of libxml2. `Option<Node>` has the ABI of `xmlNode *`.
///
/// Whoever frees a node must make sure that no handle of it is used again. All functions that free nodes are therefore unsafe.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Node(NonNull<XmlNode>);

impl Node {
    /// Returns a handle for a pointer, or `None` for null.
    ///
    /// # Safety
    /// The node is no attribute or namespace. Its tree exists, and no other thread uses it, as long as handles of it are used.
    #[must_use]
    pub unsafe fn from_ptr(pointer: *mut XmlNode) -> Option<Node> {
        NonNull::new(pointer).map(Node)
    }

    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(self) -> *mut XmlNode {
        self.0.as_ptr()
    }

    /// Creates a document with one element.
    #[must_use]
    pub fn new_root(name: &CStr) -> Option<Node> {
        // SAFETY: xmlNewDocNode(): a document, and a name that ends with NUL
        Node::in_new_document(|owner| unsafe { ffi::xmlNewDocNode(owner, null_mut(), name.as_ptr().cast(), null()) })
    }

    /// Copies a document and returns the root. Returns `None` if it nests deeper than libxml2 can handle.
    #[must_use]
    pub fn from_document(document: &Document) -> Option<Node> {
        let tree = Tree::build_with(document, Values::Plain)?.into_ptr();
        // SAFETY: xmlDocGetRootElement(): the new document
        NonNull::new(unsafe { ffi::xmlDocGetRootElement(tree) }).map(Node)
    }

    /// Copies this node and its content into a new document.
    #[must_use]
    pub fn copy(self) -> Option<Node> {
        // SAFETY: xmlDocCopyNode(): a living node, and a document
        Node::in_new_document(|owner| unsafe { ffi::xmlDocCopyNode(self.as_ptr(), owner, 1) })
    }

    /// Creates a document whose root is the node that `create` makes for it.
    fn in_new_document(create: impl FnOnce(*mut ffi::xmlDoc) -> *mut XmlNode) -> Option<Node> {
        let tree = Tree::empty();
        let root = NonNull::new(create(tree.as_ptr()))?;
        // SAFETY: xmlDocSetRootElement(): a document without a root, and a node without a parent
        unsafe { ffi::xmlDocSetRootElement(tree.into_ptr(), root.as_ptr()) };
        Some(Node(root))
    }

    /// Copies this element and its content into a document. Returns `None` for other nodes.
    #[must_use]
    pub fn read(self) -> Option<Document> {
        // SAFETY: a living node
        unsafe { node::read(self.as_ptr()) }
    }

    /// Does the same without the content.
    #[must_use]
    pub fn read_attributes(self) -> Option<Document> {
        // SAFETY: a living node
        unsafe { node::attributes_of(self.as_ptr()) }
    }

    fn kind(self) -> ffi::xmlElementType {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr()).type_ }
    }

    /// Returns whether this is an element.
    #[must_use]
    pub fn is_element(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_ELEMENT_NODE
    }

    /// Returns whether this is a comment.
    #[must_use]
    pub fn is_comment(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_COMMENT_NODE
    }

    /// Returns whether this is text outside of CDATA sections.
    #[must_use]
    pub fn is_text(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_TEXT_NODE
    }

    /// Returns whether this is the document above a root.
    #[must_use]
    pub fn is_document(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_DOCUMENT_NODE
    }

    /// Returns the name. That of a comment is `comment`, and that of a document or CDATA section is empty.
    #[must_use]
    pub fn name(&self) -> &CStr {
        // SAFETY: all kinds of nodes have this field: null, or a string that lives as long as the node
        unsafe { c_str((*self.as_ptr()).name) }.unwrap_or_default()
    }

    /// Returns the text of a comment; `None` for other nodes.
    #[must_use]
    pub fn comment(&self) -> Option<&CStr> {
        // SAFETY: a comment's content is null or a string, which no function here changes
        self.is_comment().then(|| unsafe { c_str((*self.as_ptr()).content) }.unwrap_or_default())
    }

    /// Returns the parent. That of a root is its document.
    #[must_use]
    pub fn parent(self) -> Option<Node> {
        // SAFETY: all kinds of nodes have this field: null, or a node of the same tree
        unsafe { Node::from_ptr((*self.as_ptr()).parent) }
    }

    /// Returns the next sibling of any kind.
    #[must_use]
    pub fn next(self) -> Option<Node> {
        // SAFETY: as for the parent
        unsafe { Node::from_ptr((*self.as_ptr()).next) }
    }

    /// Returns the first child of any kind. The content of an entity is not the child of its references.
    #[must_use]
    pub fn first_child(self) -> Option<Node> {
        // SAFETY: as for the parent
        unsafe { Node::from_ptr((*self.as_ptr()).children) }.filter(|child| child.parent() == Some(self))
    }

    /// Returns the children of all kinds. The latest one may be freed meanwhile.
    pub fn children(self) -> impl Iterator<Item = Node> {
        successors(self.first_child(), |child| child.next())
    }

    /// Returns the children that are elements.
    pub fn elements(self) -> impl Iterator<Item = Node> {
        self.children().filter(|child| child.is_element())
    }

    /// Returns this node and its descendants, parents before children.
    pub fn walk(self) -> impl Iterator<Item = Node> {
        self.walk_into(|_| true)
    }

    /// Does the same, but only enters the nodes that `enters` accepts.
    pub fn walk_into(self, enters: impl Fn(Node) -> bool) -> impl Iterator<Item = Node> {
        successors(Some(self), move |node| {
            let below_top = node.ancestors().take_while(|above| *above != self);
            node.first_child().filter(|_| enters(*node)).or_else(|| { below_top }.find_map(Node::next))
        })
    }

    /// Returns this node and those above it.
    pub fn ancestors(self) -> impl Iterator<Item = Node> {
        successors(Some(self), |node| node.parent())
    }

    /// Returns the document that this node belongs to. Creates one for the node's tree if there is none.
    #[must_use]
    pub fn document(self) -> Node {
        // SAFETY: all kinds of nodes have this field, and a document begins like a node
        unsafe { Node::from_ptr((*self.as_ptr()).doc.cast()) }.unwrap_or_else(|| {
            let top = self.ancestors().last().unwrap_or(self);
            let document = Tree::empty().into_non_null();
            // SAFETY: xmlDocSetRootElement(): a document without a root, and a node without a parent
            unsafe { ffi::xmlDocSetRootElement(document.as_ptr(), top.as_ptr()) };
            Node(document.cast())
        })
    }

    fn document_ptr(self) -> *mut ffi::xmlDoc {
        self.document().as_ptr().cast()
    }

    /// Returns the root element of this node's document.
    #[must_use]
    pub fn root(self) -> Option<Node> {
        self.document().elements().next()
    }

    /// Returns an element's attributes, which must not change meanwhile.
    fn properties(self) -> impl Iterator<Item = NonNull<ffi::xmlAttr>> {
        // SAFETY: an element has this field
        let first = if self.is_element() { unsafe { (*self.as_ptr()).properties } } else { null_mut() };
        // SAFETY: an attribute of a living element
        successors(NonNull::new(first), |attribute| NonNull::new(unsafe { attribute.as_ref() }.next))
    }

    #[inline]
    fn property(self, name: &CStr) -> Option<NonNull<ffi::xmlAttr>> {
        // SAFETY: an attribute's name is a string
        self.properties().find(|attribute| unsafe { compare::is_text(attribute.as_ref().name, name.to_bytes()) })
    }

    /// Returns the address of an attribute's value, or null. It is valid until the attribute changes.
    #[must_use]
    pub fn value_ptr(self, name: &CStr) -> *const c_char {
        // SAFETY: an attribute of a living element
        self.property(name).map_or(null(), |attribute| unsafe { value_of(attribute) }.cast())
    }

    /// Returns a copy of an attribute's value.
    #[must_use]
    pub fn value(self, name: &CStr) -> Option<CString> {
        // SAFETY: null or a string, which is copied at once
        unsafe { c_str(self.value_ptr(name).cast()) }.map(CStr::to_owned)
    }

    /// Returns the names and values of the attributes that have a value.
    #[must_use]
    pub fn attributes(self) -> Vec<(CString, CString)> {
        self.attributes_where(|_, _| true)
    }

    /// Does the same for those whose name and value `is_wanted` accepts. It captures no node, so it cannot change them.
    #[must_use]
    #[inline]
    pub fn attributes_where(self, is_wanted: fn(&CStr, &CStr) -> bool) -> Vec<(CString, CString)> {
        let copy = |attribute: NonNull<ffi::xmlAttr>| {
            // SAFETY: the strings of a living attribute, which are copied at once
            let (name, value) = unsafe { (c_str(attribute.as_ref().name)?, c_str(value_of(attribute))?) };
            is_wanted(name, value).then(|| (name.to_owned(), value.to_owned()))
        };
        self.properties().filter_map(copy).collect()
    }

    /// Sets an element's attribute, and returns [`Node::value_ptr`]. That stays valid if the value is the same as before.
    pub fn set(self, name: &CStr, value: impl Into<CString>) -> *const c_char {
        // C callers may pass the old value or a part of it, which libxml2 frees before it reads the new one.
        let value = value.into();
        if self.has_value(name, Some(&value)) {
            return self.value_ptr(name);
        }
        // SAFETY: xmlSetProp(): a node of any kind, and strings
        let attribute = unsafe { ffi::xmlSetProp(self.as_ptr(), name.as_ptr().cast(), value.as_ptr().cast()) };
        // SAFETY: an attribute of a living element
        NonNull::new(attribute).map_or(null(), |attribute| unsafe { value_of(attribute) }.cast())
    }

    /// Removes an attribute, if it exists.
    pub fn unset(self, name: &CStr) {
        if let Some(attribute) = self.property(name) {
            // SAFETY: xmlRemoveProp(): an attribute of a living element; there are no handles for attributes
            unsafe { ffi::xmlRemoveProp(attribute.as_ptr()) };
        }
    }

    /// Appends a new element.
    #[must_use]
    pub fn append_element(self, name: &CStr) -> Option<Node> {
        // SAFETY: xmlNewDocNode(): a document, and a name that ends with NUL
        self.append(|owner| unsafe { ffi::xmlNewDocNode(owner, null_mut(), name.as_ptr().cast(), null()) })
    }

    /// Appends a copy of a node and its content. Text joins the text before it.
    pub fn append_copy(self, original: Node) -> Option<Node> {
        // SAFETY: xmlDocCopyNode(): a living node, and a document
        self.append(|owner| unsafe { ffi::xmlDocCopyNode(original.as_ptr(), owner, 1) })
    }

    /// Appends the node that `create` makes for this document. Returns `None` if this node cannot have children.
    fn append(self, create: impl FnOnce(*mut ffi::xmlDoc) -> *mut XmlNode) -> Option<Node> {
        let owner = (self.is_element() || self.is_document()).then(|| self.document_ptr())?;
        // SAFETY: xmlAddChild(): null or a new node of the same document; the result is null or a child
        unsafe { Node::from_ptr(ffi::xmlAddChild(self.as_ptr(), create(owner))) }
    }

    /// Replaces an element's content by text, in which entities are resolved.
    ///
    /// # Safety
    /// No handle of the content is used again.
    pub unsafe fn set_text(self, text: &CStr) {
        // SAFETY: xmlNodeSetContent(): a living node and a string
        unsafe { ffi::xmlNodeSetContent(self.as_ptr(), text.as_ptr().cast()) };
    }

    /// Puts a copy of another element in this node's place, and frees this node.
    ///
    /// # Safety
    /// As for [`Node::free`].
    pub unsafe fn replace_by_copy(self, original: Node) {
        // SAFETY: nodes of the same document; the old one is not used again, by the caller's contract
        unsafe {
            let copy = ffi::xmlDocCopyNode(original.as_ptr(), self.document_ptr(), 1);
            ffi::xmlReplaceNode(self.as_ptr(), copy);
            self.remove();
        }
    }

    /// Frees this node with its content, and its document if it is the root.
    ///
    /// # Safety
    /// No handle of the freed nodes is used again.
    pub unsafe fn free(self) {
        // SAFETY: the caller's contract, passed on
        unsafe { node::free(self.as_ptr()) };
    }

    /// Frees this node with its content, but never its document.
    ///
    /// # Safety
    /// As for [`Node::free`].
    pub unsafe fn remove(self) {
        // SAFETY: xmlUnlinkNode(), xmlFreeNode(): a node that is not used again, by the caller's contract
        unsafe {
            ffi::xmlUnlinkNode(self.as_ptr());
            ffi::xmlFreeNode(self.as_ptr());
        }
    }

    /// Returns the field `_private`, which libxml2 leaves to pacemaker. It is null in new nodes and in copies.
    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    fn private(self) -> *mut c_void {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr())._private }
    }

    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    fn set_private(self, value: *mut c_void) {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr())._private = value };
    }
}

/// Returns a string of libxml2, or `None` for null.
///
/// # Safety
/// `text` is null or a string that lives as long as `'a`.
unsafe fn c_str<'a>(text: *const u8) -> Option<&'a CStr> {
    // SAFETY: a string, by the caller's contract
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text.cast()) })
}

/// Returns an attribute's value, or null.
///
/// # Safety
/// The attribute exists.
unsafe fn value_of(attribute: NonNull<ffi::xmlAttr>) -> *const u8 {
    // SAFETY: an attribute's child is null or a node
    unsafe { attribute.as_ref().children.as_ref() }.map_or(null(), |text| text.content)
}
