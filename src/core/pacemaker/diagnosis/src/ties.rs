//! Reads how colocations and orders tie outermost resources together.

use core_cib_model::values::{INFINITY, parse_score};
use core_status::{Role, RscId, Status};
use core_xml::Element;
use std::collections::{BTreeMap, BTreeSet};

/// A constraint between two outermost resources.
pub(crate) struct Tie {
    pub(crate) dependent: RscId,
    pub(crate) primary: RscId,
    /// Whether it is about the promotion of the primary.
    pub(crate) is_on_promoted: bool,
    /// Whether the dependent cannot run without the primary.
    pub(crate) is_mandatory: bool,
}

/// Returns the outermost resource around one, which can be a bundle.
pub(crate) fn outermost(status: &Status, rsc: RscId) -> RscId {
    std::iter::successors(Some(rsc), |rsc| status[*rsc].parent).last().unwrap_or(rsc)
}

/// Returns the ties of the colocations, or of the orders. The resources in the sets of one constraint count as tied both ways.
pub(crate) fn read_ties(status: &Status, is_order: bool) -> Vec<Tie> {
    let cib = &status.input.cib;
    let (name, dependent, primary, of_primary, of_set) = match is_order {
        true => ("rsc_order", "then", "first", "first-action", "action"),
        false => ("rsc_colocation", "rsc", "with-rsc", "with-rsc-role", "role"),
    };
    let is_mandatory = |element: Element| match cib.attribute(element, "kind") {
        Some(kind) => kind == "Mandatory",
        None => cib
            .attribute(element, "score")
            .map_or(is_order, |score| parse_score(score) >= if is_order { 1 } else { INFINITY }),
    };
    // an id can be that of a tag
    let resolve = |id: Option<&str>| -> Vec<RscId> {
        let members = id.and_then(|id| status.tags.members(id)).into_iter().flatten().map(String::as_str);
        let found = id.into_iter().chain(members).filter_map(|id| status.resources.find_for_user(id));
        found.map(|rsc| outermost(status, rsc)).collect()
    };
    let is_promotion =
        |text: Option<&str>| text.is_some_and(|text| text == "promote" || Role::parse(text) == Some(Role::Promoted));
    let mut ties = Vec::new();
    let constraints = status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section));
    for element in constraints.filter(|element| cib.is_named(*element, name)) {
        let is_mandatory = is_mandatory(element);
        let mut tie = |dependents: &[RscId], primary, is_on_promoted| {
            ties.extend(dependents.iter().map(|&dependent| Tie { dependent, primary, is_on_promoted, is_mandatory }));
        };
        let dependents = resolve(cib.attribute(element, dependent));
        for own in resolve(cib.attribute(element, primary)) {
            tie(&dependents, own, is_promotion(cib.attribute(element, of_primary)));
        }

        // All pairs of a large set would be too many, so its plain members are tied through the first one.
        let members_of = |set| cib.elements(set).flat_map(|member| resolve(cib.id(member)));
        let all: Vec<RscId> = cib.elements(element).flat_map(members_of).collect();
        let first = all.iter().copied().find(|rsc| !status[*rsc].has_instances());
        for set in cib.elements(element) {
            for member in members_of(set) {
                let dependents =
                    if first == Some(member) || status[member].has_instances() { &all } else { first.as_slice() };
                tie(dependents, member, is_promotion(cib.attribute(set, of_set)));
            }
        }
    }
    ties
}

/// Directed edges between outermost resources.
#[derive(Debug, Default)]
pub(crate) struct Graph(BTreeMap<RscId, BTreeSet<RscId>>);

impl Graph {
    /// Returns the edges from each dependent to the primaries that it cannot run without.
    pub(crate) fn of_needs(ties: impl IntoIterator<Item = Tie>) -> Graph {
        let mut graph = Graph::default();
        for tie in ties.into_iter().filter(|tie| tie.is_mandatory) {
            graph.add(tie.dependent, tie.primary);
        }
        graph
    }

    pub(crate) fn add(&mut self, from: RscId, to: RscId) {
        self.0.entry(from).or_default().insert(to);
    }

    /// Returns the edges from each primary to the dependents that cannot run without it.
    pub(crate) fn of_dependents(ties: impl IntoIterator<Item = Tie>) -> Graph {
        Graph::of_needs(ties.into_iter().map(|tie| Tie { dependent: tie.primary, primary: tie.dependent, ..tie }))
    }

    /// Returns a resource and all that its edges lead to, also through others.
    pub(crate) fn reach(&self, start: RscId) -> BTreeSet<RscId> {
        self.reach_from(vec![start])
    }

    /// Does the same as [`Graph::reach`] for several resources.
    pub(crate) fn reach_from(&self, mut open: Vec<RscId>) -> BTreeSet<RscId> {
        let mut found: BTreeSet<RscId> = open.iter().copied().collect();
        while let Some(next) = open.pop() {
            open.extend(self.0.get(&next).into_iter().flatten().filter(|rsc| found.insert(**rsc)));
        }
        found
    }
}

/// Returns the ties of all colocations and orders.
pub(crate) fn all_ties(status: &Status) -> impl Iterator<Item = Tie> {
    [false, true].into_iter().flat_map(|is_order| read_ties(status, is_order))
}
