//! Fills and frees the structures of pacemaker 2.1.
//!
//! Actions, constraints and digests stay empty: only the reference's internal functions can use them.

mod cluster;
mod methods;
mod node;
mod resource;
mod types;

pub(crate) use cluster::{clear_inputs, clear_results, empty, time_of};
pub(crate) use node::{clear_node, id_of, name_of};
pub(crate) use resource::{clear_resource, parameter_cache};
pub(crate) use types::{Details, Node, Resource, Slot, WorkingSet};

use crate::snapshot::Snapshot;
use capi_scheduling::string_table;
use core_xml::{Document, NodeId as Element};
use glib_sys::GHashTable;
use std::collections::{BTreeMap, HashMap};
use std::ptr::{NonNull, null_mut};
use sys_xml::node::XmlNode;

/// `pe_rsc_stopping`.
const STOPPING: u64 = 1 << 21;

/// What the structures are made from.
#[derive(Clone, Copy)]
struct Source<'a> {
    set: *mut WorkingSet,
    snapshot: &'a Snapshot,
    /// The node in the working set's input for each element of the status.
    input: &'a HashMap<Element, *mut XmlNode>,
}

impl Source<'_> {
    /// Returns an element's node in the input, or null for `None`.
    fn xml(self, element: Option<Element>) -> *mut XmlNode {
        element.and_then(|element| self.input.get(&element).copied()).unwrap_or(null_mut())
    }
}

/// Fills the nodes and resources of a snapshot, and the fields of a working set that only this generation has.
///
/// # Safety
/// The snapshot is new, and was read from `input`. The working set has no results.
pub(crate) unsafe fn fill(set: *mut WorkingSet, snapshot: &Snapshot, input: &HashMap<Element, *mut XmlNode>) {
    let source = Source { set, snapshot, input };
    // SAFETY: the caller's contract; resources have copies of nodes, so these come first
    unsafe {
        snapshot.status.nodes.ids().for_each(|node| node::fill(source, node));
        snapshot.status.resources.ids().for_each(|rsc| resource::fill(source, rsc));
        snapshot.status.demands.stops().for_each(|rsc| (*snapshot.resource(rsc)).flags |= STOPPING);
        cluster::fill(source, &mut *set);
    }
}

/// Converts a document to nodes for `free_xml()`. Returns null if it nests too deep for libxml2.
fn new_xml(document: &Document) -> *mut XmlNode {
    sys_xml::node::create(document).map_or(null_mut(), NonNull::as_ptr)
}

/// Creates a table with capacities as strings.
fn utilization_table(amounts: &BTreeMap<String, i32>) -> *mut GHashTable {
    string_table(amounts.iter().map(|(kind, amount)| (kind, amount.to_string())))
}

/// Copies a structure to memory for free(3). Ends the process if there is none, as GLib does.
fn on_heap<T>(value: T) -> *mut T {
    // SAFETY: g_malloc() returns enough memory, with the alignment of malloc(3), which it calls
    unsafe {
        let copy = glib_sys::g_malloc(size_of::<T>()).cast::<T>();
        copy.write(value);
        copy
    }
}
