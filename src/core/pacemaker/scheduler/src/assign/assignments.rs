//! Which resources have their nodes, what those nodes have left, and how nodes compare for the next resource.

use super::{capacity::Capacity, instances};
use core_cib_model::values::INFINITY;
use core_status::{NodeIndex, PlacementStrategy, Role, RscFlags, RscId, Scores, Status, sort::sort_list};
use std::cmp::Ordering;

/// What is assigned to a node.
#[derive(Clone, Debug, Default)]
struct Load {
    primitives: i32,
    free: Capacity,
}

/// The assignments so far. Only this type writes [`core_status::Resource::assigned`].
#[derive(Clone, Debug)]
pub(crate) struct Assignments {
    loads: Vec<Load>,
    /// For each resource that is decided, a primitive's score on its node. `None` for open resources.
    scores: Vec<Option<i32>>,
    /// Primitives that have got no node.
    stopped: Vec<RscId>,
    /// Instances that are being assigned to see whether they would keep their node. They get another turn if they get none.
    trials: Vec<RscId>,
}

impl Assignments {
    pub(crate) fn new(status: &Status) -> Assignments {
        let mut loads = vec![Load::default(); status.nodes.count()];
        status.nodes.ids().for_each(|node| loads[node.index()].free = Capacity::from(status[node].utilization.clone()));
        Assignments { loads, scores: vec![None; status.resources.ids().len()], stopped: Vec::new(), trials: Vec::new() }
    }

    /// Returns whether it is not decided yet where a resource runs.
    pub(super) fn is_open(&self, rsc: RscId) -> bool {
        self.scores[rsc.index()].is_none()
    }

    /// Records that all parts of a collective are decided, or that a primitive has no node.
    pub(super) fn close(&mut self, collective: RscId) {
        self.scores[collective.index()] = Some(0);
    }

    pub(super) fn free_capacity(&self, node: NodeIndex) -> &Capacity {
        &self.loads[node.index()].free
    }

    /// Assigns a primitive to a node where it has `score`, and consumes that node's capacity.
    pub(super) fn assign(&mut self, status: &mut Status, rsc: RscId, node: NodeIndex, score: i32) {
        self.unassign(status, rsc);
        status[rsc].assigned = Some(node);
        self.scores[rsc.index()] = Some(score);
        let load = &mut self.loads[node.index()];
        load.primitives += 1;
        load.free.consume(status, &status.resources.definition(rsc).utilization);
    }

    /// Undoes a primitive's assignment, if any.
    pub(super) fn unassign(&mut self, status: &mut Status, rsc: RscId) {
        if let Some(node) = status[rsc].assigned.take() {
            self.scores[rsc.index()] = None;
            let load = &mut self.loads[node.index()];
            load.primitives -= 1;
            load.free.add(&status.resources.definition(rsc).utilization);
        }
    }

    /// Exchanges the nodes and next roles of two resources with the same definition. No node's load changes.
    pub(super) fn exchange(&mut self, status: &mut Status, one: RscId, other: RscId) {
        let goals = [one, other].map(|rsc| (status[rsc].assigned, status[rsc].next_role));
        for (rsc, (node, role)) in [other, one].into_iter().zip(goals) {
            status[rsc].assigned = node;
            status[rsc].next_role = role;
        }
        self.scores.swap(one.index(), other.index());
    }

    /// Makes a resource open again. Its parts stay as they are.
    pub(super) fn reopen(&mut self, status: &mut Status, rsc: RscId) {
        self.unassign(status, rsc);
        self.scores[rsc.index()] = None;
    }

    pub(super) fn begin_trial(&mut self, instance: RscId) {
        self.trials.push(instance);
    }

    pub(super) fn end_trial(&mut self) {
        self.trials.pop();
    }

    /// Returns whether a primitive is an instance on trial, or a member of one.
    pub(super) fn is_on_trial(&self, status: &Status, rsc: RscId) -> bool {
        self.trials.iter().any(|instance| *instance == rsc || status[rsc].parent == Some(*instance))
    }

    /// Assigns all primitives in a resource to no node, so that they stop. Returns whether any had a node before.
    pub(crate) fn assign_nowhere(&mut self, status: &mut Status, rsc: RscId) -> bool {
        let had_node = !status.resources.assigned_nodes(rsc).is_empty();
        for rsc in status.resources.primitives(rsc) {
            self.unassign(status, rsc);
            self.close(rsc);
            status[rsc].next_role = Role::Stopped;
            self.stopped.push(rsc);
        }
        had_node
    }

    /// Removes and returns the primitives that have got no node since the last call.
    pub(crate) fn take_stopped(&mut self) -> Vec<RscId> {
        std::mem::take(&mut self.stopped)
    }

    /// Returns a resource's only node, with the score that its first assigned primitive had there.
    pub(super) fn location(&self, status: &Status, rsc: RscId) -> Option<(NodeIndex, i32)> {
        let node = status.resources.assigned_node(rsc)?;
        let first = status.resources.primitives(rsc).into_iter().find(|rsc| status[*rsc].assigned.is_some())?;
        Some((node, self.scores[first.index()]?))
    }

    /// Returns the nodes of a table of scores, the best first. The resource's `current` node wins among otherwise equal ones.
    pub(super) fn rank_nodes(&self, status: &Status, scores: &Scores, current: Option<NodeIndex>) -> Vec<NodeIndex> {
        let mut nodes: Vec<NodeIndex> = if status.options.placement == PlacementStrategy::Balanced {
            // with several kinds of capacity, nodes can beat each other in a cycle, and their order counts
            scores.in_table_order(|node| &status[node].id).into_iter().rev().collect()
        } else {
            scores.nodes().collect()
        };
        sort_list(&mut nodes, |one, other| self.compare_nodes(status, scores, current, [*one, *other]));
        nodes
    }

    /// Returns the first of the nodes that [`Assignments::rank_nodes`] returns.
    pub(super) fn best_node(&self, status: &Status, scores: &Scores, current: Option<NodeIndex>) -> Option<NodeIndex> {
        if status.options.placement == PlacementStrategy::Balanced {
            return self.rank_nodes(status, scores, current).first().copied();
        }
        scores.nodes().min_by(|one, other| self.compare_nodes(status, scores, current, [*one, *other]))
    }

    /// Compares two nodes by score, then by load as the `placement-strategy` says, then by name. The better one is less.
    fn compare_nodes(
        &self,
        status: &Status,
        scores: &Scores,
        current: Option<NodeIndex>,
        [one, other]: [NodeIndex; 2],
    ) -> Ordering {
        let score = |node: NodeIndex| scores.score(node).filter(|_| status[node].is_usable()).unwrap_or(-INFINITY);
        let busyness = |node: NodeIndex| (self.loads[node.index()].primitives, current != Some(node));
        let by_load = || match status.options.placement {
            PlacementStrategy::Minimal => Ordering::Equal,
            PlacementStrategy::Balanced => {
                self.free_capacity(one).compare(self.free_capacity(other)).then(busyness(one).cmp(&busyness(other)))
            }
            _ => busyness(one).cmp(&busyness(other)),
        };
        score(other).cmp(&score(one)).then_with(by_load).then_with(|| status[one].name.cmp(&status[other].name))
    }

    /// Returns the instance of the clone or bundle `outer` that has `role` and shares a node with `near`. Compares current
    /// nodes if `is_current`, or else assigned ones. If `near` has no single node, tries its allowed nodes, the best first.
    pub(crate) fn find_partner(
        &self,
        status: &Status,
        near: RscId,
        outer: RscId,
        role: Role,
        is_current: bool,
    ) -> Option<RscId> {
        self.find_partner_by(status, [near, outer], role, is_current, Some)
    }

    /// Does the same as [`Assignments::find_partner`], with `place` in place of each node of `near`.
    pub(super) fn find_partner_by(
        &self,
        status: &Status,
        [near, outer]: [RscId; 2],
        role: Role,
        is_current: bool,
        place: impl Fn(NodeIndex) -> Option<NodeIndex>,
    ) -> Option<RscId> {
        let resources = &status.resources;
        let only_node = |rsc: RscId| match is_current {
            true => resources.only_active_node(rsc),
            false => resources.assigned_node(rsc),
        };
        let is_fit = |instance: RscId| {
            (role == Role::Unknown || resources.role(instance, is_current) == role)
                && !resources.has_flag_inside(instance, RscFlags::BLOCKED)
        };

        let places: Vec<(NodeIndex, RscId)> = instances(status, outer)
            .into_iter()
            .filter_map(|instance| Some((only_node(instance)?, instance)))
            .collect();
        // Ranking the nodes costs most, and is useless while no instance has one.
        if places.is_empty() {
            return None;
        }

        let nodes =
            only_node(near).map_or_else(|| self.rank_nodes(status, &status[near].allowed, None), |node| vec![node]);
        nodes
            .into_iter()
            .filter_map(place)
            .find_map(|node| places.iter().find(|(own, instance)| *own == node && is_fit(*instance)))
            .map(|(_, instance)| *instance)
    }
}
