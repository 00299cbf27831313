//! Records what the scores of resources consist of, for users.
//!
//! Code that changes scores calls [`Plan::record_cause`] afterwards. The difference to the last known scores is what
//! the cause contributed, so that contributions always add up. Without [`crate::Settings::explain`], nothing is
//! compared or stored.

mod advice;
mod text;

use crate::{Plan, constraint::ColocationId};
use core_placement::{Criterion, apply_criteria, apply_criteria_with_observer};
use core_status::{NodeId, RscFlags, RscId, Scores, Status};
use core_values::{INFINITY, add_scores};

pub use advice::{Advice, ChangeKind, Obstacle, ProposedChange};
pub use text::{Contribution, ExplainedAction, ExplainedResource, ExplainedScore};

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
    node: NodeId,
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
}

impl Table {
    /// Attributes each difference between the known and the new `scores` to `cause`, and stores the new ones.
    fn update(&mut self, status: &Status, scores: &Scores, cause: &Cause) {
        for node in status.nodes() {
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
    fn record_change(&mut self, node: NodeId, old: i32, new: i32, cause: &Cause) {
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
    fn revert_to(&mut self, node: NodeId, score: i32) -> bool {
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

/// The explanations of all scores, by the index of the resource.
#[derive(Clone, Debug)]
pub(crate) struct Explanations(Vec<Table>);

impl Explanations {
    /// Records the initial scores of all resources, with [`Cause::State`] as their cause.
    pub(crate) fn new(status: &Status) -> Explanations {
        let mut explanations = Explanations(vec![Table::default(); status.resources().count()]);
        for rsc in &status.resource_order {
            explanations.record(status, *rsc, &Cause::State);
        }
        explanations
    }

    /// Records how the scores of a resource and of everything inside it changed.
    fn record(&mut self, status: &Status, rsc: RscId, cause: &Cause) {
        for rsc in status.tree(rsc) {
            self.0[rsc.index()].update(status, &status[rsc].allowed, cause);
        }
    }
}

impl Plan {
    /// Attributes to `cause` how the scores of a resource and of everything inside it changed since the last call. Does
    /// nothing unless explanations are enabled.
    pub(crate) fn record_cause(&mut self, rsc: RscId, cause: Cause) {
        if let Some(explanations) = &mut self.explanations {
            explanations.record(&self.status, rsc, &cause);
        }
    }

    /// Saves the current scores of a resource and of everything inside it as those that explanations show. Skips
    /// orphans.
    pub(crate) fn snapshot_scores(&mut self, rsc: RscId) {
        self.record_cause(rsc, Cause::Unknown);
        if let Some(explanations) = &mut self.explanations {
            let tree = self.status.tree(rsc);
            for rsc in tree.into_iter().filter(|rsc| !self.status[*rsc].is(RscFlags::ORPHAN)) {
                let table = &mut explanations.0[rsc.index()];
                table.shown = Some((table.scores.clone(), table.parts.clone()));
            }
        }
    }

    /// Applies location constraints, stickiness, fail counts, exclusive discovery and shutdown locks to the node
    /// scores.
    pub(crate) fn apply_criteria(&mut self) {
        let Plan { status, locations, explanations, .. } = self;
        match explanations {
            None => apply_criteria(status, locations),
            Some(explanations) => apply_criteria_with_observer(status, locations, &mut |status, rsc, criterion| {
                explanations.record(status, rsc, &criterion.into());
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies scores with their causes to a node. Returns the parts that are left.
    fn parts_of(changes: &[(i32, Cause)]) -> Vec<(i32, Cause)> {
        let node = NodeId::new(0).unwrap();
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
