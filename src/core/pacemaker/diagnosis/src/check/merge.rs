//! Makes one finding of all that have the same cause, which shows in their having the same remedy.

use super::Fault;
use crate::{Finding, abridge, group_by, unique};

/// The kinds of mistakes that the finding about a fault names as its reason.
const REASONS: [&str; 3] = ["unfenceable", "not-ready", "leftover"];

/// Merges findings, of which the worst come first. Each has its fault if it comes from a simulation.
pub(super) fn by_cause(all: Vec<(Finding, Option<&Fault>)>) -> Vec<Finding> {
    // A mistake stays apart. So does an accepted finding, which has no advice.
    let groups = group_by(all.into_iter().enumerate(), |(index, (finding, fault))| {
        if fault.is_some() && !finding.advice.is_empty() { Ok(finding.advice.clone()) } else { Err(*index) }
    });

    let (mut merged, mut remedies) = (Vec::new(), Vec::<String>::new());
    for group in groups {
        let (findings, faults): (Vec<Finding>, Vec<Option<&Fault>>) = group.into_iter().map(|(_, own)| own).unzip();
        let first = &findings[0];
        let remedy = format!("{}.", first.advice);
        let is_reason = REASONS.contains(&first.kind) && !first.advice.is_empty();
        if faults[0].is_some() {
            remedies.push(remedy);
        } else if is_reason && remedies.iter().any(|earlier| earlier.contains(&remedy)) {
            continue;
        }
        merged.push(name_others(&findings, faults.into_iter().flatten()));
    }
    merged
}

/// Adds the further faults with the same cause, and their resources, to the finding about the first one.
fn name_others<'a>(findings: &[Finding], faults: impl Iterator<Item = &'a Fault>) -> Finding {
    let mut finding = findings[0].clone();
    let resources = unique(findings.iter().flat_map(|own| &own.resources));
    let further: Vec<&String> = resources.into_iter().skip(unique(&finding.resources).len()).collect();
    if !further.is_empty() {
        finding.text += &format!(". It also keeps {} down", abridge(&further));
    }
    finding.resources.extend(further.into_iter().cloned());

    let subjects =
        faults.map(|fault| if matches!(fault, Fault::Failure { .. }) { fault.subject() } else { fault.node() });
    let others = abridge(unique(subjects).into_iter().skip(1));
    if !others.is_empty() {
        finding.text += &format!(". The same problem arises if {} fails", others.replace(" and ", " or "));
    }
    finding
}
