//! Probes, which find out whether a resource is already active before the cluster starts it.

use super::{ActionFlags, ActionId, Key};
use crate::{OrderFlags, Plan};
use core_status::{Discovery, Kind, NodeId, Role, RscFlags, RscId, Task};
use core_values::is_true;

impl Plan {
    /// Creates the probes that are needed on all nodes (`pcmk__schedule_probes()`).
    pub(super) fn schedule_probes(&mut self) {
        for node in self.status.nodes().collect::<Vec<NodeId>>() {
            let state = &self.status[node];
            if !state.online {
                if self.has_lost_connection(node) {
                    self.fence_node(node, "the connection is unrecoverable");
                }
                continue;
            }
            if state.unclean || !state.probes_enabled {
                continue;
            }
            if state.attribute("probe_complete").is_some_and(|value| !is_true(value)) {
                let key = format!("probe_again-{}", state.name);
                let reprobe = self.ensure_cluster_action(&key, Task::Reprobe, Some(node));
                self[reprobe].flags.remove(ActionFlags::OPTIONAL);
                self[reprobe].add_meta("op_no_wait", "true");
                continue;
            }
            for rsc in self.status.resource_order.clone() {
                if !self.status.count_steps(rsc, 50) {
                    return;
                }
                self.probe_resource(rsc, node);
            }
        }
    }

    /// Creates the probes of a resource on a node (`create_probe()`). Returns whether there are any.
    fn probe_resource(&mut self, rsc: RscId, node: NodeId) -> bool {
        match self.status[rsc].kind {
            Kind::Primitive | Kind::Group(_) => self.probe_primitive_or_group(rsc, node),
            Kind::Clone(_) => self.probe_clone(rsc, node),
            Kind::Bundle(_) => self.probe_bundle(rsc, node),
        }
    }

    /// Creates the probes of several resources on a node. Returns whether any was created.
    fn probe_all(&mut self, rscs: Vec<RscId>, node: NodeId) -> bool {
        let mut found = false;
        for rsc in rscs {
            found |= self.probe_resource(rsc, node);
        }
        found
    }

    /// Creates the probe of a primitive, or those of a group's members, and orders starts after them
    /// (`pcmk__probe_rsc_on_node()`). Returns false if none is needed or possible, for example if the state is known or
    /// `resource-discovery` forbids it.
    fn probe_primitive_or_group(&mut self, rsc: RscId, node: NodeId) -> bool {
        let resource = &self.status[rsc];
        let is_guest = self.status.is_guest(node);
        if self.status.is_guest_or_remote(node)
            && (self.status.definition(rsc).class.as_deref() == Some("stonith")
                || (is_guest && self.status.guest_connection(rsc).is_some())
                || resource.is_connection)
        {
            return false;
        }
        if !resource.children.is_empty() {
            return self.probe_all(resource.children.clone(), node);
        }
        let is_content = resource.container.is_some() && !resource.is_connection;
        if is_content || resource.is(RscFlags::ORPHAN) || resource.known_on.contains(&node) {
            return false;
        }
        let top = self.status.top_level(rsc);
        let discovery = resource.allowed.get(node).map(|entry| entry.discovery);
        let is_exclusive = resource.exclusive_discovery || self.status[top].exclusive_discovery;
        if (is_exclusive && discovery != Some(Discovery::Exclusive))
            || discovery.unwrap_or(self.status[node].discovery) == Discovery::Never
        {
            return false;
        }
        if let Some(container) = self.status.guest_container(node)
            && !self.can_probe_guest(node, container, top)
        {
            return false;
        }
        let probe = self.create_probe(rsc, node);
        let is_device = self.status[rsc].is(RscFlags::FENCE_DEVICE) && self.status.options.unfencing;
        let after = if is_device || !self.status[top].is_clone() { rsc } else { top };
        let must_run = !self[probe].is(ActionFlags::RUNNABLE) && self.status[rsc].running_on.is_empty();
        let kinds = if must_run { OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST } else { OrderFlags::OPTIONAL };
        self.order_before(probe, after, &Task::Start, kinds);
        if rsc == after {
            self.order_before(probe, rsc, &Task::ReloadAgent, OrderFlags::OPTIONAL);
        }
        true
    }

    /// Returns whether a guest's container is running and will not stop. If not, orders the start of `top` after the
    /// container's stop, or after its probe if that is still needed.
    fn can_probe_guest(&mut self, node: NodeId, container: RscId, top: RscId) -> bool {
        let guest = &self.status[container];
        let will_stop = self.status[node].requires_reset
            || self.status[node].unclean
            || guest.is(RscFlags::FAILED)
            || guest.next_role == Role::Stopped
            || (guest.role > Role::Stopped && guest.assigned.is_some_and(|node| !guest.running_on.contains(&node)));
        if guest.role == Role::Stopped {
            if guest.assigned.is_some_and(|node| !guest.known_on.contains(&node)) {
                self.order_tasks(container, &Task::Monitor, top, &Task::Start, OrderFlags::OPTIONAL);
            }
            return false;
        }
        if will_stop {
            self.order_tasks(container, &Task::Stop, top, &Task::Start, OrderFlags::OPTIONAL);
        }
        !will_stop
    }

    /// Creates a required probe, after any unfencing. It expects the result that matches the resource's known state on
    /// the node.
    fn create_probe(&mut self, rsc: RscId, node: NodeId) -> ActionId {
        let probe = self.ensure_operation(rsc, Task::Monitor, Some(node), false);
        self[probe].flags.remove(ActionFlags::OPTIONAL);
        self.order_after_unfencing(rsc, node, probe, OrderFlags::OPTIONAL);
        if !self.status[rsc].running_on.contains(&node) {
            self[probe].set_meta("op_target_rc", "7");
        } else if self.status[rsc].role == Role::Promoted {
            self[probe].set_meta("op_target_rc", "8");
        }
        probe
    }

    /// Creates the probes of a clone on a node (`clone_create_probe()`): one for an anonymous clone, or else one per
    /// instance. Returns whether any was created. Removes the node from the clone's table if exclusive discovery
    /// excludes it.
    fn probe_clone(&mut self, clone: RscId, node: NodeId) -> bool {
        self.sort_by_number(clone);
        let resource = &self.status[clone];
        let instances = resource.children.clone();
        if resource.exclusive_discovery
            && resource.allowed.get(node).is_some_and(|entry| entry.discovery != Discovery::Exclusive)
        {
            self.status[clone].allowed.remove(node);
            return false;
        }
        if resource.is(RscFlags::UNIQUE) {
            return self.probe_all(instances, node);
        }
        let is_known =
            |instance: &RscId| self.status.any_inside(*instance, &|resource| resource.known_on.contains(&node));
        let is_placed = |instance: &RscId| self.assigned_node(*instance) == Some(node);
        let find = |condition: &dyn Fn(&RscId) -> bool| instances.iter().copied().find(|instance| condition(instance));
        let instance = find(&is_known).or_else(|| find(&is_placed)).or(instances.first().copied());
        instance.is_some_and(|instance| self.probe_resource(instance, node))
    }

    /// Creates and orders the probes for all parts of a bundle's replicas on a node (`pcmk__bundle_create_probe()`).
    /// Returns whether any was created.
    fn probe_bundle(&mut self, rsc: RscId, node: NodeId) -> bool {
        let Some(bundle) = self.status[rsc].bundle() else { return false };
        let (replicas, per_host) = (bundle.replicas.clone(), bundle.per_host);
        let mut found = false;
        for replica in &replicas {
            let container = replica.container;
            found |= replica.ip.is_some_and(|ip| self.probe_resource(ip, node));
            if let Some(child) = replica.child.filter(|_| replica.node == Some(node)) {
                found |= self.probe_resource(child, node);
            }
            if self.probe_resource(container, node) {
                found = true;
                // a container that is found must not start a second time
                for other in replicas.iter().filter(|other| per_host == 1 && other.container != container) {
                    let kinds = OrderFlags::OPTIONAL | OrderFlags::SAME_NODE;
                    self.order_tasks(container, &Task::Monitor, other.container, &Task::Start, kinds);
                }
            }
            let Some(connection) = replica.connection.filter(|connection| self.probe_resource(*connection, node))
            else {
                continue;
            };
            let probes = self.find_actions_on(connection, &Key::once(Task::Monitor), node);
            if let Some(probe) = probes.last() {
                found = true;
                self.order_after(container, &Task::Start, *probe, OrderFlags::PROBE);
            }
        }
        found
    }
}
