//! Finds file systems on DRBD that are not tied to its promoted instance.

use crate::{
    Finding, Severity,
    readiness::subjects::{agent_name, configured},
    ties::{Graph, Tie, read_ties},
};
use core_status::{RscId, Status};
use std::collections::BTreeSet;

/// Returns the outermost resources that depend on the promotion of one of `disks`, also through others.
fn dependents_of(disks: &[RscId], ties: Vec<Tie>) -> BTreeSet<RscId> {
    let ties = ties.into_iter().filter(|tie| tie.is_on_promoted || !disks.contains(&tie.primary));
    Graph::of_dependents(ties).reach_from(disks.to_vec()).into_iter().filter(|rsc| !disks.contains(rsc)).collect()
}

/// Returns a finding for each file system on DRBD that lacks its colocation or its order. Finds none if the cluster does not manage
/// DRBD, which then promotes itself.
pub(super) fn find(status: &Status) -> Vec<Finding> {
    let resources = &status.resources;
    let with_agent = |agent| configured(status).into_iter().filter(move |rsc| agent_name(status, *rsc) == agent);
    let disks: Vec<RscId> = with_agent("drbd").map(|rsc| resources.top_level(rsc)).collect();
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
    with_agent("Filesystem").filter(is_on_drbd).filter_map(judge).collect()
}
