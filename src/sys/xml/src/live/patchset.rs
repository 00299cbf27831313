//! Creates and applies patchsets, and merges elements, with core's code on the nodes themselves.

use super::{Node, Tracking, Values, editor::Editor, view::View};
use core_cib::CibError;
use core_xml::{
    Document, Editable, PatchError, Tracked, Tree, Version, apply_changes, check_patch_digest, check_patch_version,
    patch_format,
};

impl Tracking {
    fn view(self) -> Option<View> {
        self.document.root().map(View::new)
    }

    /// Returns whether the changes affect `/cib/configuration`.
    #[must_use]
    pub fn configuration_changed(self) -> bool {
        self.view().is_some_and(|view| view.configuration_changed())
    }

    /// Increments the CIB's version; see [`core_xml::raise_version`].
    pub fn raise_version(self) {
        if let Some(mut editor) = self.document.root().and_then(|root| Editor::new(root, Values::Plain)) {
            core_xml::raise_version(&mut editor);
        }
    }

    /// Returns the changes as a patchset of format 2. `source` is the original root element, for its version.
    #[must_use]
    pub fn patchset(self, source: Node) -> Option<Document> {
        Some(core_xml::create_patchset(&self.view()?, (&View::of_element(source)?, source)))
    }
}

impl Node {
    /// Returns the format of this patchset.
    #[must_use]
    pub fn patch_format(self) -> i32 {
        View::of_element(self).map_or(1, |view| patch_format(&view))
    }

    /// Returns the source and target version of this patchset. Missing fields are taken from `from` and `to`.
    #[must_use]
    pub fn patch_versions_or(self, from: Version, to: Version) -> (Version, Version) {
        View::of_element(self).map_or((from, to), |view| core_xml::patch_versions_or(&view, from, to))
    }

    /// Applies a patchset to this CIB; see [`apply_patchset`]. Does nothing unless the patchset is an element.
    ///
    /// # Errors
    /// As for [`apply_patchset`].
    ///
    /// # Safety
    /// As for [`apply_patchset`].
    pub unsafe fn apply(self, patchset: Node, check_version: bool, values: Values) -> Result<(), PatchError> {
        let Some(view) = View::of_element(patchset) else { return Ok(()) };

        // SAFETY: the caller's contract; a patchset that could change itself is copied
        unsafe {
            if patchset.document() == self.document() {
                apply(self, &Document::copy_of(&view, |_, _| ()), check_version, values)
            } else {
                apply(self, &view, check_version, values)
            }
        }
    }

    /// Merges the root of `data` and its descendants into this element; see [`core_cib::merge_into`].
    ///
    /// # Errors
    /// The element is unchanged then.
    pub fn merge(self, data: &Document) -> Result<(), CibError> {
        let mut editor = Editor::new(self, Values::Plain).ok_or(CibError::Invalid)?;
        // A merge deletes nothing, so there is nothing to commit.
        core_cib::merge_into(&mut editor, self, data).inspect_err(|_| editor.revert())
    }
}

/// Applies a patchset to a CIB in place. Only a digest or format 1 makes this read the whole CIB.
///
/// # Errors
/// As [`Document::apply`]. The CIB is unchanged, except after [`PatchError::Digest`].
///
/// # Safety
/// No handle of a deleted node is used again. Format 1 replaces all nodes below `cib`.
pub unsafe fn apply_patchset(
    cib: Node,
    patchset: &Document,
    check_version: bool,
    values: Values,
) -> Result<(), PatchError> {
    // SAFETY: the caller's contract, passed on
    unsafe { apply(cib, patchset, check_version, values) }
}

/// See [`apply_patchset`].
///
/// # Safety
/// As there. The patchset is no view of the CIB's document.
unsafe fn apply(cib: Node, patchset: &impl Tree, check_version: bool, values: Values) -> Result<(), PatchError> {
    let mut editor = Editor::new(cib, values).ok_or_else(|| PatchError::Failed("the CIB is no element".to_owned()))?;
    if check_version {
        check_patch_version(&editor, patchset)?;
    }

    let is_format_2 = patch_format(patchset) == 2;
    let outcome = if is_format_2 { apply_changes(&mut editor, patchset) } else { apply_to_copy(&mut editor, patchset) };
    if outcome.is_err() {
        editor.revert();
        return outcome;
    }

    // SAFETY: the caller's contract, passed on
    unsafe { editor.commit() };
    if is_format_2 { check_patch_digest(&View::new(cib), patchset) } else { Ok(()) }
}

/// Applies a patchset of another format than 2 to a copy of the CIB, and then replaces the CIB's content.
fn apply_to_copy(cib: &mut Editor, patchset: &impl Tree) -> Result<(), PatchError> {
    let mut copy = Document::copy_of(cib, |_, _| ());
    copy.apply(&Document::copy_of(patchset, |_, _| ()), false)?;

    // A child that may not be deleted would be there twice.
    let root = cib.root();
    let children: Vec<Node> = cib.children(root).collect();
    if !children.iter().all(|child| child.check_change()) {
        return Ok(());
    }

    cib.replace_attributes(root, &copy, copy.root());
    for child in children {
        cib.remove(child);
    }
    for child in copy.children(copy.root()) {
        cib.insert_copy(root, None, &copy, child);
    }
    Ok(())
}
