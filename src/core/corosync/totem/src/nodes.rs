//! Sets of nodes, stored as lists because their order is visible on the wire.

use core_types::{NodeId, PROCESSOR_COUNT_MAX};

/// Maximum length of a list that is searched faster than it is sorted.
const SHORT: usize = 32;

/// Returns a function that checks whether a list contains a node.
fn membership_test(nodes: &[NodeId]) -> impl Fn(&NodeId) -> bool {
    let mut sorted = if nodes.len() > SHORT { nodes.to_vec() } else { Vec::new() };
    sorted.sort_unstable();
    move |node| if sorted.is_empty() { nodes.contains(node) } else { sorted.binary_search(node).is_ok() }
}

/// Returns the nodes of `all` that are not in `without`, in order.
pub(crate) fn subtract(all: &[NodeId], without: &[NodeId]) -> Vec<NodeId> {
    let is_left_out = membership_test(without);
    all.iter().copied().filter(|node| !is_left_out(node)).collect()
}

/// Appends the nodes of `more` that `into` lacks, up to [`PROCESSOR_COUNT_MAX`] nodes in all. Skips node id 0.
pub(crate) fn merge(into: &mut Vec<NodeId>, more: &[NodeId]) {
    for node in subtract(more, into) {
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
    some == all || some.iter().all(membership_test(all))
}

/// Formats node ids for log lines, with a blank before each.
pub(crate) fn format_nodes(nodes: &[NodeId]) -> String {
    nodes.iter().map(|node| format!(" {node}")).collect()
}
