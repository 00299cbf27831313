//! Applies patchsets.

use super::{
    PatchError, Version, failed, format, patch_versions_or,
    paths::{PathStep, path_steps},
    positions::{Cursor, Departures},
};
use crate::{
    builder::Limits,
    child_index::{ChildIndex, Wanted},
    digest::{is_patched_digest, patched_digest},
    document::Document,
    node::{Element, Kind},
    text::Escapes,
};
use rustc_hash::FxHashMap;

impl Document {
    /// Applies a patchset (`xml_apply_patchset()`). Without tracking, it is applied completely or not at all. With tracking, the
    /// caller must revert partial changes after an error.
    ///
    /// # Errors
    /// [`PatchError`] if the patchset starts from another version (only with `check_version`), changes a missing node, or does
    /// not lead to its digest.
    pub fn apply(&mut self, patchset: &Document, check_version: bool) -> Result<(), PatchError> {
        if check_version {
            self.check_version(patchset)?;
        }
        match format(patchset) {
            1 => {
                let mut new = self.extract(self.root());
                new.apply_v1(patchset)?;
                new.check_digest(patchset)?;
                self.replace(self.root(), &new, new.root());
                Ok(())
            }
            2 => self.apply_v2(patchset),
            format => Err(PatchError::Format(format)),
        }
    }

    /// Applies a format 2 patchset and checks its digest. Reverts it after an error, unless the caller tracks changes.
    fn apply_v2(&mut self, patchset: &Document) -> Result<(), PatchError> {
        let is_untracked = self.journal.is_none();
        if is_untracked {
            self.track();
        }
        let outcome = self.apply_changes(patchset).and_then(|()| self.check_digest(patchset));
        match (is_untracked, &outcome) {
            (true, Ok(())) => self.accept_changes(),
            (true, Err(_)) => self.revert(),
            (false, _) => {}
        }
        outcome
    }

    /// Compares this CIB with the patchset's digest. Succeeds if the patchset has none.
    fn check_digest(&self, patchset: &Document) -> Result<(), PatchError> {
        patchset.attribute(patchset.root(), "digest").map_or(Ok(()), |digest| self.verify_digest(digest))
    }

    /// Compares this CIB with the digest from a patchset.
    ///
    /// # Errors
    /// [`PatchError::Digest`]
    pub fn verify_digest(&self, expected: &str) -> Result<(), PatchError> {
        if is_patched_digest(self, expected) {
            Ok(())
        } else {
            Err(PatchError::Digest {
                expected: expected.to_owned(),
                found: patched_digest(self, Escapes::of_cib(self)),
            })
        }
    }

    /// Checks that a patchset starts from this CIB's version and increases it. Negative local numbers count as 0.
    fn check_version(&self, patchset: &Document) -> Result<(), PatchError> {
        let known = Version::of(self, self.root(), Version::default());
        let local = Version {
            admin_epoch: known.admin_epoch.max(0),
            epoch: known.epoch.max(0),
            num_updates: known.num_updates.max(0),
        };
        let next = Version { num_updates: local.num_updates.saturating_add(1), ..local };
        let (source_version, target) = patch_versions_or(patchset, local, next);
        if local < source_version {
            Err(PatchError::Newer { source_version, local })
        } else if local > source_version || !is_increased(source_version, target) {
            Err(PatchError::Older { source_version, target, local })
        } else {
            Ok(())
        }
    }

    /// Applies deletions and modifications first, in the patchset's order. Then creates and moves nodes in the order of their new
    /// positions, because each position counts the siblings before it. Continues after errors.
    fn apply_changes(&mut self, patchset: &Document) -> Result<(), PatchError> {
        let mut outcome = Ok(());
        let (mut insertions, mut moved) = (Vec::new(), Vec::new());
        let (mut index, mut departures) = (ChildIndex::default(), Departures::default());
        for change in patchset.elements(patchset.root()) {
            let Some(operation) = patchset.attribute(change, "operation") else { continue };
            let path = patchset.attribute(change, "path").unwrap_or_default();
            let position = patchset.integer(change, "position").unwrap_or(-1);
            let found = self.find_path(path, if operation == "delete" { position } else { -1 }, &mut index);
            match (operation, found) {
                ("delete", None) => {}
                (_, None) => outcome = failed(format!("missing node: {path}")),
                ("delete", Some(node)) => {
                    departures.record_removal(self, node);
                    self.remove(node);
                }
                ("modify", Some(node)) => {
                    outcome = outcome.and(self.replace_attributes(node, patchset, change));
                    index.update(self, node);
                }
                ("create", Some(node)) => insertions.push((position, change, node)),
                ("move", Some(node)) => {
                    if departures.record_move(self, node).is_none_or(|old| i32::try_from(old) != Ok(position)) {
                        moved.push(node);
                    }
                    self.reorder(node, None);
                    index.move_to_end(self, node);
                    insertions.push((position, change, node));
                }
                _ => outcome = failed(format!("unknown operation: {operation:?}")),
            }
        }
        insertions.sort_by_key(|(position, ..)| *position);
        let mut cursors = FxHashMap::default();
        for (position, change, node) in insertions {
            let target = usize::try_from(position).unwrap_or(0);
            if !self.is_attached(node) {
                outcome = failed("the patchset deletes a node that it also moves or extends".to_owned());
            } else if patchset.attribute(change, "operation") == Some("move") {
                let reached = self.move_to(node, target, &mut cursors);
                // the position must not be after the last sibling
                if i32::try_from(reached) != Ok(patchset.integer(change, "position").unwrap_or(0)) {
                    outcome = failed(format!("invalid position {position} for {}", self.path(node)));
                }
            } else if let Some(created) = patchset.first_child(change) {
                outcome = outcome.and(self.create_at(node, target, (patchset, created), &mut cursors));
            }
        }
        moved.into_iter().for_each(|node| self.mark_moved(node));
        outcome
    }

    /// Inserts a copy of a patchset's node as child number `target` of `parent`, or last if there are fewer children.
    fn create_at(
        &mut self,
        parent: Element,
        target: usize,
        (patchset, created): (&Document, Element),
        cursors: &mut FxHashMap<Element, Cursor>,
    ) -> Result<(), PatchError> {
        self.check_depth(parent, patchset, created)?;
        let cursor = cursors.entry(parent).or_insert_with(|| Cursor::new(self, parent));
        let next = cursor.advance(self, target, None);
        cursor.record_insertion(self.insert_copy(parent, next, patchset, created));
        Ok(())
    }

    /// Checks whether a node of a patchset can be created below `parent`, which must be an element and not be nested too deeply.
    pub(super) fn check_depth(&self, parent: Element, patchset: &Document, created: Element) -> Result<(), PatchError> {
        let depth = self.level(parent) + patchset.height(created);
        if self.name(parent).is_some() && depth <= Limits::default().depth {
            return Ok(());
        }
        failed(format!("cannot create a node in {}", self.path(parent)))
    }

    /// Moves a node to a position among its siblings, or to the end if there are fewer. Returns its new position.
    fn move_to(&mut self, node: Element, target: usize, cursors: &mut FxHashMap<Element, Cursor>) -> usize {
        let Some(parent) = self.parent(node) else { return 0 };
        let cursor = cursors.entry(parent).or_insert_with(|| Cursor::new(self, parent));
        let next = cursor.advance(self, target, Some(node));
        self.reorder(node, next);
        cursor.record_insertion(node);
        cursor.position()
    }

    /// Replaces all attributes of an element with those in the `change-result` of a `modify` change. Fails if the node
    /// is no element or the result is missing.
    fn replace_attributes(&mut self, node: Element, patchset: &Document, change: Element) -> Result<(), PatchError> {
        if self.name(node).is_none() {
            return failed(format!("{} has no attributes", self.path(node)));
        }
        let result = patchset
            .child(change, Some("change-result"))
            .and_then(|result| patchset.child(result, None))
            .ok_or_else(|| PatchError::NoResult(self.path(node)))?;
        self.set_attributes(node, patchset.attributes(result));
        Ok(())
    }

    /// Returns the node at a patchset's path. If `position` is not negative, it selects a comment at the end of the path.
    fn find_path(&self, path: &str, position: i32, index: &mut ChildIndex) -> Option<Element> {
        let mut steps = path_steps(path)?.into_iter().peekable();
        let first = steps.next()?;
        let mut node = self.root();
        if !self.matches_step(node, &first) {
            return None;
        }
        while let Some(step) = steps.next() {
            if step.name != "comment" || step.id.is_some() {
                node = index.find(self, node, Wanted::element(step.name, step.id))?;
                continue;
            }
            let target = if steps.peek().is_none() { usize::try_from(position).ok() } else { None };
            node = self.children(node).enumerate().find_map(|(index, child)| {
                let is_other_position =
                    matches!(self.kind(child), Kind::Comment(_)) && target.is_some_and(|target| target != index);
                (self.matches_step(child, &step) && !is_other_position).then_some(child)
            })?;
        }
        Some(node)
    }

    /// Returns whether a node has the name of a step, and its `id` if the step has one. Comments have the name
    /// `comment`; text never matches.
    fn matches_step(&self, node: Element, step: &PathStep<'_>) -> bool {
        match self.kind(node) {
            Kind::Element(name) => name == step.name && (step.id.is_none() || self.id(node) == step.id),
            Kind::Comment(_) => step.name == "comment" && step.id.is_none(),
            Kind::Text(_) | Kind::Cdata(_) => false,
        }
    }
}

/// Returns whether at least one number of the version increases. The reference requires no more, and ignores their order of
/// precedence.
fn is_increased(from: Version, to: Version) -> bool {
    to.admin_epoch > from.admin_epoch || to.epoch > from.epoch || to.num_updates > from.num_updates
}
