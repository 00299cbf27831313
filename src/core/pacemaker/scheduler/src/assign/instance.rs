//! Distributes the instances of clones, and the containers of bundles.

use super::{Step, preference::MergeOptions};
use crate::{Plan, constraint::ColocationId, explain::Cause};
use core_status::{Entry, NodeId, Role, RscFlags, RscId, Scores, sort::sort_list};
use core_values::{INFINITY, add_scores};
use std::{cmp::Ordering, collections::HashMap};

/// The state of a distribution (`distribute_children()`).
pub(super) struct Distribution {
    instances: Vec<RscId>,
    /// The next instance.
    next: usize,
    /// Whether only active instances are placed, where they are.
    keeps_active: bool,
    placed: u32,
    max: u32,
    node_max: u32,
    /// Number of active instances that stay on each node.
    share: u32,
    /// Whether all colocations count for the instances, and not only those that can forbid nodes.
    counts_all: bool,
    /// The instance that was being placed.
    waiting: Option<PendingInstance>,
}

/// An instance whose node is being chosen.
struct PendingInstance {
    instance: RscId,
    prefer: Option<NodeId>,
    /// The scores, in case that the instance does not get the preferred node.
    backup: Scores,
}

/// Compares instances by what decides their order. The scores of current nodes are remembered.
pub(super) struct InstanceOrder {
    colocated: HashMap<RscId, i32>,
}

/// Returns the number after the last `:` in an id, or else after the last `-`. Returns 0 if there is none.
fn instance_number(id: &str) -> i64 {
    let number = id.rsplit_once(':').or_else(|| id.rsplit_once('-')).map_or("", |(_, number)| number);
    core_types::leading_integer(number).map_or(0, |(number, _)| number)
}

impl InstanceOrder {
    /// Compares two instances: the one that should be assigned first is less (`pcmk__cmp_instance()`). Healthy
    /// instances that can stay on their node come first. This is no total order.
    pub(super) fn compare(&mut self, plan: &mut Plan, one: RscId, other: RscId) -> Ordering {
        let rscs = [one, other];
        let active = rscs.map(|rsc| plan.status.summarize_active(rsc));
        if active.iter().all(|active| active.all > 0) && active[0].all != active[1].all {
            return active[0].all.cmp(&active[1].all);
        }
        let is_allowed = [0, 1].map(|index| {
            let scores = &plan.status[rscs[index]].allowed;
            active[index].node.is_none_or(|node| scores.score(node).is_some_and(|score| score >= 0))
        });
        let nodes = [0, 1].map(|index| active[index].node.filter(|_| is_allowed[index]));
        let priority = rscs.map(|rsc| plan.status[rsc].priority);
        let order = is_allowed[1].cmp(&is_allowed[0]).then(priority[1].cmp(&priority[0]));
        let (Some(first), Some(second)) = (nodes[0], nodes[1]) else {
            return order.then(nodes[1].is_some().cmp(&nodes[0].is_some()));
        };
        let is_usable = [first, second].map(|node| plan.is_usable(node));
        let order = order.then(is_usable[1].cmp(&is_usable[0]));
        let entries = [(one, first), (other, second)].map(|(rsc, node)| plan.parent_scores(rsc).get(node).copied());
        let order = order.then(entries[1].is_some().cmp(&entries[0].is_some()));
        let [Some(first), Some(second)] = entries else { return order };
        let has_failed = rscs.map(|rsc| plan.status.has_flag_inside(rsc, RscFlags::FAILED));
        let order = order.then(first.count.cmp(&second.count)).then(has_failed[0].cmp(&has_failed[1]));
        order
            .then_with(|| self.colocated_score(plan, other).cmp(&self.colocated_score(plan, one)))
            .then_with(|| plan.compare_numbers(one, other))
    }

    /// Returns the score that the colocations of an instance's clone give its current node
    /// (`cmp_instance_by_colocation()`). Returns 0 for an inactive instance. Results are cached.
    fn colocated_score(&mut self, plan: &mut Plan, instance: RscId) -> i32 {
        if let Some(known) = self.colocated.get(&instance) {
            return *known;
        }
        let node = plan.status.current_node(instance);
        let parent = plan.status[instance].parent;
        let (Some(node), Some(parent)) = (node, parent) else { return 0 };
        let mut scores = Scores::default();
        scores.insert(node, plan.status.default_entry(node));
        for colocation in plan.rsc(parent).this_with.clone() {
            let primary = plan.colocation(colocation).primary;
            scores = plan.add_colocated_scores(scores, primary, colocation, MergeOptions::default());
        }
        for colocation in plan.rsc(parent).with_this.clone() {
            if plan.has_influence(plan.colocation(colocation), Some(instance)) {
                let dependent = plan.colocation(colocation).dependent;
                let select = MergeOptions { nonnegative: true, ..MergeOptions::default() };
                scores = plan.add_colocated_scores(scores, dependent, colocation, select);
            }
        }
        let score = scores.score(node).unwrap_or(0);
        self.colocated.insert(instance, score);
        score
    }
}

impl Plan {
    /// Returns a comparator for instances with an empty cache of scores.
    pub(super) fn instance_order(&self) -> InstanceOrder {
        InstanceOrder { colocated: HashMap::new() }
    }

    /// Sorts a clone's instances so that those come first that must be placed first.
    pub(super) fn sort_instances(&mut self, clone: RscId) {
        let mut instances = std::mem::take(&mut self.status[clone].children);
        let mut order = self.instance_order();
        sort_list(&mut instances, |one, other| order.compare(self, *one, *other));
        self.status[clone].children = instances;
    }

    /// Compares instances by number (`pcmk__cmp_instance_number()`).
    pub(crate) fn compare_numbers(&self, one: RscId, other: RscId) -> Ordering {
        instance_number(&self.status[one].id).cmp(&instance_number(&self.status[other].id))
    }

    /// Sorts a clone's instances by number.
    pub(crate) fn sort_by_number(&mut self, clone: RscId) {
        let mut instances = std::mem::take(&mut self.status[clone].children);
        instances.sort_by_key(|instance| self.status[*instance].instance);
        self.status[clone].children = instances;
    }

    /// Prepares the assignment of at most `max` instances, `node_max` per node. Resets the counts of instances in the
    /// node table of `outer`, their clone or bundle.
    pub(super) fn new_distribution(
        &mut self,
        outer: RscId,
        instances: Vec<RscId>,
        max: u32,
        node_max: u32,
    ) -> Distribution {
        let mut usable = 0;
        let nodes: Vec<NodeId> = self.status[outer].allowed.nodes().collect();
        for node in nodes {
            usable += u32::from(self.is_usable(node));
            if let Some(entry) = self.status[outer].allowed.get_mut(node) {
                entry.count = 0;
            }
        }
        Distribution {
            instances,
            next: 0,
            keeps_active: true,
            placed: 0,
            max,
            node_max,
            share: max.checked_div(usable).unwrap_or(1).max(1),
            counts_all: max < usable,
            waiting: None,
        }
    }

    /// Continues to assign instances: first active ones to their current nodes, then the others. Returns after pushing
    /// the steps for one instance and for its own continuation. Bans instances beyond the maximum.
    pub(super) fn distribute(&mut self, mut state: Box<Distribution>, steps: &mut Vec<Step>) {
        if let Some(waiting) = state.waiting.take() {
            state.placed += u32::from(self.confirm_instance(waiting));
        }
        loop {
            let is_full = state.placed >= state.max;
            let Some(instance) = state.instances.get(state.next).copied().filter(|_| !(state.keeps_active && is_full))
            else {
                if !state.keeps_active {
                    return;
                }
                (state.keeps_active, state.next) = (false, 0);
                continue;
            };
            state.next += 1;
            if !self.status[instance].is(RscFlags::PROVISIONAL) {
                continue;
            }
            let prefer = if state.keeps_active {
                let Some(node) = self.node_to_keep(instance, state.share) else { continue };
                Some(node)
            } else if is_full {
                self.ban_everywhere(instance, Cause::Surplus);
                continue;
            } else {
                None
            };
            if let Some(waiting) = self.prepare_instance(instance, prefer, &state) {
                state.waiting = Some(waiting);
                steps.push(Step::Distribute(state));
                steps.push(Step::Place(instance, prefer));
                return;
            }
        }
    }

    /// Returns an instance's current node if it can stay there. Returns `None` if it is inactive or failed, or if the
    /// node is unusable or already has `share` instances.
    fn node_to_keep(&self, instance: RscId, share: u32) -> Option<NodeId> {
        let resource = &self.status[instance];
        let node = self.status.current_node(instance).filter(|_| !resource.is(RscFlags::FAILED))?;
        let is_full = self.parent_scores(instance).get(node).is_some_and(|entry| entry.count >= share);
        (self.is_usable(node) && self.status[node].score >= 0 && !is_full).then_some(node)
    }

    /// Passes the clone's colocations to an instance, and bans it from nodes without room (`allocate_instance()`).
    /// Returns `None` if it is being assigned already, or may not run on the preferred node.
    fn prepare_instance(
        &mut self,
        instance: RscId,
        prefer: Option<NodeId>,
        state: &Distribution,
    ) -> Option<PendingInstance> {
        if self.status[instance].is(RscFlags::ASSIGNING) {
            return None;
        }
        self.pass_colocations_to_instance(instance, state.counts_all);
        let allowed = &self.status[instance].allowed;
        if prefer.is_some_and(|node| allowed.score(node).is_none_or(|score| score < 0)) {
            return None;
        }
        let full: Vec<NodeId> =
            allowed.nodes().filter(|node| !self.has_room(instance, *node, state.node_max)).collect();
        for rsc in self.status.tree(instance) {
            for node in &full {
                if let Some(entry) = self.status[rsc].allowed.get_mut(*node) {
                    entry.score = add_scores(entry.score, -INFINITY);
                }
            }
        }
        self.record_cause(instance, Cause::NoRoom);
        Some(PendingInstance { instance, prefer, backup: self.status[instance].allowed.copy_without_counts() })
    }

    /// Makes an instance consider its clone's colocations (`append_parent_colocation()`).
    fn pass_colocations_to_instance(&mut self, instance: RscId, counts_all: bool) {
        let Some(parent) = self.status[instance].parent else { return };
        let score = |plan: &Plan, id: ColocationId| plan.colocation(id).score;
        for colocation in self.rsc(parent).this_with.clone() {
            let score = score(self, colocation);
            if counts_all || score < 0 || score == INFINITY {
                self.add_this_with(instance, colocation);
            }
        }
        for colocation in self.rsc(parent).with_this.clone() {
            let has_influence = self.has_influence(self.colocation(colocation), Some(instance));
            if has_influence && (counts_all || score(self, colocation) < 0) {
                self.add_with_this(instance, colocation);
            }
        }
    }

    /// Returns whether a node is usable, allowed for the clone, and has fewer than `node_max` instances
    /// (`can_run_instance()`). Returns false for orphans.
    fn has_room(&self, instance: RscId, node: NodeId, node_max: u32) -> bool {
        let has_room = |entry: &Entry| entry.score >= 0 && entry.count < node_max;
        self.is_usable(node)
            && !self.status[instance].is(RscFlags::ORPHAN)
            && self.parent_scores(instance).get(node).is_some_and(has_room)
    }

    /// Counts an assigned instance on its node, and returns true. Returns false if it has no node. If it did not get
    /// the preferred node, also undoes the assignment and returns false.
    fn confirm_instance(&mut self, waiting: PendingInstance) -> bool {
        let PendingInstance { instance, prefer, backup } = waiting;
        let chosen = match self.status[instance].kind {
            core_status::Kind::Group(group) if !group.is_colocated => None,
            _ => self.status.primitives(instance).into_iter().find_map(|rsc| self.status[rsc].assigned),
        };
        let Some(node) = chosen else { return false };
        if prefer.is_some_and(|prefer| prefer != node) {
            self.status[instance].allowed = backup;
            self.record_cause(instance, Cause::Restored);
            self.unassign(instance);
            return false;
        }
        let parent = self.status[instance].parent.unwrap_or(instance);
        if let Some(entry) = self.status[parent].allowed.get_mut(node) {
            entry.count += 1;
        }
        true
    }

    /// Returns the instance of the clone or bundle `outer` that has `role` and shares a node with `near`
    /// (`find_compatible_child()`). Compares current nodes if `is_current`, or else assigned ones. If `near` has no
    /// single node, tries its allowed nodes, the best first.
    pub(crate) fn find_compatible_instance(
        &self,
        near: RscId,
        outer: RscId,
        role: Role,
        is_current: bool,
    ) -> Option<RscId> {
        let nodes = match self.only_node(near, is_current) {
            Some(node) => vec![node],
            None => self.sort_nodes(&self.status[near].allowed, None),
        };
        let instances = self.instances(outer);
        let places: Vec<(Option<NodeId>, RscId)> = instances
            .into_iter()
            .filter(|instance| role == Role::Unknown || self.status.role(*instance, is_current) == role)
            .filter(|instance| !self.status.has_flag_inside(*instance, RscFlags::BLOCKED))
            .map(|instance| (self.only_node(instance, is_current), instance))
            .collect();
        let find = |node: NodeId| places.iter().find(|(place, _)| *place == Some(node)).map(|(_, instance)| *instance);
        nodes.into_iter().find_map(find)
    }

    /// Returns the node on which a resource is active if `is_current`, or else the one it is assigned to. Returns
    /// `None` unless there is exactly one.
    fn only_node(&self, rsc: RscId, is_current: bool) -> Option<NodeId> {
        if !is_current {
            return self.assigned_node(rsc);
        }
        match self.status.locations(rsc, core_status::When::Now)[..] {
            [node] => Some(node),
            _ => None,
        }
    }

    /// Returns the instances of a clone, or the containers of a bundle.
    pub(crate) fn instances(&self, outer: RscId) -> Vec<RscId> {
        match self.status[outer].bundle() {
            Some(bundle) => bundle.replicas.iter().map(|replica| replica.container).collect(),
            None => self.status[outer].children.clone(),
        }
    }
}
