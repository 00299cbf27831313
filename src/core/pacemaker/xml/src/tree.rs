//! What patchsets, comparisons, texts and digests need from a tree.
//!
//! They have one implementation, which serves a [`Document`] and also the nodes of libxml2 that a C program owns.
//! The iterators need no recursion, because untrusted trees may be deep.

use crate::{
    document::{Document, parse_integer},
    journal::Deletion,
    node::{Attribute, Element, Kind, Marks},
};
use std::{borrow::Cow, fmt::Debug, hash::Hash, iter::successors};

/// A tree that can be read.
pub trait Tree: Sized {
    /// The handle of a node.
    type Node: Copy + Debug + Eq + Hash;

    /// Returns the root.
    fn root(&self) -> Self::Node;

    /// Returns the parent of a node; `None` for the root.
    fn parent(&self, node: Self::Node) -> Option<Self::Node>;

    /// Returns the first child.
    fn first_child(&self, node: Self::Node) -> Option<Self::Node>;

    /// Returns the next sibling.
    fn next(&self, node: Self::Node) -> Option<Self::Node>;

    /// Returns the kind of a node.
    fn kind(&self, node: Self::Node) -> Kind<'_>;

    /// Returns the attributes of an element in their order.
    fn attributes(&self, node: Self::Node) -> impl Iterator<Item = Attribute<'_>>;

    /// Returns the value of an attribute.
    fn attribute(&self, node: Self::Node, name: &str) -> Option<&str>;

    /// Returns whether a node is an element with this name.
    fn is_named(&self, node: Self::Node, name: &str) -> bool;

    /// Returns whether an attribute has this value. Searches call it for many siblings.
    #[inline]
    fn has_value(&self, node: Self::Node, name: &str, value: &str) -> bool {
        self.attribute(node, name) == Some(value)
    }

    /// Returns whether two elements certainly have the same attributes in the same order.
    #[inline]
    fn has_attributes_of(&self, node: Self::Node, other: &Self, other_node: Self::Node) -> bool {
        self.attributes(node).eq(other.attributes(other_node))
    }

    /// Returns the approximate length of the whole tree's text, or 0 if it is unknown.
    fn text_size(&self) -> usize {
        0
    }

    /// Returns the name of an element; `None` for other nodes.
    #[inline]
    fn name(&self, node: Self::Node) -> Option<&str> {
        if let Kind::Element(name) = self.kind(node) { Some(name) } else { None }
    }

    /// Returns the value of the attribute `id`.
    #[inline]
    fn id(&self, node: Self::Node) -> Option<&str> {
        self.attribute(node, "id")
    }

    /// Returns an attribute as a number; see [`parse_integer`].
    fn integer(&self, node: Self::Node, name: &str) -> Option<i32> {
        self.attribute(node, name).map(parse_integer)
    }

    /// Returns the children of every kind.
    fn children(&self, node: Self::Node) -> Children<'_, Self> {
        Children::new(self, node)
    }

    /// Returns the first child element with this name, or with any.
    fn child(&self, node: Self::Node, name: Option<&str>) -> Option<Self::Node> {
        self.children(node).find(|child| match name {
            Some(name) => self.is_named(*child, name),
            None => self.name(*child).is_some(),
        })
    }

    /// Returns a walk through a node and its descendants in document order.
    fn walk(&self, node: Self::Node) -> Walk<'_, Self> {
        Walk::new(self, node)
    }

    /// Returns a node and its ancestors, up to the root.
    fn ancestors(&self, node: Self::Node) -> impl Iterator<Item = Self::Node> {
        successors(Some(node), |node| self.parent(*node))
    }

    /// Returns whether a node is the root or below it. A deleted node that still exists is not.
    fn is_attached(&self, node: Self::Node) -> bool {
        self.ancestors(node).last() == Some(self.root())
    }

    /// Returns the number of levels of a node and its descendants: 1 without children.
    fn height(&self, top: Self::Node) -> usize {
        let mut level = 0;
        let mut height = 0;
        for step in self.walk(top) {
            match step {
                Step::Enter(_) => level += 1,
                Step::Leave(_) => level -= 1,
            }
            height = height.max(level);
        }
        height
    }

    /// Returns the path of a node as in patchsets: `/cib/configuration/nodes/node[@id='1']` (`pcmk__element_xpath()`).
    ///
    /// Siblings without an `id` share a path if they have the same name. An `id` is not escaped, even if it contains quotes.
    fn path(&self, node: Self::Node) -> String {
        let ancestors: Vec<Self::Node> = self.ancestors(node).collect();
        let mut path = String::with_capacity(32 * ancestors.len());
        for node in ancestors.into_iter().rev() {
            self.write_path_step(node, &mut path);
        }
        path
    }

    /// Appends the last step of a node's path.
    fn write_path_step(&self, node: Self::Node, path: &mut String) {
        let name = match self.kind(node) {
            Kind::Element(name) => name,
            Kind::Comment(_) => "comment",
            Kind::Text(_) => "text",
            Kind::Cdata(_) => "cdata-section",
        };
        path.extend(["/", name]);

        if let Some(id) = self.id(node) {
            path.extend(["[@id='", id, "']"]);
        }
    }
}

/// A tree that knows its changes since tracking began.
pub trait Tracked: Tree {
    /// Returns the marks of a node. If it has any but [`Marks::CREATED`] and [`Marks::MOVED`], so have its ancestors.
    fn marks(&self, node: Self::Node) -> Marks;

    /// Returns the attributes of an element with their marks. Deleted ones are still in their places.
    fn marked_attributes(&self, node: Self::Node) -> impl Iterator<Item = Attribute<'_>>;

    /// Returns the nodes that existed before and were deleted, in order.
    fn deletions(&self) -> Cow<'_, [Deletion]>;

    /// Returns whether the changes affect `/cib/configuration`.
    fn configuration_changed(&self) -> bool {
        let configuration = self.child(self.root(), Some("configuration"));
        configuration.is_some_and(|node| self.marks(node).contains(Marks::COUNTED))
            || self.deletions().iter().any(|deletion| deletion.path.contains("/cib/configuration"))
    }

    /// Describes the deletion of a node that is still in its place. Returns `None` for a new node, which no patchset names.
    fn describe_deletion(&self, node: Self::Node) -> Option<Deletion> {
        if self.marks(node).contains(Marks::CREATED) {
            return None;
        }

        let parent = self.parent(node)?;
        let old_position = || {
            let earlier = self.children(parent).take_while(|sibling| *sibling != node);
            earlier.filter(|sibling| !self.marks(*sibling).contains(Marks::CREATED)).count()
        };
        let position = matches!(self.kind(node), Kind::Comment(_)).then(old_position);
        Some(Deletion::new(self.path(node), position))
    }
}

/// A tree that patchsets and merges can change. The handle of a deleted node stays valid until they are done.
pub trait Editable: Tree {
    /// Sets an attribute. A new one is appended.
    fn set_attribute(&mut self, node: Self::Node, name: &str, value: &str);

    /// Replaces all attributes of an element, including their order, by those of an element of another tree.
    fn replace_attributes<T: Tree>(&mut self, node: Self::Node, from: &T, element: T::Node);

    /// Appends a new element.
    fn append_element(&mut self, parent: Self::Node, name: &str) -> Self::Node;

    /// Inserts a copy of another tree's node and its descendants, before `next` or as the last child of `parent`.
    fn insert_copy<T: Tree>(
        &mut self,
        parent: Self::Node,
        next: Option<Self::Node>,
        from: &T,
        top: T::Node,
    ) -> Self::Node;

    /// Deletes a node and its descendants. Does nothing for the root.
    fn remove(&mut self, node: Self::Node);

    /// Moves a node before a sibling, or after all of them. This alone is not tracked, because it may be an intermediate step.
    fn reorder(&mut self, node: Self::Node, next: Option<Self::Node>);

    /// Tracks that a node has a new position among its siblings.
    fn mark_moved(&mut self, node: Self::Node);
}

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
