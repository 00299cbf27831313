//! The patchset between two documents.

use crate::CibError;
use core_types::{Change, Release};
use core_xml::{AttributeOrder, Document, Escapes, PatchError, compare_versions, disk_digest, patched_digest};

const VERSION_FIELDS: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];

/// What a patchset checks where it is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checks {
    /// Nothing: it also fits a CIB that has changed meanwhile.
    None,
    /// The version before it.
    Version,
    /// That, and the digest after it.
    Digest,
}

fn has_feature_set_after(cib: &Document, version: &str) -> bool {
    cib.attribute(cib.root(), "crm_feature_set").is_some_and(|set| compare_versions(set, version).is_gt())
}

/// Returns whether the patchsets for a CIB have format 1.
#[must_use]
pub fn needs_old_patchset(cib: &Document, release: Release) -> bool {
    !has_feature_set_after(cib, "3.0.8") && !release.has(Change::OldPatchesAreGone)
}

/// Returns the digest of a CIB, in the way of the feature set that `versioned` has.
#[must_use]
pub fn versioned_digest(cib: &Document, versioned: &Document, release: Release) -> String {
    if has_feature_set_after(versioned, "3.0.4") || release.has(Change::OldPatchesAreGone) {
        patched_digest(cib, Escapes::of_release(release))
    } else {
        disk_digest(cib, cib.root(), Escapes::of_release(release))
    }
}

/// Returns the error with which a release reports a patchset that does not fit.
#[must_use]
pub fn patch_error(error: PatchError, release: Release) -> CibError {
    match CibError::from(error) {
        CibError::DiffResync if release.has(Change::PatchVersionsAreStrict) => CibError::DiffFailed,
        error => error,
    }
}

/// Returns the patchset that turns one document into another; `None` if they are equal.
#[must_use]
pub fn difference(old: &Document, mut new: Document, checks: Checks, release: Release) -> Option<Document> {
    for field in VERSION_FIELDS {
        if let Some(value) = old.attribute(old.root(), field).filter(|_| checks == Checks::None) {
            new.set_attribute(new.root(), field, value);
        }
    }
    new.infer_changes(
        old,
        if checks == Checks::Digest { AttributeOrder::Ignored } else { AttributeOrder::Significant },
    );
    let is_old = needs_old_patchset(old, release);
    let patchset =
        if is_old { new.patchset_v1(old, &release.feature_set().to_string()) } else { new.patchset((old, old.root())) };
    let mut diff = patchset?.diff;
    new.accept_changes();
    if is_old || checks == Checks::Digest {
        diff.set_attribute(diff.root(), "digest", &versioned_digest(&new, old, release));
    }
    if checks == Checks::None {
        remove_versions(&mut diff);
    }
    Some(diff)
}

fn remove_versions(diff: &mut Document) {
    if let Some(version) = diff.child(diff.root(), Some("version")) {
        diff.remove(version);
    }
    for half in ["diff-removed", "diff-added"].map(|name| diff.child(diff.root(), Some(name))).into_iter().flatten() {
        for element in diff.child(half, Some("cib")).into_iter().chain([half]) {
            diff.remove_attributes(element, |name| VERSION_FIELDS.contains(&name));
        }
    }
}
