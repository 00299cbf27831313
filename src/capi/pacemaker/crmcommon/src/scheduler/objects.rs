//! Reads the structures that libpe_status creates (crm/common/{scheduler,nodes,resources}.h).

use capi_ffi::pacemaker::c_text;
use capi_ffi::{In, InOut, Text, call, entry};
use capi_scheduling::objects::{HAS_QUORUM, IS_MANAGED, NO_QUORUM_STOP};
#[cfg(pacemaker_3)]
use capi_scheduling::objects::{Node, NodeDetails, Resource, Scheduler};
#[cfg(not(pacemaker_3))]
use capi_scheduling::objects_2::{Details as NodeDetails, Node, Resource, WorkingSet as Scheduler};
use capi_scheduling::{Filled, OwnedXml, find_node};
use core_cib_model::status::names::{NODE_STATE, TRANSIENT_ATTRIBUTES};
use glib_sys::{GFALSE, gboolean};
use std::ffi::{c_char, c_int, c_uint, c_void};
use std::mem::{forget, replace};
use std::ptr::{null, null_mut};
use sys_xml::live;

/// `LOG_TRACE`.
const TRACE: c_int = 8;

unsafe extern "C-unwind" {
    safe fn get_xpath_object(xpath: Text, top: live::Node, error_level: c_int) -> Option<live::Node>;
}

/// Returns whether a field of a node is set, or `None` for null.
fn is_set(node: In<Filled<Node>>, field: fn(&NodeDetails) -> gboolean) -> Option<bool> {
    Some(node?.details()?.get(field) != GFALSE)
}

/// Returns the designated controller, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_dc(scheduler: In<Filled<Scheduler>>) -> *mut Node {
    scheduler.map_or(null_mut(), |scheduler| scheduler.get(|fields| fields.dc_node))
}

/// Returns what happens without quorum.
#[entry(on_panic = NO_QUORUM_STOP)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_no_quorum_policy(scheduler: In<Filled<Scheduler>>) -> c_uint {
    scheduler.map_or(NO_QUORUM_STOP, |scheduler| scheduler.get(|fields| fields.no_quorum_policy))
}

/// Gives a scheduler its input. An earlier one is the caller's again, and so is this one after an error.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_set_scheduler_cib(scheduler: InOut<Scheduler>, cib: OwnedXml) -> c_int {
    let Some(scheduler) = scheduler else {
        forget(cib);
        return libc::EINVAL;
    };

    forget(replace(&mut scheduler.input, cib));
    0
}

/// Returns whether the partition has quorum.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_has_quorum(scheduler: In<Filled<Scheduler>>) -> bool {
    scheduler.is_some_and(|scheduler| scheduler.get(|fields| fields.flags) & HAS_QUORUM != 0)
}

/// Returns the node with a name, or null. Ignores case.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_find_node(scheduler: In<Filled<Scheduler>>, name: Text) -> *mut Node {
    scheduler.map_or(null_mut(), |scheduler| find_node(&scheduler.nodes(), name, Filled::<Node>::name))
}

/// Returns whether a node is online.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_online(node: In<Filled<Node>>) -> bool {
    is_set(node, |details| details.online) == Some(true)
}

/// Returns whether a node is joining.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_pending(node: In<Filled<Node>>) -> bool {
    is_set(node, |details| details.pending) == Some(true)
}

/// Returns whether a node needs no fencing. Returns false for null.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_clean(node: In<Filled<Node>>) -> bool {
    is_set(node, |details| details.unclean) == Some(false)
}

/// Returns whether a node is shutting down.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_shutting_down(node: In<Filled<Node>>) -> bool {
    is_set(node, |details| details.shutdown) == Some(true)
}

/// Returns whether a node is in maintenance.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_in_maintenance(node: In<Filled<Node>>) -> bool {
    is_set(node, |details| details.maintenance) == Some(true)
}

/// Calls a function for the active resources of a node until it returns false. Returns its last result, or false without one.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_foreach_active_resource(
    node: In<Filled<Node>>,
    function: Option<unsafe extern "C-unwind" fn(*mut Resource, *mut c_void) -> bool>,
    data: *mut c_void,
) -> bool {
    let (Some(details), Some(function)) = (node.and_then(Filled::<Node>::details), function) else { return false };
    let mut active = details.active_resources().items().peekable();

    // SAFETY: nodes.h: the user's function takes a resource and the user's data
    let accepts = |rsc: &Filled<Resource>| call(|| unsafe { function(rsc.as_ptr(), data) }) == Some(true);
    active.peek().is_some() && active.all(accepts)
}

/// Returns the value of a node's attribute `shutdown` in a CIB, which owns it. Returns null unless there is exactly one.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cib_node_shutdown(cib: Option<live::Node>, node: Text) -> *const c_char {
    let (Some(cib), Some(node)) = (cib, node.decoded().filter(|name| !name.contains('\''))) else { return null() };
    let path =
        format!("//{NODE_STATE}[@uname='{node}']/{TRANSIENT_ATTRIBUTES}/instance_attributes/nvpair[@name='shutdown']");

    let pair = get_xpath_object(c_text(&path).as_c_str().into(), cib, TRACE);
    pair.map_or(null(), |pair| pair.value_ptr(c"value"))
}

/// Returns a resource's id.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_id(rsc: In<Filled<Resource>>) -> *const c_char {
    rsc.map_or(null(), |rsc| rsc.text(|fields| &fields.id).as_ptr())
}

/// Returns whether the cluster may start and stop a resource.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_is_managed(rsc: In<Filled<Resource>>) -> bool {
    rsc.is_some_and(|rsc| rsc.get(|fields| fields.flags) & IS_MANAGED != 0)
}
