//! Stores what is known about changes in the field `_private` of documents and nodes, which libxml2 leaves to pacemaker.
//!
//! Upstream's libcrmcommon has pointers to its own data there, and our other libraries also run on top of it. So a document has a
//! state only if its field points into this library's [`STATES`], and only the nodes of such a document are ever marked. The fields
//! own no memory, so a node costs nothing extra, and anyone may free it. They are null in new nodes and in copies.

use super::Node;
use bitflags::bitflags;
use core_xml::Marks;
use std::{
    ffi::c_void,
    ptr::{null_mut, without_provenance_mut},
};

/// What is to happen to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    /// It or an existing attribute is changed or deleted.
    Change,
    /// It gets another attribute. New elements may, until they are checked as a whole.
    AddAttribute,
}

bitflags! {
    /// The state of a document whose changes were tracked or accepted.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(super) struct State: u8 {
        const TRACKED = 1;
        /// Something has changed.
        const DIRTY = 2;
        /// Changes are checked against a user's rules.
        const CHECKED = 4;
        /// That user has at least one rule.
        const HAS_RULES = 8;
        /// A change was refused.
        const DENIED = 16;
        /// The document has a [`super::record::Record`].
        const HAS_RECORD = 32;
    }
}

bitflags! {
    /// What is known about a node besides its [`Marks`].
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(super) struct Notes: u8 {
        /// A `write` rule selects the element.
        const WRITABLE = 1;
        /// A `deny` rule selects the element.
        const PROTECTED = 2;
        /// The record lists removed attributes for the element, and not for an earlier one at the same address.
        const LOST_ATTRIBUTES = 4;
    }
}

/// An address for each [`State`].
static STATES: [u8; State::all().bits() as usize + 1] = [0; _];

impl Node {
    /// Returns the state of a document; `None` if it is new, or belongs to another library.
    #[inline]
    pub(super) fn state(self) -> Option<State> {
        let offset = self.private().addr().wrapping_sub(STATES.as_ptr().addr());
        State::from_bits(u8::try_from(offset).ok()?)
    }

    /// Replaces the state of a document.
    pub(super) fn set_state(self, state: Option<State>) {
        let address = |state: State| (&raw const STATES[usize::from(state.bits())]).cast_mut().cast();
        self.set_private(state.map_or(null_mut(), address));
    }

    /// Returns the marks of a node in a tracked document.
    #[inline]
    pub(super) fn marks(self) -> Marks {
        Marks::from_bits_truncate(self.private().addr().to_le_bytes()[0])
    }

    /// Returns the notes of a node in a tracked document.
    pub(super) fn notes(self) -> Notes {
        Notes::from_bits_truncate(self.private().addr().to_le_bytes()[1])
    }

    /// Replaces the marks and notes of a node in a tracked document.
    pub(super) fn set_marks(self, marks: Marks, notes: Notes) {
        self.set_private(without_provenance_mut(u16::from_le_bytes([marks.bits(), notes.bits()]).into()));
    }

    pub(super) fn add_marks(self, marks: Marks) {
        self.set_marks(self.marks() | marks, self.notes());
    }

    pub(super) fn add_notes(self, notes: Notes) {
        self.set_marks(self.marks(), self.notes() | notes);
    }

    #[inline]
    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    fn private(self) -> *mut c_void {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr())._private }
    }

    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    fn set_private(self, value: *mut c_void) {
        // SAFETY: all kinds of nodes have this field
        unsafe { (*self.as_ptr())._private = value };
    }
}
