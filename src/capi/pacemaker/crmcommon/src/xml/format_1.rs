//! The functions for the parts of format 1 patchsets, which pacemaker 3.0 has dropped.

use super::{Text, digests::versioned_digest, edit::prune};
use capi_ffi::pacemaker::{c_text, entry, log};
use capi_ffi::{Out, write_optional};
use core_xml::{Attributes, DIFFERENCE_MARKER};
use glib_sys::{GFALSE, GTRUE, gboolean};
use sys_xml::live::{Node, Values, apply_patchset};

/// Copies a node below a parent, or into a new document.
fn copy_to(parent: Option<Node>, node: Node) -> Option<Node> {
    parent.map_or_else(|| node.copy(), |parent| parent.append_copy(node))
}

/// Copies what `left` has and `right` lacks below a parent, or into a new document.
fn subtract(parent: Option<Node>, left: Node, right: Option<Node>, is_complete: bool, marker: Text) -> Option<Node> {
    let comment = |node: Node| node.comment().map(|comment| comment.to_bytes().to_ascii_lowercase());
    let Some(right) = right.filter(|right| comment(left) == comment(*right)) else {
        let copy = copy_to(parent, left)?;
        if let Some(marker) = marker.get() {
            copy.set(&c_text(DIFFERENCE_MARKER), marker);
        }
        return Some(copy);
    };

    let half = left.read()?.subtract(&right.read()?, is_complete, marker.decoded().as_deref())?;
    parent.map_or_else(|| Node::from_document(&half), |parent| parent.append_document(&half))
}

/// Returns the differences of two trees, or null if there are none.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn diff_xml_object(old: Option<Node>, new: Option<Node>, prunes: gboolean) -> Option<Node> {
    let diff = Node::new_root(c"diff")?;
    diff.set(c"crm_feature_set", c_text(&pacemaker_client::nearest_release().feature_set().to_string()));
    let halves = [(c"diff-removed", old, new, false, c"removed:top"), (c"diff-added", new, old, true, c"added:top")];
    for (name, left, right, is_complete, marker) in halves {
        let half = diff.append_element(name);
        let top = left.and_then(|left| subtract(half, left, right, is_complete, marker.into()));
        // SAFETY: nodes of the new tree, which are not used again
        unsafe {
            if let Some(top) = top.filter(|top| prunes != 0 && prune(*top)) {
                top.remove();
            }
        }
    }
    if diff.elements().any(|half| half.first_child().is_some()) {
        return Some(diff);
    }
    // SAFETY: not used again
    unsafe { diff.free() };
    None
}

/// Returns one half of the differences of two trees, or null if it is empty.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn subtract_xml_object(
    parent: Option<Node>,
    left: Option<Node>,
    right: Option<Node>,
    full: gboolean,
    changed: Out<gboolean>,
    marker: Text,
) -> Option<Node> {
    let is_removed = right.and_then(|right| right.value(&c_text(DIFFERENCE_MARKER))).as_deref() == Some(c"removed:top");
    let left = left?;
    let half = if is_removed { None } else { subtract(parent, left, right, full != 0, marker) };
    if is_removed || half.is_some() {
        write_optional(changed, GTRUE);
    }
    half
}

/// Removes the markers of removed and added elements from a tree.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn purge_diff_markers(top: Option<Node>) {
    let marker = c_text(DIFFERENCE_MARKER);
    top.into_iter().flat_map(Node::walk).for_each(|node| node.unset(&marker));
}

/// Applies differences to a copy of a tree. Their digest is that of their creator's feature set.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn apply_xml_diff(old: Option<Node>, diff: Option<Node>, new: Out<Option<Node>>) -> gboolean {
    let Some(new) = new else { return GFALSE };
    let new = *new.write(old.and_then(Node::copy));
    let Some((new, mut diff)) = new.zip(diff.and_then(Node::read)) else { return new.is_some().into() };
    let [digest, feature_set] =
        ["digest", "crm_feature_set"].map(|name| diff.attribute(diff.root(), name).map(str::to_owned));
    diff.remove_attributes(diff.root(), |name| matches!(name, "digest" | "format"));
    // SAFETY: there are no other handles of the copy's nodes
    if let Err(error) = unsafe { apply_patchset(new, &diff, false, Values::Plain) } {
        log!(Error, c"apply_xml_diff", "{error}");
        return GFALSE;
    }
    let found = || versioned_digest(new, false, Attributes::Content, feature_set.as_deref()).unwrap_or_default();
    digest.is_none_or(|digest| digest.eq_ignore_ascii_case(&found())).into()
}
