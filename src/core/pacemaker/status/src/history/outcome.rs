//! Applies the result of a replay: the resource's role on the node, and the reaction to failures.

use super::active::add_running;
use crate::{NodeIndex, OnFail, RequiredAction, Role, RscFlags, RscId, Status, Task};
use core_values::INFINITY;

/// Applies the `on-fail` reaction to an unresolved failure. Returns a bundle's container that must stop.
fn react(status: &mut Status, rsc: RscId, node: NodeIndex, reaction: OnFail) -> Option<RscId> {
    let is_active = status[rsc].role > Role::Stopped;
    let container = status[rsc].container.filter(|_| reaction == OnFail::RestartContainer);
    let restarts = match reaction {
        OnFail::Recover => is_active,
        OnFail::RestartContainer | OnFail::ResetRemote => true,
        _ => false,
    };
    if restarts {
        status[rsc].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
    }
    match reaction {
        OnFail::Ignore | OnFail::Recover | OnFail::RestartContainer => {}
        OnFail::Demote => {
            status[rsc].flags |= RscFlags::FAILED;
            status.require(rsc, Task::Demote, node);
        }
        OnFail::ResetRemote => reset_remote_node(status, rsc),
        OnFail::Migrate => status.add_location(rsc, Some(node), -INFINITY),
        OnFail::Block => status[rsc].block(),
        OnFail::Stop => status[rsc].next_role = Role::Stopped,
        OnFail::Standby => {
            status[node].standby = true;
            status[node].standby_on_fail = true;
        }
        OnFail::Fence => status.fence_node(node, &format!("{} failed there", status[rsc].id), false),
    }
    match container {
        Some(_) if status.resources.is_bundled(rsc) => return container,
        Some(container) => status.require(container, Task::Stop, node),
        None if restarts && is_active => status.require(rsc, Task::Stop, node),
        None => {}
    }
    None
}

/// Fences the remote node of a failed connection. With a `reconnect_interval`, the connection stays stopped for now.
fn reset_remote_node(status: &mut Status, connection: RscId) {
    let remote = status.nodes.find(&status[connection].id).filter(|_| status[connection].is_connection);
    if let Some(remote) = remote.filter(|remote| status.is_remote(*remote) && !status[*remote].was_fenced)
        && status.options.fencing_enabled
    {
        status.fence_node(remote, "remote connection is unrecoverable", false);
    }
    if status[connection].reconnect_interval > 0 {
        status[connection].next_role = Role::Stopped;
    }
}

/// Applies the role and the worst reaction to failures that the history left.
/// Returns a bundle's container that must stop, wherever it turns out to run.
pub(super) fn apply_outcome(status: &mut Status, rsc: RscId, node: NodeIndex, on_fail: OnFail) -> Option<RscId> {
    remember_known_state(status, rsc, node);
    fence_lost_host(status, rsc, node);
    // a node that will be fenced needs no other recovery
    let reaction = if status[node].unclean { OnFail::Ignore } else { on_fail };
    let container = react(status, rsc, node, reaction);
    if status[rsc].is(RscFlags::FAILED)
        && status[rsc].is_connection
        && let Some(remote) = status.nodes.find(&status[rsc].id)
        && status[remote].unclean
    {
        // a failed connection cannot show that its node is healthy
        status[remote].unseen = false;
    }
    let has_colon = status[rsc].history_name.as_ref().is_some_and(|name| name.contains(':'));
    if !matches!(status[rsc].role, Role::Stopped | Role::Unknown) {
        add_running(status, rsc, node, on_fail != OnFail::Ignore);
        status[rsc].flags |= match reaction {
            OnFail::Ignore => RscFlags::empty(),
            OnFail::Demote | OnFail::Block => RscFlags::FAILED,
            _ => RscFlags::FAILED | RscFlags::NEEDS_STOP,
        };
    } else if has_colon {
        // an inactive instance is free for other nodes
        status.resources.set_history_name(rsc, None);
    } else {
        status.demands.push(RequiredAction::DropStop(rsc, node));
    }
    let resource = &status[rsc];
    if resource.role == Role::Stopped
        && resource.partial_migration.is_some_and(|(source, _)| source == node)
        && !resource.running_on.is_empty()
    {
        status[rsc].role = Role::Started;
    }
    container
}

/// Records that the resource's state is known on the node. For anonymous instances, this holds for the whole clone.
fn remember_known_state(status: &mut Status, rsc: RscId, node: NodeIndex) {
    let mut next = Some(rsc).filter(|rsc| status[*rsc].role != Role::Unknown);
    while let Some(rsc) = next {
        if !status[rsc].known_on.contains(&node) {
            status[rsc].known_on.push(node);
        }
        next = status[rsc].parent.filter(|_| !status[rsc].is(RscFlags::UNIQUE));
    }
}

/// Fences a node that is offline although a managed resource is active there. Skips nodes in maintenance, and all
/// but guests if fencing is disabled.
fn fence_lost_host(status: &mut Status, rsc: RscId, node: NodeIndex) {
    let state = &status[node];
    let is_lost = !state.online && !state.maintenance;
    if status[rsc].role <= Role::Stopped || !is_lost || !status[rsc].is(RscFlags::MANAGED) {
        return;
    }
    let id = status[rsc].id.clone();
    let mut reason = format!("{id} is thought to be active there");
    if status.is_guest(node) {
        status[rsc].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
    } else if !status.options.fencing_enabled {
        return;
    } else if status.is_remote(node)
        && status[node].connection.is_some_and(|connection| !status[connection].is(RscFlags::FAILED))
    {
        status[node].unseen = true;
        reason = format!(
            "{id} is active there (fencing will be revoked if remote connection can be re-established elsewhere)"
        );
    }
    status.fence_node(node, &reason, false);
}
