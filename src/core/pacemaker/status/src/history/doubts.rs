//! Applies the controller's doubts, after the histories of their nodes. Upstream has no counterpart.
//!
//! A resource in doubt counts as active, so the plan is the one that its lost history would have given. In particular, an
//! unreachable node is fenced exactly if upstream would fence it for an active resource. That includes unmanaged resources and nodes
//! in maintenance: without them, the plan would be for a state that never existed.

use super::{
    PENDING,
    orphan::find_recorded_resource,
    outcome::{Outcome, can_reconnect, merge_role},
};
use crate::{
    Basis, Doubt, Failures, HistoryEntry, Intent, Node, NodeIndex, OnFail, Remedy, Role, RscFlags, RscId, Status, Task,
    Unsettled, without_instance,
};
use core_agents::ocf;
use core_cib_model::meta;
use core_messages::departure::Departure;

/// Fence agents that only cut a node off from its disks.
const STORAGE_AGENTS: [&str; 5] = ["fence_brocade", "fence_cisco_mds", "fence_mpath", "fence_sanbox2", "fence_scsi"];

/// Applies and removes the doubts about nodes whose histories have been read. Returns whether there were any.
pub(super) fn apply_ready(status: &mut Status, doubts: &mut Vec<Doubt>) -> bool {
    let count = doubts.len();
    doubts.retain(|doubt| match status.nodes.find(&doubt.node) {
        Some(node) if status[node].is_history_read => {
            // A node that has missed its fencing brings back the attribute of an earlier unfencing, so it counts as unfenced.
            // Only startup probes would find its resources.
            let is_overlooked = status[node].is_unfenced() && !status.options.startup_probes;
            if doubt.was_fenced && !is_overlooked {
                apply_to_fenced(status, doubt, node);
            } else {
                apply(status, doubt, node);
            }
            false
        }
        _ => true,
    });
    doubts.len() < count
}

/// Has a resource probed that may have outlived a fencing from the disks. It does no harm until its node is unfenced, so it neither
/// counts as active nor is a reason to fence.
fn apply_to_fenced(status: &mut Status, doubt: &Doubt, node: NodeIndex) {
    let may_be_unfenced = status.options.unfencing && !status[node].is_unfenced() && !status.is_guest(node);
    if !may_be_unfenced
        || !status.has_safeguard(Departure::EvidenceOutlivesHistory)
        || is_known_to_be_down(status, node)
    {
        return;
    }

    let Some(rsc) = find_recorded_resource(status, node, &doubt.resource) else { return };
    if status[rsc].is(RscFlags::NEEDS_UNFENCING) && !status[rsc].is_connection && !is_left_to_history(status, rsc, node)
    {
        status.depart(Departure::EvidenceOutlivesHistory, rsc, Some(node));
        if may_need_unfencing_to_connect(status, doubt, node) {
            status[node].remote.may_be_cut_off = true;
            return;
        }

        let doubt = Some(doubt.clone());
        status.unsettled.push(Unsettled { rsc, node, remedy: Remedy::Probe, basis: Basis::Survivor, doubt });
    }
}

/// Returns whether a remote node may have been fenced from the network, and its connection gets a new try.
///
/// Such a node looks like one that has lost its disks and is still unreachable. So it stays fenced until the connection's failures
/// are cleared, by which the administrator or `reconnect_interval` says that it should be back.
fn may_need_unfencing_to_connect(status: &mut Status, doubt: &Doubt, node: NodeIndex) -> bool {
    let Some(connection) = status[node].connection.filter(|connection| is_closed(status, *connection)) else {
        return false;
    };

    let may_cut_network = |rsc: RscId| {
        let agent = status.resources.definition(rsc).agent.as_deref().unwrap_or_default();
        status.is_unfencing_device(rsc) && !STORAGE_AGENTS.contains(&agent)
    };
    if !status.resources.all_primitives().into_iter().any(may_cut_network) {
        return false;
    }

    // A cleanup reaches one host after the other, and a start in between would fail anew. So the first host is enough.
    let hosts = status.nodes.to_vec();
    doubt.is_cleaned_up
        || hosts.into_iter().all(|host| status.fail_count(host, connection, Failures::Effective, None).count == 0)
}

fn apply(status: &mut Status, doubt: &Doubt, node: NodeIndex) {
    let history = status.input.recorded_operations(&status[node].name, &doubt.resource);
    let (departure, remedy) = match &doubt.awaits {
        Some(key) => (Departure::OperationsAreAwaited, Remedy::Await(key.clone())),
        None if history.iter().all(|entry| entry.status == PENDING) => {
            (Departure::EvidenceOutlivesHistory, Remedy::Probe)
        }
        None => (Departure::EvidenceOutlivesHistory, Remedy::Refresh),
    };
    if !status.has_safeguard(departure) {
        return;
    }

    // The controller also doubts what the history of a deleted remote node shows, so that the node stays in the plan.
    let is_deleted = status[node].connection.is_some_and(|connection| status[connection].is(RscFlags::ORPHAN));
    if is_deleted && remedy == Remedy::Refresh {
        return;
    }

    let has_arrived_unseen = has_arrived_unseen(status, doubt, node);
    if is_known_to_be_down(status, node) && !has_arrived_unseen {
        return;
    }

    let shown = find_active(status, node, &doubt.resource);
    let Some(rsc) = shown.or_else(|| find_recorded_resource(status, node, &doubt.resource)) else { return };
    if remedy == Remedy::Probe && status[rsc].is_connection && status[rsc].is(RscFlags::ORPHAN) {
        // Unlike other removed resources, a connection needs no parameters. What runs on its node is stopped through it.
        assume_role(status, rsc, node, Role::Started);
        return;
    }
    if doubt.awaits.is_none() && is_left_to_history(status, rsc, node) {
        return;
    }

    // The cluster neither deletes the history of an unmanaged resource nor fences for it, so nothing would end such a doubt.
    // A node's own maintenance does end, and until then the other nodes must not start its resources.
    let is_managed = status[rsc].is(RscFlags::MANAGED) && !status[node].maintenance;
    if !is_managed && (remedy == Remedy::Refresh || !(status[node].online || status[node].maintenance)) {
        return;
    }

    if is_managed && doubt.role < Role::Promoted && is_abandoned_instance(status, rsc, node) {
        return;
    }

    // Without fencing, the cluster has replaced a lost node's resources unchecked. Only startup probes look for them on its return.
    let is_unchecked = !status.options.fencing_enabled && !status.options.startup_probes;
    if is_unchecked && remedy == Remedy::Probe && is_second_copy(status, rsc, node, Role::Started) {
        return;
    }

    // A second copy is not assumed, because that would restart the first one. Its node is probed, or fenced anyway. Only a
    // remote node needs an active resource as the reason to fence it.
    let needs_reason = status.is_remote(node) && !is_reachable(status, node) && !has_moved_away(status, rsc, node);
    let is_plausible = !is_second_copy(status, rsc, node, doubt.role) && !awaits_unfencing(status, rsc, node);
    let mut basis = Basis::Uncounted;
    if has_arrived_unseen {
        assume_role(status, rsc, node, Role::Started);
    } else if doubt.role > Role::Stopped && (needs_reason || is_plausible) {
        basis = if shown.is_some() && status[rsc].role >= doubt.role { Basis::History } else { Basis::Evidence };
        assume_role(status, rsc, node, doubt.role);
    } else if remedy == Remedy::Probe && is_replaced_survivor(status, doubt, rsc, node) {
        basis = Basis::Survivor;
    }

    status.depart(departure, rsc, Some(node));
    status.unsettled.push(Unsettled { rsc, node, remedy, basis, doubt: Some(doubt.clone()) });
}

/// Returns whether nothing can be active on a node: a member was fenced or has shut down, or a guest goes down with its container.
fn is_known_to_be_down(status: &Status, id: NodeIndex) -> bool {
    let node = &status[id];
    if status.is_guest(id) {
        return !node.online && !can_reconnect(status, id);
    }

    // Only a fencing could end the doubt, so without one a refresh is the administrator's way to say that the node is down.
    if node.connection.is_some() {
        return !status.options.fencing_enabled && !node.online;
    }

    !status.is_remote(id) && !node.is_unclean() && !has_joined(node)
}

fn has_joined(node: &Node) -> bool {
    node.online && (!node.pending || node.intent != Intent::None)
}

/// Returns whether a migration has succeeded after the fencing of its target, which cannot be probed yet. That node must have
/// booted again, so the resource runs there.
fn has_arrived_unseen(status: &Status, doubt: &Doubt, node: NodeIndex) -> bool {
    if doubt.role != Role::Stopped || doubt.awaits.is_some() || has_joined(&status[node]) {
        return false;
    }

    let input = &status.input;
    let is_success = |entry: &HistoryEntry| {
        entry.task == Task::MigrateTo
            && entry.code == ocf::OK
            && entry.view(&input.cib).migration_target() == Some(&doubt.node)
    };
    status.nodes.ids().any(|source| {
        let history = input.recorded_operations(&status[source].name, &doubt.resource);
        history.iter().filter(|entry| entry.interval == 0).max_by_key(|entry| entry.call).is_some_and(is_success)
    })
}

/// Returns whether a connection is down without a failure.
pub(super) fn is_closed(status: &Status, connection: RscId) -> bool {
    status[connection].running_on.is_empty() && !status[connection].is(RscFlags::FAILED)
}

/// Returns whether a clone may run on all nodes, and this is a remote node whose connection was closed. One more instance is no
/// reason to fence it.
fn is_abandoned_instance(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let top = &status[status.resources.top_level(rsc)];
    let hosts = || status.nodes.ids().filter(|node| !status.is_bundle_node(*node)).count();
    let is_unlimited = || top.clone_kind().is_some_and(|kind| kind.max as usize >= hosts());

    top.is_anonymous_clone()
        && status.is_remote(node)
        && is_unlimited()
        && status[node].connection.is_some_and(|connection| is_closed(status, connection))
}

/// Returns whether a resource is healthy elsewhere since the connection to a remote node was closed. No start is due that
/// would justify fencing that node.
fn has_moved_away(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let is_elsewhere = matches!(status[rsc].running_on[..], [other] if other != node && is_reachable(status, other));
    is_elsewhere
        && !status[rsc].is(RscFlags::FAILED)
        && status[node].connection.is_some_and(|connection| is_closed(status, connection))
}

/// Returns whether a node can run an operation without a new connection.
fn is_reachable(status: &Status, node: NodeIndex) -> bool {
    let hosts = status[node].connection.iter().flat_map(|connection| status[*connection].running_on.iter());
    hosts.chain([&node]).all(|node| status[*node].online && !status[*node].is_unclean())
}

/// Returns whether a resource can only be probed after its node's unfencing. If it counted as active, it would be stopped first.
fn awaits_unfencing(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    status[rsc].is(RscFlags::NEEDS_UNFENCING) && !status[node].is_unfenced() && is_reachable(status, node)
}

/// Returns whether a resource may be active on a node that has not been unfenced, and has been started elsewhere.
fn is_replaced_survivor(status: &Status, doubt: &Doubt, rsc: RscId, node: NodeIndex) -> bool {
    doubt.role > Role::Stopped && awaits_unfencing(status, rsc, node) && is_second_copy(status, rsc, node, doubt.role)
}

/// Returns the primitive with this name in histories, if they show it as active on a node.
fn find_active(status: &Status, node: NodeIndex, name: &str) -> Option<RscId> {
    match status.resources.find(name) {
        Some(rsc) if status[rsc].is(RscFlags::UNIQUE) => status[rsc].running_on.contains(&node).then_some(rsc),
        _ => status[node]
            .running
            .iter()
            .copied()
            .find(|rsc| without_instance(&status[*rsc].id) == without_instance(name)),
    }
}

/// Returns whether upstream's rules take care of a resource on a node.
fn is_left_to_history(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let resource = &status[rsc];

    // An interrupted migration is completed, or stopped on both nodes.
    let is_migrating =
        resource.running_on.contains(&node) && (resource.running_on.len() > 1 || resource.partial_migration.is_some());
    // Upstream's controller does not report what is under way, and a probe would time out behind it.
    let is_pending = resource.pending.as_ref().is_some_and(|(task, on)| *task != Task::Monitor && *on == node);
    // Without its parameters, a resource can be neither probed nor stopped.
    let is_removed = status[status.resources.top_level(rsc)].is(RscFlags::ORPHAN);
    // A refresh stops a fence device, and a second copy does no harm.
    let is_device = resource.is(RscFlags::FENCE_DEVICE);

    is_migrating || is_removed || is_device || (is_pending && is_reachable(status, node))
}

impl Status {
    /// Returns whether a resource is a fence device that must unfence nodes.
    #[must_use]
    pub fn is_unfencing_device(&self, rsc: RscId) -> bool {
        let provides = || self.resources.meta(rsc, meta::PROVIDES_UNFENCING);
        self[rsc].is(RscFlags::FENCE_DEVICE) && (self[rsc].is(RscFlags::NEEDS_UNFENCING) || provides())
    }

    /// Returns a second copy of a resource that needs unfencing, if maintenance keeps it active on a node.
    #[must_use]
    pub fn second_copy_in_maintenance(&self, node: NodeIndex) -> Option<RscId> {
        let is_in_maintenance = self.options.maintenance_mode || self[node].maintenance;
        let is_rival = |rsc: &RscId| {
            let resource = &self[*rsc];
            resource.is(RscFlags::NEEDS_UNFENCING)
                && !resource.is(RscFlags::FENCE_DEVICE)
                && is_second_copy(self, *rsc, node, resource.role)
        };
        is_in_maintenance.then(|| self[node].running.iter().copied().find(is_rival))?
    }
}

/// Returns whether a role on a node would be one too many.
fn is_second_copy(status: &Status, rsc: RscId, node: NodeIndex, role: Role) -> bool {
    let is_elsewhere = |rsc: RscId| status[rsc].running_on.iter().any(|other| *other != node);
    if role != Role::Promoted || is_elsewhere(rsc) {
        return is_elsewhere(rsc);
    }

    let top = &status[status.resources.top_level(rsc)];
    let is_promoted =
        |part: RscId| status[part].is_primitive() && status[part].role == Role::Promoted && is_elsewhere(part);
    let promoted =
        top.children.iter().filter(|instance| status.resources.tree(**instance).into_iter().any(is_promoted));
    top.clone_kind().is_some_and(|kind| promoted.count() >= kind.promoted_max.max(1) as usize)
}

/// Makes a resource active on a node, as a successful operation in its history would.
fn assume_role(status: &mut Status, rsc: RscId, node: NodeIndex, role: Role) {
    let is_promotable = status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
    let role = if is_promotable { role.max(Role::Unpromoted) } else { Role::Started };

    let role_elsewhere = std::mem::replace(&mut status[rsc].role, role);
    Outcome::apply(status, rsc, node, OnFail::Ignore);
    merge_role(status, rsc, role_elsewhere);
}
