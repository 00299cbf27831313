//! Reads the structures that libpe_status creates (crm/common/{scheduler,nodes,resources}.h).
//!
//! # Safety
//! Each pointer is null or as these headers describe it. Nodes and resources are from a scheduler that was not reset since.

use capi_ffi::pacemaker::{c_text, text};
use capi_ffi::{call, entry};
use capi_scheduling::objects::{HAS_QUORUM, IS_MANAGED, NO_QUORUM_STOP};
#[cfg(pacemaker_3)]
use capi_scheduling::objects::{Node, NodeDetails, Resource, Scheduler, name_of};
#[cfg(not(pacemaker_3))]
use capi_scheduling::objects_2::{Details as NodeDetails, Node, Resource, WorkingSet as Scheduler, name_of};
use capi_scheduling::{find_node, items};
use core_cib_model::status::names::{NODE_STATE, TRANSIENT_ATTRIBUTES};
use glib_sys::{GFALSE, gboolean};
use std::ffi::{c_char, c_int, c_uint, c_void};
use std::ptr::{null, null_mut};
use sys_xml::node::XmlNode;

/// `LOG_TRACE`.
const TRACE: c_int = 8;

unsafe extern "C-unwind" {
    fn get_xpath_object(xpath: *const c_char, top: *mut XmlNode, error_level: c_int) -> *mut XmlNode;
    fn crm_element_value(element: *const XmlNode, name: *const c_char) -> *const c_char;
}

/// Returns whether a field of a node is set, or `None` for null.
///
/// # Safety
/// As for this module's functions.
unsafe fn is_set(node: *const Node, field: fn(&NodeDetails) -> gboolean) -> Option<bool> {
    // SAFETY: the caller's contract
    Some(field(unsafe { node.as_ref()?.details.as_ref() }?) != GFALSE)
}

/// Returns the designated controller, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_dc(scheduler: *const Scheduler) -> *mut Node {
    // SAFETY: the module's contract
    unsafe { scheduler.as_ref() }.map_or(null_mut(), |scheduler| scheduler.dc_node)
}

/// Returns what happens without quorum.
#[entry(on_panic = NO_QUORUM_STOP)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_no_quorum_policy(scheduler: *const Scheduler) -> c_uint {
    // SAFETY: the module's contract
    unsafe { scheduler.as_ref() }.map_or(NO_QUORUM_STOP, |scheduler| scheduler.no_quorum_policy)
}

/// Gives a scheduler its input. Does not free an earlier one.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_set_scheduler_cib(scheduler: *mut Scheduler, cib: *mut XmlNode) -> c_int {
    // SAFETY: the module's contract
    let Some(scheduler) = (unsafe { scheduler.as_mut() }) else { return libc::EINVAL };
    scheduler.input = cib;
    0
}

/// Returns whether the partition has quorum.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_has_quorum(scheduler: *const Scheduler) -> bool {
    // SAFETY: the module's contract
    unsafe { scheduler.as_ref() }.is_some_and(|scheduler| scheduler.flags & HAS_QUORUM != 0)
}

/// Returns the node with a name, or null. Ignores case.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_find_node(scheduler: *const Scheduler, name: *const c_char) -> *mut Node {
    // SAFETY: the module's contract
    unsafe { scheduler.as_ref().map_or(null_mut(), |scheduler| find_node(scheduler.nodes, name, name_of)) }
}

/// Returns whether a node is online.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_online(node: *const Node) -> bool {
    // SAFETY: the module's contract
    unsafe { is_set(node, |details| details.online) == Some(true) }
}

/// Returns whether a node is joining.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_pending(node: *const Node) -> bool {
    // SAFETY: the module's contract
    unsafe { is_set(node, |details| details.pending) == Some(true) }
}

/// Returns whether a node needs no fencing. Returns false for null.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_clean(node: *const Node) -> bool {
    // SAFETY: the module's contract
    unsafe { is_set(node, |details| details.unclean) == Some(false) }
}

/// Returns whether a node is shutting down.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_shutting_down(node: *const Node) -> bool {
    // SAFETY: the module's contract
    unsafe { is_set(node, |details| details.shutdown) == Some(true) }
}

/// Returns whether a node is in maintenance.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_node_is_in_maintenance(node: *const Node) -> bool {
    // SAFETY: the module's contract
    unsafe { is_set(node, |details| details.maintenance) == Some(true) }
}

/// Calls a function for the active resources of a node until it returns false. Returns its last result, or false without one.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_foreach_active_resource(
    node: *mut Node,
    function: Option<unsafe extern "C-unwind" fn(*mut Resource, *mut c_void) -> bool>,
    data: *mut c_void,
) -> bool {
    // SAFETY: the module's contract
    let Some((node, function)) = unsafe { node.as_ref() }.zip(function) else { return false };
    // SAFETY: the same
    let mut active = unsafe { items((*node.details).running_rsc) }.peekable();
    // SAFETY: the user's function with a resource and the user's data
    active.peek().is_some() && active.all(|rsc| call(|| unsafe { function(rsc, data) }) == Some(true))
}

/// Returns the value of a node's attribute `shutdown` in a CIB, which owns it. Returns null unless there is exactly one.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cib_node_shutdown(cib: *mut XmlNode, node: *const c_char) -> *const c_char {
    // SAFETY: the module's contract
    let Some(node) = unsafe { text(node) }.filter(|name| !cib.is_null() && !name.contains('\'')) else { return null() };
    let path =
        format!("//{NODE_STATE}[@uname='{node}']/{TRANSIENT_ATTRIBUTES}/instance_attributes/nvpair[@name='shutdown']");
    // SAFETY: strings, the caller's CIB, and null or an element of it
    unsafe {
        let pair = get_xpath_object(c_text(&path).as_ptr(), cib, TRACE);
        if pair.is_null() { null() } else { crm_element_value(pair, c"value".as_ptr()) }
    }
}

/// Returns a resource's id.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_id(rsc: *const Resource) -> *const c_char {
    // SAFETY: the module's contract
    unsafe { rsc.as_ref() }.map_or(null(), |rsc| rsc.id)
}

/// Returns whether the cluster may start and stop a resource.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_is_managed(rsc: *const Resource) -> bool {
    // SAFETY: the module's contract
    unsafe { rsc.as_ref() }.is_some_and(|rsc| rsc.flags & IS_MANAGED != 0)
}
