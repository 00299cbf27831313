//! Sets of nodes, stored as short lists because their order is visible on the wire.

use core_types::{NodeId, PROCESSOR_COUNT_MAX};

/// Returns the nodes of `all` that are not in `without`, in order.
pub(crate) fn subtract(all: &[NodeId], without: &[NodeId]) -> Vec<NodeId> {
    all.iter().copied().filter(|node| !without.contains(node)).collect()
}

/// Appends the nodes of `more` that `into` lacks, up to [`PROCESSOR_COUNT_MAX`] nodes in all. Skips node id 0.
pub(crate) fn merge(into: &mut Vec<NodeId>, more: &[NodeId]) {
    for &node in more {
        if into.len() < PROCESSOR_COUNT_MAX && node != NodeId(0) && !into.contains(&node) {
            into.push(node);
        }
    }
}

/// Returns whether both lists contain the same nodes, in any order.
pub(crate) fn is_same_set(a: &[NodeId], b: &[NodeId]) -> bool {
    a.len() == b.len() && is_subset(a, b) && is_subset(b, a)
}

/// Returns whether `all` contains every node of `some`.
pub(crate) fn is_subset(some: &[NodeId], all: &[NodeId]) -> bool {
    some.iter().all(|node| all.contains(node))
}

/// Formats node ids for log lines, with a blank before each.
pub(crate) fn format_nodes(nodes: &[NodeId]) -> String {
    nodes.iter().map(|node| format!(" {node}")).collect()
}
