//! Sorts resources again if capacity is limited, because the first ones get it.

use super::Placing;
use core_cib_model::values::INFINITY;
use core_status::{NodeIndex, RscId, Scores};
use core_types::Change;
use std::cmp::Reverse;

/// Sorts resources by priority, by their scores where they are active, and by their scores on the best nodes. The scores
/// include those of the resources that they follow.
pub(super) fn sort_resources(placing: &mut Placing<'_>) {
    let status = &*placing.status;
    let defaults: Scores = status.nodes.ids().map(|node| (node, status.default_entry(node))).collect();
    let nodes = placing.assignments.rank_nodes(status, &defaults, None);
    let mut preferences = placing.preferences();
    let mut scores_of = |rsc: RscId| -> Vec<i32> {
        let scores = preferences.with_primaries(rsc).unwrap_or_default();
        let score = |node: Option<NodeIndex>| node.and_then(|node| scores.score(node)).unwrap_or(-INFINITY);
        let replicas =
            status[rsc].bundle().filter(|_| status.has(Change::BundlesRunOnHosts)).map(|bundle| &bundle.replicas);
        let current = match replicas {
            Some(replicas) => replicas.iter().find_map(|replica| status.current_node(replica.container)),
            None => status.current_node(rsc),
        };
        std::iter::once(current).chain(nodes.iter().copied().map(Some)).map(score).collect()
    };
    let mut resources = status.resources.outermost().to_vec();
    resources.sort_by_key(|rsc| Reverse(status[*rsc].priority));
    for equals in resources.chunk_by_mut(|one, other| status[*one].priority == status[*other].priority) {
        equals.sort_by_cached_key(|rsc| Reverse(scores_of(*rsc)));
    }
    placing.status.resources.reorder(resources);
}
