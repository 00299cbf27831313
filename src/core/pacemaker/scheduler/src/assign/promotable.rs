//! Decides which instances of a clone are promoted.
//!
//! Each assigned instance gets a rank from its agent's promotion score, and from the constraints for the promoted role. The best
//! ones with a rank of at least 0 are promoted, up to `promoted-max`.

use super::{Assignments, Placing, follow::follow, instance::InstanceOrder, preference::MergeOptions};
use crate::{
    Cause, ColocationId,
    constraint::{Side, Tickets},
};
use core_cib_model::values::{INFINITY, add_scores};
use core_status::{NoQuorumPolicy, NodeIndex, Role, RscFlags, RscId, Status, sort::sort_list, without_instance};
use core_types::{Change, Level};
use std::collections::{HashMap, HashSet};

/// The choice of roles for all promotable clones.
pub(super) struct Promotions<'a> {
    tickets: &'a Tickets,
    ranks: HashMap<RscId, i32>,
    /// Clones whose promotion scores count for their nodes. The clone in a bundle may be assigned more than once.
    scored: HashSet<RscId>,
    /// Clones whose colocations count for their ranks.
    ranked: HashSet<RscId>,
}

impl<'a> Promotions<'a> {
    pub(super) fn new(tickets: &'a Tickets) -> Promotions<'a> {
        Promotions { tickets, ranks: HashMap::new(), scored: HashSet::new(), ranked: HashSet::new() }
    }

    fn rank(&self, instance: RscId) -> i32 {
        self.ranks.get(&instance).copied().unwrap_or(0)
    }

    /// Adds positive promotion scores to the scores of a clone's instances, so that they run where they can be promoted. Also
    /// raises their priorities.
    pub(super) fn add_scores(&mut self, placing: &mut Placing<'_>, clone: RscId) {
        let status = &mut *placing.status;
        let instances = if self.scored.insert(clone) { status[clone].children.clone() } else { Vec::new() };
        for instance in instances {
            let nodes: Vec<NodeIndex> =
                status[instance].allowed.nodes().filter(|node| status[*node].is_usable()).collect();
            for node in nodes {
                let score = promotion_score(status, placing.assignments, instance, node).unwrap_or(0);
                let resource = &mut status[instance];
                if let Some(entry) = resource.allowed.get_mut(node).filter(|_| score > 0) {
                    entry.score = add_scores(entry.score, score);
                }
                resource.priority = resource.priority.max(score);
            }
        }
        placing.record(clone, &Cause::Promotion);
    }

    /// Sets the next role of each instance of an assigned clone.
    pub(super) fn choose_roles(&mut self, placing: &mut Placing<'_>, clone: RscId) {
        placing.status[clone].allowed.iter_mut().for_each(|(_, entry)| entry.count = 0);
        for instance in placing.status[clone].children.clone() {
            count_started_as_unpromoted(placing.status, instance);
            if let Some(node) = placing.status.resources.assigned_node(instance) {
                let rank = self.own_rank(placing, clone, instance, node);
                self.ranks.insert(instance, rank);
            }
        }
        if self.ranked.insert(clone) {
            placing.colocations.begin_promotion(placing.status, clone);
            self.add_clone_constraints(placing, clone);
            self.sort_instances(placing, clone);
        }
        let status = &mut *placing.status;
        let limit = status[clone].clone_kind().filter(|_| status[clone].is(RscFlags::MANAGED));
        let limit = limit.map_or(u32::MAX, |kind| kind.promoted_max);
        let mut promoted = 0;
        for instance in status[clone].children.clone() {
            placing.trace.show_promotion_score(status, instance, self.rank(instance));
            let is_candidate = self.rank(instance) >= 0 && promoted < limit;
            match node_for_promotion(status, instance, clone) {
                Some(_) if is_candidate && is_frozen(status, instance) => {
                    status.note(Level::Notice, "set_instance_role", |status| {
                        format!("Clone instance {} cannot be promoted without quorum", status[instance].id)
                    });
                    leave_unpromoted(status, instance);
                }
                Some(node) if is_candidate => {
                    promoted += 1;
                    note_promotion(status, instance, node);
                    promote(status, clone, instance, node);
                }
                _ => leave_unpromoted(status, instance),
            }
        }

        status.note(Level::Info, "pcmk__set_instance_roles", |status| {
            let possible = status[clone].clone_kind().map_or(0, |kind| kind.promoted_max);
            format!("{}: Promoted {promoted} instances of a possible {possible}", status[clone].id)
        });
        placing.record(clone, &Cause::Promotion);
    }

    /// Returns an instance's rank from its promotion score, the locations for the promoted role and its own colocations. That
    /// becomes its priority, too. Without a promotion score, only a constraint can make it a candidate.
    fn own_rank(&self, placing: &mut Placing<'_>, clone: RscId, instance: RscId, node: NodeIndex) -> i32 {
        let status = &mut *placing.status;
        let next_role = status.resources.role(instance, false);
        let base = match next_role {
            Role::Started | Role::Unknown => promotion_score(status, placing.assignments, instance, node).unwrap_or(-1),
            Role::Unpromoted | Role::Stopped => -INFINITY,
            Role::Promoted => status[instance].priority,
        };
        let locations = placing
            .locations
            .of(instance)
            .chain(placing.locations.of(clone))
            .filter(|location| location.role == Role::Promoted);
        let mut rank = base;
        placing.trace.record_promotion(
            instance,
            node,
            rank,
            if matches!(next_role, Role::Unpromoted | Role::Stopped) { Cause::Stopped } else { Cause::Promotion },
        );
        for location in locations {
            let Some((_, score)) = location.nodes.iter().rfind(|(place, _)| *place == node) else { continue };
            rank = add_scores(rank, *score);
            placing.trace.record_promotion(instance, node, rank, Cause::Location(location.id.clone()));
        }
        status[instance].priority = rank;
        for id in placing.colocations.of(status, instance, Side::Dependent).into_owned() {
            follow(placing, instance, id);
            placing.trace.record_promotion(instance, node, placing.status[instance].priority, Cause::Colocation(id));
        }
        if next_role == Role::Promoted { INFINITY } else { placing.status[instance].priority }
    }

    /// Adds the ranks of candidates to the clone's scores on their nodes, and applies the clone's colocations and tickets for
    /// the promoted role to these. The results are the new ranks.
    fn add_clone_constraints(&mut self, placing: &mut Placing<'_>, clone: RscId) {
        let instances = placing.status[clone].children.clone();
        let node_of = |status: &Status, instance| status.resources.assigned_node(instance);
        for instance in instances.iter().copied().filter(|instance| self.rank(*instance) >= 0) {
            if let Some(entry) =
                node_of(placing.status, instance).and_then(|node| placing.status[clone].allowed.get_mut(node))
            {
                entry.score = add_scores(self.rank(instance), entry.score);
            }
        }
        self.record_clone_scores(placing, clone, &Cause::CloneScore);
        for (id, other, select) in promotion_colocations(placing, clone) {
            let scores =
                placing.preferences().without(clone).add((clone, &placing.status[clone].allowed), other, id, select);
            placing.status[clone].allowed = scores;
            placing.record(clone, &Cause::Preferences(id));
            self.record_clone_scores(placing, clone, &Cause::Preferences(id));
        }
        if self.tickets.forbid_promotion(clone) {
            placing.ban_everywhere(clone, &Cause::Ticket);
            self.record_clone_scores(placing, clone, &Cause::Ticket);
        }
        let status = &*placing.status;
        for instance in instances {
            let stays_promoted =
                !status[instance].is(RscFlags::MANAGED) && status[instance].next_role == Role::Promoted;
            let score = node_of(status, instance)
                .and_then(|node| status[clone].allowed.score(node))
                .filter(|_| self.rank(instance) >= 0);
            let is_last = node_of(status, instance).is_none() && status.has(Change::InactiveInstancesRankLast);
            if let Some(rank) = stays_promoted.then_some(INFINITY).or(is_last.then_some(-INFINITY)).or(score) {
                self.ranks.insert(instance, rank);
            }
        }
    }

    /// Attributes to `cause` that the candidates' promotion scores are the clone's scores on their nodes.
    fn record_clone_scores(&self, placing: &mut Placing<'_>, clone: RscId, cause: &Cause) {
        let status = &*placing.status;
        for instance in status[clone].children.iter().filter(|instance| self.rank(**instance) >= 0) {
            let Some(node) = status.resources.assigned_node(*instance) else { continue };
            if let Some(score) = status[clone].allowed.score(node) {
                placing.trace.record_promotion(*instance, node, score, cause.clone());
            }
        }
    }

    /// Sorts a clone's instances by rank, then by current role, then as for their assignment.
    fn sort_instances(&self, placing: &mut Placing<'_>, clone: RscId) {
        let mut instances = placing.status[clone].children.clone();
        let merit = |instance: RscId| (self.rank(instance), placing.status.resources.role(instance, true));
        let mut order = InstanceOrder::new(placing.preferences().without(clone));
        sort_list(&mut instances, |one, other| {
            merit(*other).cmp(&merit(*one)).then_with(|| order.compare(*one, *other))
        });
        placing.status[clone].children = instances;
    }
}

/// Returns the colocations of a clone's promoted role, each with the resource at its other end and how that one's scores count.
fn promotion_colocations(placing: &Placing<'_>, clone: RscId) -> Vec<(ColocationId, RscId, MergeOptions)> {
    let colocations = &*placing.colocations;
    let mut followed = colocations.of(placing.status, clone, Side::Dependent).into_owned();
    // they are in the instances' own ranks already
    let counts_again = !placing.status.has(Change::PromotionColocationsCountOnce);
    followed.retain(|id| counts_again && colocations[*id].dependent_role == Role::Promoted);
    let followed = followed.into_iter().map(|id| {
        (
            id,
            colocations[id].primary,
            MergeOptions { active: !colocations[id].is_mandatory(), ..MergeOptions::default() },
        )
    });
    let followers = colocations
        .influencing(placing.status, clone)
        .into_iter()
        .filter(|id| colocations[*id].primary_role == Role::Promoted);
    let select = MergeOptions { active: true, nonnegative: true, this_with: false };
    followed.chain(followers.map(|id| (id, colocations[id].dependent, select))).collect()
}

fn count_started_as_unpromoted(status: &mut Status, instance: RscId) {
    if status.resources.role(instance, true) == Role::Started {
        for rsc in status.resources.tree(instance) {
            if status[rsc].role == Role::Started {
                status[rsc].role = Role::Unpromoted;
            }
        }
    }
}

/// Returns whether a lack of quorum keeps an instance from being promoted anew.
fn is_frozen(status: &Status, instance: RscId) -> bool {
    status[instance].role < Role::Promoted
        && !status.options.has_quorum
        && status.options.no_quorum_policy == NoQuorumPolicy::Freeze
}

fn note_promotion(status: &mut Status, instance: RscId, node: NodeIndex) {
    if !status[instance].is(RscFlags::MANAGED) {
        status.note(Level::Notice, "node_to_be_promoted_on", |status| {
            format!("Unmanaged instance {} will be left promoted on {}", status[instance].id, status[node].name)
        });
    }
    status.note(Level::Info, "set_instance_role", |status| {
        let (id, role, node) = (&status[instance].id, status[instance].role.name(), &status[node].name);
        format!("Choosing {id} ({role}) on {node} for promotion")
    });
}

fn promote(status: &mut Status, clone: RscId, instance: RscId, node: NodeIndex) {
    if let Some(entry) = status[clone].allowed.get_mut(node) {
        entry.count += 1;
    }
    for rsc in status.resources.tree(instance) {
        if status[rsc].next_role == Role::Unknown {
            status[rsc].next_role = Role::Promoted;
        }
    }
}

fn leave_unpromoted(status: &mut Status, instance: RscId) {
    for rsc in status.resources.tree(instance) {
        let will_run = !status.resources.assigned_nodes(rsc).is_empty();
        status[rsc].next_role = if will_run { Role::Unpromoted } else { Role::Stopped };
    }
}

/// Returns an instance's assigned node if all its parts can be promoted there. A managed part needs a priority of at least 0
/// and a usable node below `promoted-node-max`. An unmanaged one must be promoted already.
fn node_for_promotion(status: &Status, instance: RscId, clone: RscId) -> Option<NodeIndex> {
    let resources = &status.resources;
    let node = resources.assigned_node(instance)?;
    let has_room = status[clone].allowed.get(node)?.count < status[clone].clone_kind()?.promoted_node_max;
    let will_be_up = status.guest_container(node).is_none_or(|container| resources.assigned_node(container).is_some());
    let can_be_promoted = |part: RscId| match status[part].is(RscFlags::MANAGED) {
        _ if resources.assigned_node(part).is_none() => false,
        true => status[part].priority >= 0 && has_room && status[node].is_usable() && will_be_up,
        false => resources.role(part, true) == Role::Promoted,
    };
    resources.tree(instance).into_iter().all(can_be_promoted).then_some(node)
}

/// Returns the promotion score that an instance's agents set on a node. `None` if there is none.
fn promotion_score(status: &Status, assignments: &Assignments, instance: RscId, node: NodeIndex) -> Option<i32> {
    let scores = status.resources.primitives(instance).into_iter().filter_map(|rsc| {
        let resource = &status[rsc];
        if !can_use_promotion_score(status, rsc, node) {
            return None;
        }
        let name = resource.history_name.as_ref().unwrap_or(&resource.id);
        let follows_host = status.has(Change::PromotionScoresFromNextHost) && !assignments.is_open(rsc);
        let container = status.guest_container(node).filter(|_| follows_host && status.resources.refers_to_host(rsc));
        let node = container.map_or(Some(node), |container| status[container].assigned)?;
        let value = |name: &str| status.attribute_for(rsc, node, &format!("master-{name}"));
        let base =
            Some(without_instance(&resource.id)).filter(|base| !resource.is(RscFlags::UNIQUE) && *base != resource.id);
        let value = value(name).or_else(|| value(base?))?;
        Some(status.options.score(value))
    });
    scores.fold(None, |sum: Option<i32>, score| Some(sum.unwrap_or(0).saturating_add(score)))
}

/// Returns whether a node's promotion score is meant for this instance.
fn can_use_promotion_score(status: &Status, rsc: RscId, node: NodeIndex) -> bool {
    let resource = &status[rsc];
    let clone = status.resources.top_level(rsc);
    let id = without_instance(&resource.id);
    let is_allowed = resource.allowed.score(node).is_some_and(|score| score >= 0);
    if !is_allowed {
        return false;
    }
    if !resource.is(RscFlags::UNIQUE) {
        let instances = &status[clone].children;
        let same = || instances.iter().filter_map(|instance| status.resources.find_in_instance(*instance, id));
        let is_active = |rsc: &RscId| status[*rsc].running_on.contains(&node);
        // most instances are asked about nodes where another one runs, which the node knows
        let is_any_active = status[node].running.iter().any(|other| {
            *other == rsc
                || (status[*other].definition == resource.definition && status.resources.top_level(*other) == clone)
        });
        let active = if is_any_active { same().find(is_active) } else { None };
        if active == Some(rsc) || (active.is_none() && same().any(|rsc| status[rsc].known_on.contains(&node))) {
            return true;
        }
    }
    let is_unknown = resource.running_on.is_empty() && resource.known_on.is_empty();
    is_unknown || resource.known_on.contains(&node) || resource.running_on.contains(&node)
}
