//! Fills and frees the structures of pacemaker 2.1.
//!
//! Actions, constraints and digests stay empty: only the reference's internal functions can use them.

mod cluster;
pub(crate) mod later;
mod methods;
mod node;
mod resource;
mod source;

pub(crate) use capi_scheduling::objects_2::{Details, Node, Resource, Slot, WorkingSet, id_of, name_of};
pub(crate) use cluster::{clear_inputs, clear_results, empty, time_of};
pub(crate) use node::clear_node;
pub(crate) use resource::{clear_resource, parameter_cache};
pub(crate) use source::fill;

use capi_scheduling::string_table;
use core_xml::Document;
use glib_sys::GHashTable;
use source::Source;
use std::collections::BTreeMap;
use std::ptr::{NonNull, null_mut};
use sys_xml::node::XmlNode;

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
