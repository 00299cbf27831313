//! The parameters and meta-attributes of resources (crm/pengine/complex.h).
//!
//! # Safety
//! Resources and nodes are null or from a working set that was not reset since. Tables are null, or have strings that they free
//! with free(3).

use crate::layout::{self, Node, Resource, WorkingSet};
use crate::snapshot::Snapshot;
use capi_ffi::entry;
use capi_ffi::pacemaker::malloc_text;
use capi_scheduling::{insert_text, look_up, string_table};
use core_status::{NodeIndex, RscId, Status};
use glib_sys::{GDestroyNotify, GHashTable, gpointer};
use std::collections::BTreeMap;
use std::ffi::c_char;
use std::ptr::null_mut;

/// Creates a table whose keys are strings, with the functions that free keys and values.
pub(crate) fn new_table(free_key: GDestroyNotify, free_value: GDestroyNotify) -> *mut GHashTable {
    // SAFETY: g_hash_table_new_full(): functions for strings
    unsafe {
        glib_sys::g_hash_table_new_full(Some(glib_sys::g_str_hash), Some(glib_sys::g_str_equal), free_key, free_value)
    }
}

/// Frees a table. Ignores null.
///
/// # Safety
/// `table` is null or a table that is not used any more.
pub(crate) unsafe extern "C" fn free_table(table: gpointer) {
    if !table.is_null() {
        // SAFETY: g_hash_table_destroy(): the caller's contract
        unsafe { glib_sys::g_hash_table_destroy(table.cast()) };
    }
}

/// Returns a resource's parameters on a node. Its cache owns the table, by the name of the node.
///
/// # Safety
/// The resource's structure is filled, and nothing else refers to it.
pub(crate) unsafe fn cached_parameters(snapshot: &Snapshot, rsc: RscId, node: Option<NodeIndex>) -> *mut GHashTable {
    let name = node.map_or("", |node| &snapshot.status[node].name);
    // SAFETY: the caller's contract; the cache is null or a table of tables, which it frees
    unsafe {
        let cache = layout::parameter_cache(snapshot.resource(rsc));
        if (*cache).is_null() {
            *cache = new_table(Some(libc::free), Some(free_table));
        }
        let mut table: *mut GHashTable = look_up(*cache, name);
        if table.is_null() {
            table = string_table(&*snapshot.status.parameters(rsc, node));
            glib_sys::g_hash_table_insert(*cache, malloc_text(name).cast(), table.cast());
        }
        table
    }
}

/// Returns the maximum number of instances if a resource's parent is a clone.
pub(crate) fn clone_max(status: &Status, rsc: RscId) -> Option<u32> {
    Some(status[status[rsc].parent?].clone_kind()?.max)
}

/// Inserts those values into a table whose names it does not have.
///
/// # Safety
/// As for this module's functions.
unsafe fn add_missing(table: *mut GHashTable, values: &BTreeMap<String, String>) {
    for (name, value) in values.iter().filter(|_| !table.is_null()) {
        // SAFETY: the caller's contract, passed on
        unsafe {
            if look_up::<c_char>(table, name).is_null() {
                insert_text(table, name, value);
            }
        }
    }
}

/// Adds the number of an instance and the maximum of its clone to meta-attributes, which all instances share in core.
pub(crate) fn add_instance_meta(meta: &mut BTreeMap<String, String>, number: Option<u32>, max: Option<u32>) {
    meta.extend(number.map(|number| ("clone".to_owned(), number.to_string())));
    if let Some(max) = max {
        meta.entry("clone-max".to_owned()).or_insert_with(|| max.to_string());
    }
}

/// Returns a resource's parameters on a node, or without one. The resource owns the table.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_rsc_params(
    rsc: *mut Resource,
    node: *const Node,
    set: *mut WorkingSet,
) -> *mut GHashTable {
    // SAFETY: the module's contract
    unsafe {
        let Some((snapshot, rsc)) = Snapshot::of(rsc).filter(|_| !set.is_null()) else { return null_mut() };
        cached_parameters(snapshot, rsc, snapshot.id_of(node))
    }
}

/// Adds a resource's parameters on a node to a table. Known names keep their values.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_rsc_attributes(
    table: *mut GHashTable,
    rsc: *const Resource,
    node: *const Node,
    _set: *mut WorkingSet,
) {
    // SAFETY: the module's contract
    unsafe {
        if let Some((snapshot, rsc)) = Snapshot::of(rsc) {
            add_missing(table, &snapshot.status.parameters(rsc, snapshot.id_of(node)));
        }
    }
}

/// Does the same with its meta-attributes. In 3.0, their rules cannot refer to the node.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_meta_attributes(
    table: *mut GHashTable,
    rsc: *const Resource,
    node: *const Node,
    _set: *mut WorkingSet,
) {
    // SAFETY: the module's contract
    let Some((snapshot, rsc)) = (unsafe { Snapshot::of(rsc) }) else { return };
    let status = &snapshot.status;
    // SAFETY: the same
    let mut meta = status.meta_on(rsc, unsafe { snapshot.id_of(node) }.filter(|_| !cfg!(pacemaker_3)));
    // the member of a cloned group inherits the maximum
    add_instance_meta(&mut meta, status[rsc].instance, status[rsc].parent.and_then(|parent| clone_max(status, parent)));
    // SAFETY: the same
    unsafe { add_missing(table, &meta) };
}
