//! Finds nodes and resources, and the resources that contain others (crm/pengine/{status,complex}.h).
//!
//! # Safety
//! Each pointer is null, a string, or a node, a resource or a list of these from a working set that was not reset since.

use crate::layout::{self, Node, Resource};
use crate::snapshot::Snapshot;
use capi_ffi::entry;
use capi_ffi::pacemaker::text;
use capi_scheduling::{find_node, items, lasting_text};
use core_status::{RscFlags, Search};
use glib_sys::{GFALSE, GList, gboolean};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::{null, null_mut};

/// `pe_find_renamed`.
const FIND_RENAMED: c_uint = 1;

/// Converts those bits of an `enum pe_find` that are about names.
pub(crate) fn search_of(flags: c_uint) -> Search {
    let bits = [
        (FIND_RENAMED, Search::HISTORY),
        (0x2, Search::ANONYMOUS_BASE),
        (0x4, Search::CLONED_ONLY),
        (0x20, Search::ANY_BASE),
    ];
    bits.into_iter().filter(|(bit, _)| flags & bit != 0).map(|(_, search)| search).collect()
}

/// Returns the node with a name, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_node(nodes: *const GList, name: *const c_char) -> *mut Node {
    // SAFETY: the module's contract
    unsafe { find_node(nodes, name, layout::name_of) }
}

/// Returns the node with an id, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn pe_find_node_id(nodes: *const GList, id: *const c_char) -> *mut Node {
    // SAFETY: the module's contract
    unsafe { find_node(nodes, id, layout::id_of) }
}

/// Returns the node with an id, else that with a name, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_node_any(nodes: *const GList, id: *const c_char, name: *const c_char) -> *mut Node {
    // SAFETY: the module's contract
    unsafe {
        Some(pe_find_node_id(nodes, id)).filter(|node| !node.is_null()).unwrap_or_else(|| pe_find_node(nodes, name))
    }
}

/// Returns the first resource in a list or inside its members that has this id or this name in the history, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_resource(rscs: *const GList, name: *const c_char) -> *mut Resource {
    // SAFETY: the module's contract
    unsafe { pe_find_resource_with_flags(rscs, name, FIND_RENAMED) }
}

/// Does the same with the names that `flags` select.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_resource_with_flags(
    rscs: *const GList,
    name: *const c_char,
    flags: c_uint,
) -> *mut Resource {
    // SAFETY: the module's contract
    let Some(name) = (unsafe { text(name) }) else { return null_mut() };
    let by = search_of(flags);
    // SAFETY: the same
    let mut tops = unsafe { items(rscs).filter_map(|rsc| Snapshot::of(rsc)) };
    let found = tops.find_map(|(snapshot, top)| {
        snapshot.status.resources.search(top, &name, by, &|_| true).map(|rsc| snapshot.resource(rsc))
    });
    found.unwrap_or(null_mut())
}

/// Returns whether `inner` is inside `outer`.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn is_parent(inner: *const Resource, outer: *const Resource) -> gboolean {
    // SAFETY: the module's contract
    let Some(((snapshot, inner), (other, outer))) = (unsafe { Snapshot::of(inner).zip(Snapshot::of(outer)) }) else {
        return GFALSE;
    };
    (std::ptr::eq(snapshot, other) && snapshot.status.resources.is_inside(inner, outer)).into()
}

/// Returns the outermost resource that contains this one, but no bundle.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn uber_parent(rsc: *mut Resource) -> *mut Resource {
    // SAFETY: the module's contract
    unsafe { Snapshot::of(rsc) }
        .map_or(rsc, |(snapshot, rsc)| snapshot.resource(snapshot.status.resources.top_level(rsc)))
}

/// Returns a resource's id, for anonymous instances without their number.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn rsc_printable_id(rsc: *const Resource) -> *const c_char {
    // SAFETY: the module's contract
    match unsafe { (Snapshot::of(rsc), rsc.as_ref()) } {
        (Some((snapshot, id)), _) if !snapshot.status[id].is(RscFlags::UNIQUE) => {
            lasting_text(snapshot.status.resources.printable_id(id))
        }
        (_, rsc) => rsc.map_or(null(), |rsc| rsc.id),
    }
}

/// Returns the number of a bundle's replicas, or 0 for other resources.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_bundle_replicas(rsc: *const Resource) -> c_int {
    // SAFETY: the module's contract
    let bundle = unsafe { Snapshot::of(rsc) }.and_then(|(snapshot, rsc)| snapshot.status[rsc].bundle());
    bundle.map_or(0, |bundle| bundle.replicas.len().try_into().unwrap_or(c_int::MAX))
}
