//! What a tracked document cannot keep in its nodes: what is gone, and the user's rules.
//!
//! A record is dropped with its document, whoever frees that. For this, libxml2 must report every node that it frees, so a document
//! gets a record only when it needs one.

use super::{
    Node,
    state::{Notes, State},
};
use crate::ffi::{self, xmlNode as XmlNode};
use core_xml::Deletion;
use rustc_hash::FxHashMap;
use std::{cell::OnceCell, collections::BTreeMap, ffi::CString};
use sys_lock::Lock;

/// The record of one document.
#[derive(Default)]
pub(super) struct Record {
    pub(super) deletions: Vec<Deletion>,
    /// The removed attributes of each element, by its address.
    pub(super) removed: FxHashMap<usize, RemovedAttributes>,
    /// The XPath of each of the user's rules, and the note for the elements that it selects.
    pub(super) rules: Vec<(CString, Notes)>,
}

/// The attributes that were removed from an element, in their order.
#[derive(Clone, Default)]
pub(super) struct RemovedAttributes(Vec<RemovedAttribute>);

#[derive(Clone)]
pub(super) struct RemovedAttribute {
    /// The number of existing attributes before it.
    pub(super) place: usize,
    pub(super) name: String,
    pub(super) value: String,
}

impl RemovedAttributes {
    /// Adds an attribute that has just left its place.
    pub(super) fn add(&mut self, attribute: RemovedAttribute) {
        self.forget(&attribute.name);

        let earlier = self.0.partition_point(|removed| removed.place <= attribute.place);
        for later in &mut self.0[earlier..] {
            later.place -= 1;
        }
        self.0.insert(earlier, attribute);
    }

    /// Drops an attribute that exists again.
    pub(super) fn forget(&mut self, name: &str) {
        self.0.retain(|removed| removed.name != name);
    }

    pub(super) fn into_vec(self) -> Vec<RemovedAttribute> {
        self.0
    }
}

/// The records, by the address of their documents.
static RECORDS: Lock<BTreeMap<usize, Record>> = Lock::new(BTreeMap::new());

thread_local! {
    /// The function that libxml2 called for freed nodes before [`on_free`]. libxml2 has one for each thread.
    static FORMER: OnceCell<ffi::xmlDeregisterNodeFunc> = const { OnceCell::new() };
}

/// Drops the record of a document that libxml2 is about to free. It also passes all other nodes and attributes.
unsafe extern "C" fn on_free(pointer: *mut XmlNode) {
    // SAFETY: xmlDeregisterNodeDefault(): a node that still exists; only fields that attributes have too are used
    if let Some(document) = unsafe { Node::from_ptr(pointer) }.filter(|node| node.is_document()) {
        document.drop_record();
    }
    if let Some(former) = FORMER.with(|former| former.get().copied().flatten()) {
        // SAFETY: the function was registered for such nodes
        unsafe { former(pointer) };
    }
}

impl Node {
    /// Returns whether a document has a record.
    pub(super) fn has_record(self) -> bool {
        self.state().is_some_and(|state| state.contains(State::HAS_RECORD))
    }

    /// Calls a function with the record of a tracked document, which is created if necessary. The function must not use another.
    pub(super) fn with_record<T>(self, body: impl FnOnce(&mut Record) -> T) -> T {
        let mut records = RECORDS.lock();
        let record = records.entry(self.as_ptr().addr()).or_default();

        if !self.has_record() {
            // SAFETY: xmlDeregisterNodeDefault(): a function for nodes of all kinds
            FORMER.with(|former| *former.get_or_init(|| unsafe { ffi::xmlDeregisterNodeDefault(Some(on_free)) }));
            self.set_state(self.state().map(|state| state | State::HAS_RECORD));
            // Another thread may have freed an earlier document at this address, without a report.
            *record = Record::default();
        }
        body(record)
    }

    /// Drops the record of a document, if it has one.
    pub(super) fn drop_record(self) {
        if !self.has_record() {
            return;
        }

        self.set_state(self.state().map(|state| state - State::HAS_RECORD));
        // This runs below libxml2, through which nothing may unwind.
        if let Some(mut records) = RECORDS.lock_if_intact() {
            records.remove(&self.as_ptr().addr());
        }
    }
}
