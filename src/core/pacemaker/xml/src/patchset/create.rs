//! Creates patchsets from the marks of tracked changes.

use super::FIELDS;
use crate::{
    document::Document,
    node::{Element, Marks},
    walk::Step,
};

/// A patchset with its effect on the configuration.
#[derive(Clone, Debug)]
pub struct Patchset {
    /// The patchset itself: `<diff>`.
    pub diff: Document,
    /// Whether `/cib/configuration` changed.
    pub configuration: bool,
}

impl Document {
    /// Returns whether tracked changes affect `/cib/configuration`.
    #[must_use]
    pub fn configuration_changed(&self) -> bool {
        let configuration = self.child(self.root(), Some("configuration"));
        configuration.is_some_and(|node| self.node(node).marks.contains(Marks::COUNTED))
            || self.deletions().iter().any(|deletion| deletion.path.contains("/cib/configuration"))
    }

    /// Increments the version after tracked changes. If the configuration changed, increments `epoch` and resets `num_updates`.
    /// Otherwise, increments `num_updates`.
    pub fn raise_version(&mut self) {
        let root = self.root();
        let field = if self.configuration_changed() {
            self.set_attribute(root, "num_updates", "0");
            "epoch"
        } else {
            "num_updates"
        };
        let next = self.integer(root, field).unwrap_or(0).saturating_add(1);
        self.set_attribute(root, field, &next.to_string());
    }

    /// Returns a patchset with the changes since tracking began; `None` if there are none. `source` is the original root element,
    /// for its version.
    #[must_use]
    pub fn patchset(&self, source: (&Document, Element)) -> Option<Patchset> {
        if !self.is_dirty() {
            return None;
        }
        let mut diff = Document::new("diff");
        let root = diff.root();
        diff.set_attribute(root, "format", "2");
        let version = diff.append_element(root, "version");
        for (name, (document, node)) in [("source", source), ("target", (self, self.root()))] {
            let element = diff.append_element(version, name);
            for field in FIELDS {
                diff.set_attribute(element, field, document.attribute(node, field).unwrap_or("1"));
            }
        }
        for deletion in self.deletions() {
            let change = append_change(&mut diff, "delete", &deletion.path);
            if let Some(position) = deletion.position {
                diff.set_attribute(change, "position", &position.to_string());
            }
        }
        self.append_changes(&mut diff);
        Some(Patchset { diff, configuration: self.configuration_changed() })
    }

    /// Adds created, modified and moved nodes in document order. A move comes after the changes below it.
    fn append_changes(&self, diff: &mut Document) {
        let mut walk = self.walk(self.root());
        // the number of children that were left, for each open element and for the document
        let mut positions = vec![0];
        while let Some(step) = walk.next() {
            match step {
                Step::Enter(node) => {
                    let position = positions.last().copied().unwrap_or(0);
                    positions.push(0);
                    let marks = self.node(node).marks;
                    if marks.contains(Marks::CREATED) {
                        self.append_creation(diff, node, position);
                        walk.skip_children();
                    } else if marks.intersects(Marks::DIRTY | Marks::HAS_NEW) {
                        self.append_modification(diff, node);
                    } else {
                        walk.skip_children();
                    }
                }
                Step::Leave(node) => {
                    positions.pop();
                    let Some(position) = positions.last_mut() else { continue };
                    if self.node(node).marks.contains(Marks::MOVED) && !self.node(node).marks.contains(Marks::CREATED) {
                        let change = append_change(diff, "move", &self.path(node));
                        diff.set_attribute(change, "position", &position.to_string());
                    }
                    *position += 1;
                }
            }
        }
    }

    /// Adds a `create` change with the parent's path, the node's position, and a copy of the node and its descendants.
    fn append_creation(&self, diff: &mut Document, node: Element, position: usize) {
        let parent = self.parent(node).map(|parent| self.path(parent));
        let change = append_change(diff, "create", parent.as_deref().unwrap_or("/"));
        diff.set_attribute(change, "position", &position.to_string());
        diff.insert_copy(change, None, self, node);
    }

    /// Adds a `modify` change that lists an element's changed attributes and then all current ones. Does nothing if no
    /// attribute changed.
    fn append_modification(&self, diff: &mut Document, node: Element) {
        let is_changed = |marks: Marks| marks.intersects(Marks::DELETED | Marks::DIRTY);
        let attributes = || self.storage.attributes(self.node(node).attributes);
        if !attributes().any(|attribute| is_changed(attribute.marks)) {
            return;
        }
        let change = append_change(diff, "modify", &self.path(node));
        let list = diff.append_element(change, "change-list");
        for attribute in attributes().filter(|attribute| is_changed(attribute.marks)) {
            let element = diff.append_element(list, "change-attr");
            diff.set_attribute(element, "name", attribute.name());
            if attribute.marks.contains(Marks::DELETED) {
                diff.set_attribute(element, "operation", "unset");
            } else {
                diff.set_attribute(element, "operation", "set");
                diff.set_attribute(element, "value", attribute.value());
            }
        }
        let result = diff.append_element(change, "change-result");
        let element = diff.append_element(result, self.name(node).unwrap_or_default());
        diff.copy_attributes(element, self, node);
    }
}

/// Appends a `<change>` with its operation and path to a patchset, and returns it.
fn append_change(diff: &mut Document, operation: &str, path: &str) -> Element {
    let root = diff.root();
    let change = diff.append_element(root, "change");
    diff.set_attribute(change, "operation", operation);
    diff.set_attribute(change, "path", path);
    change
}
