//! Nodes and attributes as readers of a document see them, and the marks that record their changes.

use bitflags::bitflags;
use std::num::NonZeroU32;

/// The handle of an element in a document. Texts and comments have one, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Element(NonZeroU32);

impl Element {
    /// Returns the node's index in the document's arena.
    pub(crate) fn index(self) -> usize {
        self.0.get() as usize - 1
    }

    /// Converts an index to an id. A document never has 2^32 nodes, because the length of its text is limited.
    pub(crate) fn of_index(index: usize) -> Element {
        let number = u32::try_from(index + 1).expect("fewer than 2^32 nodes");
        Element(NonZeroU32::new(number).expect("one more than an index"))
    }
}

/// The kind of a node, with its name or content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind<'a> {
    /// An element with its name.
    Element(&'a str),
    /// Text between elements. Pacemaker keeps it in messages and meta-data and strips it from CIBs.
    Text(&'a str),
    /// `<!-- ... -->`
    Comment(&'a str),
    /// `<![CDATA[...]]>`
    Cdata(&'a str),
}

/// An attribute of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attribute<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    pub(crate) marks: Marks,
}

impl<'a> Attribute<'a> {
    /// Creates an attribute without marks.
    #[must_use]
    #[inline]
    pub fn new(name: &'a str, value: &'a str) -> Attribute<'a> {
        Attribute { name, value, marks: Marks::empty() }
    }

    /// Returns the same attribute with these marks.
    #[must_use]
    #[inline]
    pub fn with_marks(self, marks: Marks) -> Attribute<'a> {
        Attribute { marks, ..self }
    }

    /// Returns the attribute's name.
    #[must_use]
    pub fn name(self) -> &'a str {
        self.name
    }

    /// Returns the unescaped value.
    #[must_use]
    pub fn value(self) -> &'a str {
        self.value
    }
}

bitflags! {
    /// The changes of a node or attribute since tracking began.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Marks: u8 {
        /// The node or attribute is new, or the node is inside a new node.
        const CREATED = 1;
        /// The node, attribute or a descendant changed.
        const DIRTY = 2;
        /// The attribute was deleted.
        const DELETED = 4;
        /// The node or attribute has a new position among its siblings.
        const MOVED = 8;
        /// The journal contains the node's old attributes.
        const SAVED = 16;
        /// With `DIRTY`: the change also counts as a change of the parent.
        const COUNTED = 32;
        /// A new element without attributes was added below the node. This alone is no change (see [`crate::Document::is_dirty`]).
        const HAS_NEW = 64;
    }
}
