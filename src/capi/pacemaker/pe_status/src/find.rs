//! Finds nodes and resources, and the resources that contain others (crm/pengine/{status,complex}.h).

use crate::layout::{Node, Resource};
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::List;
use capi_ffi::{In, Text, entry};
use capi_scheduling::{Filled, find_node, lasting_text};
use core_status::{RscFlags, Search};
use glib_sys::{GFALSE, gboolean};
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

/// Returns the first resource in a list or inside its members that has one of the names that `flags` select, or null.
fn find_resource(rscs: &List<Filled<Resource>>, name: Text, flags: c_uint) -> *mut Resource {
    let Some(name) = name.decoded() else { return null_mut() };
    let by = search_of(flags);

    let found = rscs.items().filter_map(Snapshot::of).find_map(|(snapshot, top)| {
        snapshot.status.resources.search(top, &name, by, &|_| true).map(|rsc| snapshot.resource(rsc))
    });
    found.unwrap_or(null_mut())
}

/// Returns the node with a name, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_node(nodes: List<Filled<Node>>, name: Text) -> *mut Node {
    find_node(&nodes, name, Filled::<Node>::name)
}

/// Returns the node with an id, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_node_id(nodes: List<Filled<Node>>, id: Text) -> *mut Node {
    find_node(&nodes, id, Filled::<Node>::id)
}

/// Returns the node with an id, else that with a name, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_node_any(nodes: List<Filled<Node>>, id: Text, name: Text) -> *mut Node {
    let found = find_node(&nodes, id, Filled::<Node>::id);
    if found.is_null() { find_node(&nodes, name, Filled::<Node>::name) } else { found }
}

/// Returns the first resource in a list or inside its members that has this id or this name in the history, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_resource(rscs: List<Filled<Resource>>, name: Text) -> *mut Resource {
    find_resource(&rscs, name, FIND_RENAMED)
}

/// Does the same with the names that `flags` select.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_find_resource_with_flags(
    rscs: List<Filled<Resource>>,
    name: Text,
    flags: c_uint,
) -> *mut Resource {
    find_resource(&rscs, name, flags)
}

/// Returns whether `inner` is inside `outer`.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn is_parent(inner: In<Filled<Resource>>, outer: In<Filled<Resource>>) -> gboolean {
    let Some((snapshot, inner)) = inner.and_then(Snapshot::of) else { return GFALSE };
    let Some((other, outer)) = outer.and_then(Snapshot::of) else { return GFALSE };
    (std::ptr::eq(snapshot, other) && snapshot.status.resources.is_inside(inner, outer)).into()
}

/// Returns the outermost resource that contains this one, but no bundle.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn uber_parent(rsc: In<Filled<Resource>>) -> *mut Resource {
    let Some(rsc) = rsc else { return null_mut() };
    Snapshot::of(rsc).map_or(rsc.as_ptr(), |(snapshot, id)| snapshot.resource(snapshot.status.resources.top_level(id)))
}

/// Returns a resource's id, for anonymous instances without their number.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn rsc_printable_id(rsc: In<Filled<Resource>>) -> *const c_char {
    let Some(rsc) = rsc else { return null() };
    match Snapshot::of(rsc) {
        Some((snapshot, id)) if !snapshot.status[id].is(RscFlags::UNIQUE) => {
            lasting_text(snapshot.status.resources.printable_id(id))
        }
        _ => rsc.text(|fields| &fields.id).as_ptr(),
    }
}

/// Returns the number of a bundle's replicas, or 0 for other resources.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_bundle_replicas(rsc: In<Filled<Resource>>) -> c_int {
    let bundle = rsc.and_then(Snapshot::of).and_then(|(snapshot, rsc)| snapshot.status[rsc].bundle());
    bundle.map_or(0, |bundle| bundle.replicas.len().try_into().unwrap_or(c_int::MAX))
}
