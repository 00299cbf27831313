//! Chooses members that all reach each other. Finding the largest such set is NP-hard; like the reference, this is a heuristic.

use crate::ccm::nodes::{Node, NodeSet};
use std::collections::BTreeMap;

/// Returns `leader` with candidates of which each has reported all others. Drops the node with the fewest links until that holds,
/// and among equals the one that is first in `candidates`.
pub(crate) fn around(leader: Node, candidates: &[Node], reports: &BTreeMap<Node, NodeSet>) -> NodeSet {
    let hears = |node, other| node == other || reports.get(&node).is_some_and(|voters| voters.contains(other));
    let links = |node| candidates.iter().copied().filter(|other| hears(node, *other) && hears(*other, node)).collect();
    let graph: Vec<(Node, NodeSet)> = candidates.iter().map(|node| (*node, links(*node))).collect();
    let mut members = links(leader);
    loop {
        let incomplete = graph.iter().filter(|(node, links)| members.contains(*node) && !links.includes(members));
        let Some((weakest, _)) = incomplete.min_by_key(|(_, links)| (*links & members).len()) else {
            return members;
        };
        members.remove(*weakest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the choice of the last of four nodes.
    fn choose(reports: [u128; 4]) -> u128 {
        let nodes: Vec<Node> = NodeSet::from_bits(0b1111).iter().collect();
        around(nodes[3], &nodes, &nodes.iter().copied().zip(reports.map(NodeSet::from_bits)).collect()).bits()
    }

    #[test]
    fn a_cut_in_one_direction_costs_the_junior_of_its_ends() {
        assert_eq!(choose([0b1111, 0b1111, 0b1101, 0b1111]), 0b1101);
    }

    #[test]
    fn one_node_with_two_cuts_goes_instead_of_two_nodes() {
        assert_eq!(choose([0b1111, 0b1111, 0b1100, 0b1111]), 0b1011);
    }

    #[test]
    fn a_leader_that_all_reject_is_alone() {
        assert_eq!(choose([0, 0, 0, 0b1111]), 0b1000);
    }
}
