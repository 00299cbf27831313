//! Applies a colocation whose primary is assigned: to the dependent's scores, or to the priority with which it is promoted.
//!
//! A collective stands for some of its parts. Which ones depends on its kind, and on whether the colocation is mandatory.

use super::{Assignments, Placing, has_usable_node};
use crate::{Colocation, ColocationId, constraint::Place};
use core_cib_model::{
    meta,
    values::{INFINITY, add_scores},
};
use core_status::{Entry, Kind, NodeIndex, Role, RscFlags, RscId, Status};
use core_types::Change;

/// Applies a colocation to its dependent, or to a member or instance that has taken it over.
pub(super) fn follow(placing: &mut Placing<'_>, dependent: RscId, id: ColocationId) {
    let colocation = &placing.colocations[id];
    Follower { status: placing.status, assignments: placing.assignments, colocation, priority_change: 0 }
        .follow(dependent, colocation.primary);
}

/// Returns whether a colocation must be undone if it leaves its dependent without a node.
pub(super) fn may_be_undone(colocation: &Colocation) -> bool {
    colocation.dependent_role == Role::Promoted || (-INFINITY < colocation.score && colocation.score < 0)
}

/// Returns the resource whose role counts in a colocation. For a bundle's container, that is its content.
fn role_holder(status: &Status, rsc: RscId) -> RscId {
    let bundle =
        status[rsc].parent.and_then(|parent| status[parent].bundle()).filter(|_| status.has(Change::BundlesHaveRoles));
    bundle.and_then(|bundle| bundle.replicas.iter().find(|replica| replica.container == rsc)?.child).unwrap_or(rsc)
}

/// Returns whether a colocation decides the role of an assigned instance, and no longer its node.
fn decides_role(status: &Status, assignments: &Assignments, colocation: &Colocation, dependent: RscId) -> bool {
    let is_assigned_instance = |rsc: RscId| {
        status[rsc].parent.is_some_and(|parent| status[parent].is(RscFlags::PROMOTABLE)) && !assignments.is_open(rsc)
    };
    colocation.dependent_role >= Role::Unpromoted && is_assigned_instance(role_holder(status, dependent))
}

/// Returns whether a colocation decides where `dependent` runs, given the next roles of the two resources.
pub(super) fn decides_node(
    status: &Status,
    assignments: &Assignments,
    colocation: &Colocation,
    [dependent, primary]: [RscId; 2],
) -> bool {
    let needs_match = colocation.score > 0 || status.has(Change::AntiColocationsMatchRoles);
    let applies = |role: Role, rsc: RscId| {
        role == Role::Unknown || needs_match == (role == status[role_holder(status, rsc)].next_role)
    };
    !decides_role(status, assignments, colocation, dependent)
        && applies(colocation.dependent_role, dependent)
        && applies(colocation.primary_role, primary)
}

/// Returns how many instances of a clone or bundle can run on a node.
fn copies_per_node(status: &Status, rsc: RscId) -> u32 {
    match &status[rsc].kind {
        Kind::Bundle(bundle) => bundle.per_host,
        Kind::Clone(_) => status.resources.meta(rsc, meta::CLONE_NODE_MAX).unwrap_or(1),
        Kind::Primitive | Kind::Group(_) => 1,
    }
}

/// A node with the score that it had when it was chosen.
type Location = (NodeIndex, i32);

/// A colocation that is being applied. In its methods, the two resources may be parts of the colocation's own.
struct Follower<'a> {
    status: &'a mut Status,
    assignments: &'a mut Assignments,
    colocation: &'a Colocation,
    /// What was added to the priorities of the dependent's members.
    priority_change: i32,
}

impl Follower<'_> {
    /// Applies the colocation to a dependent. The members of a group follow the first one, unless they are not colocated.
    fn follow(&mut self, dependent: RscId, primary: RscId) {
        let Kind::Group(group) = self.status[dependent].kind else {
            self.follow_any(dependent, primary);
            return;
        };
        let count = match (group.is_colocated, self.colocation.is_mandatory()) {
            (true, _) => 1,
            (false, true) => 0,
            (false, false) => usize::MAX,
        };
        self.status[dependent]
            .children
            .clone()
            .into_iter()
            .take(count)
            .for_each(|member| self.follow_any(member, primary));
        if self.status.has(Change::PromotionColocationsCountOnce) {
            self.status[dependent].priority = add_scores(self.status[dependent].priority, self.priority_change);
        }
    }

    /// Applies the colocation as the kind of `primary` requires. Does nothing if that is not assigned, as in a cycle.
    fn follow_any(&mut self, dependent: RscId, primary: RscId) {
        if self.assignments.is_open(primary) {
            return;
        }
        let resource = &self.status[primary];
        match &resource.kind {
            Kind::Primitive => self.follow_primitive(dependent, primary),
            Kind::Group(group) => {
                let members = match (group.is_colocated, self.colocation.is_mandatory()) {
                    (true, true) => resource.children.last().into_iter().copied().collect(),
                    (true, false) => resource.children.first().into_iter().copied().collect(),
                    (false, true) => Vec::new(),
                    (false, false) => resource.children.clone(),
                };
                members.into_iter().for_each(|member| self.follow_any(dependent, member));
            }
            Kind::Clone(_) => self.follow_clone(dependent, primary),
            Kind::Bundle(_) if self.status[self.colocation.dependent].has_instances() => {
                self.follow_partner(dependent, primary);
            }
            Kind::Bundle(bundle) => {
                let needs_promoted = self.colocation.is_mandatory() && self.colocation.primary_role == Role::Promoted;
                let is_promoted =
                    |content: Option<RscId>| content.is_some_and(|rsc| self.status[rsc].next_role == Role::Promoted);
                let replicas = bundle.replicas.iter().filter(|replica| !needs_promoted || is_promoted(replica.child));
                self.follow_instances(dependent, replicas.map(|replica| replica.container).collect());
            }
        }
    }

    /// Follows the instances of a clone that are in a role, or one interleaved instance, or any instance.
    fn follow_clone(&mut self, dependent: RscId, clone: RscId) {
        let (status, colocation) = (&*self.status, self.colocation);
        let names_role = status[clone].is(RscFlags::PROMOTABLE) && colocation.primary_role != Role::Unknown;
        let is_interleaved = status[colocation.dependent].has_instances()
            && status.resources.meta(colocation.dependent, meta::INTERLEAVE)
            && copies_per_node(status, colocation.dependent) == copies_per_node(status, colocation.primary);
        if names_role && self.assignments.is_open(dependent) {
            self.follow_role(dependent, clone);
        } else if names_role && colocation.dependent_role == Role::Promoted {
            let role = colocation.primary_role;
            let is_near = match status
                .resources
                .assigned_node(dependent)
                .filter(|_| status.has(Change::PromotedRolesMeetByAttribute))
            {
                Some(own) => status[clone].children.iter().any(|other| {
                    let place = |node: NodeIndex| colocation.place(status, *other, node);
                    status.resources.role(*other, false) == role
                        && !status.resources.has_flag_inside(*other, RscFlags::BLOCKED)
                        && status.resources.assigned_node(*other).map(place) == Some(place(own))
                }),
                None => self.assignments.find_partner(status, dependent, clone, role, false).is_some(),
            };
            self.change_priority(dependent, is_near);
        } else if is_interleaved {
            self.follow_partner(dependent, clone);
        } else {
            self.follow_instances(dependent, status[clone].children.clone());
        }
    }

    /// Prefers the node of each instance. A mandatory colocation allows only those where an instance is not blocked.
    fn follow_instances(&mut self, dependent: RscId, mut instances: Vec<RscId>) {
        if !self.colocation.is_mandatory() {
            instances.into_iter().for_each(|instance| self.follow_any(dependent, instance));
            return;
        }
        instances.retain(|instance| !self.status.resources.has_flag_inside(*instance, RscFlags::BLOCKED));
        let places = instances.into_iter().filter_map(|instance| self.assignments.location(self.status, instance));
        self.restrict_to(dependent, &places.map(|(node, _)| (node, 0)).collect::<Vec<_>>());
    }

    /// Follows the instance that suits the dependent best. Without one, a mandatory colocation stops the dependent.
    fn follow_partner(&mut self, dependent: RscId, outer: RscId) {
        let status = &*self.status;
        let meets_on_hosts = status[outer].bundle().is_some() && status.has(Change::BundlesHaveRoles);
        let host = |node: NodeIndex| {
            let container =
                status.guest_container(node).filter(|own| meets_on_hosts && status.resources.is_bundled(*own));
            container.map_or(Some(node), |container| status[container].assigned)
        };
        match self.assignments.find_partner_by(status, [dependent, outer], Role::Unknown, false, host) {
            Some(instance) => self.follow(dependent, instance),
            None if self.colocation.is_mandatory() => drop(self.assignments.assign_nowhere(self.status, dependent)),
            None => {}
        }
    }

    /// Follows those instances of a promotable clone that will have the primary's role. Two promoted roles only meet when
    /// the dependent's instances are promoted.
    fn follow_role(&mut self, dependent: RscId, clone: RscId) {
        let (status, colocation) = (&*self.status, self.colocation);
        let in_role =
            status[clone].children.iter().filter(|rsc| status.resources.role(**rsc, false) == colocation.primary_role);
        let places: Vec<Location> =
            in_role.filter_map(|instance| self.assignments.location(status, *instance)).collect();
        if !colocation.is_mandatory() {
            for (place, _) in places {
                let mut scores = self.status[dependent].allowed.clone();
                let place = colocation.place(self.status, clone, place);
                for (_, entry) in
                    scores.iter_mut().filter(|(node, _)| colocation.place(self.status, dependent, *node) == place)
                {
                    entry.score = add_scores(entry.score, colocation.score);
                }
                self.status[dependent].allowed = scores;
            }
        } else if [colocation.dependent_role, colocation.primary_role] != [Role::Promoted; 2] {
            self.restrict_to(dependent, &places);
        }
    }

    fn follow_primitive(&mut self, dependent: RscId, primary: RscId) {
        let (status, colocation) = (&*self.status, self.colocation);
        if decides_role(status, self.assignments, colocation, dependent) {
            let Some(own) = status[dependent].assigned else { return };
            let other = status[primary].assigned.map(|node| colocation.place(status, primary, node));
            let has_role =
                [Role::Unknown, status[role_holder(status, primary)].next_role].contains(&colocation.primary_role);
            let is_near = colocation.place(status, dependent, own) == *other.as_ref().unwrap_or(&Place::Unknown);
            let counts = match status.has(Change::PromotionColocationsCountOnce) {
                true => other.is_none() || has_role,
                false => other.is_some() && (!is_near || has_role),
            };
            if counts {
                self.change_priority(dependent, is_near);
            }
        } else if self.assignments.is_open(dependent)
            && decides_node(status, self.assignments, colocation, [dependent, primary])
        {
            self.change_scores(dependent, primary);
        }
    }

    /// Changes the priority with which an instance is promoted, by whether it runs next to the primary.
    fn change_priority(&mut self, instance: RscId, is_near: bool) {
        let Colocation { score, dependent_role, .. } = *self.colocation;
        let change = match dependent_role {
            Role::Unpromoted if is_near => -score,
            _ if is_near => score,
            Role::Promoted if self.colocation.is_mandatory() => -INFINITY,
            _ => return,
        };
        self.status[instance].priority = add_scores(self.status[instance].priority, change);
        self.priority_change = add_scores(self.priority_change, change);
    }

    /// Changes the dependent's scores for a primary that has a node, or none. An optional colocation changes nothing if
    /// it would leave no usable node.
    fn change_scores(&mut self, dependent: RscId, primary: RscId) {
        let score = self.colocation.score;
        let place_of = |rsc: RscId, node: NodeIndex| self.colocation.place(self.status, rsc, node);
        let place = self.status[primary].assigned.map(|node| place_of(primary, node));
        let (there, elsewhere) = match place {
            None if score < 0 => return,
            None => (0, -score),
            Some(_) if self.colocation.is_mandatory() => (0, -score),
            Some(_) => (score, 0),
        };
        let mut scores = self.status[dependent].allowed.copy_without_counts();
        for (node, entry) in scores.iter_mut() {
            let change =
                if place.as_ref().is_some_and(|place| place_of(dependent, node) == *place) { there } else { elsewhere };
            entry.score = add_scores(entry.score, change);
        }
        if score.abs() >= INFINITY || has_usable_node(self.status, &scores) {
            self.status[dependent].allowed = scores;
        }
    }

    /// Bans a resource from all nodes except `places`, and adds their scores to its own. The old wording shows places that it was
    /// not allowed on as banned.
    fn restrict_to(&mut self, rsc: RscId, places: &[Location]) {
        for (node, entry) in self.status[rsc].allowed.iter_mut() {
            let score = places.iter().rfind(|(place, _)| *place == node).map_or(-INFINITY, |(_, score)| *score);
            entry.score = add_scores(entry.score, score);
        }
        for (node, _) in places {
            if self.status[rsc].allowed.get(*node).is_none() && !self.status.has(Change::NewWording) {
                let entry = Entry { score: -INFINITY, ..self.status.default_entry(*node) };
                self.status[rsc].allowed.insert(*node, entry);
            }
        }
    }
}
