//! libxml2's XPath, whose results C programs read themselves.

use super::{Node, text::take_string};
use crate::ffi::{self, xmlNode as XmlNode};
use rustc_hash::FxHashSet;
use std::{
    ffi::{CStr, CString},
    iter::successors,
    ptr::{NonNull, null_mut},
};

/// The result of a search. `Option<Matches>` has the ABI of `xmlXPathObjectPtr`.
///
/// A node must be taken out of it before it is freed.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub struct Matches(NonNull<ffi::xmlXPathObject>);

impl Node {
    /// Searches this node's whole document. Returns `None` for an invalid expression.
    #[must_use]
    pub fn search(self, xpath: &CStr) -> Option<Matches> {
        // SAFETY: xmlXPathNewContext(): a living document; both other functions accept null
        unsafe {
            let context = ffi::xmlXPathNewContext(self.document_ptr());
            let found = ffi::xmlXPathEval(xpath.as_ptr().cast(), context);
            ffi::xmlXPathFreeContext(context);
            NonNull::new(found).map(Matches)
        }
    }

    /// Returns the element of each match in this node's document; see [`Matches::take`]. Returns `None` for an invalid expression.
    #[must_use]
    pub fn find_all(self, xpath: &CStr) -> Option<Vec<Option<Node>>> {
        let matches = self.search(xpath)?;
        let found = (0..matches.count()).map(|index| matches.take(index)).collect();
        // SAFETY: this function's own result
        unsafe { matches.free() };
        Some(found)
    }

    /// Returns an XPath that finds this node by the positions of its ancestors.
    #[must_use]
    pub fn xpath(self) -> CString {
        // SAFETY: xmlGetNodePath(): a living node; the result is null or a new string
        unsafe { take_string(ffi::xmlGetNodePath(self.as_ptr())) }
    }
}

impl Matches {
    /// Returns the number of matches, with those that were taken.
    #[must_use]
    pub fn count(self) -> usize {
        // SAFETY: a living result, whose set is null or lives too
        unsafe { self.0.as_ref().nodesetval.as_ref() }.map_or(0, |set| usize::try_from(set.nodeNr).unwrap_or(0))
    }

    /// Returns the place of a match and its node. Returns `None` if it was taken, and for namespaces, which are no real nodes.
    fn entry(self, index: usize) -> Option<(*mut *mut XmlNode, NonNull<XmlNode>)> {
        // SAFETY: the table has `count` entries, which are null or have a type in the same place as nodes
        (index < self.count()).then_some(()).and_then(|()| unsafe {
            let place = (*self.0.as_ref().nodesetval).nodeTab.add(index);
            let node = NonNull::new(*place)?;
            ((*node.as_ptr()).type_ != ffi::xmlElementType_XML_NAMESPACE_DECL).then_some((place, node))
        })
    }

    /// Takes a match out. Returns the element of an attribute or text, and the root of a document.
    pub fn take(self, index: usize) -> Option<Node> {
        let (place, node) = self.entry(index)?;
        // SAFETY: an entry of the table
        unsafe { place.write(null_mut()) };
        // An attribute has the fields that are read here.
        match Node(node) {
            found if found.is_element() => Some(found),
            found if found.is_document() => found.root(),
            found => found.parent().filter(|parent| parent.is_element()),
        }
    }

    /// Takes out the matches that are inside other matches.
    pub fn take_nested(self) {
        let found = |index| self.entry(index).map(|(_, node)| Node(node));
        let all: FxHashSet<Node> = (0..self.count()).filter_map(found).collect();
        for index in 0..self.count() {
            let mut above = successors(found(index).and_then(Node::parent), |node| node.parent());
            if above.any(|node| all.contains(&node)) {
                self.take(index);
            }
        }
    }

    /// Frees the result, but not its nodes.
    ///
    /// # Safety
    /// It is not used again.
    pub unsafe fn free(self) {
        // SAFETY: xmlXPathFreeObject(): not used again, by the caller's contract; it skips null entries
        unsafe { ffi::xmlXPathFreeObject(self.0.as_ptr()) };
    }
}
