//! XML on libxml2's nodes: `crm/common/{xml*,nvpair*,acl,cib,schemas}.h`, and the functions that log XML.
//!
//! The functions work on the nodes themselves. Only access rules, schemas and format 1 convert them to a document. Nodes need no
//! private data, so it does not matter which library has created them.
//!
//! All functions have the contract of their header: a `Node` is one of a living tree, a [`Text`] is null or a string, and the caller
//! does not use a node again that the function frees.
//!
//! Functions that only follow pointers have no `entry`: they can neither panic nor be cancelled, and its boundary would take most of
//! their time.

mod attributes;
mod changes;
mod digests;
#[cfg(not(pacemaker_3))]
mod edit;
mod files;
#[cfg(not(pacemaker_3))]
mod format_1;
mod log;
mod nodes;
mod pairs;
mod patchsets;
mod schemas;
mod search;

use capi_ffi::pacemaker::c_text;
use capi_ffi::{Lock, Text};
use core_types::text::from_bytes;
use core_xml::Escapes;
use std::{
    borrow::Cow,
    collections::BTreeMap,
    ffi::{CStr, CString, c_char},
};

fn decode(text: &CStr) -> Cow<'_, str> {
    from_bytes(text.to_bytes())
}

/// Returns a string that is never freed. Equal texts share one.
pub(crate) fn constant(text: &str) -> *const c_char {
    static KNOWN: Lock<BTreeMap<String, CString>> = Lock::new(BTreeMap::new());

    let mut known = KNOWN.lock();
    match known.get(text) {
        Some(constant) => constant.as_ptr(),
        None => known.entry(text.to_owned()).or_insert(c_text(text)).as_ptr(),
    }
}

/// Returns how this node's release writes values.
fn escapes() -> Escapes {
    if cfg!(pacemaker_3) { Escapes::Standard } else { Escapes::of_release(pacemaker_client::nearest_release()) }
}
