//! Fills and frees the structures of pacemaker 3.0, which have only the fields that sbd reads.

pub(crate) use capi_scheduling::objects::{Node, Resource, Scheduler as WorkingSet, id_of, name_of};

use crate::{attributes::free_table, flags, snapshot::Snapshot, working_set::free_xml};
use capi_ffi::pacemaker::{free, malloc_text};
use capi_scheduling::objects::{NodeDetails, NodeNames};
use capi_scheduling::{crm_time_free, current_time, read_time};
use core_cib_model::values::DateTime;
use glib_sys::{GHashTable, g_list_free};
use std::collections::HashMap;
use std::ptr::null_mut;
use sys_xml::node::XmlNode;

/// The memory that the copies of a node share. It begins with the public part.
#[repr(C)]
pub(crate) struct Details {
    public: NodeDetails,
    names: NodeNames,
}

/// The memory of a resource. It begins with the public part.
#[repr(C)]
pub(crate) struct Slot {
    public: Resource,
    parameter_cache: *mut GHashTable,
}

/// Returns a working set without content.
pub(crate) fn empty() -> WorkingSet {
    // SAFETY: all fields are numbers or pointers
    unsafe { std::mem::zeroed() }
}

/// Returns the time for which a status is computed. That is always the current one.
///
/// # Safety
/// Nothing in this generation.
pub(crate) unsafe fn time_of(_set: &mut WorkingSet) -> DateTime {
    let time = current_time();
    // SAFETY: null or a time of this function's own
    unsafe {
        let now = read_time(time);
        crm_time_free(time);
        now.unwrap_or(DateTime::EPOCH)
    }
}

/// Returns the address of a resource's cache of parameters.
///
/// # Safety
/// The resource belongs to a living snapshot.
pub(crate) unsafe fn parameter_cache(rsc: *mut Resource) -> *mut *mut GHashTable {
    // SAFETY: a snapshot's resources are slots
    unsafe { &raw mut (*rsc.cast::<Slot>()).parameter_cache }
}

/// Fills the nodes and resources of a snapshot.
///
/// # Safety
/// The snapshot is new.
pub(crate) unsafe fn fill(
    _set: *mut WorkingSet,
    snapshot: &Snapshot,
    _input: &HashMap<core_xml::Element, *mut XmlNode>,
) {
    let status = &snapshot.status;
    for id in status.nodes.ids() {
        let (node, details) = (&status[id], snapshot.details(id));
        let public = NodeDetails {
            online: node.online.into(),
            pending: node.pending.into(),
            unclean: node.is_unclean().into(),
            shutdown: node.is_leaving().into(),
            maintenance: node.maintenance.into(),
            running_rsc: snapshot.resource_list(&node.running),
        };
        let uname = if node.name.is_empty() { null_mut() } else { malloc_text(&node.name) };
        // SAFETY: empty structures of the snapshot
        unsafe {
            details.write(Details { public, names: NodeNames { id: malloc_text(&node.id), uname } });
            snapshot.node(id).write(Node {
                assign: null_mut(),
                details: details.cast(),
                private: &raw mut (*details).names,
            });
        }
    }
    for id in status.resources.ids() {
        let private = std::ptr::from_ref(snapshot).cast_mut().cast();
        let resource = Resource { private, id: malloc_text(&status[id].id), flags: flags::of_resource(status, id) };
        // SAFETY: an empty structure of the snapshot
        unsafe { snapshot.resource(id).write(resource) };
    }
}

/// Frees what an earlier call of `cluster_status()` has put into a working set, except its nodes and resources.
///
/// # Safety
/// The fields are null or own their values.
pub(crate) unsafe fn clear_results(set: &mut WorkingSet) {
    // SAFETY: the caller's contract
    unsafe { g_list_free(std::mem::take(&mut set.nodes)) };
}

/// Frees what a caller has put into a working set.
///
/// # Safety
/// As for [`clear_results`].
pub(crate) unsafe fn clear_inputs(set: &mut WorkingSet) {
    // SAFETY: the caller's contract
    unsafe { free_xml(std::mem::take(&mut set.input)) };
}

/// Frees what a node owns.
///
/// # Safety
/// The node is not used any more.
pub(crate) unsafe fn clear_node(details: &Details) {
    // SAFETY: null, or values from `fill`
    unsafe {
        g_list_free(details.public.running_rsc);
        free(details.names.id);
        free(details.names.uname);
    }
}

/// Frees what a resource owns.
///
/// # Safety
/// The resource belongs to a snapshot, and is not used any more.
pub(crate) unsafe fn clear_resource(rsc: *mut Resource) {
    // SAFETY: null, or values from `fill` and `cached_parameters`
    unsafe {
        free((*rsc).id);
        free_table((*parameter_cache(rsc)).cast());
    }
}
