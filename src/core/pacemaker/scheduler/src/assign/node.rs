//! Compares nodes.

use crate::Plan;
use core_status::{NodeId, PlacementStrategy, RscId, Scores, sort::sort_list};
use core_values::INFINITY;
use std::cmp::Ordering;

impl Plan {
    /// Returns whether a node can run resources: it is online, clean, and not shutting down, in standby or in
    /// maintenance.
    pub(crate) fn is_usable(&self, node: NodeId) -> bool {
        core_placement::is_available(&self.status, node)
    }

    /// Returns whether a node can run resources, and whether its container will run if it is a guest.
    pub(super) fn is_usable_with_container(&self, node: NodeId) -> bool {
        let container = self.status.guest_container(node);
        self.is_usable(node) && container.is_none_or(|container| self.assigned_node(container).is_some())
    }

    /// Returns whether a resource with these scores can run anywhere (`pcmk__any_node_available()`).
    pub(super) fn has_usable_node(&self, scores: &Scores) -> bool {
        scores.iter().any(|(node, entry)| entry.score >= 0 && self.is_usable(node))
    }

    /// Returns the node scores of a resource's parent, or its own if it has no parent (`pcmk__top_allowed_node()`).
    pub(super) fn parent_scores(&self, rsc: RscId) -> &Scores {
        &self.status[self.status[rsc].parent.unwrap_or(rsc)].allowed
    }

    /// Returns all nodes in a resource's node table, banned ones included (`allowed_nodes_as_list()`). They are sorted
    /// by name if the settings say so, or else in the reference's order.
    pub(crate) fn allowed_nodes(&self, rsc: RscId) -> Vec<NodeId> {
        let allowed = &self.status[rsc].allowed;
        if self.settings.sort_names {
            self.status.nodes().filter(|node| allowed.get(*node).is_some()).collect()
        } else {
            let mut nodes = allowed.in_table_order(|node| &self.status[node].id);
            nodes.reverse();
            nodes
        }
    }

    /// Returns the nodes of a score table, the best first (`pcmk__sort_nodes()`). `active` is the resource's current
    /// node, which wins among otherwise equal nodes.
    pub(crate) fn sort_nodes(&self, scores: &Scores, active: Option<NodeId>) -> Vec<NodeId> {
        let order = NodeOrder::new(self, scores, active);
        let mut nodes: Vec<NodeId> = scores.nodes().collect();
        if self.status.options.placement == PlacementStrategy::Balanced {
            // with several kinds of capacity, nodes can beat each other in a cycle, and their order counts
            nodes = scores.in_table_order(|node| &self.status[node].id);
            nodes.reverse();
        }
        sort_list(&mut nodes, |one, other| order.compare(*one, *other));
        nodes
    }

    /// Returns the first of the nodes that [`Plan::sort_nodes`] returns.
    pub(super) fn best_node(&self, scores: &Scores, active: Option<NodeId>) -> Option<NodeId> {
        if self.status.options.placement == PlacementStrategy::Balanced {
            return self.sort_nodes(scores, active).first().copied();
        }
        let order = NodeOrder::new(self, scores, active);
        scores.nodes().min_by(|one, other| order.compare(*one, *other))
    }
}

/// Compares nodes for a resource.
struct NodeOrder<'a> {
    plan: &'a Plan,
    /// The resource's score on each node, by the node's index.
    scores: Vec<i32>,
    /// The node on which the resource is active.
    active: Option<NodeId>,
}

impl<'a> NodeOrder<'a> {
    fn new(plan: &'a Plan, table: &Scores, active: Option<NodeId>) -> NodeOrder<'a> {
        let mut scores = vec![-INFINITY; plan.assigned_counts.len()];
        for (node, entry) in table.iter().filter(|(node, _)| plan.is_usable(*node)) {
            scores[node.index()] = entry.score;
        }
        NodeOrder { plan, scores, active }
    }

    /// Compares two nodes by score, then by load, then by name. The better one is less.
    fn compare(&self, one: NodeId, other: NodeId) -> Ordering {
        let status = &self.plan.status;
        self.scores[other.index()]
            .cmp(&self.scores[one.index()])
            .then_with(|| self.compare_load(one, other))
            .then_with(|| status[one].name.cmp(&status[other].name))
    }

    /// Compares nodes by free capacity (only for `balanced`), then by the number of assigned resources, then prefers
    /// the current node. All nodes are equal for the `placement-strategy` `minimal`.
    fn compare_load(&self, one: NodeId, other: NodeId) -> Ordering {
        let by_capacity = match self.plan.status.options.placement {
            PlacementStrategy::Minimal => return Ordering::Equal,
            PlacementStrategy::Balanced => self.plan.compare_capacities(one, other),
            _ => Ordering::Equal,
        };
        let count = |node: NodeId| self.plan.assigned_counts[node.index()];
        by_capacity
            .then(count(one).cmp(&count(other)))
            .then_with(|| (self.active == Some(other)).cmp(&(self.active == Some(one))))
    }
}
