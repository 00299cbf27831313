//! Records what the scores of resources consist of, for users.
//!
//! Code that changes scores calls [`Trace::record`] afterwards. The difference to the last known scores is what
//! the cause contributed, so that contributions always add up. Without [`crate::Settings::explain`], nothing is
//! compared or stored.

mod advice;
mod detail;
mod story;
mod text;

use crate::{ColocationId, Settings};
use core_cib_model::values::{INFINITY, add_scores};
use core_scheduler_base::placement::Criterion;
use core_status::{NodeIndex, RscFlags, RscId, Scores, Status};
use detail::PlacementDetail;
use std::collections::BTreeMap;

pub(crate) use advice::advise;
pub use advice::{Advice, ChangeKind, Obstacle, ProposedChange};
pub use story::{Bond, Breakdown, Chapter, Ground, Happening, Motive, NodeState, Readings, Story, Tense, enumerate};
pub(crate) use text::Explainer;
pub use text::{Ban, Contribution, ExplainedAction, ExplainedResource, ExplainedScore};

/// Why a score changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The history of the resource, or its place inside a bundle.
    State,
    /// A location constraint, a rule, or the health of a node.
    Location(String),
    Stickiness,
    Failures,
    Discovery,
    ShutdownLock,
    Ticket,
    /// The resource is a container or runs inside one.
    Container,
    /// A colocation with a resource that has its node.
    Colocation(ColocationId),
    /// The preferences of a resource at the other end of a colocation, and of those colocated with it.
    Preferences(ColocationId),
    /// Promotion scores and what else decides which instances are promoted.
    Promotion,
    /// The score of a clone on the node of an instance that may be promoted.
    CloneScore,
    /// A node that is unusable or has enough instances of a clone.
    NoRoom,
    /// All instances of a clone are placed.
    Surplus,
    /// The resource should be stopped.
    Stopped,
    Capacity,
    /// The scores are again those from before an instance was placed tentatively.
    Restored,
    /// A change whose cause was not recorded.
    Unknown,
}

impl From<Criterion<'_>> for Cause {
    fn from(criterion: Criterion<'_>) -> Cause {
        match criterion {
            Criterion::Location(location) => Cause::Location(location.id.clone()),
            Criterion::Stickiness => Cause::Stickiness,
            Criterion::Failures => Cause::Failures,
            Criterion::Discovery => Cause::Discovery,
            Criterion::ShutdownLock => Cause::ShutdownLock,
        }
    }
}

/// A part of a score.
#[derive(Clone, Debug)]
struct Part {
    node: NodeIndex,
    score: i32,
    cause: Cause,
}

/// The scores of one resource, and what they consist of.
#[derive(Clone, Debug, Default)]
struct Table {
    scores: Scores,
    parts: Vec<Part>,
    /// The table when users last saw the scores.
    shown: Option<(Scores, Vec<Part>)>,
    /// For an instance of a promotable clone: what its promotion score consists of.
    promotion: Vec<Part>,
}

impl Table {
    /// Attributes each difference between the known and the new `scores` to `cause`, and stores the new ones.
    fn update(&mut self, status: &Status, scores: &Scores, cause: &Cause) {
        for node in status.nodes.ids() {
            let (old, new) = (self.scores.score(node), scores.score(node));
            match new {
                _ if old == new => {}
                Some(new) => self.record_change(node, old.unwrap_or(0), new, cause),
                None => self.parts.retain(|part| part.node != node),
            }
        }
        if self.scores != *scores {
            self.scores = scores.clone();
        }
    }

    /// Records that `cause` changed a node's score from `old` to `new`. If no addition explains that, returns to an
    /// earlier sum or replaces all parts.
    fn record_change(&mut self, node: NodeIndex, old: i32, new: i32, cause: &Cause) {
        let score = if new.abs() >= INFINITY { new } else { new - old };
        if *cause == Cause::Restored || add_scores(old, score) != new {
            // no addition leads there, so that the score is an earlier one or has nothing to do with the old one
            if !self.revert_to(node, new) {
                self.parts.retain(|part| part.node != node);
                self.parts.push(Part { node, score: new, cause: cause.clone() });
            }
        } else if score != 0 {
            self.parts.push(Part { node, score, cause: cause.clone() });
        }
    }

    /// Drops the newest parts of a node's score so that the others add up to an earlier one. Returns false if it never was that.
    fn revert_to(&mut self, node: NodeIndex, score: i32) -> bool {
        let (mut sum, mut kept) = (0, (score == 0).then_some(0));
        for (index, part) in self.parts.iter().enumerate().filter(|(_, part)| part.node == node) {
            sum = add_scores(sum, part.score);
            if sum == score {
                kept = Some(index + 1);
            }
        }
        let Some(kept) = kept else { return false };
        let mut index = 0;
        self.parts.retain(|part| {
            index += 1;
            part.node != node || index <= kept
        });
        true
    }
}

/// What users want to see of the choice of nodes. It records only what the settings ask for.
#[derive(Clone, Debug)]
pub(crate) struct Trace {
    settings: Settings,
    details: Vec<PlacementDetail>,
    /// The explanations of all scores, by the index of the resource. Empty without [`Settings::explain`].
    tables: Vec<Table>,
}

impl Trace {
    /// Records the initial scores of all resources, with [`Cause::State`] as their cause.
    pub(crate) fn new(status: &Status, settings: Settings) -> Trace {
        let count = if settings.explain { status.resources.ids().len() } else { 0 };
        let mut trace = Trace { settings, details: Vec::new(), tables: vec![Table::default(); count] };
        status.resources.outermost().iter().for_each(|rsc| trace.record(status, *rsc, &Cause::State));
        trace
    }

    pub(crate) fn details(&self) -> &[PlacementDetail] {
        &self.details
    }

    /// Attributes to `cause` how the scores of a resource and of everything inside it changed since the last call.
    pub(crate) fn record(&mut self, status: &Status, rsc: RscId, cause: &Cause) {
        if self.settings.explain {
            let mut update = |rsc: RscId| self.tables[rsc.index()].update(status, &status[rsc].allowed, cause);
            status.resources.visit_tree(rsc, &mut update);
        }
    }

    pub(crate) fn record_criterion(&mut self, status: &Status, rsc: RscId, criterion: Criterion<'_>) {
        if self.settings.explain {
            self.record(status, rsc, &criterion.into());
        }
    }

    /// Records the scores of a resource and of everything inside it as those that users see. `step` is the reference's name
    /// for this moment. Skips orphans.
    pub(crate) fn show_scores(&mut self, status: &Status, rsc: RscId) {
        let step = detail::scoring_step(status, rsc);
        if !self.settings.explain && !self.settings.show_scores {
            return;
        }
        self.record(status, rsc, &Cause::Unknown);
        for rsc in status.resources.tree(rsc).into_iter().filter(|rsc| !status[*rsc].is(RscFlags::ORPHAN)) {
            if let Some(table) = self.tables.get_mut(rsc.index()) {
                table.shown = Some((table.scores.clone(), table.parts.clone()));
            }
            if self.settings.show_scores {
                let score_on =
                    |node| Some(PlacementDetail::Score { step, rsc, node, score: status[rsc].allowed.score(node)? });
                self.details.extend(status.nodes.ids().filter_map(score_on));
            }
        }
    }

    /// Attributes to `cause` that the promotion score of an instance on its node is now `score`.
    pub(crate) fn record_promotion(&mut self, instance: RscId, node: NodeIndex, score: i32, cause: Cause) {
        let Some(Table { promotion, .. }) = self.tables.get_mut(instance.index()) else { return };
        let old = promotion.iter().fold(0, |sum, part| add_scores(sum, part.score));
        let gain = if score.abs() >= INFINITY { score } else { score - old };
        if add_scores(old, gain) != score {
            *promotion = vec![Part { node, score, cause }];
        } else if old != score || promotion.is_empty() {
            promotion.push(Part { node, score: gain, cause });
        }
    }

    pub(crate) fn show_promotion_score(&mut self, status: &Status, rsc: RscId, score: i32) {
        if self.settings.show_scores {
            let node = status.resources.assigned_node(rsc);
            self.details.push(PlacementDetail::PromotionScore { rsc, node, score });
        }
    }

    pub(crate) fn show_capacity(&mut self, time: &'static str, node: NodeIndex, free: &BTreeMap<String, i32>) {
        if self.settings.show_utilization {
            self.details.push(PlacementDetail::Capacity { time, node, values: free.clone() });
        }
    }

    pub(crate) fn show_utilization(&mut self, rsc: RscId, node: NodeIndex) {
        if self.settings.show_utilization {
            self.details.push(PlacementDetail::Utilization { rsc, node });
        }
    }

    pub(crate) fn add_remarks(&mut self, remarks: Vec<String>) {
        if self.settings.show_scores || self.settings.show_utilization {
            self.details.extend(remarks.into_iter().map(PlacementDetail::Remark));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies scores with their causes to a node. Returns the parts that are left.
    fn parts_of(changes: &[(i32, Cause)]) -> Vec<(i32, Cause)> {
        let node = NodeIndex::new(0).unwrap();
        let (mut table, mut old) = (Table::default(), 0);
        for (new, cause) in changes {
            table.record_change(node, old, *new, cause);
            old = *new;
        }
        let sum = table.parts.iter().fold(0, |sum, part| add_scores(sum, part.score));
        assert_eq!(sum, old, "{changes:?}");
        table.parts.into_iter().map(|part| (part.score, part.cause)).collect()
    }

    #[test]
    fn contributions_add_up_after_every_change() {
        use Cause::{Capacity, Container, Failures, NoRoom, Restored, Stickiness};
        assert_eq!(parts_of(&[(10, Stickiness), (7, Capacity)]), [(10, Stickiness), (-3, Capacity)]);
        assert_eq!(parts_of(&[(10, Stickiness), (-INFINITY, Failures)]), [(10, Stickiness), (-INFINITY, Failures)]);
        // what was tried in between is forgotten
        assert_eq!(parts_of(&[(10, Stickiness), (-INFINITY, NoRoom), (10, Restored)]), [(10, Stickiness)]);
        assert_eq!(parts_of(&[(10, Stickiness), (12, Capacity), (10, Restored)]), [(10, Stickiness)]);
        // no addition leads from one end of the scale to the other
        assert_eq!(parts_of(&[(-INFINITY, Failures), (5, Container)]), [(5, Container)]);
    }
}
