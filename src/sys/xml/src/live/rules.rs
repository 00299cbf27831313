//! Refuses the changes of a tracked document that a user's access rules forbid (`lib/common/acl.c`).
//!
//! Core reads the rules, and the elements that they select get a note. Each change is checked against these notes before it is
//! made. Only new nodes are checked later, because a rule may select them by attributes that they do not have yet.

use super::{
    Node, Tracking,
    state::{Intent, Notes, State},
    view::View,
};
use crate::tree::c_text;
use core_cib::{Access, WriteRule, is_scaffolding};
use core_xml::Marks;

impl Node {
    /// Returns whether this node may be changed. If not, that counts as a refused change.
    #[must_use]
    pub fn check_change(self) -> bool {
        self.tracking().is_none_or(|tracking| tracking.check(self, Intent::Change))
    }
}

impl Tracking {
    /// Checks all further changes against a user's rules.
    pub fn enforce(self, access: &Access) {
        self.set(State::CHECKED, true);
        let Some(rules) = access.write_rules() else { return };

        let with_note = |rule: WriteRule<'_>| {
            (c_text(rule.xpath), if rule.is_allowed { Notes::WRITABLE } else { Notes::PROTECTED })
        };
        self.document.with_record(|record| record.rules = rules.into_iter().map(with_note).collect());
        self.set(State::HAS_RULES, true);
        self.evaluate_rules();
    }

    /// Removes the notes of the user's rules.
    pub(super) fn forget_rules(self) {
        if !self.has(State::HAS_RULES) {
            return;
        }

        for element in self.document.walk().filter(|node| node.is_element()) {
            element.set_marks(element.marks(), element.notes() - Notes::WRITABLE - Notes::PROTECTED);
        }
        self.set(State::HAS_RULES, false);
    }

    /// Returns whether changes are checked.
    #[must_use]
    pub fn is_checked(self) -> bool {
        self.has(State::CHECKED)
    }

    /// Returns whether a change was refused.
    #[must_use]
    pub fn is_denied(self) -> bool {
        self.has(State::DENIED)
    }

    /// Deletes the new nodes below `top` that the user may not create, and checks no later changes.
    ///
    /// # Safety
    /// No handle of a deleted node is used again.
    pub unsafe fn end_checks(self, top: Node) {
        if !self.is_checked() {
            return;
        }

        let is_marked = |node: Node| !node.is_document() && !node.marks().is_empty();
        if top.walk_into(is_marked).any(|node| is_marked(node) && node.marks().contains(Marks::CREATED)) {
            self.evaluate_rules();
            // `top` is the caller's handle, so it stays even if it is refused.
            let _is_allowed = self.check_creation(top);
            // SAFETY: the caller's contract, passed on
            unsafe { self.refuse_creations(top.children().collect()) };
        }
        self.set(State::CHECKED, false);
    }

    /// Adds notes to the elements that the rules select now.
    pub(super) fn evaluate_rules(self) {
        if !self.has(State::CHECKED | State::HAS_RULES) {
            return;
        }

        for (xpath, note) in self.document.with_record(|record| record.rules.clone()) {
            match self.document.find_all(&xpath) {
                Some(found) => found.into_iter().flatten().for_each(|element| element.add_notes(note)),
                // Nobody knows what the rule protects, so the user may change nothing.
                None if note == Notes::PROTECTED => {
                    self.forget_rules();
                    return;
                }
                None => {}
            }
        }
    }

    /// Returns whether the rules allow a change, and remembers if they do not. The nearest element with a note decides.
    #[inline]
    pub(super) fn check(self, node: Node, intent: Intent) -> bool {
        if !self.is_checked() {
            return true;
        }

        let decision = |node: Node| {
            let is_new = intent == Intent::AddAttribute && node.marks().contains(Marks::CREATED);
            if node.notes().contains(Notes::PROTECTED) {
                Some(false)
            } else {
                (is_new || node.notes().contains(Notes::WRITABLE)).then_some(true)
            }
        };
        let mut elements = node.ancestors().filter(|above| above.is_element());
        let is_allowed = self.has(State::HAS_RULES) && elements.find_map(decision) == Some(true);

        if !is_allowed {
            self.set(State::DENIED, true);
        }
        is_allowed
    }

    /// Returns false for a new node that the user may not create, and remembers that.
    fn check_creation(self, node: Node) -> bool {
        let is_new = !node.is_document() && node.marks().contains(Marks::CREATED);
        !is_new || is_scaffolding(&View::around(node), node) || self.check(node, Intent::Change)
    }

    /// Deletes the new nodes in these subtrees that the user may not create.
    ///
    /// # Safety
    /// No subtree is inside another, and no handle of a deleted node is used again.
    pub(super) unsafe fn refuse_creations(self, mut pending: Vec<Node>) {
        while let Some(node) = pending.pop() {
            if !self.check_creation(node) {
                // SAFETY: none of its descendants is pending; the caller's contract covers other handles
                unsafe { node.remove() };
            } else if !node.marks().is_empty() {
                pending.extend(node.children());
            }
        }
    }
}
