//! A document in libxml2's form.

use crate::ffi;
use core_types::text::to_bytes;
use core_xml::{Document, Kind, NodeId, Step, relayable};
use std::{
    ffi::CString,
    ptr::{NonNull, null, null_mut},
};

/// Maximum nesting depth of a tree: libxml2 uses recursion. Its parser has the same limit.
const DEPTH_MAX: usize = 256;

/// An owned `xmlDoc`.
#[derive(Debug)]
pub(crate) struct Tree(NonNull<ffi::xmlDoc>);

impl Tree {
    /// Takes ownership of a libxml2 document. Returns `None` for null.
    pub(crate) fn owning(document: *mut ffi::xmlDoc) -> Option<Tree> {
        NonNull::new(document).map(Tree)
    }

    /// Converts a document to libxml2's nodes. Returns `None` if it nests too deep.
    pub(crate) fn build(document: &Document) -> Option<Tree> {
        // SAFETY: xmlNewDoc(): a version that ends with NUL
        let tree = Tree(unwrap_allocated(unsafe { ffi::xmlNewDoc(c"1.0".as_ptr().cast()) }));
        let mut builder = Builder { document, tree: &tree, text: Vec::new() };
        let mut open: Vec<NonNull<ffi::xmlNode>> = Vec::new();
        for step in document.walk(document.root()) {
            let Step::Enter(node) = step else {
                open.pop();
                continue;
            };
            if open.len() == DEPTH_MAX {
                return None;
            }
            let new = builder.create_node(node);
            open.push(match open.last() {
                // SAFETY: xmlAddChild(): both nodes are of this tree, and the new one has no parent. If it was text beside
                // text, the returned node replaces it
                Some(parent) => unwrap_allocated(unsafe { ffi::xmlAddChild(parent.as_ptr(), new.as_ptr()) }),
                None => {
                    // SAFETY: xmlDocSetRootElement(): the tree has no root yet, and the node has no parent
                    unsafe { ffi::xmlDocSetRootElement(tree.as_ptr(), new.as_ptr()) };
                    new
                }
            });
        }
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
        let document = self.0.as_ptr();
        std::mem::forget(self);
        document
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        // SAFETY: xmlFreeDoc(): the document belongs to this, and nothing points into it any more
        unsafe { ffi::xmlFreeDoc(self.as_ptr()) };
    }
}

struct Builder<'a> {
    document: &'a Document,
    tree: &'a Tree,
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

    /// Copies one node to libxml2, without parent or children. Passes attribute values through [`relayable`].
    fn create_node(&mut self, node: NodeId) -> NonNull<ffi::xmlNode> {
        let (document, tree) = (self.document, self.tree.as_ptr());
        match document.kind(node) {
            Kind::Element(name) => {
                let [name] = self.c_strings([name]);
                // SAFETY: xmlNewDocNode(): a name that ends with NUL; no namespace, no content
                let element = unwrap_allocated(unsafe { ffi::xmlNewDocNode(tree, null_mut(), name, null()) });
                for attribute in document.attributes(node) {
                    let [name, value] = self.c_strings([attribute.name(), &relayable(attribute.value())]);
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
