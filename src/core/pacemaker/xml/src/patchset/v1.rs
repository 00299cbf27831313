//! Format 1 patchsets, which CIBs with a feature set before 3.0.9 use. They contain the removed and the added parts as two trees.
//!
//! Replaces `diff_xml_object()`, `xml_create_patchset_v1()` and `apply_v1_patchset()`. Elements match by name and `id`, comments
//! by text. For a changed element, `<diff-removed>` has the old values of removed and changed attributes, `<diff-added>` all
//! current ones. Completely removed or added elements have a marker. Positions are not included: new nodes are appended. Only the
//! digest, which is always there, shows whether that was correct.
//!
//! The reference no longer removes attributes and comments and no longer adds comments, and it lists removed attributes among the
//! existing ones. Its digest check then prevents it from applying such a patchset. Systole applies them.

use super::{FIELDS, PatchError, Patchset, apply::check_depth, failed};
use crate::{
    compare::Side,
    digest::patched_digest,
    document::Document,
    node::{Element, Kind},
    text::{Escapes, is_change_metadata},
    tree::{Step, Walk},
    xpath::XPath,
};

/// The attribute that marks completely removed or added elements (`XML_DIFF_MARKER`).
pub const MARKER: &str = "__crm_diff_marker__";
const REMOVED: &str = "removed:top";
const ADDED: &str = "added:top";

impl Document {
    /// Returns the differences from an older CIB that this format can express, if any. `feature_set` is that of the creator.
    #[must_use]
    pub fn difference(&self, old: &Document, feature_set: &str) -> Option<Document> {
        let mut diff = Document::new("diff");
        let root = diff.root();
        diff.set_attribute(root, "crm_feature_set", feature_set);
        let (removed, added) = (diff.append_element(root, "diff-removed"), diff.append_element(root, "diff-added"));
        Subtraction { left: old, right: self, is_complete: false, marker: Some(REMOVED), diff: &mut diff }
            .write_to(removed);
        Subtraction { left: self, right: old, is_complete: true, marker: Some(ADDED), diff: &mut diff }.write_to(added);
        let differs = [removed, added].iter().any(|half| diff.first_child(*half).is_some());
        differs.then_some(diff)
    }

    /// Returns one half of a difference: the parts that `other` lacks or marks as removed, if any. `is_complete`
    /// includes all attributes of changed elements. Elements that `other` lacks altogether get the `marker`.
    #[must_use]
    pub fn subtract(&self, other: &Document, is_complete: bool, marker: Option<&str>) -> Option<Document> {
        let mut diff = Document::new("diff");
        let root = diff.root();
        Subtraction { left: self, right: other, is_complete, marker, diff: &mut diff }.write_to(root);
        diff.first_child(root).map(|top| diff.extract(top))
    }

    /// Returns a format 1 patchset with the changes since tracking began and the digest of the result. `old` is the original CIB.
    #[must_use]
    pub fn patchset_v1(&self, old: &Document, feature_set: &str) -> Option<Patchset> {
        if !self.is_dirty() {
            return None;
        }
        self.patchset_v1_from(old, feature_set, self.configuration_changed())
    }

    /// Does the same without tracking. `configuration` says whether `/cib/configuration` changed.
    #[must_use]
    pub fn patchset_v1_from(&self, old: &Document, feature_set: &str, configuration: bool) -> Option<Patchset> {
        let mut diff = self.difference(old, feature_set)?;
        let root = diff.root();
        for (name, cib) in [("diff-removed", old), ("diff-added", self)] {
            let Some(half) = diff.child(root, Some(name)) else { continue };
            let top = diff.child(half, Some("cib")).unwrap_or_else(|| diff.append_element(half, "cib"));
            for field in FIELDS {
                let Some(value) = cib.attribute(cib.root(), field) else { continue };
                diff.set_attribute(half, field, value);
                // The added half gets all attributes below, in the CIB's own order, on which the digest depends.
                if name == "diff-removed" && (configuration || field == "num_updates") {
                    diff.set_attribute(top, field, value);
                }
            }
            if name == "diff-added" {
                for attribute in cib.attributes(cib.root()) {
                    diff.set_attribute(top, attribute.name(), attribute.value());
                }
            }
        }
        diff.set_attribute(root, "format", "1");
        diff.set_attribute(root, "digest", &patched_digest(self, Escapes::Legacy));
        Some(Patchset { diff, configuration })
    }

    /// Applies the removals and additions of a patchset. Without tracking, an error leaves partial changes.
    pub(super) fn apply_v1(&mut self, patchset: &Document) -> Result<(), PatchError> {
        if let Some(removed) = only_child(patchset, "diff-removed")? {
            self.remove_parts(patchset, removed)?;
        }
        if let Some(added) = only_child(patchset, "diff-added")? {
            self.add_parts(patchset, added)?;
        }
        Ok(())
    }

    /// Removes the marked elements, the comments and the attributes that the tree in `diff-removed` lists, but no `id`.
    /// Ignores nodes that do not exist.
    fn remove_parts(&mut self, patchset: &Document, top: Element) -> Result<(), PatchError> {
        self.check_root(patchset, top, REMOVED)?;
        let mut open = vec![(self.root(), top)];
        while let Some((node, half)) = open.pop() {
            self.remove_attributes(node, |name| name != "id" && patchset.attribute(half, name).is_some());
            let gone = Side::new(patchset, half);
            for child in self.children(node).collect::<Vec<_>>() {
                match gone.find_like(self, child) {
                    Some(same) if is_whole_subtree(patchset, same, REMOVED) => self.remove(child),
                    Some(same) => open.push((child, same)),
                    None => {}
                }
            }
        }
        Ok(())
    }

    /// Sets the attributes and appends the new nodes that the tree in `diff-added` lists. Fails if an element is
    /// missing that is not marked as added.
    fn add_parts(&mut self, patchset: &Document, top: Element) -> Result<(), PatchError> {
        self.check_root(patchset, top, ADDED)?;
        let mut open = vec![(self.root(), top)];
        while let Some((node, half)) = open.pop() {
            for attribute in patchset.attributes(half).filter(|attribute| attribute.name() != MARKER) {
                // attributes get the order that they have in the patchset
                self.remove_attribute(node, attribute.name());
                self.append_attribute(node, attribute.name(), attribute.value());
            }
            let existing = Side::new(self, node);
            let find_match = |child| (child, existing.find_like(patchset, child));
            for (child, same) in patchset.children(half).map(find_match).collect::<Vec<_>>() {
                match same {
                    Some(same) if self.name(same).is_some() => open.push((same, child)),
                    Some(_) => {}
                    None if is_whole_subtree(patchset, child, ADDED) => self.append_new(node, patchset, child)?,
                    None => return failed(format!("{} has no {}", self.path(node), patchset.path(child))),
                }
            }
        }
        Ok(())
    }

    /// Appends a copy of a patchset's node without its markers. Fails if the tree would get too deep.
    fn append_new(&mut self, parent: Element, patchset: &Document, child: Element) -> Result<(), PatchError> {
        check_depth(self, parent, patchset, child)?;
        let new = self.insert_copy(parent, None, patchset, child);
        for node in self.walk(new).nodes().collect::<Vec<_>>() {
            self.remove_attribute(node, MARKER);
        }
        Ok(())
    }

    /// Checks that a half starts at the root, which can be neither removed nor added.
    fn check_root(&self, patchset: &Document, top: Element, marker: &str) -> Result<(), PatchError> {
        let root = self.root();
        let same = self.name(root) == patchset.name(top) && self.id(root) == patchset.id(top);
        if same && patchset.attribute(top, MARKER) != Some(marker) {
            return Ok(());
        }
        failed(format!("{} is not {}", patchset.path(top), self.path(root)))
    }
}

/// Returns whether a format 1 patchset changes the configuration, judged by the nodes in it (`cib_config_changed()`).
#[must_use]
pub fn v1_changes_configuration(patchset: &Document) -> bool {
    const NAMES: &str = "//configuration | //diff-removed//cib[@epoch or @admin_epoch or @validate-with or \
                         @crm_feature_set or @remote-clear-port or @remote-tls-port]";
    XPath::parse(NAMES).and_then(|xpath| xpath.elements(patchset)).is_ok_and(|found| !found.is_empty())
}

/// Returns the content of a half of a patchset: its only child. Returns `None` if the half is missing or empty, and an
/// error if it has several children.
fn only_child(patchset: &Document, half: &str) -> Result<Option<Element>, PatchError> {
    let Some(half) = patchset.child(patchset.root(), Some(half)) else { return Ok(None) };
    let mut children = patchset.children(half).filter(|child| !matches!(patchset.kind(*child), Kind::Text(_)));
    let first = children.next();
    match children.next() {
        None => Ok(first),
        Some(_) => Err(PatchError::Ambiguous(patchset.path(half))),
    }
}

/// Returns whether a node of a patchset includes all its descendants: a marked element, or any comment.
fn is_whole_subtree(patchset: &Document, node: Element, marker: &str) -> bool {
    patchset.attribute(node, MARKER) == Some(marker) || matches!(patchset.kind(node), Kind::Comment(_))
}

/// Writes the parts of the left tree that are missing or different in the right one (`subtract_xml_object()`).
struct Subtraction<'a> {
    left: &'a Document,
    right: &'a Document,
    /// Whether changed elements are written with all attributes, as those of the new tree are.
    is_complete: bool,
    /// The marker for elements that the right tree lacks.
    marker: Option<&'a str>,
    diff: &'a mut Document,
}

/// An element on the path from the root to the current node.
struct OpenElement<'a> {
    node: Element,
    same: Element,
    children: Side<'a>,
    copy: Element,
    differs: bool,
}

impl<'a> Subtraction<'a> {
    /// Writes the differences below `half`, which is `diff-removed` or `diff-added`. Writes nothing if the roots have
    /// different names.
    fn write_to(&mut self, half: Element) {
        let (left, right) = (self.left, self.right);
        if left.name(left.root()) != right.name(right.root()) {
            return;
        }
        let mut open = vec![self.open(left.root(), right.root(), half)];
        let mut walk = left.walk(left.root());
        walk.next();
        while let (Some(step), Some(last)) = (walk.next(), open.last_mut()) {
            match step {
                Step::Enter(node) => match last.children.find_like(left, node) {
                    Some(same) if right.attribute(same, MARKER) == Some(REMOVED) => {
                        last.differs = true;
                        walk.skip_children();
                    }
                    Some(same) if left.name(node).is_some() => {
                        let copy = last.copy;
                        open.push(self.open(node, same, copy));
                    }
                    Some(_) => {}
                    None => last.differs |= self.copy(node, last.copy, &mut walk),
                },
                Step::Leave(node) if node == last.node => {
                    let differs = self.close(last);
                    open.pop();
                    if let Some(parent) = open.last_mut() {
                        parent.differs |= differs;
                    }
                }
                Step::Leave(_) => {}
            }
        }
    }

    /// Starts the comparison of a left element with its right match `same`. Appends an empty copy to `parent` in the
    /// diff.
    fn open(&mut self, node: Element, same: Element, parent: Element) -> OpenElement<'a> {
        let copy = self.diff.append_element(parent, self.left.name(node).unwrap_or_default());
        OpenElement { node, same, children: Side::new(self.right, same), copy, differs: false }
    }

    /// Copies a node that the other tree does not have. Returns false for text, which patchsets do not contain.
    fn copy(&mut self, node: Element, parent: Element, walk: &mut Walk<'_>) -> bool {
        if matches!(self.left.kind(node), Kind::Text(_) | Kind::Cdata(_)) {
            return false;
        }
        let copy = self.diff.insert_copy(parent, None, self.left, node);
        if self.left.name(node).is_some() {
            if let Some(marker) = self.marker {
                self.diff.set_attribute(copy, MARKER, marker);
            }
            walk.skip_children();
        }
        true
    }

    /// Completes the copy of an element with its attributes, or removes it if nothing differs. Returns whether anything does.
    fn close(&mut self, open: &OpenElement<'_>) -> bool {
        let mut differs = open.differs;
        for attribute in self.left.attributes(open.node) {
            let (name, value) = (attribute.name(), attribute.value());
            if differs && self.is_complete {
                break;
            } else if name == "id" {
                self.diff.set_attribute(open.copy, name, value);
            } else if !is_change_metadata(name) && self.right.attribute(open.same, name) != Some(value) {
                differs = true;
                if !self.is_complete {
                    self.diff.set_attribute(open.copy, name, value);
                }
            }
        }
        if !differs {
            self.diff.remove(open.copy);
        } else if self.is_complete {
            for attribute in self.left.attributes(open.node) {
                self.diff.set_attribute(open.copy, attribute.name(), attribute.value());
            }
        }
        differs
    }
}
