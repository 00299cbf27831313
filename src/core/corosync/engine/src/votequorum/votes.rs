//! Calculates how many votes are needed and whether a partition is quorate. These functions change no state.

use crate::votequorum::exec::flags;
use crate::votequorum::nodes::Nodes;
use core_types::NodeId;

/// The node that decides when exactly half of the votes are present.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TieBreaker {
    /// No node: half of the votes are not enough.
    #[default]
    None,
    /// The partition with the lowest node.
    Lowest,
    /// The partition with the highest node.
    Highest,
    /// The partition with the first node of this list that can be up.
    List(Vec<NodeId>),
}

impl TieBreaker {
    /// Returns the value of `runtime.votequorum.atb_type`.
    pub fn number(&self) -> u32 {
        match self {
            TieBreaker::None => 0,
            TieBreaker::Lowest => 1,
            TieBreaker::Highest => 2,
            TieBreaker::List(_) => 3,
        }
    }
}

/// The votes and voters that count now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The members' votes, and the quorum device's while it casts them here.
    pub votes: u32,
    /// The members, and the quorum device while it casts its votes here.
    pub voters: u32,
}

/// Returns the votes and voters that count now. `qdevice_votes` is the quorum device's number of votes.
pub fn tally(nodes: &Nodes, qdevice_votes: u32) -> Tally {
    let cast = nodes.local_node().cast_qdevice_votes(qdevice_votes);
    let votes = nodes.votes().wrapping_add(cast.unwrap_or(0));
    Tally { votes, voters: nodes.members().count() as u32 + u32::from(cast.is_some()) }
}

/// Settings and state that influence the needed votes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rules {
    /// Whether one of two nodes is enough for quorum.
    pub two_node: bool,
    /// Whether the expected votes decrease when nodes leave in an orderly way, but not below `barrier`.
    pub allow_downscale: bool,
    /// The expected votes that were configured.
    pub barrier: u32,
    /// The votes needed so far.
    pub current: u32,
    /// Whether the needed votes may be lower than `current`.
    pub decrease: bool,
}

/// Returns the votes that a partition needs (`calculate_quorum`): more than half of the expected or the present votes,
/// whichever are more. `expected` replaces the members' expected votes unless it is 0.
pub fn needed(nodes: &Nodes, tally: Tally, expected: u32, rules: Rules) -> u32 {
    let barrier = rules.allow_downscale && rules.decrease && expected != 0;
    let expected = match expected {
        0 => nodes.highest_expected(),
        _ if barrier => expected.max(rules.barrier),
        _ => expected,
    };
    if rules.two_node && tally.voters <= 2 {
        return 1;
    }
    let majority = |votes: u32| votes / 2 + 1;
    let needed = majority(expected).max(majority(tally.votes));
    if rules.decrease { needed } else { needed.max(rules.current) }
}

/// A partition's membership, for the tie breaker.
#[derive(Clone, Copy, Debug)]
pub struct Partition<'a> {
    /// The partition's members.
    pub members: &'a [NodeId],
    /// The members of the previous partition.
    pub previous: &'a [NodeId],
    /// The lowest and the highest member of the last partition with a majority.
    pub extremes: Option<(NodeId, NodeId)>,
}

/// Returns whether exactly half of the votes are enough for quorum (`check_auto_tie_breaker`). In a list, the first
/// member decides, unless an earlier node of the list was in the previous partition: that node may be up elsewhere.
pub fn breaks_tie(breaker: &TieBreaker, nodes: &Nodes, partition: Partition<'_>) -> bool {
    let is_member = |id| nodes.members().any(|node| node.id == id);
    match breaker {
        TieBreaker::None => false,
        TieBreaker::Lowest => partition.extremes.is_some_and(|(lowest, _)| is_member(lowest)),
        TieBreaker::Highest => partition.extremes.is_some_and(|(_, highest)| is_member(highest)),
        TieBreaker::List(list) => {
            let here = list.iter().position(|node| partition.members.contains(node));
            here.is_some_and(|here| !list[..here].iter().any(|node| partition.previous.contains(node)))
        }
    }
}

/// Returns whether the tie breaker may be used: half of the expected votes are present (rounded down), and the missing
/// nodes are too few for quorum.
pub fn is_tie(nodes: &Nodes, votes: u32, needed: u32, partition: Partition<'_>) -> bool {
    let lost = partition.previous.len() as i64 - partition.members.len() as i64;
    votes == nodes.local_node().expected_votes / 2 && lost < i64::from(needed)
}

/// Returns whether a member's quorum device makes this partition quorate by its vote alone (`check_qdevice_master`).
pub fn master_wins(nodes: &Nodes) -> bool {
    nodes.members().any(|node| node.has(flags::QDEVICE_MASTER_WINS | flags::QDEVICE_CAST_VOTE))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::votequorum::nodes::NodeState;

    /// Returns nodes 1 to `count` as members with one vote each.
    fn nodes(count: u32, expected: u32) -> Nodes {
        let mut nodes = Nodes::new(NodeId(1));
        for id in 1..=count {
            if id > 1 {
                nodes.add(NodeId(id));
            }
            let node = nodes.get_mut(NodeId(id)).unwrap();
            (node.state, node.votes, node.expected_votes) = (NodeState::Member, 1, expected);
        }
        nodes
    }

    fn votes_needed(count: u32, expected: u32, rules: Rules) -> u32 {
        let nodes = nodes(count, expected);
        needed(&nodes, tally(&nodes, 0), 0, rules)
    }

    #[test]
    fn quorum_needs_more_than_half_of_the_expected_or_present_votes() {
        let rules = Rules::default();
        for (count, expected, quorum) in
            [(1, 1, 1), (1, 2, 2), (2, 3, 2), (1, 4, 3), (5, 5, 3), (7, 5, 4), (1, u32::MAX, 1 << 31)]
        {
            assert_eq!(votes_needed(count, expected, rules), quorum, "{count} of {expected}");
        }
    }

    #[test]
    fn needed_votes_decrease_only_if_allowed() {
        let rules = Rules { current: 5, ..Rules::default() };
        assert_eq!(votes_needed(3, 3, rules), 5);
        assert_eq!(votes_needed(3, 3, Rules { decrease: true, ..rules }), 2);
    }

    #[test]
    fn two_node_needs_one_vote_with_two_nodes_only() {
        let rules = Rules { two_node: true, ..Rules::default() };
        assert_eq!(votes_needed(1, 2, rules), 1);
        assert_eq!(votes_needed(2, 2, rules), 1);
        assert_eq!(votes_needed(3, 3, rules), 2);
    }

    #[test]
    fn downscale_stops_at_the_barrier() {
        let nodes = nodes(2, 8);
        let rules = Rules { allow_downscale: true, barrier: 6, decrease: true, ..Rules::default() };
        assert_eq!(needed(&nodes, tally(&nodes, 0), 2, rules), 4);
        assert_eq!(needed(&nodes, tally(&nodes, 0), 2, Rules { allow_downscale: false, ..rules }), 2);
    }

    #[test]
    fn the_device_counts_only_while_it_casts_its_vote() {
        let mut nodes = nodes(2, 4);
        assert_eq!(tally(&nodes, 2), Tally { votes: 2, voters: 2 });
        nodes.local_node_mut().flags = flags::QDEVICE_CAST_VOTE;
        assert_eq!(tally(&nodes, 2), Tally { votes: 4, voters: 3 });
        assert!(!master_wins(&nodes));
        nodes.local_node_mut().flags |= flags::QDEVICE_MASTER_WINS;
        assert!(master_wins(&nodes));
    }

    #[test]
    fn a_listed_node_decides_only_if_earlier_ones_cannot_be_up_elsewhere() {
        let nodes = nodes(2, 4);
        let list = TieBreaker::List(vec![NodeId(4), NodeId(2)]);
        let members = [NodeId(1), NodeId(2)];
        let all = [1, 2, 3, 4].map(NodeId);
        let partition = Partition { members: &members, previous: &all, extremes: None };
        assert!(!breaks_tie(&list, &nodes, partition));
        assert!(breaks_tie(&list, &nodes, Partition { previous: &all[..3], ..partition }));
        assert!(!breaks_tie(&TieBreaker::List(vec![NodeId(4)]), &nodes, partition));
    }
}
