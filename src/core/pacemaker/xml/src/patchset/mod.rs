//! Patchsets: the differences between two versions of a CIB, as sent to all nodes and to subscribers.
//!
//! Replaces `lib/common/patchset.c` (2.1.5). A patchset is a document, `<diff format="2">`. CIBs with a feature set before 3.0.9
//! use format 1 ([`v1`]).

mod apply;
mod create;
mod paths;
mod positions;
mod v1;

pub use apply::{apply_changes, check_patch_digest, check_patch_version};
pub use create::{Patchset, create_patchset, raise_version};
pub use v1::{MARKER as DIFFERENCE_MARKER, v1_changes_configuration};

use crate::{document::Document, node::Element, tree::Tree};
use std::fmt;

/// The version of a CIB. The fields are compared in this order; missing ones are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    /// Incremented by administrators only.
    pub admin_epoch: i32,
    /// Incremented by each change of the configuration.
    pub epoch: i32,
    /// Incremented by each change of the status; reset when `epoch` changes.
    pub num_updates: i32,
}

/// The attributes that hold a [`Version`].
const FIELDS: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];

impl Version {
    /// Returns the version in an element (`<cib>`, or `<source>` and `<target>` of a patchset). Missing fields are taken from
    /// `default`. Invalid numbers become -1.
    #[must_use]
    pub fn of(document: &Document, node: Element, default: Version) -> Version {
        Version::in_tree(document, node, default)
    }

    fn in_tree<T: Tree>(document: &T, node: T::Node, default: Version) -> Version {
        Version {
            admin_epoch: document.integer(node, FIELDS[0]).unwrap_or(default.admin_epoch),
            epoch: document.integer(node, FIELDS[1]).unwrap_or(default.epoch),
            num_updates: document.integer(node, FIELDS[2]).unwrap_or(default.num_updates),
        }
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.admin_epoch, self.epoch, self.num_updates)
    }
}

/// The reason why a patchset could not be applied. Parts of it may have been; the caller must revert them ([`Document::revert`]).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatchError {
    /// The patchset starts from a newer version than the local one (`pcmk_rc_diff_resync`).
    #[error("source version {source_version} is newer than the local version {local}")]
    Newer {
        /// Source version of the patchset.
        source_version: Version,
        /// Version of the local document.
        local: Version,
    },
    /// The patchset starts from an older version than the local one, or does not lead to a newer one (`pcmk_rc_old_data`).
    #[error("patchset from {source_version} to {target} does not apply to the local version {local}")]
    Older {
        /// Source version of the patchset.
        source_version: Version,
        /// Target version of the patchset.
        target: Version,
        /// Version of the local document.
        local: Version,
    },
    /// The patchset changes a missing node or contains an unknown operation (`pcmk_rc_diff_failed`).
    #[error("{0}")]
    Failed(String),
    /// A change of attributes does not contain the result (`ENOMSG`).
    #[error("the change of {0} has no result")]
    NoResult(String),
    /// The result does not match the patchset's digest (`pcmk_rc_diff_failed`).
    #[error("wrong digest: expected {expected}, found {found}")]
    Digest {
        /// Digest in the patchset.
        expected: String,
        /// Digest of the result.
        found: String,
    },
    /// A half of a format 1 patchset contains several trees (`ENOTUNIQ`).
    #[error("{0} has more than one tree")]
    Ambiguous(String),
    /// The format is neither 1 nor 2 (`EINVAL`).
    #[error("unknown format {0}")]
    Format(i32),
}

/// Returns [`PatchError::Failed`] as an `Err`.
fn failed(reason: String) -> Result<(), PatchError> {
    Err(PatchError::Failed(reason))
}

/// Returns a patchset's format; the default is 1.
#[must_use]
pub fn patch_format(patchset: &impl Tree) -> i32 {
    format_at(patchset, patchset.root())
}

fn format_at<T: Tree>(document: &T, patchset: T::Node) -> i32 {
    document.integer(patchset, "format").unwrap_or(1)
}

/// Returns the source and target version of a patchset. Missing fields are 0 (`xml_patch_versions()`).
#[must_use]
pub fn patch_versions(patchset: &Document) -> (Version, Version) {
    patch_versions_or(patchset, Version::default(), Version::default())
}

/// Returns the source and target version of a patchset. Missing fields are taken from `from` and `to`.
#[must_use]
pub fn patch_versions_or(patchset: &impl Tree, from: Version, to: Version) -> (Version, Version) {
    versions_at(patchset, patchset.root(), from, to)
}

/// Does the same as [`patch_versions`] for a patchset that is an element of a message.
#[must_use]
pub fn patch_versions_in(message: &Document, patchset: Element) -> (Version, Version) {
    versions_at(message, patchset, Version::default(), Version::default())
}

fn versions_at<T: Tree>(patchset: &T, top: T::Node, from: Version, to: Version) -> (Version, Version) {
    let child = |node: Option<T::Node>, name: &str| patchset.child(node?, Some(name));
    let root = Some(top);
    let [source, target] = match format_at(patchset, top) {
        1 => ["diff-removed", "diff-added"].map(|half| {
            let half = child(root, half);
            child(half, "cib").or(half)
        }),
        2 => ["source", "target"].map(|side| child(child(root, "version"), side)),
        _ => [None, None],
    };
    let named = |node: Option<T::Node>, default| node.map_or(default, |node| Version::in_tree(patchset, node, default));
    (named(source, from), named(target, to))
}
