//! Applies patchsets.

use super::{
    PatchError, Version, failed, patch_format, patch_versions_or, paths,
    positions::{Cursor, Departures},
};
use crate::{
    builder::Limits,
    child_index::ChildIndex,
    digest::{is_patched_digest, patched_digest},
    document::Document,
    text::Escapes,
    tree::{Editable, Tree},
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
            check_patch_version(self, patchset)?;
        }
        match patch_format(patchset) {
            1 => {
                let mut new = self.extract(self.root());
                new.apply_v1(patchset)?;
                check_patch_digest(&new, patchset)?;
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
        let outcome = apply_changes(self, patchset).and_then(|()| check_patch_digest(self, patchset));
        match (is_untracked, &outcome) {
            (true, Ok(())) => self.accept_changes(),
            (true, Err(_)) => self.revert(),
            (false, _) => {}
        }
        outcome
    }
}

/// Compares a patched CIB with the patchset's digest. Succeeds if the patchset has none.
///
/// # Errors
/// [`PatchError::Digest`]
pub fn check_patch_digest(cib: &impl Tree, patchset: &impl Tree) -> Result<(), PatchError> {
    match patchset.attribute(patchset.root(), "digest") {
        Some(expected) if !is_patched_digest(cib, expected) => {
            Err(PatchError::Digest { expected: expected.to_owned(), found: patched_digest(cib, Escapes::of_cib(cib)) })
        }
        _ => Ok(()),
    }
}

/// Checks that a patchset starts from a CIB's version and increases it. Negative local numbers count as 0.
///
/// # Errors
/// [`PatchError::Newer`] and [`PatchError::Older`]
pub fn check_patch_version(cib: &impl Tree, patchset: &impl Tree) -> Result<(), PatchError> {
    let known = Version::in_tree(cib, cib.root(), Version::default());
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

/// Returns whether at least one number of the version increases. The reference requires no more, and ignores their order of
/// precedence.
fn is_increased(from: Version, to: Version) -> bool {
    to.admin_epoch > from.admin_epoch || to.epoch > from.epoch || to.num_updates > from.num_updates
}

/// A creation or a move. These wait until all other changes are made, because each position counts the siblings before it.
struct Insertion<Node, Change> {
    change: Change,
    position: Option<i32>,
    /// The node that moves, or the parent of the new one.
    node: Node,
    is_move: bool,
}

/// Makes the changes of a format 2 patchset: deletions and modifications in their order, and then creations and moves in the
/// order of their new positions. Checks neither versions nor the digest.
///
/// # Errors
/// [`PatchError`] if a change cannot be made. The other changes are made nevertheless, and the caller must revert them.
pub fn apply_changes<T: Editable, P: Tree>(cib: &mut T, patchset: &P) -> Result<(), PatchError> {
    let mut outcome = Ok(());
    let mut insertions = Vec::new();
    let mut moved = Vec::new();
    let mut index = ChildIndex::default();
    let mut departures = Departures::default();

    for change in patchset.children(patchset.root()) {
        let Some(operation) = patchset.attribute(change, "operation") else { continue };
        let path = patchset.attribute(change, "path").unwrap_or_default();
        let position = patchset.integer(change, "position");
        let place = position.and_then(|position| usize::try_from(position).ok());

        let comment_position = if operation == "delete" { place } else { None };
        match (operation, paths::find(cib, path, comment_position, &mut index)) {
            ("delete", None) => {}
            (_, None) => outcome = failed(format!("missing node: {path}")),
            ("delete", Some(node)) => {
                departures.record_removal(cib, node);
                cib.remove(node);
            }
            ("modify", Some(node)) => {
                outcome = outcome.and(modify(cib, node, patchset, change));
                index.update(cib, node);
            }
            ("create", Some(node)) => insertions.push(Insertion { change, position, node, is_move: false }),
            ("move", Some(node)) => {
                if departures.record_move(cib, node).is_none_or(|old| Some(old) != place) {
                    moved.push(node);
                }
                cib.reorder(node, None);
                index.move_to_end(cib, node);
                insertions.push(Insertion { change, position, node, is_move: true });
            }
            _ => outcome = failed(format!("unknown operation: {operation:?}")),
        }
    }

    insertions.sort_by_key(|insertion| insertion.position.unwrap_or(-1));
    let mut cursors = Cursors::default();
    for Insertion { change, position, node, is_move } in insertions {
        let position = position.unwrap_or(0);
        let target = usize::try_from(position).unwrap_or(0);

        if !cib.is_attached(node) {
            outcome = failed("the patchset deletes a node that it also moves or extends".to_owned());
        } else if is_move {
            // the position must not be after the last sibling
            if i32::try_from(move_to(cib, node, target, &mut cursors)) != Ok(position) {
                outcome = failed(format!("invalid position {position} for {}", cib.path(node)));
            }
        } else if let Some(created) = patchset.first_child(change) {
            outcome = outcome.and(create_at(cib, node, target, (patchset, created), &mut cursors));
        }
    }

    for node in moved {
        cib.mark_moved(node);
    }
    outcome
}

/// The place of the latest insertion below each parent.
type Cursors<Node> = FxHashMap<Node, Cursor<Node>>;

/// Replaces all attributes of an element with those in the `change-result` of a `modify` change. Fails if the node
/// is no element or the result is missing.
fn modify<T: Editable, P: Tree>(cib: &mut T, node: T::Node, patchset: &P, change: P::Node) -> Result<(), PatchError> {
    if cib.name(node).is_none() {
        return failed(format!("{} has no attributes", cib.path(node)));
    }

    let result = patchset
        .child(change, Some("change-result"))
        .and_then(|result| patchset.child(result, None))
        .ok_or_else(|| PatchError::NoResult(cib.path(node)))?;
    cib.replace_attributes(node, patchset, result);
    Ok(())
}

/// Inserts a copy of a patchset's node as child number `target` of `parent`, or last if there are fewer children.
fn create_at<T: Editable, P: Tree>(
    cib: &mut T,
    parent: T::Node,
    target: usize,
    (patchset, created): (&P, P::Node),
    cursors: &mut Cursors<T::Node>,
) -> Result<(), PatchError> {
    check_depth(cib, parent, patchset, created)?;

    let cursor = cursors.entry(parent).or_insert_with(|| Cursor::new(cib, parent));
    let next = cursor.advance(cib, target, None);
    cursor.record_insertion(cib.insert_copy(parent, next, patchset, created));
    Ok(())
}

/// Checks whether a node of a patchset can be created below `parent`, which must be an element and not be nested too deeply.
pub(super) fn check_depth<T: Tree, P: Tree>(
    cib: &T,
    parent: T::Node,
    patchset: &P,
    created: P::Node,
) -> Result<(), PatchError> {
    let depth = cib.ancestors(parent).count() + patchset.height(created);
    if cib.name(parent).is_some() && depth <= Limits::default().depth {
        return Ok(());
    }
    failed(format!("cannot create a node in {}", cib.path(parent)))
}

/// Moves a node to a position among its siblings, or to the end if there are fewer. Returns its new position.
fn move_to<T: Editable>(cib: &mut T, node: T::Node, target: usize, cursors: &mut Cursors<T::Node>) -> usize {
    let Some(parent) = cib.parent(node) else { return 0 };

    let cursor = cursors.entry(parent).or_insert_with(|| Cursor::new(cib, parent));
    let next = cursor.advance(cib, target, Some(node));
    cib.reorder(node, next);
    cursor.record_insertion(node);
    cursor.position()
}
