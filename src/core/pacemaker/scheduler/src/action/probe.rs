//! Probes, which find out whether a resource is already active before the cluster starts it.

use super::{fence::order_after_unfencing, remote::has_lost_connection};
use crate::{Draft, Key, OrderFlags, assign::sort_by_number};
use core_agents::ocf;
use core_cib_model::values::{INFINITY, is_true};
use core_scheduler_base::placement::Locations;
use core_status::{Basis, Discovery, Doubt, Kind, NodeIndex, Remedy, Role, RscFlags, RscId, Status, Task, Unsettled};
use core_types::Change;

/// Creates the probes that are needed on all nodes. Fences a remote node that cannot be probed any more.
pub(super) fn schedule_probes(draft: &mut Draft) {
    for node in draft.status.nodes.to_vec() {
        let state = &draft.status[node];
        if !state.online && has_lost_connection(&draft.status, node) {
            draft.fence_node(node, "the connection is unrecoverable");
        } else if !state.online || state.is_unclean() || !state.probes_enabled {
            // nothing can be probed there
        } else if state.attribute("probe_complete").is_some_and(|value| !is_true(value))
            && !draft.status.has(Change::ProbeCompleteIsIgnored)
        {
            let reprobe =
                draft.actions.ensure_for_cluster(&format!("probe_again-{}", state.name), Task::Reprobe, Some(node));
            draft[reprobe].require();
        } else {
            for rsc in draft.status.resources.outermost().to_vec() {
                if !draft.status.count_steps(rsc, 50) {
                    return;
                }
                Prober { draft, node }.probe(rsc);
            }
        }
    }
}

/// Returns the doubts that `resource-discovery` overrides: the resource is also banned from that node, or active on another one.
///
/// Otherwise the probe remains, because the resource has run there and would now start elsewhere. A safeguard may have spared the
/// node where upstream fences or restarts it.
pub(crate) fn forbidden_doubts<'a>(status: &'a Status, locations: &Locations) -> Vec<&'a Doubt> {
    // The final scores would not do: standby and colocations lower them, too.
    let is_banned = |rsc: RscId, node: NodeIndex| {
        status.resources.tree(status.resources.top_level(rsc)).into_iter().any(|part| {
            let for_all_roles = locations.of(part).filter(|location| location.role != Role::Promoted);
            let mut scores = for_all_roles.flat_map(|location| &location.nodes);
            status[part].exclusive_discovery || scores.any(|(on, score)| *on == node && *score <= -INFINITY)
        })
    };
    let is_active_elsewhere = |rsc: RscId, node: NodeIndex| status[rsc].running_on.iter().any(|other| *other != node);

    // Inside a bundle, the cluster sets `resource-discovery` itself.
    let is_forbidden = |Unsettled { rsc, node, .. }: &&Unsettled| {
        let may_probe = status[*node].probes_enabled && allows_discovery(status, *rsc, *node);
        !may_probe && !status.resources.is_content(*rsc) && (is_banned(*rsc, *node) || is_active_elsewhere(*rsc, *node))
    };
    let doubts = status.unsettled.iter().filter(is_forbidden).filter_map(|unsettled| unsettled.doubt.as_ref());
    doubts.filter(|doubt| doubt.awaits.is_none()).collect()
}

/// Creates the actions that settle doubts, wherever they can run. They are no startup probes: the agent has run there before.
pub(super) fn schedule_remedies(draft: &mut Draft) {
    for unsettled in draft.status.unsettled.clone() {
        let Unsettled { rsc, node, .. } = unsettled;
        let status = &draft.status;
        let guest = status.guest_container(node).map(|container| Guest::of(status, node, container));
        let is_reachable =
            status[node].online && !status[node].is_unclean() && matches!(guest, None | Some(Guest::Reachable));
        let is_disconnected =
            status[node].connection.is_some_and(|connection| status[connection].running_on.is_empty());

        match unsettled.remedy {
            Remedy::Probe if is_reachable => {
                let probe = draft.ensure_operation(rsc, Task::Monitor, Some(node), false);
                draft[probe].require();
                draft[probe].expect_code(ocf::NOT_RUNNING);
                order_after_unfencing(draft, rsc, node, probe, OrderFlags::OPTIONAL);
                // Like any probe, it then also precedes the stops of whatever restarts with its resource.
                if unsettled.basis != Basis::Survivor {
                    draft.order(probe, (rsc, Task::Start), OrderFlags::OPTIONAL);
                }
            }
            Remedy::Refresh if is_reachable => {
                draft.ensure_operation(rsc, Task::Delete, Some(node), false);
            }
            _ if guest.is_some() && is_disconnected && !is_reachable => {
                draft.fence_node(node, "its resources cannot be stopped without a connection");
            }
            _ => {}
        }
    }
}

/// Returns whether a node can run a primitive's agent at all. Remote nodes and guests have no fencer and no connections.
fn can_host(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let needs_cluster_node = || {
        status.resources.definition(rsc).class.as_deref() == Some("stonith")
            || status[rsc].is_connection
            || (status.is_guest(node) && status.guest_connection(rsc).is_some())
    };
    !status.is_guest_or_remote(node) || !needs_cluster_node()
}

/// Returns whether a primitive's state on a node is unknown, and its `resource-discovery` allows a probe there.
fn needs_probe(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let resource = &status[rsc];
    let is_content = resource.container.is_some() && !resource.is_connection;
    !is_content
        && !resource.is(RscFlags::ORPHAN)
        && !resource.known_on.contains(&node)
        && allows_discovery(status, rsc, node)
}

/// Returns whether a primitive's `resource-discovery` allows a probe on a node.
fn allows_discovery(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let resource = &status[rsc];
    let is_exclusive = resource.exclusive_discovery || status[status.resources.top_level(rsc)].exclusive_discovery;
    match resource.allowed.get(node).map(|entry| entry.discovery) {
        Some(Discovery::Exclusive) => true,
        discovery => !is_exclusive && discovery.unwrap_or(status[node].discovery) != Discovery::Never,
    }
}

/// Whether a guest can be probed in this transition.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Guest {
    Reachable,
    /// It is known to be stopped, and nothing can be active in it.
    Stopped,
    /// Its resources must not start anywhere before this task of its container has ended.
    After(Task),
}

impl Guest {
    fn of(status: &Status, node: NodeIndex, container: RscId) -> Guest {
        let container = &status[container];
        let is_assigned_outside = |nodes: &[NodeIndex]| container.assigned.is_some_and(|host| !nodes.contains(&host));
        let is_going_down = status[node].remote.requires_reset
            || container.is(RscFlags::FAILED)
            || container.next_role == Role::Stopped;
        match container.role {
            Role::Stopped if is_assigned_outside(&container.known_on) => Guest::After(Task::Monitor),
            Role::Stopped => Guest::Stopped,
            role if is_going_down || (role > Role::Stopped && is_assigned_outside(&container.running_on)) => {
                Guest::After(Task::Stop)
            }
            _ => Guest::Reachable,
        }
    }
}

/// Creates the probes on one node. Its methods return whether they have created any.
struct Prober<'a> {
    draft: &'a mut Draft,
    node: NodeIndex,
}

impl Prober<'_> {
    fn probe(&mut self, rsc: RscId) -> bool {
        match self.draft.status[rsc].kind {
            Kind::Group(_) if !self.draft.status[rsc].children.is_empty() => self.probe_children(rsc),
            Kind::Primitive | Kind::Group(_) => self.probe_primitive(rsc),
            Kind::Clone(_) => self.probe_clone(rsc),
            Kind::Bundle(_) => self.probe_bundle(rsc),
        }
    }

    fn probe_children(&mut self, rsc: RscId) -> bool {
        self.draft.status[rsc].children.clone().into_iter().fold(false, |found, child| self.probe(child) | found)
    }

    /// Creates the probe of a primitive if it is needed and possible, and orders starts after it.
    fn probe_primitive(&mut self, rsc: RscId) -> bool {
        let (draft, node) = (&mut *self.draft, self.node);
        if !needs_probe(&draft.status, rsc, node) || !can_host(&draft.status, rsc, node) {
            return false;
        }
        let top = draft.status.resources.top_level(rsc);
        if let Some(container) = draft.status.guest_container(node) {
            match Guest::of(&draft.status, node, container) {
                Guest::Reachable => {}
                Guest::Stopped => return false,
                Guest::After(task) => {
                    draft.order((container, task), (top, Task::Start), OrderFlags::OPTIONAL);
                    return false;
                }
            }
        }
        let probe = draft.ensure_operation(rsc, Task::Monitor, Some(node), false);
        draft[probe].require();
        order_after_unfencing(draft, rsc, node, probe, OrderFlags::OPTIONAL);
        let resource = &draft.status[rsc];
        if !resource.running_on.contains(&node) {
            draft.actions[probe].expect_code(ocf::NOT_RUNNING);
        } else if resource.role == Role::Promoted {
            draft.actions[probe].expect_code(ocf::PROMOTED);
        }
        // any instance may be found, so the whole clone waits; but an unfencing device must start before others are probed
        let is_device = resource.is(RscFlags::FENCE_DEVICE)
            && draft.status.options.unfencing
            && !draft.status.has(Change::ClonedDevicesAreProbedAlike);
        let waiting = if draft.status[top].is_clone() && !is_device { top } else { rsc };
        let mut kinds = OrderFlags::OPTIONAL;
        let judged = if draft.status.has(Change::LeftoverMonitorsAreHarmless) { waiting } else { rsc };
        kinds.set(OrderFlags::NEEDS_FIRST, !draft[probe].is_runnable() && draft.status[judged].running_on.is_empty());
        draft.order(probe, (waiting, Task::Start), kinds);
        if waiting == rsc {
            draft.order(probe, (rsc, Task::ReloadAgent), OrderFlags::OPTIONAL);
        }
        true
    }

    /// Probes each instance of a unique clone, or one of an anonymous clone. Removes the node from the clone's table if
    /// exclusive discovery excludes it.
    fn probe_clone(&mut self, clone: RscId) -> bool {
        let (status, node) = (&mut self.draft.status, self.node);
        sort_by_number(status, clone);
        let skips_others = status.has(Change::ExclusiveClonesSkipOtherNodes);
        let resource = &mut status[clone];
        if resource.exclusive_discovery
            && resource.allowed.get(node).map_or(skips_others, |entry| entry.discovery != Discovery::Exclusive)
        {
            resource.allowed.remove(node);
            return false;
        }
        if resource.is(RscFlags::UNIQUE) {
            return self.probe_children(clone);
        }
        let instances = || status[clone].children.iter().copied();
        let known =
            instances().find(|instance| status.resources.any_inside(*instance, &|part| part.known_on.contains(&node)));
        let assigned = || instances().find(|instance| status.resources.assigned_node(*instance) == Some(node));
        known.or_else(assigned).or_else(|| instances().next()).is_some_and(|instance| self.probe(instance))
    }

    /// Creates and orders the probes for all parts of a bundle's replicas.
    fn probe_bundle(&mut self, rsc: RscId) -> bool {
        let Some(bundle) = self.draft.status[rsc].bundle() else { return false };
        let (replicas, per_host) = (bundle.replicas.clone(), bundle.per_host);
        let mut found = false;
        for replica in &replicas {
            let container = replica.container;
            for part in replica.ip.into_iter().chain(replica.child.filter(|_| replica.node == Some(self.node))) {
                found |= self.probe(part);
            }
            if self.probe(container) {
                found = true;
                // a container that is found must not start a second time
                for other in replicas.iter().filter(|other| per_host == 1 && other.container != container) {
                    let kinds = OrderFlags::OPTIONAL | OrderFlags::SAME_NODE;
                    self.draft.order((container, Task::Monitor), (other.container, Task::Start), kinds);
                }
            }
            if let Some(connection) = replica.connection.filter(|connection| self.probe(*connection))
                && let Some(probe) = self.draft.actions.on_node(connection, &Key::once(Task::Monitor), self.node).pop()
            {
                found = true;
                self.draft.order((container, Task::Start), probe, OrderFlags::PROBE);
            }
        }
        found
    }
}
