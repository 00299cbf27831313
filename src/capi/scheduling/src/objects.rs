//! The scheduler's structures in pacemaker 3.0 (crm/common/{scheduler,nodes,resources}.h). libpe_status creates and frees them,
//! and libcrmcommon has functions that read them.

use crate::Time;
use core_types::Release;
use glib_sys::{GList, gboolean};
use std::ffi::{c_char, c_uint, c_void};
use sys_xml::node::XmlNode;

/// The bit of [`Scheduler::flags`] for a partition with quorum, also in pacemaker 2.1.
pub const HAS_QUORUM: u64 = 1;
/// The bit of [`Resource::flags`] for a managed resource, also in pacemaker 2.1.
pub const IS_MANAGED: u64 = 1 << 1;
/// The default of [`Scheduler::no_quorum_policy`], also in pacemaker 2.1.
pub const NO_QUORUM_STOP: c_uint = 1;

/// The bit of [`Scheduler::flags`] for `symmetric-cluster`.
pub const SYMMETRIC: u64 = 1 << 1;
/// The bit for `concurrent-fencing`.
pub const CONCURRENT_FENCING: u64 = 1 << 7;
/// The bit for `stop-orphan-resources`.
pub const STOP_ORPHANS: u64 = 1 << 8;
/// The bit for `stop-orphan-actions`.
pub const CANCEL_ORPHAN_OPERATIONS: u64 = 1 << 9;

/// Returns the flags of an empty scheduler, also in pacemaker 2.1.
#[must_use]
pub fn default_flags(release: Release) -> u64 {
    let fencing = if release.fences_concurrently() { CONCURRENT_FENCING } else { 0 };
    SYMMETRIC | STOP_ORPHANS | CANCEL_ORPHAN_OPERATIONS | fencing
}

/// `pcmk_scheduler_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Scheduler {
    /// Null or the CIB, which the structure owns.
    pub input: *mut XmlNode,
    /// Null or the designated controller.
    pub dc_node: *mut Node,
    /// Options and facts about the cluster.
    pub flags: u64,
    /// An `enum pe_quorum_policy`.
    pub no_quorum_policy: c_uint,
    /// All nodes.
    pub nodes: *mut GList,
    /// The function that resets the structure, once libpe_status has filled it. libcrmcommon cannot link that library.
    pub private: Option<unsafe extern "C-unwind" fn(*mut Scheduler)>,
}

/// `pcmk_node_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Node {
    /// Unused.
    pub assign: *mut c_void,
    /// Its state.
    pub details: *mut NodeDetails,
    /// Its id and its name.
    pub private: *mut NodeNames,
}

/// `struct pcmk__node_details`.
#[repr(C)]
#[derive(Debug)]
pub struct NodeDetails {
    /// Whether the node is an active member, or its connection is established.
    pub online: gboolean,
    /// Whether it is joining.
    pub pending: gboolean,
    /// Whether its state is unsafe until it is fenced.
    pub unclean: gboolean,
    /// Whether it is shutting down.
    pub shutdown: gboolean,
    /// Whether its resources are left alone.
    pub maintenance: gboolean,
    /// The primitives that are active on it.
    pub running_rsc: *mut GList,
}

/// `pcmk__node_private_t`, in a layout of our own. It is opaque to callers.
#[repr(C)]
#[derive(Debug)]
pub struct NodeNames {
    /// The id in the CIB.
    pub id: *mut c_char,
    /// Null or the name.
    pub uname: *mut c_char,
}

/// `pcmk_resource_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Resource {
    /// Data of libpe_status, which begins with a pointer to the resource's scheduler.
    pub private: *mut c_void,
    /// The id, for instances of clones with their number.
    pub id: *mut c_char,
    /// Properties that are set or not.
    pub flags: u64,
}

/// Returns a node's id.
///
/// # Safety
/// The node's scheduler was not reset.
#[must_use]
pub unsafe fn id_of(node: &Node) -> *const c_char {
    // SAFETY: the caller's contract
    unsafe { (*node.private).id }
}

/// Returns a node's name, or null.
///
/// # Safety
/// The node's scheduler was not reset.
#[must_use]
pub unsafe fn name_of(node: &Node) -> *const c_char {
    // SAFETY: the caller's contract
    unsafe { (*node.private).uname }
}

/// Returns the CIB and the time that a resource was read for. This generation keeps no time, so that is null.
///
/// # Safety
/// The resource's scheduler was not reset.
#[must_use]
pub unsafe fn source_of(rsc: &Resource) -> Option<(*const XmlNode, *const Time)> {
    // SAFETY: the caller's contract
    let scheduler = unsafe { rsc.private.cast::<*const Scheduler>().as_ref()?.as_ref() }?;
    Some((scheduler.input, std::ptr::null()))
}
