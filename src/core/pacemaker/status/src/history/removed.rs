//! Remote nodes whose connections were deleted while resources still ran there. Upstream has no counterpart: it forgets such a node
//! with the connection's history, and starts the resources a second time.
//!
//! The node comes back into the plan for as long as the controller has doubts about it. An open connection stops the resources
//! as usual. Without one they count as active, as on a node in maintenance, because the machine is no longer the cluster's to fence.

use super::{doubts::is_closed, orphan::create_orphaned_connection};
use crate::{Doubt, NodeIndex, Status};
use core_cib_model::status::NodeState;
use core_messages::departure::Departure;
use core_types::Level;

/// Adds the removed remote nodes that doubts are about, and returns them. Must precede the reading of histories.
pub(super) fn restore_nodes(status: &mut Status, doubts: &[Doubt]) -> Vec<NodeIndex> {
    if doubts.is_empty() || !status.has_safeguard(Departure::EvidenceOutlivesHistory) {
        return Vec::new();
    }

    let input = status.input.clone();
    let states = || NodeState::all_in(&input.cib);
    let mut restored = Vec::new();
    for name in states().filter(|state| state.is_remote()).filter_map(NodeState::id) {
        let is_known = status.resources.find(name).is_some();
        let has_history =
            || states().filter_map(NodeState::name).any(|host| !input.recorded_operations(host, name).is_empty());
        if is_known || !doubts.iter().any(|doubt| concerns(status, doubt, name)) || has_history() {
            continue;
        }

        let connection = create_orphaned_connection(status, name);
        restored.extend(connection.and_then(|_| status.nodes.find(name)));
    }
    restored
}

/// Returns whether a doubt is about a remote node's connection or a resource there. That of a bundle ends with its container.
fn concerns(status: &Status, doubt: &Doubt, node: &str) -> bool {
    let is_bundled = || {
        let found = status.resources.find_all(&doubt.resource);
        found.into_iter().any(|rsc| status.resources.is_bundled(rsc))
    };
    !doubt.was_fenced && (doubt.resource == node || (doubt.node == node && !is_bundled()))
}

/// Puts those of the restored nodes in maintenance whose connections have turned out to be closed.
pub(super) fn freeze_unreachable(status: &mut Status, restored: &[NodeIndex]) {
    for &node in restored {
        let is_unreachable = status[node].connection.is_some_and(|connection| is_closed(status, connection));
        if !is_unreachable || !status.options.fencing_enabled {
            continue;
        }

        status[node].maintenance = true;
        status.note(Level::Warning, "unpack_status", |status| {
            let name = &status[node].name;
            format!(
                "Resources may still run on the deleted remote node {name}, so they do not start elsewhere. \
                 Stop them there, and then run: crm_node --force --remove {name}"
            )
        });
    }
}
