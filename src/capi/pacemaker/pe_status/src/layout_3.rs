//! Fills the structures of pacemaker 3.0, which have only the fields that sbd reads.

pub(crate) use capi_scheduling::objects::{Node, Resource, Scheduler as WorkingSet};

use crate::flags;
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::OwnedText;
use capi_scheduling::objects::{NodeDetails, NodeNames};
use capi_scheduling::{OwnedTime, ParameterCache};
use core_cib_model::values::DateTime;
use std::collections::HashMap;
use std::ptr::null_mut;
use sys_xml::node::XmlNode;

/// The memory that the copies of a node share. It begins with the public part.
#[repr(C)]
#[derive(Default)]
pub(crate) struct Details {
    public: NodeDetails,
    names: NodeNames,
}

/// The memory of a resource. It begins with the public part.
#[repr(C)]
#[derive(Default)]
pub(crate) struct Slot {
    public: Resource,
    parameter_cache: ParameterCache,
}

/// Returns a working set without content.
pub(crate) fn empty() -> WorkingSet {
    WorkingSet::default()
}

/// Returns the time for which a status is computed. That is always the current one.
pub(crate) fn time_of(_set: &mut WorkingSet) -> DateTime {
    OwnedTime::now().read().unwrap_or(DateTime::EPOCH)
}

/// Returns a resource's cache of parameters.
pub(crate) fn parameter_cache(slot: &mut Slot) -> &mut ParameterCache {
    &mut slot.parameter_cache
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
        let uname = if node.name.is_empty() { OwnedText::default() } else { OwnedText::new(&node.name) };
        // SAFETY: empty structures of the snapshot
        unsafe {
            details.write(Details { public, names: NodeNames { id: OwnedText::new(&node.id), uname } });
            snapshot.node(id).write(Node {
                assign: null_mut(),
                details: details.cast(),
                private: &raw mut (*details).names,
            });
        }
    }
    for id in status.resources.ids() {
        let private = std::ptr::from_ref(snapshot).cast_mut().cast();
        let resource = Resource { private, id: OwnedText::new(&status[id].id), flags: flags::of_resource(status, id) };
        // SAFETY: an empty structure of the snapshot
        unsafe { snapshot.resource(id).write(resource) };
    }
}
