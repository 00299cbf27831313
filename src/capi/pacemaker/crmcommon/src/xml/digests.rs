//! Digests of trees. The caller frees them with free(3).

use super::{Text, escapes, nodes::sorted};
use capi_ffi::pacemaker::{entry, malloc_text};
use core_xml::{Attributes, compare_versions};
use glib_sys::gboolean;
use std::{ffi::c_char, ptr::null_mut};
use sys_xml::live::Node;

/// Returns a digest of version 1, optionally of a copy with sorted attributes.
fn old_digest(node: Node, sort: bool) -> Option<String> {
    if !sort {
        return node.disk_digest(escapes());
    }

    let copy = sorted(node, None, true)?;
    let digest = copy.disk_digest(escapes());
    // SAFETY: this function's own copy
    unsafe { copy.free() };
    digest
}

/// Returns a digest of version 2.
pub(super) fn new_digest(node: Node, attributes: Attributes) -> Option<String> {
    node.compact_digest(attributes, escapes())
}

/// Returns the digest that nodes with a feature set use.
pub(super) fn versioned_digest(
    node: Node,
    sort: bool,
    attributes: Attributes,
    feature_set: Option<&str>,
) -> Option<String> {
    if feature_set.is_some_and(|set| compare_versions(set, "3.0.5").is_ge()) {
        new_digest(node, attributes)
    } else {
        old_digest(node, sort)
    }
}

fn to_c(digest: Option<String>) -> *mut c_char {
    digest.map_or(null_mut(), |digest| malloc_text(&digest))
}

/// Returns the digest that is stored beside a CIB on disk.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn calculate_on_disk_digest(cib: Option<Node>) -> *mut c_char {
    to_c(cib.and_then(|cib| old_digest(cib, false)))
}

/// Returns the digest of an operation's parameters.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn calculate_operation_digest(parameters: Option<Node>, _feature_set: Text) -> *mut c_char {
    to_c(parameters.and_then(|parameters| old_digest(parameters, true)))
}

/// Returns the digest that nodes with a feature set compare.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn calculate_xml_versioned_digest(
    node: Option<Node>,
    sort: gboolean,
    filter: gboolean,
    feature_set: Text,
) -> *mut c_char {
    let attributes = if filter == 0 { Attributes::All } else { Attributes::Content };
    to_c(node.and_then(|node| versioned_digest(node, sort != 0, attributes, feature_set.decoded().as_deref())))
}
