//! Finds file systems on DRBD that are not tied to its promoted instance.

use crate::{Finding, Severity};
use core_status::{Role, RscId, Status};
use core_values::{INFINITY, parse_score};
use core_xml::Element;

/// A mandatory constraint between two outermost resources.
struct Tie {
    dependent: RscId,
    primary: RscId,
    /// Whether it is about the promotion of the primary.
    is_on_promoted: bool,
}

/// Returns the ties of the colocations, or of the orders. The resources in the sets of one constraint count as tied both ways.
fn read_ties(status: &Status, is_order: bool) -> Vec<Tie> {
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
        found.map(|rsc| status.resources.top_level(rsc)).collect()
    };
    let is_promotion =
        |text: Option<&str>| text.is_some_and(|text| text == "promote" || Role::parse(text) == Some(Role::Promoted));
    let mut ties = Vec::new();
    let constraints = status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section));
    for element in constraints.filter(|element| cib.is_named(*element, name) && is_mandatory(*element)) {
        let mut dependents = resolve(cib.attribute(element, dependent));
        let mut primaries =
            vec![(resolve(cib.attribute(element, primary)), is_promotion(cib.attribute(element, of_primary)))];
        for set in cib.elements(element) {
            let members: Vec<RscId> = cib.elements(set).flat_map(|member| resolve(cib.id(member))).collect();
            dependents.extend(&members);
            primaries.push((members, is_promotion(cib.attribute(set, of_set))));
        }
        for (members, is_on_promoted) in primaries {
            let pairs =
                dependents.iter().flat_map(|dependent| members.iter().map(move |primary| (*dependent, *primary)));
            ties.extend(pairs.map(|(dependent, primary)| Tie { dependent, primary, is_on_promoted }));
        }
    }
    ties
}

/// Returns the outermost resources that depend on the promotion of one of `disks`, also through others.
fn dependents_of(disks: &[RscId], mut ties: Vec<Tie>) -> Vec<RscId> {
    let direct = ties.extract_if(.., |tie| tie.is_on_promoted && disks.contains(&tie.primary));
    let mut found: Vec<RscId> = direct.map(|tie| tie.dependent).filter(|rsc| !disks.contains(rsc)).collect();
    let mut next = 0;
    while let Some(&primary) = found.get(next) {
        let further = ties.extract_if(.., |tie| tie.primary == primary);
        found.extend(further.map(|tie| tie.dependent).filter(|rsc| !disks.contains(rsc)));
        next += 1;
    }
    found
}

/// Returns a finding for each file system on DRBD that lacks its colocation or its order. Finds none if the cluster does not manage
/// DRBD, which then promotes itself.
pub(super) fn find(status: &Status) -> Vec<Finding> {
    let resources = &status.resources;
    let with_agent = |agent: &str| {
        let mut found = resources.all_primitives();
        found.retain(|rsc| resources.definition(*rsc).agent.as_deref() == Some(agent));
        found.dedup_by_key(|rsc| status[*rsc].definition);
        found
    };
    let disks: Vec<RscId> = with_agent("drbd").into_iter().map(|rsc| resources.top_level(rsc)).collect();
    if disks.is_empty() {
        return Vec::new();
    }
    let tied = [("colocation with", false), ("order after", true)]
        .map(|(name, is_order)| (name, dependents_of(&disks, read_ties(status, is_order))));
    let is_on_drbd =
        |rsc: &RscId| status.parameters(*rsc, None).get("device").is_some_and(|device| device.starts_with("/dev/drbd"));
    let judge = |rsc: RscId| {
        let missing = tied.iter().filter(|(_, tied)| !tied.contains(&resources.top_level(rsc)));
        let missing: Vec<&str> = missing.map(|(name, _)| *name).collect();
        let id = &resources.definition(rsc).id;
        let text = format!("{id} is on DRBD, but has no {} its promoted instance", missing.join(" and no "));
        let advice = format!(
            "Add a colocation of {id} with DRBD's role Promoted, and an order of its promote before the start of {id}"
        );
        (!missing.is_empty()).then(|| Finding::new(Severity::Critical, "untied-file-system", id, text).advise(advice))
    };
    with_agent("Filesystem").into_iter().filter(is_on_drbd).filter_map(judge).collect()
}
