//! Excerpts: the changed parts of a tree with their context.

use crate::{
    change::Changes,
    document::Document,
    node::{Attribute, Element},
};
use std::collections::HashSet;

/// The children of an element that an excerpt contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChildSelection {
    /// All children with their descendants.
    Everything,
    /// All children, each with the descendants that are selected there.
    Within,
    /// Changed children with their descendants.
    Changed,
    /// No children.
    Nothing,
}

/// An excerpt; see [`Document::excerpt`].
#[derive(Clone, Debug)]
pub struct Excerpt<'a> {
    /// The excerpt itself.
    pub document: Document,
    /// Unchanged children that [`ChildSelection::Changed`] left out.
    pub left_out: Vec<Element>,
    whole: &'a Document,
    changes: Changes,
}

impl Document {
    /// Returns a copy of the changes since tracking began, with the parts that `take` selects by the path of each element.
    /// [`ChildSelection::Changed`] also includes the nodes in `included`. Returns `None` without tracking, or if the
    /// root was replaced.
    #[must_use]
    pub fn excerpt(
        &self,
        take: impl Fn(&[&str]) -> ChildSelection,
        included: &HashSet<Element>,
    ) -> Option<Excerpt<'_>> {
        let changes = self.changes()?;
        let name = self.name(self.root())?;
        let document = Document::new(name);
        let mut excerpt = Excerpt { document, left_out: Vec::new(), whole: self, changes };
        let copy = excerpt.document.root();
        excerpt.copy_attributes(self.root(), copy);
        excerpt.copy_children(&mut vec![name], (self.root(), copy), &take, included);
        Some(excerpt)
    }

    /// Returns the attributes of a node and its descendants.
    pub fn attributes_within(&self, top: Element) -> impl Iterator<Item = Attribute<'_>> {
        self.walk(top).nodes().flat_map(|node| self.attributes(node))
    }
}

impl<'a> Excerpt<'a> {
    /// Copies the attributes of an element of the whole document to an element of the excerpt.
    fn copy_attributes(&mut self, from: Element, to: Element) {
        self.document.copy_attributes(to, self.whole, from);
    }

    /// Copies the children of a node as `take` selects. Always copies new nodes completely.
    fn copy_children(
        &mut self,
        path: &mut Vec<&'a str>,
        (node, copy): (Element, Element),
        take: &impl Fn(&[&str]) -> ChildSelection,
        included: &HashSet<Element>,
    ) {
        let whole = self.whole;
        let selection = if self.changes.new.contains(&node) { ChildSelection::Everything } else { take(path) };
        for child in whole.children(node) {
            let is_selected = self.changes.around.contains(&child) || included.contains(&child);
            match (selection, whole.name(child)) {
                (ChildSelection::Nothing, _) => {}
                (ChildSelection::Changed, _) if !is_selected => self.left_out.push(child),
                (ChildSelection::Within, Some(name)) => {
                    let child_copy = self.document.append_element(copy, name);
                    self.copy_attributes(child, child_copy);
                    path.push(name);
                    self.copy_children(path, (child, child_copy), take, included);
                    path.pop();
                }
                _ => {
                    self.document.insert_copy(copy, None, whole, child);
                }
            }
        }
    }

    /// Returns the attributes of new nodes and the changed attributes of others, in the whole document.
    pub fn changed(&self) -> impl Iterator<Item = Attribute<'_>> {
        let whole = self.whole;
        let is_there = |node: Element| whole.is_attached(node);
        let new = self.changes.new.iter().copied().filter(move |node| is_there(*node));
        let altered = self.changes.altered.iter().filter(move |(node, _)| is_there(*node));
        let others = altered.flat_map(|(node, old)| {
            whole.attributes(*node).filter(|now| !contains_attribute(whole.storage.attributes(*old), *now))
        });
        new.flat_map(|node| whole.attributes_within(node)).chain(others)
    }

    /// Returns the old values of changed attributes, and the attributes of all removed nodes.
    pub fn former(&self) -> impl Iterator<Item = Attribute<'_>> {
        let whole = self.whole;
        let gone = self.changes.gone.iter().flat_map(|node| whole.attributes_within(*node));
        let altered = self.changes.altered.iter();
        gone.chain(altered.flat_map(|(node, old)| {
            whole.storage.attributes(*old).filter(|was| !contains_attribute(whole.attributes(*node), *was))
        }))
    }
}

/// Returns whether a list contains an attribute with the same name and value.
fn contains_attribute<'a>(mut attributes: impl Iterator<Item = Attribute<'a>>, one: Attribute<'_>) -> bool {
    attributes.any(|attribute| attribute.name == one.name && attribute.value == one.value)
}
