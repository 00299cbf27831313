//! Creates patchsets from the marks of tracked changes.

use super::FIELDS;
use crate::{
    document::Document,
    node::{Attribute, Element, Marks},
    tree::{Editable, Step, Tracked},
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
    /// Increments the version after tracked changes; see [`raise_version`].
    pub fn raise_version(&mut self) {
        raise_version(self);
    }

    /// Returns a patchset with the changes since tracking began; `None` if there are none. `source` is the original root element,
    /// for its version.
    #[must_use]
    pub fn patchset(&self, source: (&Document, Element)) -> Option<Patchset> {
        if !self.is_dirty() {
            return None;
        }
        Some(Patchset { diff: create_patchset(self, source), configuration: self.configuration_changed() })
    }
}

/// Increments a CIB's version after tracked changes. If the configuration changed, increments `epoch` and resets `num_updates`.
/// Otherwise, increments `num_updates`.
pub fn raise_version(cib: &mut (impl Tracked + Editable)) {
    let root = cib.root();
    let field = if cib.configuration_changed() {
        cib.set_attribute(root, "num_updates", "0");
        "epoch"
    } else {
        "num_updates"
    };

    let next = cib.integer(root, field).unwrap_or(0).saturating_add(1);
    cib.set_attribute(root, field, &next.to_string());
}

/// Returns a patchset of format 2 with a CIB's tracked changes. `source` is the original root element, for its version.
#[must_use]
pub fn create_patchset<T: Tracked>(cib: &T, source: (&T, T::Node)) -> Document {
    let mut diff = Document::new("diff");
    let root = diff.root();
    diff.append_attribute(root, "format", "2");

    let version = diff.append_element(root, "version");
    for (name, (tree, node)) in [("source", source), ("target", (cib, cib.root()))] {
        let fields = FIELDS.map(|field| (field, tree.attribute(node, field).unwrap_or("1")));
        diff.append_element_with(version, name, fields);
    }

    for deletion in cib.deletions().iter() {
        append_change(&mut diff, "delete", &deletion.path, deletion.position);
    }
    append_changes(&mut diff, cib);
    diff
}

/// Adds created, modified and moved nodes in document order. A move comes after the changes below it.
fn append_changes(diff: &mut Document, cib: &impl Tracked) {
    let mut walk = cib.walk(cib.root());
    // the number of children that were left, for each open element and for the document
    let mut positions = vec![0];

    while let Some(step) = walk.next() {
        match step {
            Step::Enter(node) => {
                let position = positions.last().copied().unwrap_or(0);
                positions.push(0);

                let marks = cib.marks(node);
                if marks.contains(Marks::CREATED) {
                    let parent = cib.parent(node).map(|parent| cib.path(parent));
                    let change = append_change(diff, "create", parent.as_deref().unwrap_or("/"), Some(position));
                    diff.insert_tree(change, None, cib, node);
                    walk.skip_children();
                } else if marks.intersects(Marks::DIRTY | Marks::HAS_NEW) {
                    append_modification(diff, cib, node);
                } else {
                    walk.skip_children();
                }
            }
            Step::Leave(node) => {
                positions.pop();
                let Some(position) = positions.last_mut() else { continue };

                let marks = cib.marks(node);
                if marks.contains(Marks::MOVED) && !marks.contains(Marks::CREATED) {
                    append_change(diff, "move", &cib.path(node), Some(*position));
                }
                *position += 1;
            }
        }
    }
}

/// Adds a `modify` change that lists an element's changed attributes and then all current ones. Does nothing if no
/// attribute changed.
fn append_modification<T: Tracked>(diff: &mut Document, cib: &T, node: T::Node) {
    let is_changed = |attribute: &Attribute<'_>| attribute.marks.intersects(Marks::DELETED | Marks::DIRTY);
    let mut changed = cib.marked_attributes(node).filter(is_changed).peekable();
    if changed.peek().is_none() {
        return;
    }

    let change = append_change(diff, "modify", &cib.path(node), None);
    let list = diff.append_element(change, "change-list");
    for Attribute { name, value, marks } in changed {
        if marks.contains(Marks::DELETED) {
            diff.append_element_with(list, "change-attr", [("name", name), ("operation", "unset")]);
        } else {
            diff.append_element_with(list, "change-attr", [("name", name), ("operation", "set"), ("value", value)]);
        }
    }

    let result = diff.append_element(change, "change-result");
    let element = diff.append_element(result, cib.name(node).unwrap_or_default());
    diff.copy_attributes(element, cib, node);
}

/// Appends a `<change>` to a patchset, and returns it.
fn append_change(diff: &mut Document, operation: &str, path: &str, position: Option<usize>) -> Element {
    let change = diff.append_element_with(diff.root(), "change", [("operation", operation), ("path", path)]);
    if let Some(position) = position {
        diff.append_attribute(change, "position", &position.to_string());
    }
    change
}
