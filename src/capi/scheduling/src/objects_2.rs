//! The structures of crm/pengine/pe_types.h in pacemaker 2.1. The header describes their fields, and who owns each value.
#![allow(missing_docs)]

use crate::Time;
use glib_sys::{GHashTable, GList, gboolean};
use libc::time_t;
use std::ffi::{c_char, c_int, c_uint, c_void};
use sys_xml::node::XmlNode;

/// The beginning of `pe_working_set_t`, which is all of it before 2.1.7.
#[repr(C)]
#[derive(Debug)]
pub struct WorkingSet {
    pub input: *mut XmlNode,
    pub now: *mut Time,
    pub dc_uuid: *mut c_char,
    pub dc_node: *mut Node,
    pub stonith_action: *const c_char,
    pub placement_strategy: *const c_char,
    pub flags: u64,
    pub stonith_timeout: c_int,
    pub no_quorum_policy: c_uint,
    pub config_hash: *mut GHashTable,
    pub tickets: *mut GHashTable,
    pub singletons: *mut GHashTable,
    pub nodes: *mut GList,
    pub resources: *mut GList,
    /// Locations, orders, colocations and tickets.
    pub constraints: [*mut GList; 4],
    pub actions: *mut GList,
    pub failed: *mut XmlNode,
    pub op_defaults: *mut XmlNode,
    pub rsc_defaults: *mut XmlNode,
    pub num_synapse: c_int,
    pub max_valid_nodes: c_int,
    pub order_id: c_int,
    pub action_id: c_int,
    pub graph: *mut XmlNode,
    pub template_rsc_sets: *mut GHashTable,
    pub localhost: *const c_char,
    pub tags: *mut GHashTable,
    pub blocked_resources: c_int,
    pub disabled_resources: c_int,
    pub param_check: *mut GList,
    pub stop_needed: *mut GList,
    pub recheck_by: time_t,
    pub ninstances: c_int,
    pub shutdown_lock: c_uint,
    pub priority_fencing_delay: c_int,
    /// `priv`, which belongs to the caller.
    pub private: *mut c_void,
}

/// `struct pe_node_shared_s`.
#[repr(C)]
#[derive(Debug)]
pub struct Details {
    pub id: *mut c_char,
    pub uname: *mut c_char,
    pub kind: c_uint,
    pub online: gboolean,
    pub standby: gboolean,
    pub standby_onfail: gboolean,
    pub pending: gboolean,
    pub unclean: gboolean,
    pub unseen: gboolean,
    pub shutdown: gboolean,
    pub expected_up: gboolean,
    pub is_dc: gboolean,
    pub maintenance: gboolean,
    pub rsc_discovery_enabled: gboolean,
    pub remote_requires_reset: gboolean,
    pub remote_was_fenced: gboolean,
    pub remote_maintenance: gboolean,
    pub unpacked: gboolean,
    pub num_resources: c_int,
    pub remote_rsc: *mut Resource,
    pub running_rsc: *mut GList,
    pub allocated_rsc: *mut GList,
    pub attrs: *mut GHashTable,
    pub utilization: *mut GHashTable,
    pub digest_cache: *mut GHashTable,
    pub priority: c_int,
    pub data_set: *mut WorkingSet,
}

/// `pe_node_t`, which later releases call `pcmk_node_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Node {
    pub weight: c_int,
    pub fixed: gboolean,
    pub count: c_int,
    pub details: *mut Details,
    pub rsc_discover_mode: c_int,
}

/// `pe_resource_t`, which later releases call `pcmk_resource_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Resource {
    pub id: *mut c_char,
    pub clone_name: *mut c_char,
    pub xml: *mut XmlNode,
    pub orig_xml: *mut XmlNode,
    pub ops_xml: *mut XmlNode,
    pub cluster: *mut WorkingSet,
    pub parent: *mut Resource,
    pub variant: c_int,
    /// `variant_opaque`, which points to the snapshot.
    pub private: *mut c_void,
    /// Its `resource_object_functions_t`.
    pub fns: *mut std::ffi::c_void,
    pub cmds: *mut c_void,
    pub recovery_type: c_uint,
    pub restart_type: c_uint,
    pub priority: c_int,
    pub stickiness: c_int,
    pub sort_index: c_int,
    pub failure_timeout: c_int,
    pub migration_threshold: c_int,
    pub remote_reconnect_ms: c_uint,
    pub pending_task: *mut c_char,
    pub flags: u64,
    pub is_remote_node: gboolean,
    pub exclusive_discover: gboolean,
    /// Constraints and actions, which only the reference's scheduler uses.
    pub internal: [*mut GList; 5],
    pub allocated_to: *mut Node,
    pub partial_migration_target: *mut Node,
    pub partial_migration_source: *mut Node,
    pub running_on: *mut GList,
    pub known_on: *mut GHashTable,
    pub allowed_nodes: *mut GHashTable,
    pub role: c_uint,
    pub next_role: c_uint,
    pub meta: *mut GHashTable,
    pub parameters: *mut GHashTable,
    pub utilization: *mut GHashTable,
    pub children: *mut GList,
    pub dangling_migrations: *mut GList,
    pub container: *mut Resource,
    pub fillers: *mut GList,
    pub pending_node: *mut Node,
    pub lock_node: *mut Node,
    pub lock_time: time_t,
    pub parameter_cache: *mut GHashTable,
}

/// The memory of a resource. It begins with the public part.
#[repr(C)]
#[derive(Debug)]
pub struct Slot {
    pub public: Resource,
    /// Null, or the value of `xml` if that is not in the input.
    pub own_xml: *mut XmlNode,
}

/// `pe_ticket_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Ticket {
    pub id: *mut c_char,
    pub granted: gboolean,
    pub last_granted: time_t,
    pub standby: gboolean,
    pub state: *mut GHashTable,
}

/// `pe_tag_t`.
#[repr(C)]
#[derive(Debug)]
pub struct Tag {
    pub id: *mut c_char,
    pub refs: *mut GList,
}

/// Returns a node's id.
///
/// # Safety
/// The node's details live.
#[must_use]
pub unsafe fn id_of(node: &Node) -> *const c_char {
    // SAFETY: the caller's contract
    unsafe { (*node.details).id }
}

/// Returns a node's name, or null.
///
/// # Safety
/// The node's details live.
#[must_use]
pub unsafe fn name_of(node: &Node) -> *const c_char {
    // SAFETY: the caller's contract
    unsafe { (*node.details).uname }
}

/// Returns the CIB and the time that a resource was read for.
///
/// # Safety
/// The resource's scheduler was not reset.
#[must_use]
pub unsafe fn source_of(rsc: &Resource) -> Option<(*const XmlNode, *const Time)> {
    // SAFETY: the caller's contract
    let set = unsafe { rsc.cluster.as_ref() }?;
    Some((set.input, set.now))
}
