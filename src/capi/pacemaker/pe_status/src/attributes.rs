//! The parameters and meta-attributes of resources (crm/pengine/complex.h).

use crate::layout::{self, Node, Resource, WorkingSet};
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::{OwnedTable, Table};
use capi_ffi::{In, entry};
use capi_scheduling::Filled;
use core_status::{NodeIndex, RscId, Status};
use glib_sys::GHashTable;
use std::collections::BTreeMap;
use std::ptr::null_mut;

/// Returns a resource's parameters on a node. Its cache owns the table, by the name of the node.
pub(crate) fn cached_parameters(snapshot: &Snapshot, rsc: RscId, node: Option<NodeIndex>) -> Table<'_> {
    let name = node.map_or("", |node| &snapshot.status[node].name);
    // SAFETY: a structure of the snapshot; no reference to one outlives the function that has made it
    let cache = layout::parameter_cache(unsafe { &mut *snapshot.slot(rsc) });

    let mut table = cache.get(name);
    if table.is_null() {
        table = cache.insert(name, OwnedTable::with_pairs(&*snapshot.status.parameters(rsc, node)));
    }
    // SAFETY: the cache's values are tables that free their strings, and they stay as long as the resource
    unsafe { Table::from_ptr(table.cast()) }
}

/// Returns the maximum number of instances if a resource's parent is a clone.
pub(crate) fn clone_max(status: &Status, rsc: RscId) -> Option<u32> {
    Some(status[status[rsc].parent?].clone_kind()?.max)
}

/// Inserts those values into a table whose names it does not have.
fn add_missing(table: Table, values: &BTreeMap<String, String>) {
    for (name, value) in values {
        if table.value_ptr(name).is_null() {
            table.replace(name, value);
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
    rsc: In<Filled<Resource>>,
    node: In<Filled<Node>>,
    set: *mut WorkingSet,
) -> *mut GHashTable {
    match rsc.and_then(Snapshot::of) {
        Some((snapshot, rsc)) if !set.is_null() => cached_parameters(snapshot, rsc, snapshot.id_of(node)).as_ptr(),
        _ => null_mut(),
    }
}

/// Adds a resource's parameters on a node to a table. Known names keep their values.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_rsc_attributes(
    table: Table,
    rsc: In<Filled<Resource>>,
    node: In<Filled<Node>>,
    _set: *mut WorkingSet,
) {
    if let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) {
        add_missing(table, &snapshot.status.parameters(rsc, snapshot.id_of(node)));
    }
}

/// Does the same with its meta-attributes. In 3.0, their rules cannot refer to the node.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_meta_attributes(
    table: Table,
    rsc: In<Filled<Resource>>,
    node: In<Filled<Node>>,
    _set: *mut WorkingSet,
) {
    let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) else { return };
    let status = &snapshot.status;
    let mut meta = status.meta_on(rsc, if cfg!(pacemaker_3) { None } else { snapshot.id_of(node) });

    // the member of a cloned group inherits the maximum
    add_instance_meta(&mut meta, status[rsc].instance, status[rsc].parent.and_then(|parent| clone_max(status, parent)));
    add_missing(table, &meta);
}
