//! Adds the node scores of colocated resources to those of the resource that is being assigned.
//!
//! A resource is *reachable* from another one if a chain of colocations leads to it. All steps of a chain go from
//! primary to dependent, or all go the other way.

use super::{has_usable_node, sums::KnownSums};
use crate::{
    ColocationId, Colocations,
    constraint::{Place, Side},
};
use core_cib_model::values::{INFINITY, add_scores};
use core_scheduler_base::placement::Locations;
use core_status::{RscId, Scores, Status};
use core_types::Change;
use rustc_hash::FxHashSet;
use std::collections::HashMap;

/// Score of a node that colocated resources would forbid but must not. It becomes 1 at the end.
const SPARED: i32 = -100 * INFINITY;

/// Number of visits after which summing the scores may take less time than following all paths.
pub(super) const STEPS_MAX: usize = 2000;

/// The same for sums that are kept. All members of a chain then share their cost.
const STEPS_MAX_IF_KEPT: usize = 32;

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

/// A resource whose node scores are to be multiplied by a factor and added to `scores`.
#[derive(Clone)]
pub(super) struct MergeInput {
    pub(super) rsc: RscId,
    /// The scores so far. `None` before the first ones.
    pub(super) scores: Option<Scores>,
    pub(super) link: Link,
    pub(super) select: MergeOptions,
}

/// How the scores of a resource reach those of another one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    /// The resource that gets the scores in the end.
    pub(super) target: RscId,
    /// The last colocation of the chain. `None` for the target itself.
    pub(super) colocation: Option<ColocationId>,
    pub(super) factor: f32,
}

/// A resource whose node scores are being added, with those of the resources that are reachable from it.
struct Visit {
    rsc: RscId,
    select: MergeOptions,
    link: Link,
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
    locations: &'a Locations,
    /// The resources on the current chain. A cycle ends at them.
    chain: FxHashSet<RscId>,
    /// The sums from earlier requests, if the caller keeps them.
    kept: Option<&'a mut KnownSums>,
}

impl<'a> Preferences<'a> {
    pub(super) fn new(status: &'a Status, colocations: &'a Colocations, locations: &'a Locations) -> Preferences<'a> {
        Preferences { status, colocations, locations, chain: FxHashSet::default(), kept: None }
    }

    /// Reuses and extends the sums of earlier requests. All of these must follow colocations in the same direction.
    pub(super) fn keeping(self, sums: &'a mut KnownSums) -> Preferences<'a> {
        Preferences { kept: Some(sums), ..self }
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

    /// Returns the `scores` of `target` plus those of `other` and of the resources that are reachable from it. The scores of `other` are
    /// multiplied by the colocation's score divided by `INFINITY`. Returns `scores` unchanged if
    /// [`Preferences::merge_colocated_scores`] returns `None`.
    pub(super) fn add(
        &mut self,
        (target, scores): (RscId, &Scores),
        other: RscId,
        id: ColocationId,
        select: MergeOptions,
    ) -> Scores {
        let link = Link { target, colocation: Some(id), factor: self.colocations[id].factor() };
        let request = MergeInput { rsc: other, scores: Some(scores.clone()), link, select };
        self.merge_colocated_scores(request).unwrap_or_else(|| scores.clone())
    }

    /// Returns a resource's node scores plus those of the primaries that it is colocated with. Returns `None` for an
    /// empty group.
    pub(super) fn with_primaries(&mut self, rsc: RscId) -> Option<Scores> {
        let select = MergeOptions { this_with: true, ..MergeOptions::default() };
        let link = Link { target: rsc, colocation: None, factor: 1.0 };
        self.merge_colocated_scores(MergeInput { rsc, scores: None, link, select })
    }

    /// Returns the given scores plus those of a resource and of all that are reachable from it. Returns `None` if the resource is being merged already or is an empty
    /// group, or if `active` is set and no usable node is left.
    ///
    /// The reference follows every path of colocations, and their number can grow exponentially. After [`STEPS_MAX`]
    /// visits, the scores of each resource are therefore summed only once, if that gives the same result.
    pub(super) fn merge_colocated_scores(&mut self, request: MergeInput) -> Option<Scores> {
        let steps_max = if self.kept.is_some() { STEPS_MAX_IF_KEPT } else { STEPS_MAX };
        if let Some(result) = self.merge_along_paths(request.clone(), steps_max) {
            return result;
        }

        let mut kept = self.kept.take();
        let summed = self.merge_by_sums(&request, kept.as_deref_mut().unwrap_or(&mut KnownSums::default()));
        self.kept = kept;
        summed.or_else(|| self.merge_along_paths(request, usize::MAX).flatten())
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
        let MergeInput { rsc, scores, link, select } = request;
        let resource = &self.status[rsc];
        let is_first = scores.is_none();
        if self.is_on_chain(rsc) || (resource.is_group() && resource.children.is_empty()) {
            return None;
        }
        let scores = scores.map(|scores| scores.copy_without_counts());
        let mut visit = Visit { rsc, select, link, scores, member: None, left: None };
        if resource.is_group() {
            let member = if is_first { resource.children.last() } else { resource.children.first() };
            let scores = visit.scores.clone();
            if self.status.has(Change::InheritedColocations) {
                // the member has the group's colocations
                (visit.scores, visit.left) = (None, Some(Vec::new()));
            }
            visit.member = member.map(|member| MergeInput { rsc: *member, scores, link, select });
        } else {
            match &mut visit.scores {
                Some(scores) => {
                    let weighted = self.weighted_scores(rsc, link);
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
        let (rsc, link) = self.extend(visit.link, visit.left.as_mut()?.pop()?, visit.select);
        Some(MergeInput {
            rsc,
            scores: visit.scores.clone(),
            link,
            select: MergeOptions { active: true, ..visit.select },
        })
    }

    /// Extends a chain by a colocation. Returns the resource that it then leads to, and its link.
    #[expect(clippy::cast_precision_loss, reason = "scores are less than 2^24")]
    pub(super) fn extend(&self, link: Link, id: ColocationId, select: MergeOptions) -> (RscId, Link) {
        let colocation = &self.colocations[id];
        let factor = self.passed_on(link.factor) * colocation.score as f32 / INFINITY as f32;
        let other = if select.this_with { colocation.primary } else { colocation.dependent };
        (other, Link { colocation: Some(id), factor, ..link })
    }

    /// Returns what is left of a factor for the next colocation of a chain. In 2.1.5, that is only its sign.
    pub(super) fn passed_on(&self, factor: f32) -> f32 {
        if self.status.has(Change::ChainsWeakenPreferences) { factor } else { factor.signum() }
    }

    /// Returns a resource's colocations with its primaries if `this_with` is selected, or else those with dependents
    /// that have influence. For dependents, the last member stands for a group.
    pub(super) fn colocations_to_merge(&self, rsc: RscId, select: MergeOptions) -> Vec<ColocationId> {
        if select.this_with {
            return self.colocations.of(self.status, rsc, Side::Dependent).into_owned();
        }
        let resource = &self.status[rsc];
        let last = resource.children.last().filter(|_| resource.is_group());
        self.colocations.influencing(self.status, last.copied().unwrap_or(rsc))
    }

    /// Returns what a resource adds to the score of each node, by the node's index. A node gets the best score among all nodes
    /// that are the same [`Place`].
    pub(super) fn weighted_scores(&self, rsc: RscId, link: Link) -> Vec<i32> {
        let status = self.status;
        let Some(colocation) = link.colocation.map(|id| &self.colocations[id]) else { return Vec::new() };
        let is_inner = |group: &RscId| status[*group].is_group() && status[*group].children.first() != Some(&rsc);
        let is_named = colocation.dependent == rsc && colocation.source.is_some();
        let group = status[rsc]
            .parent
            .filter(is_inner)
            .filter(|_| is_named && status.has(Change::InnerMembersHaveGroupLocations));
        let with_group = group.map(|group| self.locations.scores_with_group(status, rsc, group));
        let allowed = with_group.as_ref().unwrap_or(&status[rsc].allowed);
        let usable = allowed.iter().filter(|(node, _)| status[*node].is_usable());
        let mut scores = vec![-INFINITY; status.nodes.count()];
        if colocation.attribute.is_some() || sees_hosts(status, rsc) || sees_hosts(status, link.target) {
            let mut best: HashMap<Place, i32> = HashMap::new();
            for (node, entry) in usable {
                let known = best.entry(colocation.place(status, rsc, node)).or_insert(-INFINITY);
                *known = entry.score.max(*known);
            }
            for node in status.nodes.ids() {
                scores[node.index()] = *best.get(&colocation.place(status, link.target, node)).unwrap_or(&-INFINITY);
            }
        } else {
            usable.for_each(|(node, entry)| scores[node.index()] = entry.score.max(-INFINITY));
        }
        // that the dependent avoids a node is no reason to go there, unless it could not run otherwise
        let makes_way = link.factor < 0.0
            && status.has(Change::AntiColocationsBeatStickiness)
            && colocation.influences(status, colocation.primary)
            && status[colocation.dependent].allowed.iter().filter(|(_, entry)| entry.score >= 0).count() == 1;
        for score in &mut scores {
            let counts =
                link.factor >= 0.0 || *score >= 0 || (makes_way && -*score > status[colocation.primary].stickiness);
            *score = if counts { scale_score(*score, link.factor) } else { 0 };
        }
        scores
    }
}

/// Returns whether a guest may count as its host in the colocations of a resource.
pub(super) fn sees_hosts(status: &Status, rsc: RscId) -> bool {
    status.nodes.has_remote() && (status.resources.is_content(rsc) || status.resources.refers_to_host(rsc))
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
