//! Distributes the instances of clones, and the containers of bundles.
//!
//! Active instances come first, and stay on their nodes as long as that leaves an even share for the other nodes. The remaining
//! ones then get the best nodes that have room.
//!
//! An active instance may find a better node than its own. Since 2.1.7, that node is then reserved for one of the remaining
//! instances, and the active one tries again. It only moves if there are more better nodes than such instances.

use super::{
    Placing, instances,
    preference::{MergeOptions, Preferences},
};
use crate::{Cause, Colocations, constraint::Side};
use core_cib_model::values::INFINITY;
use core_status::{Entry, Kind, NodeIndex, RscFlags, RscId, Scores, Status, sort::sort_list};
use core_types::Change;
use std::{cmp::Ordering, collections::HashMap};

/// The assignment of one clone's or bundle's instances.
pub(super) struct Distribution {
    outer: RscId,
    instances: Vec<RscId>,
    /// Number of turns so far. Each instance has two: to stay where it is, and to go anywhere.
    turns: usize,
    /// Number of instances that may still get a node.
    vacancies: u32,
    node_max: u32,
    /// Number of active instances that stay on each node.
    share: u32,
    /// Whether all colocations count for the instances, and not only those that can forbid nodes.
    counts_all: bool,
    attempt: Option<Attempt>,
}

/// An instance whose node is being chosen.
struct Attempt {
    instance: RscId,
    prefer: Option<NodeIndex>,
    /// The scores of the instance and of its members, in case that it does not get the preferred node.
    backup: Vec<(RscId, Scores)>,
    /// Better nodes that the instance has left to others.
    reserved: Vec<NodeIndex>,
}

impl Distribution {
    /// Sorts the instances of a clone or bundle, and resets the counts of instances in its table of scores.
    pub(super) fn new(placing: &mut Placing<'_>, outer: RscId) -> Distribution {
        let mut instances = instances(placing.status, outer);
        let mut order = InstanceOrder::new(placing.preferences());
        sort_list(&mut instances, |one, other| order.compare(*one, *other));
        let resource = &mut placing.status.resources[outer];
        let (max, node_max) = match &resource.kind {
            Kind::Clone(kind) => {
                resource.children.clone_from(&instances);
                (kind.max, kind.node_max)
            }
            _ => (
                u32::try_from(instances.len()).unwrap_or(u32::MAX),
                resource.bundle().map_or(1, |bundle| bundle.per_host),
            ),
        };
        let mut usable = 0;
        for (node, entry) in resource.allowed.iter_mut() {
            usable += u32::from(placing.status.nodes[node].is_usable());
            entry.count = 0;
        }
        let share = max.checked_div(usable).unwrap_or(1).max(1);
        Distribution {
            outer,
            instances,
            turns: 0,
            vacancies: max,
            node_max,
            share,
            counts_all: max < usable,
            attempt: None,
        }
    }

    /// Returns the next instance to assign, with the node that it should keep. The caller assigns it before the next call. Bans
    /// the instances beyond the maximum, and skips those that are `in_progress`.
    pub(super) fn next(
        &mut self,
        placing: &mut Placing<'_>,
        in_progress: &[bool],
    ) -> Option<(RscId, Option<NodeIndex>)> {
        let has_trials = placing.status.has(Change::InstancesDoNotShuffle);
        match self.attempt.take() {
            Some(attempt) if has_trials && attempt.prefer.is_some() => self.judge_trial(placing, attempt),
            Some(attempt) => self.confirm(placing, attempt),
            None => {}
        }
        if let Some(Attempt { instance, prefer, .. }) = self.attempt {
            self.ban_full_nodes(placing, instance);
            return Some((instance, prefer));
        }
        while self.turns < 2 * self.instances.len() {
            let (instance, must_stay) =
                (self.instances[self.turns % self.instances.len()], self.turns < self.instances.len());
            self.turns += 1;
            if !placing.assignments.is_open(instance) {
                continue;
            }
            if self.vacancies == 0 && !must_stay {
                placing.ban_everywhere(instance, &Cause::Surplus);
            }
            let prefer = self.node_to_keep(placing.status, instance).filter(|_| must_stay);
            if self.vacancies == 0 || (must_stay && prefer.is_none()) || in_progress[instance.index()] {
                continue;
            }
            if !has_trials {
                self.pass_colocations(placing.status, placing.colocations, instance);
            }
            if prefer.is_some_and(|node| placing.status[instance].allowed.score(node).is_none_or(|score| score < 0)) {
                continue;
            }
            let save = |status: &Status, rsc: RscId| (rsc, status[rsc].allowed.copy_without_counts());
            let mut backup = Vec::new();
            if has_trials && must_stay {
                backup.extend(placing.status.resources.tree(instance).into_iter().map(|rsc| save(placing.status, rsc)));
                placing.assignments.begin_trial(instance);
            }
            self.ban_full_nodes(placing, instance);
            if !has_trials {
                backup.push(save(placing.status, instance));
            }
            self.attempt = Some(Attempt { instance, prefer, backup, reserved: Vec::new() });
            return Some((instance, prefer));
        }
        None
    }

    /// Returns an instance's current node, unless the instance has failed, or the node is unusable or has its share.
    fn node_to_keep(&self, status: &Status, instance: RscId) -> Option<NodeIndex> {
        let node = status.current_node(instance).filter(|_| !status[instance].is(RscFlags::FAILED))?;
        let is_full = status[self.outer].allowed.get(node).is_some_and(|entry| entry.count >= self.share);
        (status[node].is_usable() && status[node].score >= 0 && !is_full).then_some(node)
    }

    /// Makes an instance consider its clone's colocations.
    fn pass_colocations(&self, status: &Status, colocations: &mut Colocations, instance: RscId) {
        for side in [Side::Dependent, Side::Primary] {
            for id in colocations.own(self.outer, side).to_vec() {
                let colocation = &colocations[id];
                let counts = match side {
                    Side::Dependent => self.counts_all || colocation.score < 0 || colocation.is_mandatory(),
                    Side::Primary => {
                        colocation.influences(status, instance) && (self.counts_all || colocation.score < 0)
                    }
                };
                let is_known =
                    status.has(Change::InheritedColocations) && colocations.own(instance, side).contains(&id);
                if counts && !is_known {
                    colocations.hand_to(status, instance, id, side);
                }
            }
        }
    }

    /// Bans an instance from the nodes that are unusable, banned for the clone, or have enough instances. An orphan is banned
    /// from all.
    fn ban_full_nodes(&self, placing: &mut Placing<'_>, instance: RscId) {
        let status = &mut *placing.status;
        let has_room = |entry: &Entry| entry.score >= 0 && entry.count < self.node_max;
        let is_open =
            |node: NodeIndex| status[node].is_usable() && status[self.outer].allowed.get(node).is_some_and(has_room);
        let is_orphan = status[instance].is(RscFlags::ORPHAN);
        let full: Vec<NodeIndex> =
            status[instance].allowed.nodes().filter(|node| is_orphan || !is_open(*node)).collect();
        for rsc in status.resources.tree(instance) {
            for node in &full {
                if let Some(entry) = status[rsc].allowed.get_mut(*node) {
                    entry.score = -INFINITY;
                }
            }
        }
        placing.record(instance, &Cause::NoRoom);
    }

    /// Counts an assigned instance on its node. Undoes the assignment of one that should have stayed, but has not.
    fn confirm(&mut self, placing: &mut Placing<'_>, attempt: Attempt) {
        let Some(node) = chosen_node(placing.status, attempt.instance) else { return };
        if attempt.prefer.is_some_and(|prefer| prefer != node) {
            attempt.backup.into_iter().for_each(|(rsc, scores)| placing.status[rsc].allowed = scores);
            placing.assignments.unassign(placing.status, attempt.instance);
            placing.record(attempt.instance, &Cause::Restored);
            return;
        }
        self.vacancies -= 1;
        self.count(placing.status, node, 1);
    }

    /// Counts an instance that has kept its node. If it has found a better one, reserves that, and keeps the attempt for another
    /// try while other instances can take such nodes.
    fn judge_trial(&mut self, placing: &mut Placing<'_>, mut attempt: Attempt) {
        let (instance, chosen) = (attempt.instance, chosen_node(placing.status, attempt.instance));
        if chosen != attempt.prefer {
            attempt.backup.iter().for_each(|(rsc, scores)| placing.status[*rsc].allowed = scores.copy_without_counts());
            placing.record(instance, &Cause::Restored);
            let parts = if chosen.is_some() { placing.status.resources.tree(instance) } else { vec![instance] };
            parts.into_iter().for_each(|part| placing.assignments.reopen(placing.status, part));
        }
        if let Some(node) = chosen {
            self.count(placing.status, node, 1);
            if chosen == attempt.prefer {
                self.vacancies -= 1;
            } else {
                attempt.reserved.push(node);
                if attempt.reserved.len() < self.vacancies as usize {
                    self.attempt = Some(attempt);
                    return;
                }
            }
        }
        attempt.reserved.into_iter().for_each(|node| self.count(placing.status, node, -1));
        placing.assignments.end_trial();
    }

    /// Changes the number of instances on a node.
    fn count(&self, status: &mut Status, node: NodeIndex, change: i32) {
        if let Some(entry) = status[self.outer].allowed.get_mut(node) {
            entry.count = entry.count.saturating_add_signed(change);
        }
    }
}

/// Returns the node that an instance has got. A group whose members are not colocated has none.
fn chosen_node(status: &Status, instance: RscId) -> Option<NodeIndex> {
    let is_scattered = matches!(status[instance].kind, Kind::Group(group) if !group.is_colocated);
    status.resources.assigned_nodes(instance).first().copied().filter(|_| !is_scattered)
}

/// Returns the number after the last `:` in an id, or else after the last `-`. Returns 0 if there is none.
fn instance_number(id: &str) -> i64 {
    let number = id.rsplit_once(':').or_else(|| id.rsplit_once('-')).map_or("", |(_, number)| number);
    core_types::leading_integer(number).map_or(0, |(number, _)| number)
}

/// Decides which of two instances is assigned first.
pub(super) struct InstanceOrder<'a> {
    preferences: Preferences<'a>,
    /// What colocations say about each instance's current node.
    colocated: HashMap<RscId, i32>,
}

/// What speaks for assigning an instance early.
struct Standing {
    /// Number of nodes on which it is active.
    copies: usize,
    /// Whether it is active on a node that it must leave.
    is_banned: bool,
    priority: i32,
    /// Its current node, unless it must leave that.
    node: Option<NodeIndex>,
}

impl Standing {
    fn of(status: &Status, instance: RscId) -> Standing {
        let (resource, current) = (&status[instance], status.current_node(instance));
        let node = current.filter(|node| resource.allowed.score(*node).is_some_and(|score| score >= 0));
        Standing { copies: resource.running_on.len(), is_banned: node != current, priority: resource.priority, node }
    }
}

impl<'a> InstanceOrder<'a> {
    pub(super) fn new(preferences: Preferences<'a>) -> InstanceOrder<'a> {
        InstanceOrder { preferences, colocated: HashMap::new() }
    }

    /// Compares two instances: the one that should be assigned first is less. Healthy instances that can stay on their node
    /// come first. This is no total order.
    pub(super) fn compare(&mut self, one: RscId, other: RscId) -> Ordering {
        let status = self.preferences.status();
        let [first, second] = [one, other].map(|instance| Standing::of(status, instance));
        let by_copies =
            if first.copies.min(second.copies) > 0 { first.copies.cmp(&second.copies) } else { Ordering::Equal };
        let general =
            |standing: &Standing| (standing.is_banned, -i64::from(standing.priority), standing.node.is_none());
        let order = by_copies.then(general(&first).cmp(&general(&second)));
        let Some(nodes) = first.node.zip(second.node) else { return order };
        let at_node = |instance: RscId, node: NodeIndex| {
            let count = status[status[instance].parent.unwrap_or(instance)].allowed.get(node).map(|entry| entry.count);
            let health = count.map(|count| (count, status.resources.has_flag_inside(instance, RscFlags::FAILED)));
            (!status[node].is_usable(), health.is_none(), health)
        };
        let (first, second) = (at_node(one, nodes.0), at_node(other, nodes.1));
        let order = order.then(first.cmp(&second));
        if first.2.is_none() {
            return order;
        }
        order
            .then_with(|| self.colocated_score(other).cmp(&self.colocated_score(one)))
            .then_with(|| instance_number(&status[one].id).cmp(&instance_number(&status[other].id)))
    }

    /// Returns the score that the colocations of an instance's clone give its current node.
    fn colocated_score(&mut self, instance: RscId) -> i32 {
        let preferences = &mut self.preferences;
        let (status, colocations) = (preferences.status(), preferences.colocations());
        let Some((node, parent)) = status.current_node(instance).zip(status[instance].parent) else { return 0 };
        *self.colocated.entry(instance).or_insert_with(|| {
            let mut scores: Scores = [(node, status.default_entry(node))].into_iter().collect();
            let owner = if status.has(Change::InstancesDoNotShuffle) { instance } else { parent };
            let [followed, followers] =
                [Side::Dependent, Side::Primary].map(|side| colocations.of(status, owner, side));
            for id in followed.iter() {
                scores = preferences.add((instance, &scores), colocations[*id].primary, *id, MergeOptions::default());
            }
            for id in followers.iter().filter(|id| colocations[**id].influences(status, instance)) {
                let select = MergeOptions { nonnegative: true, ..MergeOptions::default() };
                scores = preferences.add((instance, &scores), colocations[*id].dependent, *id, select);
            }
            scores.score(node).unwrap_or(0)
        })
    }
}
