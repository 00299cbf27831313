//! Applies the results of `verify` and the fencing history to simulated faults.

use super::{Bench, Down, Outlook};
use crate::{
    Call, Certainty, Finding, Readiness, Severity, Subject,
    readiness::{
        repair_advice,
        subjects::{is_sbd_agent, last_fencing},
    },
    unique,
};
use core_cib_model::values::INFINITY;
use core_fencer::Coverage;
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::enumerate;
use core_status::{Status, Task, without_instance};
use std::collections::{BTreeMap, BTreeSet};

/// Age in seconds up to which a failed fencing predicts the next one. An older one only casts doubt on it.
const RECENT: i64 = 7 * 86_400;

/// The starts that would fail: the resource, and the node.
pub(super) type FailedStarts = BTreeSet<(String, String)>;

/// Returns the nodes whose last fencing has failed, and whether that was recent.
pub(super) fn failed_fencings(status: &Status, history: &[HistoryEntry]) -> BTreeMap<String, bool> {
    let judge = |name: &String| {
        let last = last_fencing(history, name).filter(|entry| entry.state == State::Failed)?;
        Some((name.clone(), status.input.now.timestamp().saturating_sub(last.ended.0) <= RECENT))
    };
    status.nodes.ids().filter_map(|node| judge(&status[node].name)).collect()
}

/// Removes the fencings that are known to fail.
pub(super) fn restrict(coverage: &mut Coverage, readiness: &Readiness, failed: &BTreeMap<String, bool>) {
    for (node, subject, _) in readiness.obstacles() {
        if let Subject::Fencing { device, target } = subject {
            coverage.remove_route(device, node, target);
        }
    }
    for (target, _) in failed.iter().filter(|(_, is_recent)| **is_recent) {
        coverage.remove_target(target);
    }
}

/// Returns the id under which the resource of a call is tested.
fn tested_id(call: &Call) -> &str {
    without_instance(&call.resource)
}

/// Returns what the node of a call must be ready for.
fn subject_of(call: &Call) -> Subject {
    let id = tested_id(call).to_owned();
    if call.task == Task::Promote { Subject::Promotion(id) } else { Subject::Resource(id) }
}

/// Returns whether a call needs its node to be ready for a service. A fence device works without being started.
fn is_takeover(bench: &Bench, call: &Call) -> bool {
    let resources = &bench.status.resources;
    matches!(call.task, Task::Start | Task::Promote | Task::MigrateFrom)
        && !resources.find_for_user(&call.resource).is_some_and(|rsc| resources.definition(rsc).is_of_class("stonith"))
}

/// Returns the starts among some calls that `verify` expects to fail.
pub(super) fn failed_starts(bench: &Bench, calls: &[Call]) -> FailedStarts {
    let is_broken = |call: &&Call| {
        bench.readiness.of(tested_id(call), &call.node).is_some_and(|own| own.certainty == Certainty::Broken)
    };
    let failing = calls.iter().filter(is_broken).filter(|call| call.task != Task::Promote && is_takeover(bench, call));
    failing.map(|call| (call.resource.clone(), call.node.clone())).collect()
}

/// Returns why the cluster tries no other node after a failed start. `None` if it does.
fn why_final(bench: &Bench, resource: &str, node: &str) -> Option<&'static str> {
    let status = &bench.status;
    let threshold = status[status.resources.find_for_user(resource)?].migration_threshold;
    if bench.readiness.of(without_instance(resource), node)?.is_fatal {
        Some("after this error the cluster tries no other node")
    } else if threshold == 0 || (threshold >= INFINITY && !status.options.start_failure_is_fatal) {
        Some("without a migration-threshold the cluster tries no other node")
    } else {
        None
    }
}

/// Returns the resources and nodes that the cluster gives up after a failed start.
pub(super) fn given_up(bench: &Bench, resource: &str, node: &str) -> Vec<(String, String)> {
    let is_final = why_final(bench, resource, node).is_some();
    let nodes = bench.readiness.nodes().map(|(name, _)| name).filter(|name| is_final || *name == node);
    nodes.map(|name| (resource.to_owned(), name.to_owned())).collect()
}

/// Returns why a service stays down after failed starts. Names those of related resources if there are any.
pub(super) fn blame(bench: &Bench, service: &str, failed: &FailedStarts) -> Down {
    let is_related = |resource: &str| bench.families.of(resource) == bench.families.of(service);
    let has_related = failed.iter().any(|(resource, _)| is_related(resource));

    let mut grouped: BTreeMap<(&str, String), Vec<&str>> = BTreeMap::new();
    for (resource, node) in failed.iter().filter(|(resource, _)| !has_related || is_related(resource)) {
        let reason = bench.readiness.of(without_instance(resource), node).map_or("", |own| &own.reason);
        let ending = why_final(bench, resource, node).map_or_default(|text| format!(", and {text}"));
        grouped.entry((resource, format!("{reason}{ending}"))).or_default().push(node);
    }

    let (mut reasons, mut advice) = (Vec::new(), Vec::new());
    for ((resource, reason), nodes) in grouped {
        reasons.push(format!("{resource} cannot start on {}, because {reason}", enumerate(&nodes)));
        advice.push(repair_advice(resource, &enumerate(&nodes)));
    }
    Down::because(reasons.join("; "), advice.join(". "))
}

/// Returns the promotions among some calls that `verify` has found a defect in. The agent need not notice it, so the cluster
/// would not try another node.
pub(super) fn unfit_promotions(bench: &Bench, calls: &[Call]) -> Vec<Down> {
    let describe = |call: &Call| {
        let (id, node) = (tested_id(call), &call.node);
        let evidence = bench.readiness.get(&Subject::Promotion(id.to_owned()), node)?;
        let reason = format!("{id} is promoted on {node}, although {}", evidence.reason);
        (evidence.certainty == Certainty::Broken).then(|| Down::because(reason, repair_advice(id, node)))
    };
    calls.iter().filter(|call| call.task == Task::Promote).filter_map(describe).collect()
}

/// Returns the defects that may still concern some calls, although they were found with other parameters or in another role. To
/// a user from whom ACLs hide parameters, every defect of that resource looks like that.
pub(super) fn former_defects(bench: &Bench, calls: &[Call]) -> Vec<String> {
    let takeovers = calls.iter().filter(|call| is_takeover(bench, call)).map(|call| (&call.node, subject_of(call)));
    let doubted = takeovers.filter(|(node, subject)| bench.readiness.was_broken(subject, node));
    doubted.map(|(node, subject)| format!("{node} was not ready for {subject} when verify last tested it")).collect()
}

/// Returns what `verify` has found against fencing a target with a device, and what to do.
pub(super) fn fencing_obstacle(
    bench: &Bench,
    device: &str,
    target: &str,
    delegates: &[&str],
) -> Option<(String, String)> {
    let wanted = Subject::Fencing { device: device.to_owned(), target: target.to_owned() };
    let found =
        bench.readiness.obstacles().filter(|(node, subject, _)| **subject == wanted && delegates.contains(node));
    let (nodes, mut reasons): (Vec<&str>, Vec<&str>) = found.map(|(node, _, reason)| (node, reason)).unzip();
    reasons.dedup();

    let nodes = enumerate(&nodes);
    (!reasons.is_empty())
        .then(|| (format!("{device} on {nodes}: {}", reasons.join("; ")), repair_advice(device, &nodes)))
}

/// Returns what is not tested about the fencing of a node. One tested way to fence it is enough.
fn fencing_doubts(bench: &Bench, target: &str, delegates: &[&str], broken: Option<&str>) -> Vec<String> {
    if bench.failed_fencings.contains_key(target) {
        return vec![format!("the last fencing of {target} failed")];
    }
    let sbd = bench.readiness.doubt(&Subject::Sbd, target);
    let (mut tested, mut doubts) = (Vec::new(), Vec::new());
    for delegate in delegates {
        for means in bench.coverage.means(target, &[delegate]).into_iter().filter(|own| Some(&*own.device) != broken) {
            let subject = Subject::Fencing { device: means.device.clone(), target: target.to_owned() };
            let of_sbd = if is_sbd_agent(&means.agent) { sbd.clone() } else { None };
            match bench.readiness.doubt(&subject, delegate).or(of_sbd).or_else(|| warning_about(bench, &means.device)) {
                Some(doubt) => doubts.push(doubt),
                None => tested.push(means.device),
            }
        }
    }

    let has_watchdog = bench.coverage.has_watchdog(target);
    if bench.coverage.are_enough(target, tested, has_watchdog && sbd.is_none()) {
        return Vec::new();
    }
    if has_watchdog {
        doubts.extend(sbd);
    }
    if doubts.is_empty() {
        doubts.push(format!("the fencing of {target} was not tested"));
    }
    doubts
}

fn unresolved(finding: &Finding) -> String {
    format!("the finding {} is unresolved", finding.id)
}

/// Returns the doubt that a warning casts on a resource whose tests have passed.
fn warning_about(bench: &Bench, id: &str) -> Option<String> {
    let resources = &bench.status.resources;
    let agent = resources.find_for_user(id).and_then(|rsc| resources.definition(rsc).agent.as_deref());
    let concerns = |finding: &&Finding| match finding.kind {
        "no-monitor" | "not-ready" => false,
        "difference" => [Some(id), agent].contains(&finding.subject.rsplit([' ', ':']).next()),
        _ => finding.subject == id,
    };
    bench.problems.iter().find(concerns).map(unresolved)
}

/// Returns what the recovery from a fault relies on, but is not tested.
pub(super) fn assumptions(
    bench: &Bench,
    outlook: &Outlook,
    calls: &[Call],
    failed: &FailedStarts,
    delegates: &[&str],
) -> Vec<String> {
    let is_general =
        |finding: &&Finding| finding.severity > Severity::Warning || ["down", "timeouts"].contains(&finding.kind);
    let mut doubts: Vec<String> = bench.problems.iter().find(is_general).map(unresolved).into_iter().collect();

    let is_guest = |name: &str| bench.status.nodes.find(name).is_some_and(|node| bench.status.is_guest(node));
    for target in outlook.fenced.iter().filter(|name| !is_guest(name)) {
        doubts.extend(fencing_doubts(bench, target, delegates, outlook.fault.broken_device()));
    }
    doubts.extend(untested_takeovers(bench, calls, failed));
    unique(doubts)
}

/// Returns what is not tested about the starts and promotions among some calls.
pub(super) fn untested_takeovers(bench: &Bench, calls: &[Call], failed: &FailedStarts) -> Vec<String> {
    // The stop after a failed start can fail, too, and get another node fenced.
    let mut doubts: Vec<String> =
        failed.iter().map(|(resource, node)| format!("{resource} first fails to start on {node}")).collect();
    for call in calls.iter().filter(|call| is_takeover(bench, call)) {
        let subject = subject_of(call);
        doubts.extend(bench.readiness.doubt(&subject, &call.node).or_else(|| warning_about(bench, tested_id(call))));
    }
    unique(doubts)
}
