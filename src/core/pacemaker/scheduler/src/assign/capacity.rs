//! Capacity of nodes, which limits what can run there.

use crate::{ActionFlags, ActionId, OrderFlags, Plan, explain::Cause};
use core_status::{Kind, NodeId, PlacementStrategy, RscFlags, RscId, Task};
use core_values::INFINITY;
use std::{
    cmp::Ordering,
    collections::{BTreeMap, HashSet},
};

type Capacity = BTreeMap<String, i32>;

/// Adds each utilization value to the one with the same name in `sum`. Sums saturate.
fn add_capacity(sum: &mut Capacity, values: &Capacity) {
    for (name, value) in values {
        let known = sum.entry(name.clone()).or_insert(0);
        *known = known.saturating_add(*value);
    }
}

impl Plan {
    /// Compares the free capacity of two nodes (`pcmk__compare_node_capacities()`): which one has more of the most kinds. The one
    /// with more comes first. With three kinds or more, this is no total order.
    pub(super) fn compare_capacities(&self, one: NodeId, other: NodeId) -> Ordering {
        let (one, other) = (&self.status[one].utilization, &self.status[other].utilization);
        let value = |capacity: &Capacity, name: &str| capacity.get(name).copied().unwrap_or(0);
        let others = other.keys().filter(|name| !one.contains_key(*name));
        let balance: i32 = one.keys().chain(others).map(|name| value(other, name).cmp(&value(one, name)) as i32).sum();
        balance.cmp(&0)
    }

    /// Subtracts a resource's utilization from a node's free capacity.
    pub(super) fn consume_capacity(&mut self, node: NodeId, rsc: RscId) {
        let needed = self.status.definition(rsc).utilization.clone();
        for (name, value) in needed {
            // a kind that the node lacks becomes 0
            let left = self.status[node].utilization.get(&name).map_or(0, |known| known.saturating_sub(value));
            self.status[node].utilization.insert(name, left);
        }
    }

    /// Adds a resource's utilization to a node's free capacity again.
    pub(super) fn release_capacity(&mut self, node: NodeId, rsc: RscId) {
        let needed = self.status.definition(rsc).utilization.clone();
        add_capacity(&mut self.status[node].utilization, &needed);
    }

    /// Bans a resource from nodes that lack the capacity for it and the resources that must run with it
    /// (`pcmk__ban_insufficient_capacity()`). If no node has enough for all, only the resource's own utilization
    /// counts, and the node with the most capacity is returned. Does nothing with the default `placement-strategy`.
    pub(super) fn ban_insufficient_capacity(&mut self, rsc: RscId) -> Option<NodeId> {
        if self.status.options.placement == PlacementStrategy::Default {
            return None;
        }
        let together = self.colocated_resources(rsc);
        let needed = self.sum_utilization(&together);
        let allowed = &self.status[rsc].allowed;
        let mut nodes = allowed.in_table_order(|node| &self.status[node].id);
        nodes.retain(|node| allowed.score(*node).is_some_and(|score| score >= 0) && self.is_usable(*node));
        let is_enough = |plan: &Plan, node: NodeId, needed: &Capacity| {
            let free = &plan.status[node].utilization;
            needed.iter().all(|(name, value)| *value <= free.get(name).copied().unwrap_or(0))
        };
        let is_any_enough = nodes.iter().any(|node| is_enough(self, *node, &needed));
        let own = if is_any_enough { needed } else { self.status.definition(rsc).utilization.clone() };
        let best = nodes.iter().copied().reduce(
            |best, node| {
                if self.compare_capacities(node, best).is_lt() { node } else { best }
            },
        );
        for node in nodes {
            if !is_enough(self, node, &own) {
                self.status.add_location(rsc, Some(node), -INFINITY);
            }
        }
        self.record_cause(rsc, Cause::Capacity);
        best.filter(|_| !is_any_enough)
    }

    /// Returns all resources that must run on the same node as this one (`colocated_resources()`).
    fn colocated_resources(&self, rsc: RscId) -> Vec<RscId> {
        let (mut found, mut known) = (Vec::new(), HashSet::new());
        let mut left = vec![rsc];
        while let Some(next) = left.pop() {
            let resource = &self.status[next];
            if !known.insert(next) {
                continue;
            }
            found.push(next);
            let mut together = Vec::new();
            if let Kind::Group(group) = resource.kind {
                let is_instance = resource.parent.is_some_and(|parent| self.status[parent].is_clone());
                let count = if group.is_colocated || is_instance { resource.children.len() } else { 1 };
                together.extend(resource.children.iter().take(count).copied());
            }
            for id in &self.rsc(next).this_with {
                let colocation = self.colocation(*id);
                let primary = colocation.primary;
                if primary != rsc && colocation.is_mandatory() && self.affects_location(next, primary, *id) {
                    together.push(primary);
                }
            }
            for id in &self.rsc(next).with_this {
                let colocation = self.colocation(*id);
                let dependent = colocation.dependent;
                // it is not known with which instance another resource will run
                let is_uncertain = resource.is_clone() && !self.status[dependent].is_clone();
                if dependent != rsc
                    && !is_uncertain
                    && colocation.is_mandatory()
                    && self.affects_location(dependent, next, *id)
                {
                    together.push(dependent);
                }
            }
            left.extend(together.into_iter().rev());
        }
        found
    }

    /// Returns the total utilization of those `resources` that are not assigned yet. A clone or bundle counts as one
    /// instance.
    fn sum_utilization(&self, resources: &[RscId]) -> Capacity {
        let listed: HashSet<RscId> = resources.iter().copied().collect();
        let mut sum = Capacity::new();
        let is_open = |rsc: RscId| self.status[rsc].is(RscFlags::PROVISIONAL);
        let mut left: Vec<RscId> = resources.iter().rev().copied().collect();
        while let Some(rsc) = left.pop() {
            let resource = &self.status[rsc];
            if !is_open(rsc) {
                continue;
            }
            match &resource.kind {
                Kind::Primitive => add_capacity(&mut sum, &self.status.definition(rsc).utilization),
                Kind::Group(group) => {
                    let is_instance = resource.parent.is_some_and(|parent| self.status[parent].is_clone());
                    let count = if group.is_colocated || is_instance { resource.children.len() } else { 1 };
                    let members = resource.children.iter().take(count).copied();
                    left.extend(members.filter(|member| is_open(*member) && !listed.contains(member)));
                }
                Kind::Clone(_) => {
                    let has_listed_member =
                        |child: RscId| self.status[child].children.iter().any(|member| listed.contains(member));
                    let groups: Vec<RscId> = resource
                        .children
                        .iter()
                        .copied()
                        .filter(|child| !listed.contains(child) && has_listed_member(*child))
                        .collect();
                    let is_listed = resource.children.iter().any(|child| listed.contains(child));
                    if groups.is_empty() && !is_listed {
                        left.extend(resource.children.first());
                    }
                    left.extend(groups);
                }
                Kind::Bundle(bundle) => left.extend(bundle.replicas.first().map(|replica| replica.container)),
            }
        }
        sum
    }

    /// Returns the pseudo-action after which the capacity of everything that leaves a node is free.
    fn load_stopped_action(&mut self, node: NodeId) -> ActionId {
        let name = format!("load_stopped_{}", self.status[node].name);
        let action = self.ensure_cluster_pseudo_action(&name);
        if self[action].node.is_none() {
            self[action].node = Some(node);
            self[action].flags.remove(ActionFlags::OPTIONAL);
        }
        action
    }

    /// Orders starts on a node after stops there, because they may need the same capacity
    /// (`pcmk__create_utilization_constraints()`).
    pub(crate) fn order_by_capacity(&mut self, rsc: RscId, allowed: &[NodeId]) {
        for node in self.status[rsc].running_on.clone() {
            let stopped = self.load_stopped_action(node);
            self.order_after(rsc, &Task::Stop, stopped, OrderFlags::LOAD);
        }
        for node in allowed {
            let stopped = self.load_stopped_action(*node);
            for task in [Task::Start, Task::MigrateTo] {
                self.order_before(stopped, rsc, &task, OrderFlags::LOAD);
            }
        }
    }
}
