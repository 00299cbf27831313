//! Sums of node scores, and the store that keeps them while they are valid. `net` computes them.

use core_cib_model::values::INFINITY;
use core_status::RscId;
use rustc_hash::FxHashMap;

/// The sum of what resources add to the score of a node, one after the other.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sum {
    pub(super) total: i64,
    /// The lowest and the highest sum in between. If neither reaches a limit, the order of the additions does not matter.
    pub(super) low: i64,
    pub(super) high: i64,
    /// Whether a resource forbids the node. No preference can undo this.
    pub(super) is_forbidden: bool,
    /// Whether a resource adds `INFINITY`. The score then is `INFINITY`, even if it was negative before.
    pub(super) is_required: bool,
}

impl Sum {
    /// Returns the sum of a single score. `-INFINITY` bans the node instead of adding to the total.
    fn of(score: i32) -> Sum {
        let is_forbidden = score <= -INFINITY;
        let total = if is_forbidden { 0 } else { i64::from(score) };
        Sum { total, low: total.min(0), high: total.max(0), is_forbidden, is_required: score >= INFINITY }
    }

    /// Appends the additions in `next`, and updates the lowest and highest intermediate sum.
    fn add(&mut self, next: &Sum) {
        self.low = self.low.min(self.total.saturating_add(next.low));
        self.high = self.high.max(self.total.saturating_add(next.high));
        self.total = self.total.saturating_add(next.total);
        self.is_forbidden |= next.is_forbidden;
        self.is_required |= next.is_required;
    }
}

/// What some resources add to the scores of all nodes.
#[derive(Clone, Debug)]
pub(super) struct Sums {
    /// By the index of the node.
    pub(super) by_node: Vec<Sum>,
    /// How often following all paths would visit these resources.
    pub(super) visits: usize,
}

impl Sums {
    /// Returns the sums of one score for each node.
    pub(super) fn of(scores: Vec<i32>, visits: usize) -> Sums {
        Sums { by_node: scores.into_iter().map(Sum::of).collect(), visits }
    }

    /// Appends the additions in `next`, node by node.
    pub(super) fn add(&mut self, next: &Sums) {
        self.by_node.iter_mut().zip(&next.by_node).for_each(|(sum, next)| sum.add(next));
        self.visits = self.visits.saturating_add(next.visits);
    }
}

/// A resource, and the bits of the factor that it passes on to the resources that are reachable from it.
pub(super) type Source = (RscId, u32);

/// The summed scores of the resources that are reachable from each source.
#[derive(Debug, Default)]
pub(super) struct KnownSums {
    resources: FxHashMap<RscId, Known>,
    /// Number of sums that were stored, including forgotten ones.
    stored: usize,
}

#[derive(Debug, Default)]
struct Known {
    by_factor: FxHashMap<u32, Sums>,
    /// The resources whose sums contain this one's scores or sums.
    users: Vec<RscId>,
}

impl KnownSums {
    pub(super) fn get(&self, (rsc, factor): Source) -> Option<&Sums> {
        self.resources.get(&rsc)?.by_factor.get(&factor)
    }

    /// Stores sums that were made of the scores and sums of the resources in `parts`.
    pub(super) fn insert(&mut self, (rsc, factor): Source, sums: Sums, parts: impl Iterator<Item = RscId>) {
        for part in parts {
            self.resources.entry(part).or_default().users.push(rsc);
        }
        self.resources.entry(rsc).or_default().by_factor.insert(factor, sums);
        self.stored += 1;
    }

    /// Drops all sums that depend on the scores or the colocations of a resource.
    pub(super) fn forget(&mut self, rsc: RscId) {
        let Some(known) = self.resources.remove(&rsc) else { return };
        let mut outdated = known.users;
        while let Some(user) = outdated.pop() {
            outdated.extend(self.resources.remove(&user).into_iter().flat_map(|known| known.users));
        }
    }

    pub(super) fn forget_all(&mut self) {
        *self = KnownSums::default();
    }

    /// Drops all sums once more than `limit` were stored.
    pub(super) fn limit_to(&mut self, limit: usize) {
        if self.stored > limit {
            self.forget_all();
        }
    }
}
