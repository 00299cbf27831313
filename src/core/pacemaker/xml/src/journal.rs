//! The records of tracked changes: deleted nodes, and what is needed to undo each change.

use crate::{node::Element, storage::Span};

/// A deleted node as described in a patchset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deletion {
    /// Path of the node when it was deleted ([`crate::Document::path`]).
    pub path: String,
    /// Position among its siblings. Only set for comments, which nothing else distinguishes.
    pub position: Option<usize>,
    /// The node and its parent; `None` if it was never part of this document.
    pub(crate) place: Option<(Element, Element)>,
}

impl Deletion {
    /// Creates the deletion of a node that is not known by its handle.
    #[must_use]
    pub fn new(path: String, position: Option<usize>) -> Deletion {
        Deletion { path, position, place: None }
    }

    /// Returns whether this is the deletion of a node.
    #[must_use]
    pub fn is_of(&self, node: Element) -> bool {
        self.place.is_some_and(|(gone, _)| gone == node)
    }
}

/// The journal of changes. They are undone from the last to the first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Journal(pub(crate) Vec<Undo>);

/// A change with what is needed to undo it.
#[derive(Clone, Debug)]
pub(crate) enum Undo {
    /// A node was inserted.
    Link(Element),
    /// A node was removed from its parent. It is kept until the changes are accepted.
    Unlink { node: Element, parent: Element, next: Option<Element> },
    /// A node was moved away from this position.
    Move { node: Element, parent: Element, next: Option<Element> },
    /// The attributes of an element changed from these.
    Attributes(Element, Span),
    /// The root was replaced. The old one is kept until the changes are accepted.
    Root(Element),
}
