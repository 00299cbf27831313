//! A document in libxml2's form.

use crate::{
    ffi,
    plain::{Factory, unwrap_allocated},
};
use core_types::text::to_bytes;
use core_xml::{Document, Kind, Step, relayable};
use std::{
    borrow::Cow,
    ffi::CString,
    ptr::{NonNull, null},
};

/// Maximum nesting depth of a tree: libxml2 uses recursion. Its parser has the same limit.
pub(crate) const DEPTH_MAX: usize = 256;

/// The form of attribute values in libxml2's nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Values {
    /// As they are.
    Plain,
    /// With stand-ins for the characters that the reference's libcrmcommon cannot write ([`relayable`]).
    Relayable,
}

impl Values {
    pub(crate) fn encode(self, value: &str) -> Cow<'_, str> {
        match self {
            Values::Plain => Cow::Borrowed(value),
            Values::Relayable => relayable(value),
        }
    }

    /// Returns the bytes that a node has for a value.
    #[inline]
    fn bytes(self, value: &str) -> Cow<'_, [u8]> {
        if value.is_ascii() {
            return Cow::Borrowed(value.as_bytes());
        }
        Cow::Owned(to_bytes(&self.encode(value)).into_owned())
    }
}

/// An owned `xmlDoc`.
#[derive(Debug)]
pub(crate) struct Tree(NonNull<ffi::xmlDoc>);

impl Tree {
    /// Takes ownership of a libxml2 document. Returns `None` for null.
    pub(crate) fn owning(document: *mut ffi::xmlDoc) -> Option<Tree> {
        NonNull::new(document).map(Tree)
    }

    /// Creates a document without a root.
    pub(crate) fn empty() -> Tree {
        // SAFETY: xmlNewDoc(): a version that ends with NUL
        Tree(unwrap_allocated(unsafe { ffi::xmlNewDoc(c"1.0".as_ptr().cast()) }))
    }

    /// Converts a document to libxml2's nodes, with [`Values::Relayable`]. Returns `None` if it nests too deep.
    pub(crate) fn build(document: &Document) -> Option<Tree> {
        Tree::build_with(document, Values::Relayable)
    }

    /// Does the same with a choice of values.
    pub(crate) fn build_with(document: &Document, values: Values) -> Option<Tree> {
        let tree = Tree::empty();
        let root = build_nodes(document, document.root(), tree.as_ptr(), values, DEPTH_MAX)?;
        // SAFETY: xmlDocSetRootElement(): the tree has no root yet, and the node has no parent
        unsafe { ffi::xmlDocSetRootElement(tree.as_ptr(), root.as_ptr()) };
        Some(tree)
    }

    /// Parses a text that [`Document::parse`] accepts, and keeps its line numbers. Whitespace is left out. Returns `None` if
    /// the text is not XML.
    pub(crate) fn parse(name: &str, text: &str) -> Option<Tree> {
        let name = CString::new(name).unwrap_or_default();
        let length = i32::try_from(text.len()).ok()?;
        let options = ffi::xmlParserOption_XML_PARSE_NONET
            | ffi::xmlParserOption_XML_PARSE_NOBLANKS
            | ffi::xmlParserOption_XML_PARSE_NOERROR
            | ffi::xmlParserOption_XML_PARSE_NOWARNING;
        // SAFETY: xmlReadMemory(): `length` bytes and a name that ends with NUL, both outlive the call
        Tree::owning(unsafe {
            ffi::xmlReadMemory(text.as_ptr().cast(), length, name.as_ptr(), null(), options.cast_signed())
        })
    }

    pub(crate) fn as_ptr(&self) -> *mut ffi::xmlDoc {
        self.0.as_ptr()
    }

    /// Releases the document to the caller, who must free it.
    pub(crate) fn into_ptr(self) -> *mut ffi::xmlDoc {
        self.into_non_null().as_ptr()
    }

    /// See [`Tree::into_ptr`].
    pub(crate) fn into_non_null(self) -> NonNull<ffi::xmlDoc> {
        std::mem::ManuallyDrop::new(self).0
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        // SAFETY: xmlFreeDoc(): the document belongs to this, and nothing points into it any more
        unsafe { ffi::xmlFreeDoc(self.as_ptr()) };
    }
}

/// Copies a node and its descendants for the living document `owner`, without a parent. Returns `None` if they have more than
/// `depth_max` levels.
pub(crate) fn build_nodes<T: core_xml::Tree>(
    document: &T,
    top: T::Node,
    owner: *mut ffi::xmlDoc,
    values: Values,
    depth_max: usize,
) -> Option<NonNull<ffi::xmlNode>> {
    // SAFETY: a living document
    let builder = Builder { document, owner, values, factory: unsafe { Factory::new(owner) } };
    let copy = builder.create_node(top);
    let mut open = vec![copy];
    for step in document.walk(top).skip(1) {
        let (Step::Enter(node), Some(parent)) = (step, open.last()) else {
            open.pop();
            continue;
        };
        if open.len() == depth_max {
            // SAFETY: xmlFreeNode(): a node without a parent that nothing else refers to
            unsafe { ffi::xmlFreeNode(copy.as_ptr()) };
            return None;
        }
        // SAFETY: xmlAddChild(): both nodes are of one document, and the new one has no parent. If it was text beside text, the
        // returned node replaces it
        open.push(unwrap_allocated(unsafe { ffi::xmlAddChild(parent.as_ptr(), builder.create_node(node).as_ptr()) }));
    }
    Some(copy)
}

struct Builder<'a, T> {
    document: &'a T,
    owner: *mut ffi::xmlDoc,
    values: Values,
    factory: Factory,
}

impl<T: core_xml::Tree> Builder<'_, T> {
    /// Copies one node to libxml2, without parent or children.
    fn create_node(&self, node: T::Node) -> NonNull<ffi::xmlNode> {
        let (document, tree) = (self.document, self.owner);
        match document.kind(node) {
            Kind::Element(name) => {
                let attributes = document.attributes(node);
                let pairs =
                    attributes.map(|attribute| (to_bytes(attribute.name()), self.values.bytes(attribute.value())));
                self.factory.element(to_bytes(name), pairs)
            }
            Kind::Text(text) => {
                let text = c_text(text);
                // SAFETY: xmlNewDocText(): a text that ends with NUL
                unwrap_allocated(unsafe { ffi::xmlNewDocText(tree, text.as_ptr().cast()) })
            }
            Kind::Comment(comment) => {
                let comment = c_text(comment);
                // SAFETY: xmlNewDocComment(): a text that ends with NUL
                unwrap_allocated(unsafe { ffi::xmlNewDocComment(tree, comment.as_ptr().cast()) })
            }
            Kind::Cdata(data) => {
                let length = i32::try_from(data.len()).unwrap_or(i32::MAX);
                // SAFETY: xmlNewCDataBlock(): `length` bytes, which outlive the call
                unwrap_allocated(unsafe { ffi::xmlNewCDataBlock(tree, data.as_ptr(), length) })
            }
        }
    }
}

/// Converts a text for C. It is cut at the first NUL, which XML can't contain.
pub(crate) fn c_text(text: &str) -> CString {
    let end = text.find('\0').unwrap_or(text.len());
    CString::new(to_bytes(&text[..end])).unwrap_or_default()
}
