//! libxml2's own parser and writer, for C programs that expect its repairs, line numbers and layout.

use super::{Node, c_str};
use crate::{ffi, tree::Tree};
use std::{
    ffi::{CStr, CString},
    ptr::null,
};

/// Loads libxml2 and sets up its global state. May be called again.
pub fn initialize() {
    // SAFETY: xmlInitParser(): may be called again and again, from any thread
    unsafe { ffi::xmlInitParser() };
}

/// What a parser made of a text.
#[derive(Debug, Default)]
pub struct Parsed {
    /// The root of a new document, which may be incomplete after an error.
    pub root: Option<Node>,
    /// The last error: `(domain=1, level=3, code=76): Opening and ending tag mismatch...`.
    pub error: Option<String>,
}

/// Parses a text without its blanks, and continues after errors. Loads no entities. `name` becomes the document's URL.
#[must_use]
pub fn parse(text: &[u8], name: Option<&CStr>) -> Parsed {
    let Ok(length) = i32::try_from(text.len()) else {
        return Parsed { root: None, error: Some("because the text is too long".to_owned()) };
    };
    let options = ffi::xmlParserOption_XML_PARSE_NONET
        | ffi::xmlParserOption_XML_PARSE_NOBLANKS
        | ffi::xmlParserOption_XML_PARSE_RECOVER
        | ffi::xmlParserOption_XML_PARSE_NOERROR
        | ffi::xmlParserOption_XML_PARSE_NOWARNING;
    let name = name.map_or(null(), CStr::as_ptr);
    // SAFETY: the functions accept a null parser; text and name outlive it, and its error is copied before it is freed
    let (tree, error) = unsafe {
        let parser = ffi::xmlNewParserCtxt();
        let tree = ffi::xmlCtxtReadMemory(parser, text.as_ptr().cast(), length, name, null(), options.cast_signed());
        let error = ffi::xmlCtxtGetLastError(parser.cast()).as_ref().map(|error| {
            let message = c_str(error.message.cast()).unwrap_or_default().to_string_lossy();
            format!("(domain={}, level={}, code={}): {}", error.domain, error.level, error.code, message.trim_end())
        });
        ffi::xmlFreeParserCtxt(parser);
        (Tree::owning(tree), error)
    };
    // SAFETY: xmlDocGetRootElement(): a living document
    let root = tree.as_ref().and_then(|tree| unsafe { Node::from_ptr(ffi::xmlDocGetRootElement(tree.as_ptr())) });
    if root.is_some() {
        // it is freed with its root
        std::mem::forget(tree);
    }
    Parsed { root, error }
}

/// Does the same as [`parse`], and drops the text between elements.
#[must_use]
pub fn parse_without_text(text: &[u8], name: Option<&CStr>) -> Parsed {
    let parsed = parse(text, name);
    for text in parsed.root.into_iter().flat_map(Node::walk).filter(|node| node.is_text()) {
        // SAFETY: a node of the new tree that has no children; the walk has already found its successor
        unsafe { text.remove() };
    }
    parsed
}

impl Node {
    /// Returns this node as libxml2 writes it: with its text, and indented where it has none.
    #[must_use]
    pub fn to_text(self) -> Vec<u8> {
        // SAFETY: a living node; the functions accept a null buffer, whose content is copied before it is freed
        unsafe {
            let buffer = ffi::xmlBufferCreate();
            ffi::xmlNodeDump(buffer, self.document_ptr(), self.as_ptr(), 0, 1);
            let text = c_str(ffi::xmlBufferContent(buffer)).unwrap_or_default().to_bytes().to_vec();
            ffi::xmlBufferFree(buffer);
            text
        }
    }
}

/// Copies and frees a string that libxml2 has allocated. Null gives the empty string.
///
/// # Safety
/// The string is not used again.
pub(super) unsafe fn take_string(text: *mut u8) -> CString {
    // SAFETY: null or a string, by the caller's contract
    let copy = unsafe { c_str(text) }.unwrap_or_default().to_owned();
    if let Some(free) = ffi::xmlFree() {
        // SAFETY: libxml2's own function for its strings, which accepts null
        unsafe { free(text.cast()) };
    }
    copy
}
