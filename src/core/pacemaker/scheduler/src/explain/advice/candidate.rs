//! Elements of the configuration that can be changed so that a resource gets to a node.

use super::{ChangeKind, ProposedChange};
use crate::{Colocations, explain::Explainer};
use core_cib_model::{
    meta,
    status::{NodeState, names},
    values::{INFINITY, format_score},
};
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_scheduler_base::placement::Locations;
use core_status::{NodeIndex, PlacementStrategy, Role, RscId, Status, without_instance};
use core_xml::{Document, Element};
use std::collections::BTreeSet;

/// Maximum number of colocated resources whose constraints are considered.
const RELATED_MAX: usize = 10;

/// An element that can be changed.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    kind: ChangeKind,
    /// The id of the resource or constraint, or the name of the capacity.
    id: String,
    /// The element, if it exists.
    element: Option<Element>,
    /// Whether the element is removed if its score is 0. Rules stay, because their constraint can have others.
    is_removable: bool,
    /// Whether this is a location constraint on the group that is to move.
    pub(super) is_on_group: bool,
    /// The value now.
    pub(super) old: i32,
    /// The value that helps most.
    pub(super) limit: i32,
}

/// Finds the candidates in a configuration.
pub(super) struct Survey<'a> {
    status: &'a Status,
    locations: &'a Locations,
    colocations: &'a Colocations,
}

impl<'a> Survey<'a> {
    pub(super) fn new(Explainer { draft, locations, colocations, .. }: Explainer<'a>) -> Survey<'a> {
        Survey { status: &draft.status, locations, colocations }
    }

    /// Returns the changes that could move a resource to a node: of roles, failures, stickiness, constraints and
    /// capacity. Covers colocated resources as well.
    pub(super) fn candidates(&self, rsc: RscId, node: NodeIndex) -> Vec<Candidate> {
        let mut candidates = Vec::new();
        let related = self.related_resources(rsc);
        for top in &related {
            let parts = self.status.resources.tree(*top);
            // a constraint for a member counts for the whole group
            let constrained = if *top == self.status.resources.top_level(rsc) { rsc } else { *top };
            self.add_state_candidates(&parts, node, &mut candidates);
            let id = self.status[constrained].id.clone();
            let first = candidates.len();
            candidates.push(Candidate { limit: INFINITY, ..Candidate::new(ChangeKind::AddLocation, id, None) });
            self.add_location_candidates(&parts, node, &mut candidates);
            let is_own_group = parts.contains(&rsc) && self.status[*top].is_group();
            candidates[first..].iter_mut().for_each(|candidate| candidate.is_on_group = is_own_group);
        }
        self.add_colocation_candidates(&related, &mut candidates);
        if self.status.options.placement != PlacementStrategy::Default {
            self.add_capacity_candidates(rsc, node, &mut candidates);
        }
        candidates
    }

    /// Returns the top-level resource of `rsc`, and those that configured colocations connect with it, the nearest
    /// first. Returns at most [`RELATED_MAX`].
    fn related_resources(&self, rsc: RscId) -> Vec<RscId> {
        let mut related = vec![self.status.resources.top_level(rsc)];
        let mut next = 0;
        while next < related.len() && related.len() < RELATED_MAX {
            for colocation in self.colocations.configured() {
                let ends = [colocation.dependent, colocation.primary].map(|end| self.status.resources.top_level(end));
                let other = match ends {
                    [one, other] if one == related[next] => other,
                    [other, one] if one == related[next] => other,
                    _ => continue,
                };
                if !related.contains(&other) {
                    related.push(other);
                }
            }
            next += 1;
        }
        related.truncate(RELATED_MAX);
        related
    }

    /// Adds candidates for each of `parts`: a stopped `target-role`, failures on the node, and stickiness on other
    /// nodes.
    fn add_state_candidates(&self, parts: &[RscId], node: NodeIndex, candidates: &mut Vec<Candidate>) {
        for part in parts.iter().copied() {
            let id = &self.status.resources.definition(part).id;
            let mut add = |kind, old| {
                if !candidates.iter().any(|known| known.kind == kind && known.id == *id) {
                    candidates.push(Candidate { old, ..Candidate::new(kind, id.clone(), None) });
                }
            };

            let resource = &self.status[part];
            let is_elsewhere = !resource.running_on.is_empty() && !resource.running_on.contains(&node);
            if self.status.resources.meta(part, meta::TARGET_ROLE) == Some(Role::Stopped) {
                add(ChangeKind::Enable, 0);
            }
            if resource.is_primitive() && self.status.recorded_failures(node, part).count > 0 {
                add(ChangeKind::CleanUp, 0);
            }
            if resource.is_primitive() && is_elsewhere && resource.stickiness > 0 {
                add(ChangeKind::SetStickiness, resource.stickiness);
            }
        }
    }

    /// Adds location constraints that keep resources from the node or prefer others.
    fn add_location_candidates(&self, parts: &[RscId], node: NodeIndex, candidates: &mut Vec<Candidate>) {
        for location in parts.iter().flat_map(|part| self.locations.of(*part)) {
            let score_here = location.nodes.iter().find(|(own, _)| *own == node).map(|(_, score)| *score);
            let best = location.nodes.iter().map(|(_, score)| *score).max();
            let (old, limit) = match (score_here, best) {
                // a higher score would help the other nodes as much
                (Some(score), _) if location.nodes.len() > 1 => (score, score.max(0)),
                (Some(score), _) => (score, INFINITY),
                (None, Some(score)) if score > 0 => (score, -INFINITY),
                _ => continue,
            };
            if old != limit {
                self.add_constraint_candidate(&location.id, old, limit, candidates);
            }
        }
    }

    /// Adds a candidate for each configured colocation whose two resources are both in `related`.
    fn add_colocation_candidates(&self, related: &[RscId], candidates: &mut Vec<Candidate>) {
        for colocation in self.colocations.configured() {
            let is_related = |end| related.contains(&self.status.resources.top_level(end));
            let id = colocation.source.and_then(|element| self.status.input.cib.id(element));
            if is_related(colocation.dependent)
                && is_related(colocation.primary)
                && let Some(id) = id
            {
                self.add_constraint_candidate(id, colocation.score, 0, candidates);
            }
        }
    }

    /// Adds the constraint or rule with this id as a candidate, unless it is one already or has no `score` attribute.
    fn add_constraint_candidate(&self, id: &str, old: i32, limit: i32, candidates: &mut Vec<Candidate>) {
        let input = &self.status.input;
        let Some(section) = input.section("constraints") else { return };
        let element = input.cib.walk(section).nodes().find(|element| input.cib.id(*element) == Some(id));
        let Some(element) = element.filter(|element| input.cib.attribute(*element, "score").is_some()) else { return };
        if !candidates.iter().any(|known| known.element == Some(element)) {
            let is_removable = input.cib.name(element) != Some("rule");
            let candidate = Candidate::new(ChangeKind::SetScore, id.to_owned(), Some(element));
            candidates.push(Candidate { is_removable, old, limit, ..candidate });
        }
    }

    /// Adds a candidate for each utilization attribute that the top-level resource of `rsc` uses. Its limit is enough
    /// capacity for all resources.
    fn add_capacity_candidates(&self, rsc: RscId, node: NodeIndex, candidates: &mut Vec<Candidate>) {
        let status = self.status;
        let cib = &status.input.cib;
        let capacity = cib.with_id(&status[node].id).iter().copied().find(|element| cib.is_named(*element, "node"));
        let parts = status.resources.tree(status.resources.top_level(rsc));
        let kinds: BTreeSet<String> =
            parts.iter().flat_map(|part| status.resources.definition(*part).utilization.keys().cloned()).collect();
        for id in kinds {
            let old = status[node].utilization.get(&id).copied().unwrap_or(0);
            let all: i32 = status.resources.ids().fold(0, |sum, rsc| {
                sum.saturating_add(status.resources.definition(rsc).utilization.get(&id).copied().unwrap_or(0).max(0))
            });
            let limit = old.saturating_add(all);
            candidates.push(Candidate { old, limit, ..Candidate::new(ChangeKind::SetCapacity, id, capacity) });
        }
    }
}

impl Candidate {
    fn new(kind: ChangeKind, id: String, element: Option<Element>) -> Candidate {
        Candidate { kind, id, element, is_removable: false, is_on_group: false, old: 0, limit: 0 }
    }

    /// Returns whether the candidate changes a number, such as a score or a capacity. Clean-ups and `target-role` have
    /// none.
    pub(super) fn has_number(&self) -> bool {
        !matches!(self.kind, ChangeKind::CleanUp | ChangeKind::Enable)
    }

    /// Returns the distance between `value` and the current value. Changes of capacity cost 0.
    pub(super) fn cost(&self, value: i32) -> u32 {
        if self.kind == ChangeKind::SetCapacity { 0 } else { value.abs_diff(self.old) }
    }

    /// Describes the change to a value.
    pub(super) fn proposal(&self, value: i32) -> ProposedChange {
        let kind = if self.is_removed(value) { ChangeKind::RemoveConstraint } else { self.kind };
        let old = (self.has_number() && kind != ChangeKind::AddLocation).then_some(self.old);
        let new = (self.has_number() && kind != ChangeKind::RemoveConstraint).then_some(value);
        ProposedChange { kind, id: self.id.clone(), old, new }
    }

    /// Returns whether this value removes the constraint, which a score of 0 does except for rules.
    fn is_removed(&self, value: i32) -> bool {
        self.is_removable && value == 0
    }

    /// Changes the value in a CIB. `node` is the node that the resource should get to.
    pub(super) fn apply(&self, value: i32, node: &str, cib: &mut Document) {
        let score = format_score(value);
        match (self.kind, self.element) {
            (ChangeKind::SetScore, Some(element)) if self.is_removed(value) => cib.remove(element),
            (ChangeKind::SetScore, Some(element)) => cib.set_attribute(element, "score", &score),
            (ChangeKind::AddLocation, _) => {
                let Some(section) = configuration_section(cib, "constraints") else { return };
                let id = format!("location-{}-{node}-proposed", self.id);
                let attributes = [("id", id.as_str()), ("rsc", &self.id), ("node", node), ("score", &score)];
                cib.append_element_with(section, "rsc_location", attributes);
            }
            (ChangeKind::SetStickiness, _) => set_meta(cib, &self.id, "resource-stickiness", &score),
            (ChangeKind::Enable, _) => set_meta(cib, &self.id, "target-role", "Started"),
            (ChangeKind::SetCapacity, Some(element)) => {
                set_nvpair(cib, element, "utilization", &self.id, &value.to_string());
            }
            (ChangeKind::CleanUp, _) => clean_up(cib, &self.id, node),
            _ => {}
        }
    }
}

/// Returns the child of the CIB's `configuration` with this name, if there is one.
fn configuration_section(cib: &Document, section: &str) -> Option<Element> {
    cib.child(cib.child(cib.root(), Some("configuration"))?, Some(section))
}

/// Sets a meta-attribute of a resource.
fn set_meta(cib: &mut Document, rsc: &str, name: &str, value: &str) {
    let Some(section) = configuration_section(cib, "resources") else { return };
    let element = cib.walk(section).nodes().find(|element| cib.id(*element) == Some(rsc));
    if let Some(element) = element {
        set_nvpair(cib, element, "meta_attributes", name, value);
    }
}

/// Sets every `nvpair` with this name in an element's sets of type `kind`. Adds a new set if there is no such pair.
fn set_nvpair(cib: &mut Document, element: Element, kind: &str, name: &str, value: &str) {
    let sets: Vec<Element> = cib.elements(element).filter(|set| cib.name(*set) == Some(kind)).collect();
    let pairs = sets.iter().flat_map(|set| cib.elements(*set));
    let known: Vec<Element> = pairs.filter(|pair| cib.attribute(*pair, "name") == Some(name)).collect();
    if known.is_empty() {
        let id = format!("{}-{kind}-proposed", cib.id(element).unwrap_or_default());
        let set = cib.append_element_with(element, kind, [("id", id.as_str())]);
        cib.append_element_with(set, "nvpair", [("id", &*format!("{id}-{name}")), ("name", name), ("value", value)]);
    }
    known.into_iter().for_each(|pair| cib.set_attribute(pair, "value", value));
}

/// Removes the failures of a resource on a node and its history there, as `crm_resource --cleanup` does.
fn clean_up(cib: &mut Document, rsc: &str, node: &str) {
    let Some(state) = NodeState::find(cib, node).map(NodeState::element) else { return };
    let is_meant = |name: &str| without_instance(name) == rsc || name == rsc;
    let is_failure = |name: &str| {
        let recorded = [FAIL_COUNT, LAST_FAILURE].into_iter().find_map(|start| name.strip_prefix(start));
        recorded.is_some_and(|recorded| is_meant(recorded.split('#').next().unwrap_or_default()))
    };
    let is_obsolete = |element: &Element| match cib.name(*element) {
        Some("nvpair") => cib.attribute(*element, "name").is_some_and(is_failure),
        Some(names::LRM_RESOURCE) => cib.id(*element).is_some_and(is_meant),
        _ => false,
    };
    let obsolete: Vec<Element> = cib.walk(state).nodes().filter(is_obsolete).collect();
    obsolete.into_iter().for_each(|element| cib.remove(element));
}
