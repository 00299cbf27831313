//! Adds the node scores of colocated resources to those of the resource that is being assigned.
//!
//! A resource is *reachable* from another one if a chain of colocations leads to it. All steps of a chain go from
//! primary to dependent, or all go the other way.

use super::has_usable_node;
use crate::{ColocationId, Colocations};
use core_status::{NodeId, RscId, Scores, Status};
use core_values::{INFINITY, add_scores};
use rustc_hash::FxHashSet;
use std::{collections::HashMap, sync::Arc};

/// Score of a node that colocated resources would forbid but must not. It becomes 1 at the end.
const SPARED: i32 = -100 * INFINITY;

/// Number of visits after which summing the scores may take less time than following all paths.
const STEPS_MAX: usize = 2000;

/// Options for adding the node scores of colocated resources.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MergeOptions {
    /// Whether colocations are followed from dependent to primary, instead of from primary to dependent.
    pub(super) this_with: bool,
    /// Whether scores are discarded if adding them leaves no usable node.
    pub(super) active: bool,
    /// Whether added scores are kept from making a node's score negative.
    pub(super) nonnegative: bool,
}

/// A resource whose node scores are to be multiplied by `factor` and added to `scores`.
#[derive(Clone)]
pub(super) struct MergeInput {
    pub(super) rsc: RscId,
    /// The scores so far. `None` before the first ones.
    pub(super) scores: Option<Scores>,
    pub(super) attribute: Option<Arc<str>>,
    pub(super) factor: f32,
    pub(super) select: MergeOptions,
}

/// A resource whose node scores are being added, with those of the resources that are reachable from it.
struct Visit {
    rsc: RscId,
    select: MergeOptions,
    sign: f32,
    scores: Option<Scores>,
    /// For groups: the request for the member that stands for them, until it is made.
    member: Option<MergeInput>,
    /// Colocations that are left, the next one last. `None` until the resource's own scores are added.
    left: Option<Vec<ColocationId>>,
}

/// Computes what colocated resources prefer. It changes no scores itself.
pub(super) struct Preferences<'a> {
    status: &'a Status,
    colocations: &'a Colocations,
    /// The resources on the current chain. A cycle ends at them.
    chain: FxHashSet<RscId>,
}

impl<'a> Preferences<'a> {
    pub(super) fn new(status: &'a Status, colocations: &'a Colocations) -> Preferences<'a> {
        Preferences { status, colocations, chain: FxHashSet::default() }
    }

    /// Leaves out the scores of one resource, and of those that are only reachable through it.
    pub(super) fn without(mut self, rsc: RscId) -> Preferences<'a> {
        self.chain.insert(rsc);
        self
    }

    pub(super) fn status(&self) -> &'a Status {
        self.status
    }

    pub(super) fn colocations(&self) -> &'a Colocations {
        self.colocations
    }

    pub(super) fn is_on_chain(&self, rsc: RscId) -> bool {
        self.chain.contains(&rsc)
    }

    /// Returns `scores` plus those of `other` and of the resources that are reachable from it. The scores of `other` are
    /// multiplied by the colocation's score divided by `INFINITY`. Returns `scores` unchanged if
    /// [`Preferences::merge_colocated_scores`] returns `None`.
    pub(super) fn add(&mut self, scores: &Scores, other: RscId, id: ColocationId, select: MergeOptions) -> Scores {
        let (attribute, factor) = (self.colocations[id].attribute.clone(), self.colocations[id].factor());
        let request = MergeInput { rsc: other, scores: Some(scores.clone()), attribute, factor, select };
        self.merge_colocated_scores(request).unwrap_or_else(|| scores.clone())
    }

    /// Returns a resource's node scores plus those of the primaries that it is colocated with. Returns `None` for an
    /// empty group.
    pub(super) fn with_primaries(&mut self, rsc: RscId) -> Option<Scores> {
        let select = MergeOptions { this_with: true, ..MergeOptions::default() };
        self.merge_colocated_scores(MergeInput { rsc, scores: None, attribute: None, factor: 1.0, select })
    }

    /// Returns the given scores plus those of a resource and of all that are reachable from it. Returns `None` if the resource is being merged already or is an empty
    /// group, or if `active` is set and no usable node is left.
    ///
    /// The reference follows every path of colocations, and their number can grow exponentially. After [`STEPS_MAX`]
    /// visits, the scores of each resource are therefore summed only once, if that gives the same result.
    pub(super) fn merge_colocated_scores(&mut self, request: MergeInput) -> Option<Scores> {
        match self.merge_along_paths(request.clone(), STEPS_MAX) {
            Some(result) => result,
            None => match self.merge_by_sums(&request) {
                Some(scores) => Some(scores),
                None => self.merge_along_paths(request, usize::MAX).flatten(),
            },
        }
    }

    /// Computes the result of [`Preferences::merge_colocated_scores`] by following every path of colocations. The outer `None`
    /// means more than `steps_max` visits, or that planning exceeded its limit of steps.
    pub(super) fn merge_along_paths(&mut self, request: MergeInput, steps_max: usize) -> Option<Option<Scores>> {
        let mut visits = Vec::new();
        let mut result = None;
        let mut steps = 0;
        visits.extend(self.begin_visit(request));
        while let Some(mut visit) = visits.pop() {
            steps += 1;
            if steps > steps_max || !self.status.count_steps(visit.rsc, 50 + 5 * self.status.nodes.count()) {
                for visit in visits.iter().chain([&visit]) {
                    self.chain.remove(&visit.rsc);
                }
                return None;
            }
            visit.scores = result.take().or(visit.scores);
            match self.next_merge_input(&mut visit) {
                Some(request) => {
                    visits.push(visit);
                    visits.extend(self.begin_visit(request));
                }
                None => {
                    self.chain.remove(&visit.rsc);
                    result = visit.scores;
                    for (_, entry) in result.iter_mut().flat_map(Scores::iter_mut) {
                        if visit.select.nonnegative && entry.score == SPARED {
                            entry.score = 1;
                        }
                    }
                }
            }
        }
        Some(result)
    }

    /// Marks a resource as being merged, and adds its own weighted scores; for a group, a member's are added later.
    /// Returns `None` if it is being merged already or is an empty group.
    fn begin_visit(&mut self, request: MergeInput) -> Option<Visit> {
        let MergeInput { rsc, scores, attribute, factor, select } = request;
        let resource = &self.status[rsc];
        let is_first = scores.is_none();
        if self.is_on_chain(rsc) || (resource.is_group() && resource.children.is_empty()) {
            return None;
        }
        let sign = if factor < 0.0 { -1.0 } else { 1.0 };
        let scores = scores.map(|scores| scores.copy_without_counts());
        let mut visit = Visit { rsc, select, sign, scores, member: None, left: None };
        if resource.is_group() {
            let member = if is_first { resource.children.last() } else { resource.children.first() };
            let scores = visit.scores.clone();
            visit.member = member.map(|member| MergeInput { rsc: *member, scores, attribute, factor, select });
        } else {
            match &mut visit.scores {
                Some(scores) => {
                    let weighted = self.weighted_scores(rsc, attribute.as_deref(), factor);
                    add_weighted(scores, &weighted, select.nonnegative);
                }
                None => visit.scores = Some(resource.allowed.copy_without_counts()),
            }
        }
        self.chain.insert(rsc);
        Some(visit)
    }

    /// Returns the next resource whose scores a visit must add, or `None` after the last one. If no usable node is
    /// left, skips all colocations and, with `active`, discards the visit's scores.
    fn next_merge_input(&self, visit: &mut Visit) -> Option<MergeInput> {
        if let Some(member) = visit.member.take() {
            return Some(member);
        }
        if visit.left.is_none() {
            let is_usable = has_usable_node(self.status, visit.scores.as_ref()?);
            let mut colocations =
                if is_usable { self.colocations_to_merge(visit.rsc, visit.select) } else { Vec::new() };
            colocations.reverse();
            visit.left = Some(colocations);
            if !is_usable && visit.select.active {
                visit.scores = None;
            }
        }
        let colocation = &self.colocations[visit.left.as_mut()?.pop()?];
        let other = if visit.select.this_with { colocation.primary } else { colocation.dependent };
        Some(MergeInput {
            rsc: other,
            scores: visit.scores.clone(),
            attribute: colocation.attribute.clone(),
            factor: visit.sign * colocation.factor(),
            select: MergeOptions { active: true, ..visit.select },
        })
    }

    /// Returns a resource's colocations with its primaries if `this_with` is selected, or else those with dependents
    /// that have influence. For dependents, the last member stands for a group.
    pub(super) fn colocations_to_merge(&self, rsc: RscId, select: MergeOptions) -> Vec<ColocationId> {
        if select.this_with {
            return self.colocations.of_dependent(rsc).to_vec();
        }
        let resource = &self.status[rsc];
        let last = resource.children.last().filter(|_| resource.is_group());
        self.colocations.influencing(self.status, last.copied().unwrap_or(rsc))
    }

    /// Returns what a resource adds to the score of each node, by the node's index. With an
    /// attribute, a node gets the best score among all nodes with the same value.
    pub(super) fn weighted_scores(&self, rsc: RscId, attribute: Option<&str>, factor: f32) -> Vec<i32> {
        let allowed = &self.status[rsc].allowed;
        let value =
            |node: NodeId| attribute.and_then(|name| self.status[node].attribute(name)).map(str::to_ascii_lowercase);
        let mut best: HashMap<Option<String>, i32> = HashMap::new();
        if attribute.is_some() {
            for (node, entry) in allowed.iter().filter(|(node, _)| self.status[*node].is_usable()) {
                let known = best.entry(value(node)).or_insert(-INFINITY);
                *known = entry.score.max(*known);
            }
        }
        let mut weighted = vec![0; self.status.nodes.count()];
        for node in self.status.nodes.ids() {
            let score = match attribute {
                Some(_) => best.get(&value(node)).copied(),
                None => allowed.score(node).filter(|_| self.status[node].is_usable()),
            };
            let score = score.unwrap_or(-INFINITY).max(-INFINITY);
            if factor >= 0.0 || score >= 0 {
                weighted[node.index()] = scale_score(score, factor);
            }
        }
        weighted
    }
}

/// Adds `weighted`, indexed by node, to `scores`. With `nonnegative`, a positive score that would become negative
/// becomes [`SPARED`]. A score of 0 never decreases then.
fn add_weighted(scores: &mut Scores, weighted: &[i32], nonnegative: bool) {
    for (node, entry) in scores.iter_mut().filter(|(_, entry)| entry.score != SPARED) {
        let sum = add_scores(weighted[node.index()], entry.score);
        match entry.score {
            1.. if nonnegative && sum < 0 => entry.score = SPARED,
            0 if nonnegative && sum < 0 => {}
            _ => entry.score = sum,
        }
    }
}

/// Multiplies a score by a factor and rounds it. A product that would round to 0 becomes 1 or -1, with the sign of
/// `factor`, unless an operand is 0.
#[expect(clippy::cast_precision_loss, clippy::cast_possible_truncation, reason = "scores are less than 2^24")]
fn scale_score(score: i32, factor: f32) -> i32 {
    let product = f64::from(factor * score as f32);
    let rounded = (product + 0.5_f64.copysign(product)) as i32;
    if rounded == 0 && score != 0 && factor != 0.0 { factor.signum() as i32 } else { rounded }
}

#[cfg(test)]
mod tests {
    use super::scale_score;

    #[test]
    fn preferences_are_rounded_but_never_vanish() {
        for (score, factor, result) in
            [(5, 0.5, 3), (-5, 0.5, -3), (1, 0.0001, 1), (-1, 0.0001, 1), (1, -0.0001, -1), (0, 1.0, 0), (7, 0.0, 0)]
        {
            assert_eq!(scale_score(score, factor), result, "{score} * {factor}");
        }
    }
}
