//! Chooses a node for a primitive whose primaries are assigned.

use super::{Placing, capacity::ban_full_nodes};
use crate::Cause;
use core_cib_model::values::INFINITY;
use core_status::{Intent, NoQuorumPolicy, NodeIndex, Role, RscFlags, RscId, Status, Trust};
use core_types::Level;

/// Upstream's function, for the log.
const ASSIGN: &str = "pcmk__primitive_assign";

/// Assigns a primitive to a node or to none.
pub(super) fn choose_node(placing: &mut Placing<'_>, rsc: RscId, prefer: Option<NodeIndex>) {
    if placing.status[rsc].next_role == Role::Stopped {
        placing.ban_everywhere(rsc, &Cause::Stopped);
    }
    placing.trace.show_scores(placing.status, rsc);
    limit_next_role(placing.status, rsc);
    let status = &*placing.status;
    let choice = if !status[rsc].is(RscFlags::MANAGED) {
        status.current_node(rsc).map(|node| (node, status[node].score))
    } else if status.options.stop_all {
        None
    } else {
        let roomiest = ban_full_nodes(placing, rsc);
        best_node(placing, rsc, prefer.or(roomiest))
    };
    match choice {
        Some((node, score)) => {
            placing.assignments.assign(placing.status, rsc, node, score);
            placing.trace.show_utilization(rsc, node);
        }
        None if placing.assignments.is_on_trial(placing.status, rsc) => placing.assignments.close(rsc),
        None => drop(placing.assignments.assign_nowhere(placing.status, rsc)),
    }
    note_choice(placing.status, rsc, choice.map(|(node, _)| node));
    if placing.status[rsc].is_connection {
        update_connected_node(placing.status, rsc);
    }
}

/// Notes why a primitive got no node, or got one without a choice.
fn note_choice(status: &mut Status, rsc: RscId, choice: Option<NodeIndex>) {
    let resource = &status[rsc];
    if !resource.is(RscFlags::MANAGED) {
        let state = match choice {
            None => "inactive",
            Some(_) if resource.role == Role::Promoted => "promoted",
            Some(_) if resource.is(RscFlags::FAILED) => "failed",
            Some(_) => "active",
        };
        status.note(Level::Info, ASSIGN, |status| {
            let node = choice.map_or("no node", |node| &status[node].name);
            format!("Unmanaged resource {} assigned to {node}: {state}", status[rsc].id)
        });
        return;
    }

    // In these cases, the summary says what happens.
    if choice.is_some() || status.options.stop_all {
        return;
    }

    if !resource.is(RscFlags::ORPHAN) {
        status.note(Level::Info, ASSIGN, |status| format!("Resource {} cannot run anywhere", status[rsc].id));
    } else if !resource.running_on.is_empty() {
        status.note(Level::Info, ASSIGN, |status| format!("Stopping orphan resource {}", status[rsc].id));
    }
}

/// Keeps an unmanaged primitive in its role, and a frozen one from rising. Without any means of fencing that is enabled, nothing
/// is managed.
fn limit_next_role(status: &mut Status, rsc: RscId) {
    let (options, resource) = (&status.options, &mut status.resources[rsc]);
    if options.fencing_enabled && !options.has_fence_device {
        resource.flags.remove(RscFlags::MANAGED);
    }
    let is_frozen = !options.has_quorum && options.no_quorum_policy == NoQuorumPolicy::Freeze;
    let would_rise = resource.next_role > resource.role.max(Role::Stopped);
    let wanted = resource.next_role;
    if !resource.is(RscFlags::MANAGED) || (is_frozen && would_rise) {
        resource.next_role = resource.role;
    }

    if is_frozen && would_rise {
        status.note(Level::Notice, ASSIGN, |status| {
            let (id, role, wanted) = (&status[rsc].id, status[rsc].role.name(), wanted.name());
            format!("Resource {id} cannot be elevated from {role} to {wanted} due to no-quorum-policy=freeze")
        });
    }
}

/// Returns the usable node with the highest score, and that score. Among equal scores, `prefer` wins. So does the current node if
/// the score is positive, except for instances of unique clones. A guest counts as usable, because it may yet start.
fn best_node(placing: &Placing<'_>, rsc: RscId, prefer: Option<NodeIndex>) -> Option<(NodeIndex, i32)> {
    let status = &*placing.status;
    let (allowed, current) = (&status[rsc].allowed, status.current_node(rsc));
    let score = |node: NodeIndex| allowed.score(node).unwrap_or(-INFINITY);
    let best = placing.assignments.best_node(status, allowed, current)?;
    let preferred = prefer.filter(|node| score(*node) >= score(best).max(0) && status[*node].is_usable());
    let is_rebalanced =
        status[rsc].parent.is_some_and(|parent| status[parent].is_clone() && status[parent].is(RscFlags::UNIQUE));
    let is_worth_staying = !is_rebalanced && score(best) > 0 && status[best].is_usable();
    let stays = current.filter(|node| {
        is_worth_staying && status[*node].is_usable() && status[*node].score >= 0 && score(*node) == score(best)
    });
    let node = preferred.or(stays).unwrap_or(best);
    (score(node) >= 0 && (status[node].is_usable() || status.is_guest(node))).then_some((node, score(node)))
}

/// Marks a remote or guest node as online if its connection will run, or else as shutting down.
fn update_connected_node(status: &mut Status, connection: RscId) {
    let Some(node) = status.nodes.find(&status[connection].id) else { return };
    if status[connection].assigned.is_some() && status[connection].next_role != Role::Stopped {
        status[node].online = true;
        if status[node].trust == Trust::Suspect {
            status[node].trust = Trust::Unseen;
        }
    } else {
        status[node].intent = Intent::Leave;
    }
}
