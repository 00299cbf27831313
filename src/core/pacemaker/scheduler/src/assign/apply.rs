//! Applies colocations to resources whose primary is placed: to their scores, or to the priority with which they are promoted.

use crate::{
    Plan,
    constraint::{Colocation, ColocationEffect, ColocationId},
};
use core_status::{Entry, Kind, NodeId, Role, RscFlags, RscId};
use core_values::{INFINITY, add_scores};

/// A node with the score that it had when it was chosen.
type Location = (NodeId, i32);

impl Plan {
    /// Applies a colocation to a dependent, or to the members of a group that stand for it (`apply_coloc_score()`). `primary` can
    /// be an instance of the colocation's primary.
    pub(super) fn apply_colocation(&mut self, dependent: RscId, primary: RscId, colocation: ColocationId) {
        let resource = &self.status[dependent];
        let Kind::Group(group) = resource.kind else {
            self.apply_to_primitive(dependent, primary, colocation);
            return;
        };
        let members = resource.children.clone();
        if group.is_colocated || !self.colocation(colocation).is_mandatory() {
            let count = if group.is_colocated { 1 } else { members.len() };
            for member in members.into_iter().take(count) {
                self.apply_to_primitive(member, primary, colocation);
            }
        }
    }

    /// Applies a colocation to a single dependent, as the kind of `primary` requires. Does nothing if `primary` is a
    /// group, clone or bundle that is not assigned yet.
    fn apply_to_primitive(&mut self, dependent: RscId, primary: RscId, id: ColocationId) {
        let colocation = self.colocation(id).clone();
        let resource = &self.status[primary];
        let is_open = resource.is(RscFlags::PROVISIONAL);
        match &resource.kind {
            Kind::Primitive => match self.colocation_effect(dependent, primary, &colocation, false) {
                ColocationEffect::Nothing => {}
                ColocationEffect::Role => self.apply_to_priority(dependent, primary, &colocation),
                ColocationEffect::Location => self.apply_to_scores(dependent, primary, &colocation),
            },
            _ if is_open => {}
            Kind::Group(group) => {
                let members = resource.children.clone();
                let decisive = match (group.is_colocated, colocation.is_mandatory()) {
                    (true, true) => members.last().into_iter().copied().collect(),
                    (true, false) => members.first().into_iter().copied().collect(),
                    (false, true) => Vec::new(),
                    (false, false) => members,
                };
                decisive.into_iter().for_each(|member| self.apply_to_primitive(dependent, member, id));
            }
            Kind::Clone(_) => self.apply_colocation_with_clone(dependent, primary, id, &colocation),
            Kind::Bundle(_) if self.status[colocation.dependent].variant_rank() > 1 => {
                self.apply_colocation_with_instance(dependent, primary, id);
            }
            Kind::Bundle(_) => self.apply_colocation_with_bundle(dependent, primary, id, &colocation),
        }
    }

    /// Applies a colocation whose primary is a clone (`pcmk__clone_apply_coloc_score()`). Depending on roles and
    /// `interleave`, the dependent follows the instances in a role, one instance, or any instance.
    fn apply_colocation_with_clone(
        &mut self,
        dependent: RscId,
        primary: RscId,
        id: ColocationId,
        colocation: &Colocation,
    ) {
        if self.status[primary].is(RscFlags::PROMOTABLE) && colocation.primary_role != Role::Unknown {
            if self.status[dependent].is(RscFlags::PROVISIONAL) {
                self.apply_colocation_with_role(dependent, primary, colocation);
                return;
            }
            if colocation.dependent_role == Role::Promoted {
                let is_near =
                    self.find_compatible_instance(dependent, primary, colocation.primary_role, false).is_some();
                let priority = &mut self.status[dependent].priority;
                if is_near {
                    *priority = add_scores(*priority, colocation.score);
                } else if colocation.is_mandatory() {
                    *priority = -INFINITY;
                }
                return;
            }
        }
        let outer = colocation.dependent;
        if self.status[outer].variant_rank() > 1
            && self.is_interleaved(outer)
            && self.copies_per_node(outer) == self.copies_per_node(colocation.primary)
        {
            self.apply_colocation_with_instance(dependent, primary, id);
            return;
        }
        let instances = self.status[primary].children.clone();
        if !colocation.is_mandatory() {
            instances.into_iter().for_each(|instance| self.apply_to_primitive(dependent, instance, id));
            return;
        }
        let is_blocked = |rsc: RscId| self.status.has_flag_inside(rsc, RscFlags::BLOCKED);
        let places: Vec<Location> = instances
            .into_iter()
            .filter(|instance| !is_blocked(*instance))
            .filter_map(|instance| self.assigned_location(instance))
            .collect();
        self.ban_other_nodes(dependent, &places, false);
    }

    /// Applies a colocation whose primary is a bundle (`pcmk__bundle_apply_coloc_score()`). A mandatory one bans the
    /// dependent from nodes without a suitable container.
    fn apply_colocation_with_bundle(
        &mut self,
        dependent: RscId,
        primary: RscId,
        id: ColocationId,
        colocation: &Colocation,
    ) {
        let replicas = self.status[primary].bundle().map_or_else(Vec::new, |bundle| bundle.replicas.clone());
        let mut places = Vec::new();
        for replica in replicas {
            let is_promoted = || replica.child.is_some_and(|child| self.status[child].next_role >= Role::Promoted);
            if !colocation.is_mandatory() {
                self.apply_to_primitive(dependent, replica.container, id);
            } else if !self.status.has_flag_inside(replica.container, RscFlags::BLOCKED)
                && (colocation.primary_role < Role::Promoted || is_promoted())
            {
                places.extend(self.assigned_location(replica.container));
            }
        }
        if colocation.is_mandatory() {
            self.ban_other_nodes(dependent, &places, false);
        }
    }

    /// Applies a colocation with the instance of `primary` that [`Plan::find_compatible_instance`] selects. Without
    /// one, a mandatory colocation stops the dependent.
    fn apply_colocation_with_instance(&mut self, dependent: RscId, primary: RscId, colocation: ColocationId) {
        match self.find_compatible_instance(dependent, primary, Role::Unknown, false) {
            Some(instance) => self.apply_colocation(dependent, instance, colocation),
            None if self.colocation(colocation).is_mandatory() => drop(self.assign_nowhere(dependent)),
            None => {}
        }
    }

    /// Returns the node to which a resource is assigned, with its score there. Returns `None` unless there is exactly
    /// one node.
    fn assigned_location(&self, rsc: RscId) -> Option<Location> {
        let node = self.assigned_node(rsc)?;
        let first = self.status.primitives(rsc).into_iter().find(|rsc| self.status[*rsc].assigned.is_some())?;
        Some((node, self.rsc(first).assigned_score))
    }

    /// Bans a resource from all nodes except `places` (`node_list_exclude()`). With `adds_scores`, adds the scores of
    /// `places` to its own. Places that the resource was not allowed on are added as banned.
    fn ban_other_nodes(&mut self, rsc: RscId, places: &[Location], adds_scores: bool) {
        for (node, entry) in self.status[rsc].allowed.iter_mut() {
            match places.iter().rev().find(|(place, _)| *place == node) {
                None => entry.score = -INFINITY,
                Some((_, score)) if adds_scores => entry.score = add_scores(entry.score, *score),
                Some(_) => {}
            }
        }
        for (node, _) in places {
            if self.status[rsc].allowed.get(*node).is_none() {
                let entry = Entry { score: -INFINITY, ..self.status.default_entry(*node) };
                self.status[rsc].allowed.insert(*node, entry);
            }
        }
    }

    /// Applies a colocation with those instances of a promotable clone that will have the primary's role
    /// (`pcmk__update_dependent_with_promotable()`).
    fn apply_colocation_with_role(&mut self, dependent: RscId, primary: RscId, colocation: &Colocation) {
        let mut places = Vec::new();
        for instance in self.status[primary].children.clone() {
            let Some(place) = self.assigned_location(instance) else { continue };
            if self.status.role(instance, false) != colocation.primary_role {
                continue;
            }
            places.push(place);
            if !colocation.is_mandatory() {
                self.add_score_on_matching_nodes(dependent, place.0, colocation);
            }
        }
        let is_both_promoted = colocation.dependent_role == Role::Promoted && colocation.primary_role == Role::Promoted;
        if colocation.is_mandatory() && !is_both_promoted {
            self.ban_other_nodes(dependent, &places, true);
        }
    }

    /// Adds a colocation's score on `node`, or on all nodes with the same value of the colocation's `node-attribute`.
    fn add_score_on_matching_nodes(&mut self, rsc: RscId, node: NodeId, colocation: &Colocation) {
        let attribute = colocation.attribute.as_deref();
        let matching: Vec<NodeId> =
            self.status[rsc].allowed.nodes().filter(|other| self.is_matching_node(*other, node, attribute)).collect();
        for node in matching {
            if let Some(entry) = self.status[rsc].allowed.get_mut(node) {
                entry.score = add_scores(entry.score, colocation.score);
            }
        }
    }

    /// Returns whether two nodes are the same, or have the same value of an attribute. Nodes without it match each other.
    fn is_matching_node(&self, one: NodeId, other: NodeId, attribute: Option<&str>) -> bool {
        let Some(name) = attribute else { return one == other };
        match (self.status[one].attribute(name), self.status[other].attribute(name)) {
            (Some(one), Some(other)) => one.eq_ignore_ascii_case(other),
            (one, other) => one.is_none() && other.is_none(),
        }
    }

    /// Applies a colocation with a primitive to the dependent's node scores (`pcmk__apply_coloc_to_weights()`). Changes
    /// nothing if a finite score would leave the dependent without a usable node.
    fn apply_to_scores(&mut self, dependent: RscId, primary: RscId, colocation: &Colocation) {
        let place = self.status[primary].assigned;
        if place.is_none() && colocation.score < 0 {
            return;
        }
        let mut scores = self.status[dependent].allowed.copy_without_counts();
        for (node, entry) in scores.iter_mut() {
            let is_same =
                place.is_some_and(|place| self.is_matching_node(node, place, colocation.attribute.as_deref()));
            if is_same && !colocation.is_mandatory() {
                entry.score = add_scores(colocation.score, entry.score);
            } else if place.is_none() || (!is_same && colocation.is_mandatory()) {
                entry.score = add_scores(-colocation.score, entry.score);
            }
        }
        // an optional colocation must leave a node
        if colocation.score.abs() >= INFINITY || self.has_usable_node(&scores) {
            self.status[dependent].allowed = scores;
        }
    }

    /// Applies a colocation to the priority with which an instance is promoted (`pcmk__apply_coloc_to_priority()`).
    fn apply_to_priority(&mut self, dependent: RscId, primary: RscId, colocation: &Colocation) {
        let (Some(own), Some(other)) = (self.status[dependent].assigned, self.status[primary].assigned) else { return };
        let is_promoted = colocation.dependent_role == Role::Promoted;
        let is_near = self.is_matching_node(own, other, colocation.attribute.as_deref());
        let is_in_role =
            colocation.primary_role == Role::Unknown || colocation.primary_role == self.status[primary].next_role;
        let sign = if colocation.dependent_role == Role::Unpromoted { -1 } else { 1 };
        let priority = &mut self.status[dependent].priority;
        if is_near && is_in_role {
            *priority = add_scores(sign * colocation.score, *priority);
        } else if !is_near && colocation.is_mandatory() && is_promoted {
            *priority = -INFINITY;
        }
    }

    /// Returns whether a colocation decides where its dependent runs, before the primary is placed.
    pub(super) fn affects_location(&self, dependent: RscId, primary: RscId, colocation: ColocationId) -> bool {
        self.colocation_effect(dependent, primary, self.colocation(colocation), true) == ColocationEffect::Location
    }
}
