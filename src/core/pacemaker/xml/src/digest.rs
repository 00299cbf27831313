//! Digests of trees: the MD5 checksum of their text in hexadecimal (`lib/common/digest.c`).

use crate::{
    compare_versions,
    document::Document,
    node::NodeId,
    text::{Form, Purpose},
};
use md5::{Digest, Md5};
use std::cmp::Ordering;

/// Returns the digest for comparisons between nodes ("v2", feature set 3.0.5 and later): of the compact text without
/// change metadata.
#[must_use]
pub fn cib_digest(document: &Document, node: NodeId) -> String {
    content_digest(document, node, true)
}

/// Returns whether a digest is this CIB's [`cib_digest`].
#[must_use]
pub fn is_cib_digest(document: &Document, node: NodeId, digest: &str) -> bool {
    matches_either_form(digest, |stand_ins| content_digest(document, node, stand_ins))
}

/// Returns the digest for a CIB on disk (`cib.xml.sig`), "v1" without sorting.
#[must_use]
pub fn disk_digest(document: &Document, node: NodeId) -> String {
    whole_digest(document, node, true)
}

/// Returns whether a digest is this CIB's [`disk_digest`].
#[must_use]
pub fn is_disk_digest(document: &Document, node: NodeId, digest: &str) -> bool {
    matches_either_form(digest, |stand_ins| whole_digest(document, node, stand_ins))
}

/// Returns whether a digest equals `compute(true)` or `compute(false)`, ignoring case. The second is the form without
/// stand-in characters, which Systole before 0.2 and the reference may have used.
fn matches_either_form(digest: &str, compute: impl Fn(bool) -> String) -> bool {
    [true, false].into_iter().any(|stand_ins| compute(stand_ins).eq_ignore_ascii_case(digest))
}

/// Returns the "v2" digest: of the compact text without change metadata. For `stand_ins`, see [`Purpose::Digest`].
fn content_digest(document: &Document, node: NodeId, stand_ins: bool) -> String {
    let mut text = String::new();
    document.write_text(node, Form::Compact, Purpose::Digest { content_only: true, stand_ins }, &mut text);
    md5(&text)
}

/// Returns the "v1" digest: of the compact text with all attributes, between a space and a newline.
fn whole_digest(document: &Document, node: NodeId, stand_ins: bool) -> String {
    let mut text = String::from(" ");
    document.write_text(node, Form::Compact, Purpose::Digest { content_only: false, stand_ins }, &mut text);
    text.push('\n');
    md5(&text)
}

/// Returns the digest that a patchset contains of the resulting CIB: "v2" if the CIB's feature set is 3.0.5 or later, else "v1".
#[must_use]
pub fn patched_digest(cib: &Document) -> String {
    if uses_v2_digest(cib) { cib_digest(cib, cib.root()) } else { disk_digest(cib, cib.root()) }
}

/// Returns whether a digest is this CIB's [`patched_digest`].
pub(crate) fn is_patched_digest(cib: &Document, digest: &str) -> bool {
    let compare = if uses_v2_digest(cib) { is_cib_digest } else { is_disk_digest };
    compare(cib, cib.root(), digest)
}

/// Returns whether a CIB's `crm_feature_set` is 3.0.5 or later. Returns false if it has none.
fn uses_v2_digest(cib: &Document) -> bool {
    let feature_set = cib.attribute(cib.root(), "crm_feature_set");
    feature_set.is_some_and(|set| compare_versions(set, "3.0.5") != Ordering::Less)
}

/// Returns the digest of a resource operation's parameters: "v1" with the attributes of all elements sorted by name. Only
/// elements are included, as in the reference.
#[must_use]
pub fn operation_digest(document: &Document, node: NodeId) -> String {
    let sorted = document.sorted(node);
    disk_digest(&sorted, sorted.root())
}

/// Returns the MD5 checksum as 32 lower-case hexadecimal digits.
fn md5(text: &str) -> String {
    let digits = Md5::digest(text).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}
