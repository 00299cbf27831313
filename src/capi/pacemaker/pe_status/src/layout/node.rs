//! Fills nodes.

use super::{Details, Node, Source, utilization_table};
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::{Owned, OwnedList, OwnedMap, OwnedTable, OwnedText};
use core_status::{Entry, Intent, NodeIndex, NodeKind, Standby};
use std::ffi::c_int;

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
pub(super) unsafe fn node_table(nodes: impl Iterator<Item = Node>) -> OwnedMap<Option<Owned<Node>>> {
    // SAFETY: filled details have an id, which lives as long as they do
    unsafe { OwnedMap::with_borrowed_keys(nodes.map(|node| ((*node.details).id.as_text().as_ptr(), Owned::new(node)))) }
}

/// Fills a node.
///
/// # Safety
/// Its structures are empty.
pub(super) unsafe fn fill(Source { set, snapshot, .. }: Source<'_>, id: NodeIndex) {
    let node = &snapshot.status[id];
    let details = Details {
        id: OwnedText::new(&node.id),
        uname: if node.name.is_empty() { OwnedText::default() } else { OwnedText::new(&node.name) },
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
        allocated_rsc: OwnedList::default(),
        attrs: OwnedTable::with_pairs(&node.attributes),
        utilization: utilization_table(&node.utilization),
        digest_cache: OwnedTable::with_pairs::<&str, &str>([]),
        priority: node.priority,
        data_set: set,
    };

    // SAFETY: structures of the snapshot, which are empty, so that nothing refers to them yet
    unsafe {
        snapshot.details(id).write(details);
        snapshot.node(id).write(with_own_score(snapshot, id));
    }
}
