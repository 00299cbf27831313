//! Trees of libxml2 that belong to a C structure or variable.

use core_xml::Document;
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, Read, XmlNode};

unsafe extern "C" {
    /// libcrmcommon's function, which also frees its private data of each node. Ignores null.
    fn free_xml(node: *mut XmlNode);
}

/// An `xmlNode *`: null, or an element that is freed on drop.
#[repr(transparent)]
#[derive(Debug, Default)]
pub struct OwnedXml(*mut XmlNode);

impl OwnedXml {
    /// Copies a document. The result is null if that nests too deep for libxml2.
    #[must_use]
    pub fn new(document: &Document) -> OwnedXml {
        OwnedXml(node::create(document).map_or(null_mut(), NonNull::as_ptr))
    }

    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(&self) -> *mut XmlNode {
        self.0
    }

    /// Copies the element into a document. Returns `None` for null.
    #[must_use]
    pub fn read(&self) -> Option<Document> {
        // SAFETY: null or a living element, by the type's invariant
        unsafe { node::read(self.0) }
    }

    /// Does the same, and also returns the node of each element.
    #[must_use]
    pub fn read_with_nodes(&self) -> Option<Read> {
        // SAFETY: null or a living element, by the type's invariant
        unsafe { node::read_with_nodes(self.0) }
    }
}

impl Drop for OwnedXml {
    fn drop(&mut self) {
        if !self.0.is_null() {
            // SAFETY: this pointer's own element; the type lends no handle of it
            unsafe { free_xml(self.0) };
        }
    }
}
