//! The structures of crm/pengine/pe_types.h in pacemaker 2.1. The header describes their fields, and who owns each value.

use capi_scheduling::Time;
use glib_sys::{GHashTable, GList, gboolean};
use libc::time_t;
use std::ffi::{c_char, c_int, c_uint, c_void};
use sys_xml::node::XmlNode;

/// `pe_working_set_t`.
#[repr(C)]
pub(crate) struct WorkingSet {
    pub(crate) input: *mut XmlNode,
    pub(crate) now: *mut Time,
    pub(crate) dc_uuid: *mut c_char,
    pub(crate) dc_node: *mut Node,
    pub(crate) stonith_action: *const c_char,
    pub(crate) placement_strategy: *const c_char,
    pub(crate) flags: u64,
    pub(crate) stonith_timeout: c_int,
    pub(crate) no_quorum_policy: c_uint,
    pub(crate) config_hash: *mut GHashTable,
    pub(crate) tickets: *mut GHashTable,
    pub(crate) singletons: *mut GHashTable,
    pub(crate) nodes: *mut GList,
    pub(crate) resources: *mut GList,
    /// Locations, orders, colocations and tickets.
    pub(crate) constraints: [*mut GList; 4],
    pub(crate) actions: *mut GList,
    pub(crate) failed: *mut XmlNode,
    pub(crate) op_defaults: *mut XmlNode,
    pub(crate) rsc_defaults: *mut XmlNode,
    pub(crate) num_synapse: c_int,
    pub(crate) max_valid_nodes: c_int,
    pub(crate) order_id: c_int,
    pub(crate) action_id: c_int,
    pub(crate) graph: *mut XmlNode,
    pub(crate) template_rsc_sets: *mut GHashTable,
    pub(crate) localhost: *const c_char,
    pub(crate) tags: *mut GHashTable,
    pub(crate) blocked_resources: c_int,
    pub(crate) disabled_resources: c_int,
    pub(crate) param_check: *mut GList,
    pub(crate) stop_needed: *mut GList,
    pub(crate) recheck_by: time_t,
    pub(crate) ninstances: c_int,
    pub(crate) shutdown_lock: c_uint,
    pub(crate) priority_fencing_delay: c_int,
    /// `priv`, which belongs to the caller.
    pub(crate) private: *mut c_void,
}

/// `struct pe_node_shared_s`.
#[repr(C)]
pub(crate) struct Details {
    pub(super) id: *mut c_char,
    pub(super) uname: *mut c_char,
    pub(super) kind: c_uint,
    pub(super) online: gboolean,
    pub(super) standby: gboolean,
    pub(super) standby_onfail: gboolean,
    pub(super) pending: gboolean,
    pub(super) unclean: gboolean,
    pub(super) unseen: gboolean,
    pub(super) shutdown: gboolean,
    pub(super) expected_up: gboolean,
    pub(super) is_dc: gboolean,
    pub(super) maintenance: gboolean,
    pub(super) rsc_discovery_enabled: gboolean,
    pub(super) remote_requires_reset: gboolean,
    pub(super) remote_was_fenced: gboolean,
    pub(super) remote_maintenance: gboolean,
    pub(super) unpacked: gboolean,
    pub(super) num_resources: c_int,
    pub(super) remote_rsc: *mut Resource,
    pub(super) running_rsc: *mut GList,
    pub(super) allocated_rsc: *mut GList,
    pub(super) attrs: *mut GHashTable,
    pub(super) utilization: *mut GHashTable,
    pub(super) digest_cache: *mut GHashTable,
    pub(super) priority: c_int,
    pub(super) data_set: *mut WorkingSet,
}

/// `pe_node_t`.
#[repr(C)]
pub(crate) struct Node {
    pub(super) weight: c_int,
    pub(super) fixed: gboolean,
    pub(super) count: c_int,
    pub(crate) details: *mut Details,
    pub(super) rsc_discover_mode: c_int,
}

/// `pe_resource_t`.
#[repr(C)]
pub(crate) struct Resource {
    pub(crate) id: *mut c_char,
    pub(super) clone_name: *mut c_char,
    pub(super) xml: *mut XmlNode,
    pub(super) orig_xml: *mut XmlNode,
    pub(super) ops_xml: *mut XmlNode,
    pub(super) cluster: *mut WorkingSet,
    pub(super) parent: *mut Resource,
    pub(super) variant: c_int,
    /// `variant_opaque`, which points to the snapshot.
    pub(crate) private: *mut c_void,
    /// Its `resource_object_functions_t`.
    pub(super) fns: *mut std::ffi::c_void,
    pub(super) cmds: *mut c_void,
    pub(super) recovery_type: c_uint,
    pub(super) restart_type: c_uint,
    pub(super) priority: c_int,
    pub(super) stickiness: c_int,
    pub(super) sort_index: c_int,
    pub(super) failure_timeout: c_int,
    pub(super) migration_threshold: c_int,
    pub(super) remote_reconnect_ms: c_uint,
    pub(super) pending_task: *mut c_char,
    pub(super) flags: u64,
    pub(super) is_remote_node: gboolean,
    pub(super) exclusive_discover: gboolean,
    /// Constraints and actions, which only the reference's scheduler uses.
    pub(super) internal: [*mut GList; 5],
    pub(super) allocated_to: *mut Node,
    pub(super) partial_migration_target: *mut Node,
    pub(super) partial_migration_source: *mut Node,
    pub(super) running_on: *mut GList,
    pub(super) known_on: *mut GHashTable,
    pub(super) allowed_nodes: *mut GHashTable,
    pub(super) role: c_uint,
    pub(super) next_role: c_uint,
    pub(super) meta: *mut GHashTable,
    pub(super) parameters: *mut GHashTable,
    pub(super) utilization: *mut GHashTable,
    pub(super) children: *mut GList,
    pub(super) dangling_migrations: *mut GList,
    pub(super) container: *mut Resource,
    pub(super) fillers: *mut GList,
    pub(super) pending_node: *mut Node,
    pub(super) lock_node: *mut Node,
    pub(super) lock_time: time_t,
    pub(super) parameter_cache: *mut GHashTable,
}

/// The memory of a resource. It begins with the public part.
#[repr(C)]
pub(crate) struct Slot {
    pub(super) public: Resource,
    /// Null, or the value of `xml` if that is not in the input.
    pub(super) own_xml: *mut XmlNode,
}

/// `pe_ticket_t`.
#[repr(C)]
pub(super) struct Ticket {
    pub(super) id: *mut c_char,
    pub(super) granted: gboolean,
    pub(super) last_granted: time_t,
    pub(super) standby: gboolean,
    pub(super) state: *mut GHashTable,
}

/// `pe_tag_t`.
#[repr(C)]
pub(super) struct Tag {
    pub(super) id: *mut c_char,
    pub(super) refs: *mut GList,
}
