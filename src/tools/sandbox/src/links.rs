//! The faults of the nodes' networks, and the partitions that follow from them.

use std::collections::{BTreeMap, BTreeSet};
use virtual_hosts::{lan::Lan, network_conditions::PathConditions};

/// One direction between two hosts on one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Path {
    pub(crate) link: usize,
    pub(crate) from: usize,
    pub(crate) to: usize,
}

/// The conditions of all paths.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    count: usize,
    paths: BTreeMap<Path, PathConditions>,
}

/// The nodes that one node's view must have, and those that it may have.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Expectation {
    pub(crate) required: BTreeSet<usize>,
    pub(crate) allowed: BTreeSet<usize>,
}

impl Links {
    pub(crate) fn new(count: usize) -> Links {
        Links { count, paths: BTreeMap::new() }
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Changes the conditions of a path.
    pub(crate) fn change(&mut self, lan: &Lan, path: Path, change: impl FnOnce(PathConditions) -> PathConditions) {
        let conditions = change(self.conditions(path));
        self.paths.insert(path, conditions);
        lan.set_path(path.link, path.from, path.to, conditions);
    }

    /// Removes all faults.
    pub(crate) fn heal(&mut self, lan: &Lan) {
        self.paths.clear();
        lan.heal_all();
    }

    fn conditions(&self, path: Path) -> PathConditions {
        self.paths.get(&path).copied().unwrap_or(PathConditions::OPEN)
    }

    /// Returns whether two hosts have no link that works in both directions.
    pub(crate) fn is_cut(&self, one: usize, other: usize) -> bool {
        let is_blocked = |link, from, to| self.conditions(Path { link, from, to }).is_cut();
        (0..self.count).all(|link| is_blocked(link, one, other) || is_blocked(link, other, one))
    }

    /// Returns what a node should see of the `running` ones. If some reach each other only through a third one, Corosync may
    /// relay or split, so both are accepted.
    pub(crate) fn expect(&self, node: usize, running: &BTreeSet<usize>) -> Expectation {
        let mut allowed = BTreeSet::from([node]);
        let is_new_neighbour = |found: &BTreeSet<usize>, other: usize| {
            !found.contains(&other) && found.iter().any(|known| !self.is_cut(*known, other))
        };
        while let Some(other) = running.iter().find(|other| is_new_neighbour(&allowed, **other)) {
            allowed.insert(*other);
        }

        let has_cut = allowed.iter().any(|one| allowed.iter().any(|other| self.is_cut(*one, *other)));
        Expectation { required: if has_cut { BTreeSet::from([node]) } else { allowed.clone() }, allowed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the view of node 0 if these paths are cut: link, from, to.
    fn expect(count: usize, cuts: &[(usize, usize, usize)], running: &[usize]) -> (Vec<usize>, Vec<usize>) {
        let paths = cuts.iter().map(|&(link, from, to)| (Path { link, from, to }, PathConditions::CUT)).collect();
        let Expectation { required, allowed } = Links { count, paths }.expect(0, &running.iter().copied().collect());
        (required.into_iter().collect(), allowed.into_iter().collect())
    }

    #[test]
    fn a_node_must_see_exactly_its_partition() {
        assert_eq!(expect(1, &[], &[0, 2]), (vec![0, 2], vec![0, 2]));
        assert_eq!(expect(1, &[(0, 2, 0), (0, 2, 1)], &[0, 1, 2]), (vec![0, 1], vec![0, 1]));
    }

    #[test]
    fn a_node_may_see_one_that_it_reaches_through_a_running_one() {
        assert_eq!(expect(1, &[(0, 0, 2)], &[0, 1, 2]), (vec![0], vec![0, 1, 2]));
        assert_eq!(expect(1, &[(0, 0, 2)], &[0, 2]), (vec![0], vec![0]));
    }

    #[test]
    fn one_whole_link_keeps_nodes_together() {
        assert_eq!(expect(2, &[(0, 0, 1), (0, 1, 0)], &[0, 1]), (vec![0, 1], vec![0, 1]));
        assert_eq!(expect(2, &[(0, 0, 1), (1, 1, 0)], &[0, 1]), (vec![0], vec![0]));
    }
}
