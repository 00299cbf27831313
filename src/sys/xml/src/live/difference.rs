//! Records the differences between two elements as tracked changes, after a comparison or a replacement.

use super::{Node, Tracking, record::RemovedAttribute, state::Intent, view::View};
use core_xml::{AttributeOrder, Deleted, Differences, Modified};

/// Returns whether two nodes are elements with the same name and `id`.
fn is_same_element(old: Node, new: Node) -> bool {
    old.is_element() && new.is_element() && old.name() == new.name() && old.value(c"id") == new.value(c"id")
}

fn compare(old: Node, new: Node, order: AttributeOrder) -> Differences<Node> {
    Differences::between((&View::new(old), old), (&View::around(new), new), order)
}

impl Node {
    /// Makes the differences from an older element the tracked changes of this one's document, in place of earlier ones. Undoes those
    /// that access rules forbid. Returns `None` and does nothing unless both have the same name and `id`.
    ///
    /// # Safety
    /// No handle of a new node that the user may not create is used again. Only libcrmcommon may call this; see [`Node::track`].
    pub unsafe fn infer_changes(self, old: Node, order: AttributeOrder) -> Option<Tracking> {
        if !is_same_element(old, self) {
            return None;
        }

        let tracking = self.tracking().unwrap_or_else(|| self.track());
        tracking.forget_changes();
        // SAFETY: the caller's contract, passed on
        unsafe { tracking.refuse_differences(old, self) };
        tracking.record_differences(compare(old, self, order));
        Some(tracking)
    }
}

impl Tracking {
    /// Puts a copy of `original` in the place of `old`, as far as access rules allow it, and frees `old`.
    ///
    /// # Safety
    /// No handle of `old` or its descendants is used again.
    pub(super) unsafe fn replace(self, old: Node, original: Node) {
        let is_same = is_same_element(old, original);
        if !is_same && !self.check(old, Intent::Change) {
            return;
        }

        // A comparison would miss the earlier changes of the old element. A patchset cannot delete the root, though.
        let is_compared = is_same && (old.marks().is_empty() || old.root() == Some(old));
        let deletion = if is_compared { None } else { Tracking::describe_deletion(old) };
        let Some(new) = old.swap_with_copy(original) else { return };

        if is_same {
            self.evaluate_rules();
            // SAFETY: there are no other handles of the copy's nodes
            unsafe { self.refuse_differences(old, new) };
        }
        if is_compared {
            self.record_differences(compare(old, new, AttributeOrder::Significant));
        } else {
            self.record_creation(new);
        }
        if let Some(deletion) = deletion {
            self.record_deletion(deletion);
        }

        // SAFETY: the caller's contract, passed on
        unsafe { old.remove() };
    }

    fn record_differences(self, found: Differences<Node>) {
        for Deleted { deletion, .. } in found.deleted {
            self.record_deletion(deletion);
        }

        for Modified { new, attributes, .. } in found.modified {
            let place = attributes.marks.len();
            for (property, marks) in new.distinct_properties().zip(attributes.marks) {
                property.set_marks(marks);
            }
            for (name, value) in attributes.deleted {
                self.record_lost_attribute(new, RemovedAttribute { place, name, value });
            }
            self.record_change(new);
        }

        found.created.into_iter().for_each(|node| self.record_creation(node));
        found.moved.into_iter().for_each(|node| self.record_move(node));
    }

    /// Undoes the differences that access rules forbid. As upstream, anyone may change the order of nodes and attributes, and
    /// what is restored comes last.
    ///
    /// # Safety
    /// No handle of a new node that the user may not create is used again.
    unsafe fn refuse_differences(self, old: Node, new: Node) {
        if !self.is_checked() {
            return;
        }

        // Both elements may be in one tree, which is about to change.
        let Some(old) = old.copy() else { return };
        let found = compare(old, new, AttributeOrder::Ignored);

        for Modified { old, new, .. } in found.modified {
            if !self.check(new, Intent::Change) {
                restore_attributes(old, new);
            }
        }
        self.refuse_deletions(&found.deleted);

        // The list has descendants before their ancestors.
        for node in found.created.into_iter().filter(|node| node.is_element() || node.is_comment()) {
            self.record_creation(node);
            // SAFETY: one subtree; the caller's contract covers its handles
            unsafe { self.refuse_creations(vec![node]) };
        }

        // SAFETY: this function's own copy
        unsafe { old.free() };
    }

    /// Restores the deleted nodes that the user may not delete.
    fn refuse_deletions(self, deleted: &[Deleted<Node>]) {
        if deleted.is_empty() {
            return;
        }

        // A rule can only select a node that is in the tree, so all of them return for the check.
        let restored: Vec<Node> =
            deleted.iter().filter_map(|gone| gone.parent.append_untracked_copy(gone.node)).collect();
        self.evaluate_rules();

        for node in restored {
            if self.check(node, Intent::Change) {
                // SAFETY: a copy from above, of which there is no other handle
                unsafe { node.remove() };
            }
        }
    }
}

/// Gives an element the attributes of an older one. Those that it has lost are appended.
fn restore_attributes(old: Node, new: Node) {
    for (name, _) in new.attributes().iter().filter(|(name, _)| old.value_ptr(name).is_null()) {
        new.unset_untracked(name);
    }
    for (name, value) in old.attributes() {
        new.set_untracked(&name, &value);
    }
}
