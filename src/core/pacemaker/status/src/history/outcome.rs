//! What follows from a resource's history on one node, once it is replayed.
//!
//! What must hold afterwards:
//! - A node that is offline with an active resource is fenced. On a node that will be fenced, no failure needs another reaction.
//! - Each reaction to a failure has a [`Repair`] where the resource is, or restricts where it may run.
//! - A resource is listed on the node exactly if it is active there. Otherwise it needs no stop there.

use super::active::add_running;
use crate::{
    Basis, NodeIndex, OnFail, Remedy, RequiredAction, Role, RscFlags, RscId, Standby, Status, Task, Trust, Unsettled,
};
use core_cib_model::values::INFINITY;
use core_messages::departure::Departure;

/// What brings a failed resource back to health where it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Repair {
    Demote,
    Restart,
    RestartContainer(RscId),
}

/// A resource on a node, and the reaction that is due there.
#[derive(Clone, Copy)]
pub(super) struct Outcome {
    rsc: RscId,
    node: NodeIndex,
    is_active: bool,
    reaction: OnFail,
}

impl Outcome {
    /// Applies the role and the worst reaction to failures that a replay has left. Returns a bundle's container that must stop,
    /// wherever it turns out to run.
    pub(super) fn apply(status: &mut Status, rsc: RscId, node: NodeIndex, due: OnFail) -> Option<RscId> {
        let is_active = status[rsc].role > Role::Stopped;
        remember_known_state(status, rsc, node);
        if is_active {
            let is_guest_spared = can_reconnect(status, node);
            if !is_guest_spared {
                fence_lost_host(status, rsc, node);
            }

            // The failure is ignored below because the node is unclean, but a new connection will revoke that.
            let is_overlooked = due != OnFail::Ignore && status.is_remote(node) && status[node].trust == Trust::Suspect;
            if status[rsc].is(RscFlags::MANAGED)
                && (is_guest_spared || is_overlooked)
                && status.depart(Departure::ReconnectComesFirst, rsc, Some(node))
            {
                // After a failed demotion, the history shows too low a role.
                let basis = if due == OnFail::Ignore { Basis::History } else { Basis::Uncounted };
                status.unsettled.push(Unsettled { rsc, node, remedy: Remedy::Probe, basis, doubt: None });
            }
        }
        let outcome =
            Outcome { rsc, node, is_active, reaction: if status[node].is_unclean() { OnFail::Ignore } else { due } };
        let repair = outcome.repair(status);
        let has_failed = repair.is_some() || status[rsc].is(RscFlags::FAILED);
        status[rsc].flags |= outcome.damage(repair);
        outcome.restrict(status);
        if has_failed {
            confirm_loss_of_remote_node(status, rsc);
        }
        let container = repair.and_then(|repair| outcome.demand(repair, status));
        outcome.list(status, due != OnFail::Ignore);
        container
    }

    /// Returns the repair that the reaction asks for. The more severe ones give the place up instead.
    fn repair(self, status: &Status) -> Option<Repair> {
        match (self.reaction, status[self.rsc].container) {
            (OnFail::Demote, _) => Some(Repair::Demote),
            (OnFail::RestartContainer, Some(container)) => Some(Repair::RestartContainer(container)),
            (OnFail::RestartContainer | OnFail::ResetRemote, _) => Some(Repair::Restart),
            (OnFail::Recover, _) if self.is_active => Some(Repair::Restart),
            _ => None,
        }
    }

    /// Returns whether the resource counts as failed, and must stop before it can be healthy again.
    fn damage(self, repair: Option<Repair>) -> RscFlags {
        match self.reaction {
            OnFail::Ignore => RscFlags::empty(),
            _ if !self.is_active && repair.is_none() => RscFlags::empty(),
            OnFail::Demote | OnFail::Block => RscFlags::FAILED,
            _ => RscFlags::FAILED | RscFlags::NEEDS_STOP,
        }
    }

    /// Requires the first action of a repair. Returns a bundle's container instead, whose node is not known yet.
    fn demand(self, repair: Repair, status: &mut Status) -> Option<RscId> {
        match repair {
            Repair::RestartContainer(container) if status.resources.is_bundled(self.rsc) => return Some(container),
            Repair::RestartContainer(container) => status.require(container, Task::Stop, self.node),
            Repair::Restart if self.is_active => status.require(self.rsc, Task::Stop, self.node),
            Repair::Restart => {}
            Repair::Demote => status.require(self.rsc, Task::Demote, self.node),
        }
        None
    }

    /// Restricts the resource, its node, or the remote node that it connects to.
    fn restrict(self, status: &mut Status) {
        let Outcome { rsc, node, .. } = self;
        match self.reaction {
            OnFail::Ignore | OnFail::Demote | OnFail::Recover | OnFail::RestartContainer => {}
            OnFail::ResetRemote => reset_remote_node(status, rsc),
            OnFail::Migrate => status.add_location(rsc, Some(node), -INFINITY),
            OnFail::Block => status[rsc].block(),
            OnFail::Stop => status[rsc].next_role = Role::Stopped,
            OnFail::Standby => status[node].standby = Standby::OnFail,
            OnFail::Fence => status.fence_node(node, &format!("{} failed there", status[rsc].id), false),
        }
    }

    /// Lists the resource on the node if it is active there.
    fn list(self, status: &mut Status, has_failed: bool) {
        let Outcome { rsc, node, .. } = self;
        if self.is_active {
            return add_running(status, rsc, node, has_failed);
        }
        if status[rsc].history_name.as_ref().is_some_and(|name| name.contains(':')) {
            // an inactive instance is free for other nodes
            status.resources.set_history_name(rsc, None);
        } else {
            status.demands.push(RequiredAction::DropStop(rsc, node));
        }
        // it has left this node halfway through a migration, and runs on the target
        let resource = &mut status[rsc];
        let has_left =
            resource.role == Role::Stopped && resource.partial_migration.is_some_and(|(source, _)| source == node);
        if has_left && !resource.running_on.is_empty() {
            resource.role = Role::Started;
        }
    }
}

/// Combines a resource's role on the node that was just read with its `target-role` and its role on the other nodes.
pub(super) fn merge_role(status: &mut Status, rsc: RscId, role_elsewhere: Role) {
    let resource = &mut status[rsc];
    if let Some(limit) = resource.target_role
        && (resource.next_role == Role::Unknown || limit < resource.next_role)
    {
        resource.next_role = limit;
    }
    resource.role = resource.role.max(role_elsewhere);
}

/// Returns whether a node is a guest that only lacks its connection, as after a restart of Pacemaker on its host.
pub(super) fn can_reconnect(status: &Status, node: NodeIndex) -> bool {
    let Some((container, connection)) = status.guest_container(node).zip(status[node].connection) else { return false };
    let has_failed = [container, connection].into_iter().any(|rsc| status[rsc].is(RscFlags::FAILED));
    let hosts = &status[container].running_on;
    let runs_once = hosts.len() == 1 || status[container].partial_migration.is_some();
    let is_running = runs_once && hosts.iter().all(|host| status[*host].online && !status[*host].is_unclean());

    // The stop of a failed connection is the first step of the guest's recovery, which must go on after an abort.
    let is_recovering = || status.failures.iter().any(|failure| failure.rsc == connection);
    let is_disconnected = status[connection].running_on.is_empty() && !is_recovering();

    is_running && !has_failed && is_disconnected && status.has_safeguard(Departure::ReconnectComesFirst)
}

/// Returns the node that a resource is the connection to.
fn connected_node(status: &Status, rsc: RscId) -> Option<NodeIndex> {
    status[rsc].is_connection.then(|| status.nodes.find(&status[rsc].id))?
}

/// Makes the fencing of a remote node final if this failed resource is its connection, which cannot show that it is healthy.
fn confirm_loss_of_remote_node(status: &mut Status, rsc: RscId) {
    if let Some(remote) = connected_node(status, rsc).filter(|remote| status[*remote].is_unclean()) {
        status[remote].trust = Trust::Unclean;
    }
}

/// Fences the remote node of a failed connection. With a `reconnect_interval`, the connection stays stopped for now.
fn reset_remote_node(status: &mut Status, connection: RscId) {
    let is_due = |remote: &NodeIndex| {
        status.options.fencing_enabled && status.is_remote(*remote) && !status[*remote].remote.was_fenced
    };
    if let Some(remote) = connected_node(status, connection).filter(is_due) {
        status.fence_node(remote, "remote connection is unrecoverable", false);
    }
    if status[connection].reconnect_interval.is_some() {
        status[connection].next_role = Role::Stopped;
    }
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
    if !is_lost || !status[rsc].is(RscFlags::MANAGED) {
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
        status[node].trust = status[node].trust.out_of_reach();
        reason = format!(
            "{id} is active there (fencing will be revoked if remote connection can be re-established elsewhere)"
        );
    }
    status.fence_node(node, &reason, false);
}
