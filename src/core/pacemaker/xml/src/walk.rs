//! Iterators over a tree. They need no recursion, because untrusted trees may be deep.

use crate::{document::Document, node::Element, tree::Tree};

/// The children of a node, in the document's order.
#[derive(Clone, Debug)]
pub struct Children<'a, T: Tree = Document> {
    tree: &'a T,
    next: Option<T::Node>,
}

impl<'a, T: Tree> Children<'a, T> {
    pub(crate) fn new(tree: &'a T, parent: T::Node) -> Self {
        Children { tree, next: tree.first_child(parent) }
    }
}

impl<T: Tree> Iterator for Children<'_, T> {
    type Item = T::Node;

    #[inline]
    fn next(&mut self) -> Option<T::Node> {
        let node = self.next?;
        self.next = self.tree.next(node);
        Some(node)
    }
}

/// A step of a [`Walk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step<Node = Element> {
    /// Entering a node.
    Enter(Node),
    /// Leaving a node after all its descendants.
    Leave(Node),
}

/// A walk through a node and its descendants. Each node is entered before and left after its children.
#[derive(Clone, Debug)]
pub struct Walk<'a, T: Tree = Document> {
    tree: &'a T,
    top: T::Node,
    step: Option<Step<T::Node>>,
}

impl<'a, T: Tree> Walk<'a, T> {
    pub(crate) fn new(tree: &'a T, top: T::Node) -> Self {
        Walk { tree, top, step: Some(Step::Enter(top)) }
    }

    /// Skips the descendants of the node that was entered last.
    pub fn skip_children(&mut self) {
        if let Some(Step::Enter(child)) = self.step
            && child != self.top
            && let Some(parent) = self.tree.parent(child)
            && self.tree.first_child(parent) == Some(child)
        {
            self.step = Some(Step::Leave(parent));
        }
    }

    /// Returns only the nodes, parents before children.
    pub fn nodes(self) -> impl Iterator<Item = T::Node> {
        let Walk { tree, top, step } = self;
        let after = move |mut node: T::Node| {
            while node != top {
                match tree.next(node) {
                    Some(next) => return Some(next),
                    None => node = tree.parent(node)?,
                }
            }
            None
        };
        let first = step.and_then(|step| match step {
            Step::Enter(node) => Some(node),
            Step::Leave(node) => after(node),
        });
        std::iter::successors(first, move |node| tree.first_child(*node).or_else(|| after(*node)))
    }
}

impl<T: Tree> Iterator for Walk<'_, T> {
    type Item = Step<T::Node>;

    #[inline]
    fn next(&mut self) -> Option<Step<T::Node>> {
        let step = self.step?;
        self.step = match step {
            Step::Enter(node) => Some(self.tree.first_child(node).map_or(Step::Leave(node), Step::Enter)),
            Step::Leave(node) if node == self.top => None,
            Step::Leave(node) => match self.tree.next(node) {
                Some(next) => Some(Step::Enter(next)),
                None => self.tree.parent(node).map(Step::Leave),
            },
        };
        Some(step)
    }
}
