//! Judges fencing that has failed or not ended, and names the devices that are to blame.

use crate::{
    Finding, Severity, advice,
    forecast::delegates,
    journal::{Millis, Observation, Sign, describe_fence_failure},
    shell_word,
};
use core_fencer::Coverage;
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::Plan;
use core_status::NodeIndex;
use std::collections::BTreeMap;

/// Time from which an agent's run is too far from the end of a fencing to be part of it.
const RUN_DISTANCE_MAX: u64 = 60_000;

fn is_planned(plan: &Plan, node: NodeIndex, is_unfencing: bool) -> bool {
    plan.fencings(node).iter().any(|own| own.is_required && own.is_unfencing == is_unfencing)
}

/// Returns what to do about an unclean node. The history may have no attempt to fence it, as after a cleanup.
pub(super) fn advice_for_node(plan: &Plan, node: NodeIndex, history: &[HistoryEntry]) -> String {
    let status = plan.status();
    let name = &status[node].name;
    let last = history.iter().find(|entry| entry.target.eq_ignore_ascii_case(name) && !entry.is_unfencing());
    if last.is_some_and(|entry| entry.state != State::Done) || status.is_guest(node) || !is_planned(plan, node, false) {
        return format!("Nothing is recovered before {name} is fenced: see the findings about fencing and quorum");
    }
    format!(
        "If the cluster has given up fencing it, repair the device. Then, to {}, run: {}",
        advice::fence_effect(status, name),
        advice::fence_command(status, name)
    )
}

/// Judges the fencer's history, whose newest entry comes first.
pub(super) fn find(plan: &Plan, history: &[HistoryEntry], runs: &[Observation]) -> Vec<Finding> {
    let judge = |(index, entry): (usize, &HistoryEntry)| {
        let is_alike =
            |other: &&HistoryEntry| other.target == entry.target && other.is_unfencing() == entry.is_unfencing();
        let is_repeated = |state| history[..index].iter().filter(is_alike).any(|other| other.state == state);
        Some(match entry.state {
            State::Done | State::Duplicate => return None,
            State::Failed if is_repeated(State::Failed) => return None,
            State::Failed if is_repeated(State::Done) => {
                about(entry, Severity::Ok, "failed, but a later attempt succeeded")
            }
            State::Failed => of_failure(plan, entry, runs),
            State::Query | State::Running => {
                about(entry, Severity::Warning, "is under way").advise("Wait for its result")
            }
        })
    };
    history.iter().enumerate().filter_map(judge).collect()
}

fn about(HistoryEntry { target, action, .. }: &HistoryEntry, severity: Severity, end: &str) -> Finding {
    Finding::new(severity, "fencing", target, format!("Fencing of {target} ({action}) {end}"))
}

/// Judges a failure that no later attempt has made up for. The finding's resources are the devices.
fn of_failure(plan: &Plan, entry: &HistoryEntry, runs: &[Observation]) -> Finding {
    let status = plan.status();
    let target = &entry.target;
    let node = status.nodes.find(target);
    let is_unclean = node.is_some_and(|node| status[node].is_unclean());

    let reason = describe_fence_failure(&entry.result).map_or_default(|reason| format!(": {reason}"));
    let mut finding =
        about(entry, if is_unclean { Severity::Critical } else { Severity::Warning }, &format!("failed{reason}"));
    for (device, error) in agent_errors(entry, runs) {
        finding.text += &format!(". Device {device} reported '{error}'");
        finding.resources.push(device.to_owned());
    }
    if finding.resources.is_empty() {
        let means = Coverage::read(&status.input, None).means(target, &delegates(status));
        finding.resources.extend(means.into_iter().map(|means| means.device));
        finding.text.extend(entry.delegate.iter().map(|node| format!(". Pacemaker's log on {node} has the details")));
    }

    finding.advise(match node {
        // The scheduler only trusts an unfencing that it has ordered, so it must be made to plan again.
        Some(node) if entry.is_unfencing() && is_planned(plan, node, true) => {
            format!("Repair the fence device, then run: crm_resource --refresh --node {}", shell_word(target))
        }
        _ if entry.is_unfencing() => advice::for_past_fencing(target),
        Some(_) if !is_unclean => {
            format!("{}. {}", advice::for_failed_fencing(status, target), advice::for_past_fencing(target))
        }
        _ => advice::for_failed_fencing(status, target),
    })
}

/// Returns the error of each device whose last run for a fencing has failed.
fn agent_errors<'a>(entry: &HistoryEntry, runs: &'a [Observation]) -> BTreeMap<&'a str, &'a str> {
    let end: Millis = entry.ended.0.saturating_mul(1000);
    let mut errors = BTreeMap::new();
    for run in runs.iter().filter(|run| !entry.is_unfencing() && run.at.abs_diff(end) < RUN_DISTANCE_MAX) {
        if let Sign::FenceAgent { target, device, error } = &run.sign
            && entry.target.eq_ignore_ascii_case(target)
        {
            match error {
                Some(error) => errors.insert(device.as_str(), error.as_str()),
                None => errors.remove(device.as_str()),
            };
        }
    }
    errors
}
