//! XML on libxml2's nodes: `crm/common/{xml*,nvpair*,acl,cib,schemas}.h`, and the functions that log XML.
//!
//! Small functions work on the nodes themselves. Text, digests, access rules and schemas convert them to a document. Nodes need no
//! private data, so it does not matter which library has created them.
//!
//! All functions have the contract of their header: a `Node` is one of a living tree, a [`Text`] is null or a string, and the caller
//! does not use a node again that the function frees.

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

use capi_ffi::Lock;
use capi_ffi::pacemaker::c_text;
use core_types::text::from_bytes;
use core_xml::Escapes;
use std::{
    borrow::Cow,
    collections::BTreeSet,
    ffi::{CStr, CString, c_char},
};

/// A `const char *` argument. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Text(*const c_char);

impl Text {
    fn get(&self) -> Option<&CStr> {
        // SAFETY: null or a string that outlives the call, by the headers' contract
        (!self.0.is_null()).then(|| unsafe { CStr::from_ptr(self.0) })
    }

    fn decoded(&self) -> Option<Cow<'_, str>> {
        self.get().map(decode)
    }
}

fn decode(text: &CStr) -> Cow<'_, str> {
    from_bytes(text.to_bytes())
}

/// Returns a string that is never freed. Equal texts share one.
pub(crate) fn constant(text: &str) -> *const c_char {
    static KNOWN: Lock<BTreeSet<CString>> = Lock::new(BTreeSet::new());
    let (mut known, text) = (KNOWN.lock(), c_text(text));
    known.insert(text.clone());
    known.get(&text).map_or(std::ptr::null(), |text| text.as_ptr())
}

/// Returns how this node's release writes values.
fn escapes() -> Escapes {
    if cfg!(pacemaker_3) { Escapes::Standard } else { Escapes::of_release(pacemaker_client::nearest_release()) }
}
