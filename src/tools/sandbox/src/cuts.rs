//! The cuts in the nodes' network, and the partitions that follow from them.

use std::collections::BTreeSet;

/// The pairs of hosts between which no packet passes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cuts(BTreeSet<(usize, usize)>);

/// The nodes that one node's view must have, and those that it may have.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Expectation {
    pub(crate) required: BTreeSet<usize>,
    pub(crate) allowed: BTreeSet<usize>,
}

impl Cuts {
    pub(crate) fn set(&mut self, one: usize, other: usize, is_cut: bool) {
        for pair in [(one, other), (other, one)] {
            if is_cut {
                self.0.insert(pair);
            } else {
                self.0.remove(&pair);
            }
        }
    }

    /// Returns what a node should see of the `running` ones. If some reach each other only through a third one, Corosync may
    /// relay or split, so both are accepted.
    pub(crate) fn expect(&self, node: usize, running: &BTreeSet<usize>) -> Expectation {
        let mut allowed = BTreeSet::from([node]);
        let is_new_neighbour = |found: &BTreeSet<usize>, other: usize| {
            !found.contains(&other) && found.iter().any(|known| !self.0.contains(&(*known, other)))
        };
        while let Some(other) = running.iter().find(|other| is_new_neighbour(&allowed, **other)) {
            allowed.insert(*other);
        }

        let has_cut = self.0.iter().any(|(one, other)| allowed.contains(one) && allowed.contains(other));
        Expectation { required: if has_cut { BTreeSet::from([node]) } else { allowed.clone() }, allowed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expect(cuts: &[(usize, usize)], running: &[usize]) -> (Vec<usize>, Vec<usize>) {
        let mut all = Cuts::default();
        cuts.iter().for_each(|(one, other)| all.set(*one, *other, true));
        let Expectation { required, allowed } = all.expect(0, &running.iter().copied().collect());
        (required.into_iter().collect(), allowed.into_iter().collect())
    }

    #[test]
    fn a_node_must_see_exactly_its_partition() {
        assert_eq!(expect(&[], &[0, 2]), (vec![0, 2], vec![0, 2]));
        assert_eq!(expect(&[(2, 0), (2, 1)], &[0, 1, 2]), (vec![0, 1], vec![0, 1]));
    }

    #[test]
    fn a_node_may_see_one_that_it_reaches_through_a_running_one() {
        assert_eq!(expect(&[(0, 2)], &[0, 1, 2]), (vec![0], vec![0, 1, 2]));
        assert_eq!(expect(&[(0, 2)], &[0, 2]), (vec![0], vec![0]));
    }
}
