//! Makes one finding of all that have the same cause, which shows in their having the same remedy.

use super::Fault;
use crate::{Finding, abridge};
use std::collections::{HashMap, HashSet};

/// The kinds of mistakes that the finding about a fault names as its reason.
const REASONS: [&str; 3] = ["unfenceable", "not-ready", "leftover"];

/// Merges findings, of which the worst come first. Each has its fault if it comes from a simulation.
pub(super) fn by_cause<'a>(all: impl IntoIterator<Item = (Finding, Option<&'a Fault>)>) -> Vec<Finding> {
    let mut groups: Vec<(Finding, Vec<&Fault>, Vec<String>)> = Vec::new();
    let mut places = HashMap::new();
    for (finding, fault) in all {
        let is_reason = || {
            let remedy = format!("{}.", finding.advice);
            groups.iter().any(|(first, faults, _)| !faults.is_empty() && format!("{}.", first.advice).contains(&remedy))
        };
        match fault {
            // It is accepted.
            _ if finding.advice.is_empty() => groups.push((finding, Vec::new(), Vec::new())),
            None if REASONS.contains(&finding.kind) && is_reason() => {}
            None => groups.push((finding, Vec::new(), Vec::new())),
            Some(fault) => {
                let place = *places.entry(finding.advice.clone()).or_insert(groups.len());
                if let Some((_, faults, resources)) = groups.get_mut(place) {
                    resources.extend(finding.resources);
                    faults.push(fault);
                } else {
                    groups.push((finding, vec![fault], Vec::new()));
                }
            }
        }
    }
    groups.into_iter().map(|(finding, faults, resources)| name_others(finding, &faults, resources)).collect()
}

/// Adds the further faults with the same cause, and their resources, to the finding about the first one.
fn name_others(mut finding: Finding, faults: &[&Fault], mut resources: Vec<String>) -> Finding {
    let mut seen: HashSet<String> = finding.resources.iter().cloned().collect();
    resources.retain(|name| seen.insert(name.clone()));
    if !resources.is_empty() {
        finding.text += &format!(". It also keeps {} down", abridge(&resources));
    }
    finding.resources.extend(resources);

    let subject = |fault: &Fault| match fault {
        Fault::Failure { resource, .. } => resource.clone(),
        _ => fault.node().to_owned(),
    };
    let mut seen = HashSet::new();
    let others: Vec<String> =
        faults.iter().map(|fault| subject(fault)).filter(|name| seen.insert(name.clone())).skip(1).collect();
    if !others.is_empty() {
        finding.text +=
            &format!(". The same cause matters if {} should fail", abridge(&others).replace(" and ", " or "));
    }
    finding
}
