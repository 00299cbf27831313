//! A document in libxml2's form.

use crate::ffi;
use core_types::text::to_bytes;
use core_xml::{Document, Element, Kind, Step, relayable};
use std::{
    borrow::Cow,
    ffi::CString,
    ptr::{NonNull, null, null_mut},
};

/// Maximum nesting depth of a tree: libxml2 uses recursion. Its parser has the same limit.
const DEPTH_MAX: usize = 256;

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
pub(crate) fn build_nodes(
    document: &Document,
    top: Element,
    owner: *mut ffi::xmlDoc,
    values: Values,
    depth_max: usize,
) -> Option<NonNull<ffi::xmlNode>> {
    let mut builder = Builder { document, owner, values, text: Vec::new() };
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

struct Builder<'a> {
    document: &'a Document,
    owner: *mut ffi::xmlDoc,
    values: Values,
    /// A buffer for texts that end with NUL, which each call reuses.
    text: Vec<u8>,
}

impl Builder<'_> {
    /// Returns texts for libxml2, valid until the next call. A NUL, which XML can't contain, ends a text.
    fn c_strings<const N: usize>(&mut self, texts: [&str; N]) -> [*const u8; N] {
        self.text.clear();
        let starts = texts.map(|text| {
            let start = self.text.len();
            self.text.extend_from_slice(&to_bytes(text));
            self.text.push(0);
            start
        });
        starts.map(|start| self.text[start..].as_ptr())
    }

    /// Copies one node to libxml2, without parent or children.
    fn create_node(&mut self, node: Element) -> NonNull<ffi::xmlNode> {
        let (document, tree) = (self.document, self.owner);
        match document.kind(node) {
            Kind::Element(name) => {
                let [name] = self.c_strings([name]);
                // SAFETY: xmlNewDocNode(): a name that ends with NUL; no namespace, no content
                let element = unwrap_allocated(unsafe { ffi::xmlNewDocNode(tree, null_mut(), name, null()) });
                for attribute in document.attributes(node) {
                    let [name, value] = self.c_strings([attribute.name(), &self.values.encode(attribute.value())]);
                    // SAFETY: xmlNewProp(): the new element, and texts that end with NUL
                    unwrap_allocated(unsafe { ffi::xmlNewProp(element.as_ptr(), name, value) });
                }
                element
            }
            Kind::Text(text) => {
                let [text] = self.c_strings([text]);
                // SAFETY: xmlNewDocText(): a text that ends with NUL
                unwrap_allocated(unsafe { ffi::xmlNewDocText(tree, text) })
            }
            Kind::Comment(comment) => {
                let [comment] = self.c_strings([comment]);
                // SAFETY: xmlNewDocComment(): a text that ends with NUL
                unwrap_allocated(unsafe { ffi::xmlNewDocComment(tree, comment) })
            }
            Kind::Cdata(data) => {
                let length = i32::try_from(data.len()).unwrap_or(i32::MAX);
                // SAFETY: xmlNewCDataBlock(): `length` bytes, which outlive the call
                unwrap_allocated(unsafe { ffi::xmlNewCDataBlock(tree, data.as_ptr(), length) })
            }
        }
    }
}

/// Unwraps a pointer. libxml2 returns null only without memory, which ends a Rust program, too.
fn unwrap_allocated<T>(pointer: *mut T) -> NonNull<T> {
    NonNull::new(pointer).expect("libxml2 gets no memory")
}
