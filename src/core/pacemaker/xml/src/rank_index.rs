//! Counts positions among siblings of which some are ignored. It is a Fenwick tree with logarithmic cost, so that the comparison
//! of thousands of siblings is fast.

/// The set of counted indexes in `0..n`.
pub(crate) struct RankIndex {
    /// `sums[i]` is the number of counted indexes among the `i & -i` ones that end before `i`.
    sums: Vec<usize>,
    counts: Vec<bool>,
}

impl RankIndex {
    /// Creates an index in which all are counted.
    pub(crate) fn new(length: usize) -> RankIndex {
        let sums = (0..=length).map(usize::isolate_lowest_one).collect();
        RankIndex { sums, counts: vec![true; length] }
    }

    /// Returns the number of counted indexes before `index`.
    pub(crate) fn before(&self, index: usize) -> usize {
        let (mut index, mut sum) = (index, 0);
        while index > 0 {
            sum += self.sums[index];
            index &= index - 1;
        }
        sum
    }

    /// Stops counting `index`.
    pub(crate) fn remove(&mut self, index: usize) {
        if !std::mem::replace(&mut self.counts[index], false) {
            return;
        }
        let mut index = index + 1;
        while index < self.sums.len() {
            self.sums[index] -= 1;
            index += index.isolate_lowest_one();
        }
    }

    /// Returns the counted index with `place` counted ones before it.
    pub(crate) fn at(&self, place: usize) -> Option<usize> {
        let (mut index, mut left) = (0, place);
        let mut step = self.sums.len().next_power_of_two();
        while step > 0 {
            if index + step < self.sums.len() && self.sums[index + step] <= left {
                index += step;
                left -= self.sums[index];
            }
            step /= 2;
        }
        (index < self.counts.len()).then_some(index)
    }
}

#[cfg(test)]
mod tests {
    use super::RankIndex;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn results_are_equal_to_those_of_a_list(length in 0..40_usize, removed in prop::collection::vec(0..40_usize, 0..30)) {
            let mut places = RankIndex::new(length);
            let mut list: Vec<usize> = (0..length).collect();
            for index in removed.into_iter().filter(|index| *index < length) {
                places.remove(index);
                list.retain(|left| *left != index);
            }
            for index in 0..length {
                prop_assert_eq!(places.before(index), list.iter().filter(|left| **left < index).count());
            }
            for place in 0..=length {
                prop_assert_eq!(places.at(place), list.get(place).copied());
            }
        }
    }
}
