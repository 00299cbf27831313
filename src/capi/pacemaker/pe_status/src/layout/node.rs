//! Fills and frees nodes.

use super::{Details, Node, Source, id_of, on_heap, utilization_table};
use crate::attributes::{free_table, new_table};
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::{free, malloc_text, table};
use capi_scheduling::string_table;
use core_status::{Entry, Intent, NodeIndex, NodeKind, Standby};
use glib_sys::{GHashTable, g_list_free};
use std::ffi::c_int;
use std::ptr::null_mut;

/// Returns a node with a score.
fn scored(snapshot: &Snapshot, id: NodeIndex, entry: Entry, is_fixed: bool) -> Node {
    Node {
        weight: entry.score,
        fixed: is_fixed.into(),
        count: 0,
        details: snapshot.details(id),
        rsc_discover_mode: entry.discovery as c_int,
    }
}

/// Returns a node with its own score. That is fixed for a cluster node whose state says that it is offline or shutting down.
pub(super) fn with_own_score(snapshot: &Snapshot, id: NodeIndex) -> Node {
    let node = &snapshot.status[id];
    let is_fixed = node.kind != NodeKind::Remote && !node.is_unseen() && (!node.online || node.is_leaving());
    scored(snapshot, id, snapshot.status.default_entry(id), is_fixed)
}

/// Returns a node with a resource's score.
pub(super) fn with_score(snapshot: &Snapshot, id: NodeIndex, entry: Entry) -> Node {
    scored(snapshot, id, entry, false)
}

/// Creates a table of nodes by their ids. It owns the nodes, but not their details.
///
/// # Safety
/// The details are filled, and live as long as the table.
pub(super) unsafe fn node_table(nodes: impl Iterator<Item = Node>) -> *mut GHashTable {
    let table = new_table(None, Some(libc::free));
    for node in nodes {
        // SAFETY: g_hash_table_insert(): a key that lives by the caller's contract, and a value for free(3)
        unsafe { glib_sys::g_hash_table_insert(table, id_of(&node).cast_mut().cast(), on_heap(node).cast()) };
    }
    table
}

/// Fills a node.
///
/// # Safety
/// Its structures are empty.
pub(super) unsafe fn fill(Source { set, snapshot, .. }: Source<'_>, id: NodeIndex) {
    let node = &snapshot.status[id];
    let details = Details {
        id: malloc_text(&node.id),
        uname: if node.name.is_empty() { null_mut() } else { malloc_text(&node.name) },
        kind: match node.kind {
            NodeKind::Ping => 0,
            NodeKind::Member => 1,
            NodeKind::Remote => 2,
        },
        online: node.online.into(),
        standby: node.is_standby().into(),
        standby_onfail: (node.standby == Standby::OnFail).into(),
        pending: node.pending.into(),
        unclean: node.is_unclean().into(),
        unseen: node.is_unseen().into(),
        shutdown: node.is_leaving().into(),
        expected_up: (node.intent == Intent::Stay).into(),
        is_dc: node.is_dc.into(),
        maintenance: node.maintenance.into(),
        rsc_discovery_enabled: node.probes_enabled.into(),
        remote_requires_reset: node.remote.requires_reset.into(),
        remote_was_fenced: node.remote.was_fenced.into(),
        remote_maintenance: node.remote.knows_maintenance.into(),
        unpacked: node.is_history_read.into(),
        num_resources: 0,
        remote_rsc: snapshot.resource(node.connection),
        running_rsc: snapshot.resource_list(&node.running),
        allocated_rsc: null_mut(),
        attrs: string_table(&node.attributes),
        utilization: utilization_table(&node.utilization),
        digest_cache: table(),
        priority: node.priority,
        data_set: set,
    };
    // SAFETY: the caller's contract
    unsafe {
        snapshot.details(id).write(details);
        snapshot.node(id).write(with_own_score(snapshot, id));
    }
}

/// Frees what a node owns.
///
/// # Safety
/// The node is not used any more.
pub(crate) unsafe fn clear_node(details: &Details) {
    // SAFETY: null, or values that the node owns
    unsafe {
        for table in [details.attrs, details.utilization, details.digest_cache] {
            free_table(table.cast());
        }
        g_list_free(details.running_rsc);
        g_list_free(details.allocated_rsc);
        free(details.id);
        free(details.uname);
    }
}
