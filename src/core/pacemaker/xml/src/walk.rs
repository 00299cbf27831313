//! Iterators over a tree. They need no recursion, because untrusted trees may be deep.

use crate::{document::Document, node::Element};

/// The children of a node, in the document's order.
#[derive(Clone, Debug)]
pub struct Children<'a> {
    document: &'a Document,
    next: Option<Element>,
}

impl<'a> Children<'a> {
    pub(crate) fn new(document: &'a Document, parent: Element) -> Children<'a> {
        Children { document, next: document.first_child(parent) }
    }
}

impl Iterator for Children<'_> {
    type Item = Element;

    #[inline]
    fn next(&mut self) -> Option<Element> {
        let node = self.next?;
        self.next = self.document.next(node);
        Some(node)
    }
}

/// A step of a [`Walk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Entering a node.
    Enter(Element),
    /// Leaving a node after all its descendants.
    Leave(Element),
}

/// A walk through a node and its descendants. Each node is entered before and left after its children.
#[derive(Clone, Debug)]
pub struct Walk<'a> {
    document: &'a Document,
    top: Element,
    step: Option<Step>,
}

impl<'a> Walk<'a> {
    pub(crate) fn new(document: &'a Document, top: Element) -> Walk<'a> {
        Walk { document, top, step: Some(Step::Enter(top)) }
    }

    /// Skips the descendants of the node that was entered last.
    pub fn skip_children(&mut self) {
        if let Some(Step::Enter(child)) = self.step
            && child != self.top
            && self.document.previous(child).is_none()
            && let Some(parent) = self.document.parent(child)
        {
            self.step = Some(Step::Leave(parent));
        }
    }

    /// Returns only the nodes, parents before children.
    pub fn nodes(self) -> impl Iterator<Item = Element> {
        let Walk { document, top, step } = self;
        let after = move |mut node: Element| {
            while node != top {
                match document.next(node) {
                    Some(next) => return Some(next),
                    None => node = document.parent(node)?,
                }
            }
            None
        };
        let first = step.and_then(|step| match step {
            Step::Enter(node) => Some(node),
            Step::Leave(node) => after(node),
        });
        std::iter::successors(first, move |node| document.first_child(*node).or_else(|| after(*node)))
    }
}

impl Document {
    /// Returns the children of every kind.
    #[must_use]
    pub fn children(&self, node: Element) -> Children<'_> {
        Children::new(self, node)
    }

    /// Returns a walk through a node and its descendants in document order.
    #[must_use]
    pub fn walk(&self, node: Element) -> Walk<'_> {
        Walk::new(self, node)
    }

    /// Returns a node and its ancestors, up to the root.
    pub(crate) fn ancestors(&self, node: Element) -> impl Iterator<Item = Element> {
        std::iter::successors(Some(node), |node| self.parent(*node))
    }

    /// Returns the depth of a node: 1 for the root.
    pub(crate) fn level(&self, node: Element) -> usize {
        self.ancestors(node).count()
    }

    /// Returns the number of levels of a node and its descendants: 1 without children.
    pub(crate) fn height(&self, top: Element) -> usize {
        let (mut level, mut height) = (0, 0);
        for step in self.walk(top) {
            match step {
                Step::Enter(_) => level += 1,
                Step::Leave(_) => level -= 1,
            }
            height = height.max(level);
        }
        height
    }

    /// Returns whether a node is the root or below it. While changes are tracked, deleted nodes still exist but are not.
    #[must_use]
    pub fn is_attached(&self, node: Element) -> bool {
        self.ancestors(node).last() == Some(self.root())
    }
}

impl Iterator for Walk<'_> {
    type Item = Step;

    #[inline]
    fn next(&mut self) -> Option<Step> {
        let step = self.step?;
        self.step = match step {
            Step::Enter(node) => Some(self.document.first_child(node).map_or(Step::Leave(node), Step::Enter)),
            Step::Leave(node) if node == self.top => None,
            Step::Leave(node) => match self.document.next(node) {
                Some(next) => Some(Step::Enter(next)),
                None => self.document.parent(node).map(Step::Leave),
            },
        };
        Some(step)
    }
}
