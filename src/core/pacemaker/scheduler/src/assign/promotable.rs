//! Decides which instances of a clone are promoted.

use super::{instance::InstanceOrder, preference::MergeOptions};
use crate::Plan;
use core_status::{NoQuorumPolicy, NodeId, Role, RscFlags, RscId, sort::sort_list, without_instance};
use core_values::{INFINITY, add_scores};
use std::cmp::Ordering;

impl Plan {
    /// Adds positive promotion scores to the node scores of a clone's instances (`pcmk__add_promotion_scores()`), so
    /// that they run where they can be promoted. Also raises their priorities. Runs once per clone.
    pub(super) fn add_promotion_scores(&mut self, clone: RscId) {
        if std::mem::replace(&mut self.rsc_mut(clone).has_promotion_scores, true) {
            return;
        }
        for instance in self.status[clone].children.clone() {
            let nodes: Vec<NodeId> =
                self.status[instance].allowed.nodes().filter(|node| self.is_usable(*node)).collect();
            for node in nodes {
                let score = self.promotion_score(instance, node).unwrap_or(0);
                let resource = &mut self.status[instance];
                if let Some(entry) = resource.allowed.get_mut(node).filter(|_| score > 0) {
                    entry.score = add_scores(entry.score, score);
                }
                resource.priority = resource.priority.max(score);
            }
        }
    }

    /// Returns the promotion score that an instance's agents set on a node (`promotion_score()`). `None` if there is none.
    fn promotion_score(&self, instance: RscId, node: NodeId) -> Option<i32> {
        let scores = self.status.primitives(instance).into_iter().filter_map(|rsc| {
            let resource = &self.status[rsc];
            if !self.can_use_promotion_score(rsc, node) {
                return None;
            }
            let name = resource.history_name.as_ref().unwrap_or(&resource.id);
            let value = |name: &str| self.status.attribute_for(rsc, node, &format!("master-{name}"));
            let base = Some(without_instance(&resource.id))
                .filter(|base| !resource.is(RscFlags::UNIQUE) && *base != resource.id);
            let value = value(name).or_else(|| value(base?))?;
            Some(self.status.options.score(value))
        });
        scores.fold(None, |sum: Option<i32>, score| Some(sum.unwrap_or(0).saturating_add(score)))
    }

    /// Returns whether a node's promotion score is meant for this instance (`promotion_score_applies()`).
    fn can_use_promotion_score(&self, rsc: RscId, node: NodeId) -> bool {
        let resource = &self.status[rsc];
        let clone = self.status.top_level(rsc);
        let id = without_instance(&resource.id);
        let is_allowed = resource.allowed.score(node).is_some_and(|score| score >= 0);
        if !is_allowed {
            return false;
        }
        if !resource.is(RscFlags::UNIQUE) {
            let instances = &self.status[clone].children;
            let same = || instances.iter().filter_map(|instance| self.status.find_in_instance(*instance, id));
            let is_active = |rsc: &RscId| self.status[*rsc].running_on.contains(&node);
            // most instances are asked about nodes where another one runs, which the node knows
            let is_any_active = self.status[node].running.iter().any(|other| {
                *other == rsc
                    || (self.status[*other].definition == resource.definition && self.status.top_level(*other) == clone)
            });
            let active = if is_any_active { same().find(is_active) } else { None };
            if active == Some(rsc) || (active.is_none() && same().any(|rsc| self.status[rsc].known_on.contains(&node)))
            {
                return true;
            }
        }
        let is_unknown = resource.running_on.is_empty() && resource.known_on.is_empty();
        is_unknown || resource.known_on.contains(&node) || resource.running_on.contains(&node)
    }

    /// Chooses the instances that are promoted (`pcmk__set_instance_roles()`).
    pub(super) fn set_instance_roles(&mut self, clone: RscId) {
        self.status[clone].allowed.iter_mut().for_each(|(_, entry)| entry.count = 0);
        for instance in self.status[clone].children.clone() {
            self.set_promotion_priority(instance, clone);
        }
        self.score_and_sort_for_promotion(clone);
        let mut count = 0;
        for instance in self.status[clone].children.clone() {
            self.set_instance_role(instance, clone, &mut count);
        }
    }

    /// Sets an assigned instance's promotion priority and sort index from its promotion score, locations and
    /// colocations (`set_instance_priority()`). First changes the current role from started to unpromoted, even without
    /// a node.
    fn set_promotion_priority(&mut self, instance: RscId, clone: RscId) {
        if self.status.role(instance, true) == Role::Started {
            for rsc in self.status.tree(instance) {
                if self.status[rsc].role == Role::Started {
                    self.status[rsc].role = Role::Unpromoted;
                }
            }
        }
        let Some(node) = self.assigned_node(instance) else { return };
        let next_role = self.status.role(instance, false);
        match next_role {
            Role::Started | Role::Unknown => {
                self.status[instance].priority = self.promotion_score(instance, node).unwrap_or(-1);
            }
            Role::Unpromoted | Role::Stopped => self.status[instance].priority = -INFINITY,
            Role::Promoted => {}
        }
        let locations = self.locations.of(instance).chain(self.locations.of(clone));
        let scores = locations.filter(|location| location.role == Role::Promoted).filter_map(|location| {
            location.nodes.iter().rev().find(|(place, _)| *place == node).map(|(_, score)| *score)
        });
        let priority = scores.fold(self.status[instance].priority, add_scores);
        self.status[instance].priority = priority;
        for colocation in self.rsc(instance).this_with.clone() {
            self.apply_colocation(instance, self.colocation(colocation).primary, colocation);
        }
        let is_promoted = next_role == Role::Promoted;
        self.rsc_mut(instance).sort_index = if is_promoted { INFINITY } else { self.status[instance].priority };
    }

    /// Adds priorities, colocations and tickets to a clone's node scores, and sorts its instances so that the best to
    /// promote come first (`sort_promotable_instances()`). Does nothing when called again.
    fn score_and_sort_for_promotion(&mut self, clone: RscId) {
        if std::mem::replace(&mut self.rsc_mut(clone).is_promotion_sorted, true) {
            return;
        }
        self.status[clone].flags |= RscFlags::MERGING;
        let instances = self.status[clone].children.clone();
        for instance in &instances {
            let index = self.rsc(*instance).sort_index;
            let node = self.assigned_node(*instance).filter(|_| index >= 0);
            if let Some(entry) = node.and_then(|node| self.status[clone].allowed.get_mut(node)) {
                entry.score = add_scores(index, entry.score);
            }
        }
        for colocation in self.rsc(clone).this_with.clone() {
            let (role, score) = (self.colocation(colocation).dependent_role, self.colocation(colocation).score);
            if role == Role::Promoted {
                let select = MergeOptions { active: score < INFINITY, ..MergeOptions::default() };
                self.add_colocated_scores_to(clone, self.colocation(colocation).primary, colocation, select);
            }
        }
        for colocation in self.rsc(clone).with_this.clone() {
            let constraint = self.colocation(colocation);
            if constraint.primary_role == Role::Promoted && self.has_influence(constraint, None) {
                let select = MergeOptions { active: true, nonnegative: true, this_with: false };
                self.add_dependent_scores(clone, colocation, select);
            }
        }
        self.require_promotion_tickets(clone);
        for instance in &instances {
            let resource = &self.status[*instance];
            let node = self.assigned_node(*instance);
            if !resource.is(RscFlags::MANAGED) && resource.next_role == Role::Promoted {
                self.rsc_mut(*instance).sort_index = INFINITY;
            } else if let Some(score) = node.and_then(|node| self.status[clone].allowed.score(node))
                && self.rsc(*instance).sort_index >= 0
            {
                self.rsc_mut(*instance).sort_index = score;
            }
        }
        let mut instances = instances;
        let mut order = self.instance_order();
        sort_list(&mut instances, |one, other| self.compare_promotions(&mut order, *one, *other));
        self.status[clone].children = instances;
        self.status[clone].flags.remove(RscFlags::MERGING);
    }

    /// Compares instances by promotion priority, then by current role, then by `order`. The one to promote first is
    /// less.
    fn compare_promotions(&mut self, order: &mut InstanceOrder, one: RscId, other: RscId) -> Ordering {
        let index = |rsc: RscId| self.rsc(rsc).sort_index;
        let role = |rsc: RscId| self.status.role(rsc, true);
        index(other).cmp(&index(one)).then(role(other).cmp(&role(one))).then_with(|| order.compare(self, one, other))
    }

    /// Sets an instance's next role to promoted if possible, or else to unpromoted or stopped (`set_instance_role()`).
    /// `count` is the number of instances chosen for promotion so far, and is updated.
    fn set_instance_role(&mut self, instance: RscId, clone: RscId, count: &mut u32) {
        self.record_promotion_score(instance);
        let maximum = self.status[clone].clone_kind().map_or(0, |kind| kind.promoted_max);
        let may_promote =
            self.rsc(instance).sort_index >= 0 && (*count < maximum || !self.status[clone].is(RscFlags::MANAGED));
        let node = if may_promote { self.node_for_promotion(instance, clone) } else { None };
        let options = &self.status.options;
        let is_frozen = self.status[instance].role < Role::Promoted
            && !options.has_quorum
            && options.no_quorum_policy == NoQuorumPolicy::Freeze;
        let Some(node) = node.filter(|_| !is_frozen) else {
            for rsc in self.status.tree(instance) {
                let is_stopped = self.assigned_nodes(rsc).is_empty();
                self.status[rsc].next_role = if is_stopped { Role::Stopped } else { Role::Unpromoted };
            }
            return;
        };
        if let Some(entry) = self.status[clone].allowed.get_mut(node) {
            entry.count += 1;
        }
        for rsc in self.status.tree(instance) {
            if self.status[rsc].next_role == Role::Unknown {
                self.status[rsc].next_role = Role::Promoted;
            }
        }
        *count += 1;
    }

    /// Returns an instance's assigned node if it can be promoted there (`node_to_be_promoted_on()`). Returns `None` for
    /// a negative priority, an unusable node, or a node that reached `promoted-node-max`. An unmanaged instance only
    /// needs to be promoted already.
    fn node_for_promotion(&self, rsc: RscId, clone: RscId) -> Option<NodeId> {
        let resource = &self.status[rsc];
        if resource.children.iter().any(|child| self.node_for_promotion(*child, clone).is_none()) {
            return None;
        }
        let node = self.assigned_node(rsc)?;
        let is_managed = resource.is(RscFlags::MANAGED);
        let is_possible = if is_managed {
            resource.priority >= 0 && self.is_usable_with_container(node)
        } else {
            self.status.role(rsc, true) == Role::Promoted
        };
        let maximum = self.status[clone].clone_kind().map_or(0, |kind| kind.promoted_node_max);
        let count = self.status[clone].allowed.get(node)?.count;
        (is_possible && (count < maximum || !is_managed)).then_some(node)
    }
}
