//! Trees of libxml2 that a C program owns, and that are read and changed where they are.
//!
//! [`Node`] has the small operations. For texts, digests, comparisons and patchsets, a private view presents the nodes to core's code
//! as a [`core_xml::Tree`]. In a document with [`Tracking`], the functions record each change, and refuse those that access rules forbid.

mod attribute;
mod compare;
mod difference;
mod editor;
mod patchset;
mod record;
mod rules;
mod search;
mod state;
mod text;
mod tracking;
mod view;

pub use patchset::apply_patchset;
pub use search::Matches;
pub use text::{Parsed, initialize, parse, parse_without_text};
pub use tracking::{Changes, Tracking};
pub(crate) use view::View;

pub use crate::tree::Values;
use crate::{
    ffi::{self, xmlNode as XmlNode},
    plain::{self, Factory},
    tree::{DEPTH_MAX, Tree, build_nodes},
};
use core_xml::Document;
use std::{
    ffi::CStr,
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
    #[inline]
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
        Node::in_new_document(|owner| self.copy_for(owner).map_or(null_mut(), Node::as_ptr))
    }

    /// Copies this node and its content for the living document `owner`, without a parent.
    fn copy_for(self, owner: *mut ffi::xmlDoc) -> Option<Node> {
        // SAFETY: a living document
        let factory = unsafe { Factory::new(owner) };
        // Returns a copy, and the first child that it still lacks.
        // SAFETY: copy_element(), xmlDocCopyNode(): a living node, and a document
        let copy_one = |original: Node| unsafe {
            match factory.copy_element(original.as_ptr()) {
                Some(copy) => Some((Node(copy), original.first_link())),
                None => Some((Node::from_ptr(ffi::xmlDocCopyNode(original.as_ptr(), owner, 1))?, None)),
            }
        };

        let (top, first) = copy_one(self)?;
        let mut open = vec![(top, first)];
        while let Some((parent, next)) = open.last_mut() {
            let Some(original) = *next else {
                open.pop();
                continue;
            };
            *next = original.next();

            let Some((copy, first)) = copy_one(original) else { continue };
            // SAFETY: a new node and a new element of one document
            unsafe { copy.link(*parent, None) };
            open.push((copy, first));
        }
        Some(top)
    }

    /// Creates a document whose root is the node that `create` makes for it.
    fn in_new_document(create: impl FnOnce(*mut ffi::xmlDoc) -> *mut XmlNode) -> Option<Node> {
        let tree = Tree::empty();
        let root = NonNull::new(create(tree.as_ptr()))?;
        // SAFETY: xmlDocSetRootElement(): a document without a root, and a node without a parent
        unsafe { ffi::xmlDocSetRootElement(tree.into_ptr(), root.as_ptr()) };
        Some(Node(root))
    }

    #[inline]
    fn kind(self) -> ffi::xmlElementType {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr()).type_ }
    }

    /// Returns whether this is an element.
    #[must_use]
    #[inline]
    pub fn is_element(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_ELEMENT_NODE
    }

    /// Returns whether this is a comment.
    #[must_use]
    #[inline]
    pub fn is_comment(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_COMMENT_NODE
    }

    /// Returns whether this is text outside of CDATA sections.
    #[must_use]
    #[inline]
    pub fn is_text(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_TEXT_NODE
    }

    /// Returns whether this is the document above a root.
    #[must_use]
    #[inline]
    pub fn is_document(self) -> bool {
        self.kind() == ffi::xmlElementType_XML_DOCUMENT_NODE
    }

    /// Returns the name. That of a comment is `comment`, and that of a document or CDATA section is empty.
    #[must_use]
    pub fn name(&self) -> &CStr {
        // SAFETY: null, or a string that lives as long as the node
        unsafe { c_str(self.name_ptr()) }.unwrap_or_default()
    }

    #[inline]
    fn name_ptr(self) -> *const u8 {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr()).name }
    }

    /// Returns the text of a comment; `None` for other nodes.
    #[must_use]
    pub fn comment(&self) -> Option<&CStr> {
        // SAFETY: a comment's content is null or a string, which no function here changes
        self.is_comment().then(|| unsafe { c_str((*self.as_ptr()).content) }.unwrap_or_default())
    }

    /// Returns the parent. That of a root is its document.
    #[must_use]
    #[inline]
    pub fn parent(self) -> Option<Node> {
        // SAFETY: all kinds of nodes have this field: null, or a node of the same tree
        unsafe { Node::from_ptr((*self.as_ptr()).parent) }
    }

    /// Returns the next sibling of any kind.
    #[must_use]
    #[inline]
    pub fn next(self) -> Option<Node> {
        // SAFETY: as for the parent
        unsafe { Node::from_ptr((*self.as_ptr()).next) }
    }

    /// Returns the first child of any kind. The content of an entity is not the child of its references.
    #[must_use]
    #[inline]
    pub fn first_child(self) -> Option<Node> {
        self.first_link().filter(|child| child.parent() == Some(self))
    }

    /// Returns the first child, or the entity that a reference stands for.
    #[inline]
    fn first_link(self) -> Option<Node> {
        // SAFETY: as for the parent
        unsafe { Node::from_ptr((*self.as_ptr()).children) }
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
            if let Some(child) = node.first_child()
                && enters(*node)
            {
                return Some(child);
            }
            node.ancestors().take_while(|above| *above != self).find_map(Node::next)
        })
    }

    /// Returns this node and those above it.
    pub fn ancestors(self) -> impl Iterator<Item = Node> {
        successors(Some(self), |node| node.parent())
    }

    /// Returns the document that this node belongs to. Creates one for the node's tree if there is none.
    #[must_use]
    pub fn document(self) -> Node {
        self.owner().unwrap_or_else(|| {
            let top = self.ancestors().last().unwrap_or(self);
            let document = Tree::empty().into_non_null();
            // SAFETY: xmlDocSetRootElement(): a document without a root, and a node without a parent
            unsafe { ffi::xmlDocSetRootElement(document.as_ptr(), top.as_ptr()) };
            Node(document.cast())
        })
    }

    #[inline]
    fn owner(self) -> Option<Node> {
        // SAFETY: all kinds of nodes have this field, and a document begins like a node
        unsafe { Node::from_ptr((*self.as_ptr()).doc.cast()) }
    }

    fn document_ptr(self) -> *mut ffi::xmlDoc {
        self.document().as_ptr().cast()
    }

    /// Returns the root element of this node's document.
    #[must_use]
    pub fn root(self) -> Option<Node> {
        self.document().elements().next()
    }

    /// Appends a new element.
    #[must_use]
    pub fn append_element(self, name: &CStr) -> Option<Node> {
        // SAFETY: xmlNewDocNode(): a document, and a name that ends with NUL
        let element =
            self.append(|owner| unsafe { ffi::xmlNewDocNode(owner, null_mut(), name.as_ptr().cast(), null()) });
        element.inspect(|element| element.record_creation())
    }

    /// Appends a copy of a node and its content. Text joins the text before it.
    pub fn append_copy(self, original: Node) -> Option<Node> {
        self.append_untracked_copy(original).inspect(|copy| copy.record_creation())
    }

    /// Appends a copy of a document. Returns `None` if it nests deeper than libxml2 can handle.
    pub fn append_document(self, document: &Document) -> Option<Node> {
        let build = |owner| build_nodes(document, document.root(), owner, Values::Plain, DEPTH_MAX);
        self.append(|owner| build(owner).map_or(null_mut(), NonNull::as_ptr)).inspect(|copy| copy.record_creation())
    }

    fn append_untracked_copy(self, original: Node) -> Option<Node> {
        self.append(|owner| original.copy_for(owner).map_or(null_mut(), Node::as_ptr))
    }

    /// Appends the node that `create` makes for this document. Returns `None` if this node cannot have children.
    fn append(self, create: impl FnOnce(*mut ffi::xmlDoc) -> *mut XmlNode) -> Option<Node> {
        let owner = (self.is_element() || self.is_document()).then(|| self.document_ptr())?;
        // SAFETY: xmlAddChild(): null or a new node of the same document; the result is null or a child
        unsafe { Node::from_ptr(ffi::xmlAddChild(self.as_ptr(), create(owner))) }
    }

    fn record_creation(self) {
        if let Some(tracking) = self.tracking() {
            tracking.record_creation(self);
        }
    }

    /// Takes this node out of its tree.
    fn unlink(self) {
        // SAFETY: xmlUnlinkNode(): a living node
        unsafe { ffi::xmlUnlinkNode(self.as_ptr()) };
    }

    /// Makes this node the child of `parent` before `next`, or its last. libxml2's functions would join neighbouring texts.
    ///
    /// # Safety
    /// `parent` is an element of the same document or that document, and not inside this node. `next` is another child of it.
    unsafe fn move_to(self, parent: Node, next: Option<Node>) {
        self.unlink();
        // SAFETY: the caller's contract, passed on
        unsafe { self.link(parent, next) };
    }

    /// Does the same for a node that has no parent.
    ///
    /// # Safety
    /// As for [`Node::move_to`].
    #[inline]
    unsafe fn link(self, parent: Node, next: Option<Node>) {
        let (node, parent) = (self.as_ptr(), parent.as_ptr());
        // SAFETY: living nodes, related as the caller's contract says; the links of both neighbours are written
        unsafe {
            let from_next = next.map_or(&raw mut (*parent).last, |next| &raw mut (*next.as_ptr()).prev);
            let previous = from_next.replace(node);
            let from_previous =
                if previous.is_null() { &raw mut (*parent).children } else { &raw mut (*previous).next };

            (*node).next = from_previous.replace(node);
            (*node).prev = previous;
            (*node).parent = parent;
        }
    }

    /// Gives an empty element a text, in which entities are resolved. Does nothing for other nodes.
    pub fn fill_with_text(self, text: &CStr) {
        if self.is_element() && self.first_link().is_none() {
            // SAFETY: xmlNodeSetContent(): a string, and an element without content that it would free
            unsafe { ffi::xmlNodeSetContent(self.as_ptr(), text.as_ptr().cast()) };
        }
    }

    /// Puts a copy of another element in this node's place, as far as access rules allow it, and frees this node.
    ///
    /// # Safety
    /// As for [`Node::free`].
    pub unsafe fn replace_by_copy(self, original: Node) {
        if let Some(tracking) = self.tracking() {
            // SAFETY: the caller's contract, passed on
            unsafe { tracking.replace(self, original) };
        } else if self.swap_with_copy(original).is_some() {
            // SAFETY: the caller's contract, passed on
            unsafe { self.remove() };
        }
    }

    /// Puts a copy of another node in this one's place, and returns the copy. Returns `None` if this node has no place.
    fn swap_with_copy(self, original: Node) -> Option<Node> {
        let parent = self.parent()?;
        let copy = original.copy_for(self.document_ptr())?;
        // SAFETY: a new node of this one's document
        unsafe { copy.link(parent, Some(self)) };
        self.unlink();
        Some(copy)
    }

    /// Frees this node with its content, unless access rules forbid that. Frees its document if it is the root.
    ///
    /// # Safety
    /// No handle of the freed nodes is used again.
    pub unsafe fn free(self) {
        if let Some(tracking) = self.tracking()
            && self.root() != Some(self)
        {
            if !self.check_change() {
                return;
            }
            if let Some(deletion) = Tracking::describe_deletion(self) {
                tracking.record_deletion(deletion);
            }
        }

        // SAFETY: the caller's contract, passed on
        unsafe { plain::free(self.as_ptr()) };
    }

    /// Frees this node with its content, but never its document. That is neither tracked nor checked.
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
}

/// Returns a string of libxml2, or `None` for null.
///
/// # Safety
/// `text` is null or a string that lives as long as `'a`.
unsafe fn c_str<'a>(text: *const u8) -> Option<&'a CStr> {
    // SAFETY: a string, by the caller's contract
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text.cast()) })
}
