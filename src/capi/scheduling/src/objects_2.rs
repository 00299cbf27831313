//! The structures of crm/pengine/pe_types.h in pacemaker 2.1. The header describes their fields. Raw pointers own nothing.
#![allow(missing_docs)]

use crate::{Filled, OwnedTime, OwnedXml, ParameterCache};
use capi_ffi::pacemaker::{List, Owned, OwnedList, OwnedMap, OwnedTable, OwnedText};
use capi_ffi::{In, Text};
use core_cib_model::values::DateTime;
use core_xml::Document;
use glib_sys::{GHashTable, GList, gboolean};
use libc::time_t;
use std::ffi::{c_char, c_int, c_uint, c_void};
use sys_xml::node::XmlNode;

/// The beginning of `pe_working_set_t`, which is all of it before 2.1.7.
#[repr(C)]
#[derive(Debug, Default)]
pub struct WorkingSet {
    pub input: OwnedXml,
    pub now: OwnedTime,
    pub dc_uuid: OwnedText,
    pub dc_node: *mut Node,
    pub stonith_action: *const c_char,
    pub placement_strategy: *const c_char,
    pub flags: u64,
    pub stonith_timeout: c_int,
    pub no_quorum_policy: c_uint,
    pub config_hash: OwnedTable,
    pub tickets: OwnedMap<Option<Owned<Ticket>>>,
    pub singletons: *mut GHashTable,
    pub nodes: OwnedList<*mut Node>,
    pub resources: OwnedList<*mut Resource>,
    /// Locations, orders, colocations and tickets.
    pub constraints: [*mut GList; 4],
    pub actions: *mut GList,
    pub failed: OwnedXml,
    pub op_defaults: *mut XmlNode,
    pub rsc_defaults: *mut XmlNode,
    pub num_synapse: c_int,
    pub max_valid_nodes: c_int,
    pub order_id: c_int,
    pub action_id: c_int,
    pub graph: OwnedXml,
    pub template_rsc_sets: OwnedMap<Option<Owned<Tag>>>,
    pub localhost: *const c_char,
    pub tags: OwnedMap<Option<Owned<Tag>>>,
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
#[derive(Debug, Default)]
pub struct Details {
    pub id: OwnedText,
    pub uname: OwnedText,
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
    pub running_rsc: OwnedList<*mut Resource>,
    pub allocated_rsc: OwnedList<*mut Resource>,
    pub attrs: OwnedTable,
    pub utilization: OwnedTable,
    pub digest_cache: OwnedTable,
    pub priority: c_int,
    pub data_set: *mut WorkingSet,
}

/// `pe_node_t`, which later releases call `pcmk_node_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Node {
    pub weight: c_int,
    pub fixed: gboolean,
    pub count: c_int,
    pub details: *mut Details,
    pub rsc_discover_mode: c_int,
}

/// `pe_resource_t`, which later releases call `pcmk_resource_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Resource {
    pub id: OwnedText,
    pub clone_name: OwnedText,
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
    pub pending_task: OwnedText,
    pub flags: u64,
    pub is_remote_node: gboolean,
    pub exclusive_discover: gboolean,
    /// Constraints and actions, which only the reference's scheduler uses.
    pub internal: [*mut GList; 5],
    pub allocated_to: *mut Node,
    pub partial_migration_target: *mut Node,
    pub partial_migration_source: *mut Node,
    pub running_on: OwnedList<*mut Node>,
    pub known_on: OwnedMap<Option<Owned<Node>>>,
    pub allowed_nodes: OwnedMap<Option<Owned<Node>>>,
    pub role: c_uint,
    pub next_role: c_uint,
    pub meta: OwnedTable,
    pub parameters: *mut GHashTable,
    pub utilization: OwnedTable,
    pub children: OwnedList<*mut Resource>,
    pub dangling_migrations: OwnedList<*mut Node>,
    pub container: *mut Resource,
    pub fillers: OwnedList<*mut Resource>,
    pub pending_node: *mut Node,
    pub lock_node: *mut Node,
    pub lock_time: time_t,
    pub parameter_cache: ParameterCache,
}

/// The memory of a resource. It begins with the public part.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Slot {
    pub public: Resource,
    /// Null, or the value of `xml` if that is not in the input.
    pub own_xml: OwnedXml,
}

/// `pe_ticket_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Ticket {
    pub id: OwnedText,
    pub granted: gboolean,
    pub last_granted: time_t,
    pub standby: gboolean,
    pub state: OwnedTable,
}

/// `pe_tag_t`.
#[repr(C)]
#[derive(Debug, Default)]
pub struct Tag {
    pub id: OwnedText,
    pub refs: OwnedList<OwnedText>,
}

impl Filled<WorkingSet> {
    /// Returns all nodes.
    #[must_use]
    pub fn nodes(&self) -> List<'_, Filled<Node>> {
        // SAFETY: the header describes a list of nodes, which stays until the scheduler is reset
        unsafe { List::from_ptr(self.get(|scheduler| scheduler.nodes.as_ptr())) }
    }
}

impl Filled<Details> {
    /// Returns the primitives that are active on the node.
    #[must_use]
    pub fn active_resources(&self) -> List<'_, Filled<Resource>> {
        // SAFETY: the header describes a list of resources, which stays until the scheduler is reset
        unsafe { List::from_ptr(self.get(|details| details.running_rsc.as_ptr())) }
    }
}

impl Filled<Node> {
    /// Returns the part that all copies of the node share.
    #[must_use]
    pub fn details(&self) -> In<'_, Filled<Details>> {
        // SAFETY: null, or details that stay until the scheduler is reset
        unsafe { self.get(|node| node.details).cast::<Filled<Details>>().as_ref() }
    }

    /// Returns the id.
    #[must_use]
    pub fn id(&self) -> Text<'_> {
        self.details().map_or_default(|details| details.text(|details| &details.id))
    }

    /// Returns the name, or null.
    #[must_use]
    pub fn name(&self) -> Text<'_> {
        self.details().map_or_default(|details| details.text(|details| &details.uname))
    }
}

impl Filled<Resource> {
    /// Returns a copy of the CIB that the resource was read from, and the time that it was read for.
    #[must_use]
    pub fn source(&self) -> Option<(Document, Option<DateTime>)> {
        // SAFETY: null or the resource's working set, which has not been reset
        let set = unsafe { self.get(|rsc| rsc.cluster).as_ref() }?;
        Some((set.input.read()?, set.now.read()))
    }
}
