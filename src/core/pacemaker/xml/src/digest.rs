//! Digests of trees: the MD5 checksum of their text in hexadecimal (`lib/common/digest.c`).
//!
//! The text depends on the release ([`Escapes`]). Systole writes the digest that its reader expects and accepts those of all
//! releases.

use crate::{
    compare_versions,
    document::Document,
    escape::Escape,
    node::Element,
    text::{Attributes, Escapes, Form, has_one_text, write_text},
    tree::Tree,
};
use md5::{Digest, Md5};
use std::cmp::Ordering;

/// A function that computes one version of digests.
type Compute<T> = fn(&T, <T as Tree>::Node, Escape) -> String;

/// Returns the digest for comparisons between nodes ("v2", feature set 3.0.5 and later): of the compact text without
/// change metadata, with the escapes of the document's feature set.
#[must_use]
pub fn cib_digest(document: &Document, node: Element) -> String {
    content_digest(document, node, Escapes::of_cib(document).function())
}

/// Returns whether a digest is this CIB's [`cib_digest`] in any release.
#[must_use]
pub fn is_cib_digest(document: &Document, node: Element, digest: &str) -> bool {
    all_forms(document, node, Escapes::of_cib(document), content_digest).any(|own| own.eq_ignore_ascii_case(digest))
}

/// Returns a "v2" digest with a choice of attributes and escapes.
#[must_use]
pub fn compact_digest<T: Tree>(document: &T, node: T::Node, attributes: Attributes, escapes: Escapes) -> String {
    digest_of_text(document, node, attributes, escapes.function())
}

/// Returns the digest for a CIB on disk (`cib.xml.sig`), "v1" without sorting.
#[must_use]
pub fn disk_digest<T: Tree>(document: &T, node: T::Node, escapes: Escapes) -> String {
    whole_digest(document, node, escapes.function())
}

/// Returns the [`disk_digest`] with these escapes, and then those that other releases may have computed.
pub fn disk_digests(document: &Document, node: Element, escapes: Escapes) -> impl Iterator<Item = String> {
    all_forms(document, node, escapes, whole_digest)
}

/// Returns whether a digest is this CIB's [`disk_digest`] in any release.
#[must_use]
pub fn is_disk_digest(document: &Document, node: Element, digest: &str) -> bool {
    disk_digests(document, node, Escapes::of_cib(document)).any(|own| own.eq_ignore_ascii_case(digest))
}

/// Returns the digest with the escapes `first`, and then the other ones if they may differ. Computes each only when it is
/// requested.
fn all_forms<T: Tree>(
    document: &T,
    node: T::Node,
    first: Escapes,
    compute: Compute<T>,
) -> impl Iterator<Item = String> {
    let functions = first.accepted_functions().into_iter().enumerate();
    let needed = functions.take_while(move |(index, _)| *index != 1 || !has_one_text(document, node));
    needed.map(move |(_, escape)| compute(document, node, escape))
}

/// Returns the "v2" digest: of the compact text without change metadata.
fn content_digest<T: Tree>(document: &T, node: T::Node, escape: Escape) -> String {
    digest_of_text(document, node, Attributes::Content, escape)
}

fn digest_of_text<T: Tree>(document: &T, node: T::Node, attributes: Attributes, escape: Escape) -> String {
    let mut text = String::new();
    write_text(document, node, Form::Compact, escape, attributes, &mut text);
    md5(&text)
}

/// Returns the "v1" digest: of the compact text with all attributes, between a space and a newline.
fn whole_digest<T: Tree>(document: &T, node: T::Node, escape: Escape) -> String {
    let mut text = String::from(" ");
    write_text(document, node, Form::Compact, escape, Attributes::All, &mut text);
    text.push('\n');
    md5(&text)
}

/// Returns the digest that a patchset contains of the resulting CIB: "v2" if the CIB's feature set is 3.0.5 or later, else "v1".
#[must_use]
pub fn patched_digest(cib: &impl Tree, escapes: Escapes) -> String {
    let compute = if uses_v2_digest(cib) { content_digest } else { whole_digest };
    compute(cib, cib.root(), escapes.function())
}

/// Returns whether a digest is this CIB's [`patched_digest`].
pub(crate) fn is_patched_digest(cib: &impl Tree, digest: &str) -> bool {
    let compute = if uses_v2_digest(cib) { content_digest } else { whole_digest };
    all_forms(cib, cib.root(), Escapes::of_cib(cib), compute).any(|own| own.eq_ignore_ascii_case(digest))
}

/// Returns whether a CIB's `crm_feature_set` is 3.0.5 or later. Returns false if it has none.
fn uses_v2_digest(cib: &impl Tree) -> bool {
    let feature_set = cib.attribute(cib.root(), "crm_feature_set");
    feature_set.is_some_and(|set| compare_versions(set, "3.0.5") != Ordering::Less)
}

/// Returns the digest of a resource operation's parameters: "v1" with the attributes of all elements sorted by name. Only
/// elements are included, as in the reference.
#[must_use]
pub fn operation_digest(document: &Document, node: Element) -> String {
    let sorted = document.sorted(node);
    disk_digest(&sorted, sorted.root(), Escapes::Legacy)
}

/// Returns the MD5 checksum as 32 lower-case hexadecimal digits.
fn md5(text: &str) -> String {
    let digits = Md5::digest(text).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}
