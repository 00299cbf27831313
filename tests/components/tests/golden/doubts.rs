//! Checks that the controller's doubts never make a plan worse.
//!
//! A case is settled, and loses the history of a node, of a resource, or all of it, as by a refresh. Nothing has failed. So before
//! the probes have ended, the plan with doubts must disturb nothing that the plan without them leaves alone.
//!
//! `CASES=all` checks all cases instead of a sample.

use crate::NOW;
use core_cib_model::values::DateTime;
use core_scheduler::{Plan, Settings, schedule};
use core_scheduler_base::graph::{ActionKind, Outcome, Transition};
use core_status::{Doubt, Input, RscFlags, RscId, Status, without_instance};
use core_types::Release;
use core_xml::Document;
use std::collections::BTreeSet;

/// One in this many cases is in the sample.
const SAMPLE: usize = 8;
/// A case that is still busy after this many transitions is left out.
const TRANSITIONS_MAX: usize = 5;
/// In a large case, about this many nodes and this many resources lose their histories.
const SUBJECTS_MAX: usize = 8;
const CHANGES: [&str; 6] = ["start", "stop", "promote", "demote", "migrate_to", "migrate_from"];

/// Returns whether the case with this name is checked.
pub(crate) fn is_sampled(name: &str) -> bool {
    name.bytes().map(usize::from).sum::<usize>() % testkit::scheduler_cases::step(SAMPLE) == 0
}

fn read(cib: &Document, release: Release) -> Status {
    Status::read(Input::new(cib.clone(), DateTime::from_timestamp(NOW), release))
}

fn plan(cib: &Document, release: Release) -> (Plan, Document) {
    let mut plan = schedule(read(cib, release), Settings::default());
    let graph = plan.write_graph(0);
    (plan, graph)
}

/// Returns the CIB after all transitions, or `None` if they do not end.
fn settle(mut cib: Document, release: Release) -> Option<Document> {
    for _ in 0..TRANSITIONS_MAX {
        let (plan, graph) = plan(&cib, release);
        if changes(&graph, |_, _| false).is_empty() {
            return Some(cib);
        }
        cib = plan.simulate_fencing(&graph, &|_| true).cib;
    }
    None
}

/// Returns the fencing and the changes of roles in a graph that wait for no probe that `will_abort`, by node and resource.
fn changes(graph: &Document, will_abort: impl Fn(&str, &str) -> bool) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut transition = Transition::read(graph);
    while let Some(action) = transition.start_next() {
        let text = |name| graph.attribute(action.element, name).unwrap_or_default();
        let rsc = graph.child(action.element, Some("primitive")).and_then(|rsc| graph.id(rsc)).unwrap_or_default();
        if text("operation_key").ends_with("_monitor_0") && will_abort(text("on_node"), rsc) {
            continue;
        }

        if action.kind == ActionKind::Fencing {
            found.insert(text("operation_key").to_owned());
        } else if action.kind == ActionKind::Resource && CHANGES.contains(&text("operation")) {
            found.insert(format!("{} {rsc} on {}", text("operation"), text("on_node")));
        }
        transition.finish(&action, Outcome::Done);
    }
    found
}

/// Returns the evidence that a controller has in this state.
fn evidence(status: &Status) -> Vec<Doubt> {
    let mut evidence = Vec::new();
    for node in status.nodes.ids().map(|node| &status[node]) {
        for resource in node.running.iter().map(|rsc| &status[*rsc]) {
            // Evidence has the name of the history. In old cases, that has a number even for an anonymous instance.
            let is_recorded = !status.input.recorded_operations(&node.name, &resource.id).is_empty();
            let name = if is_recorded || resource.is(RscFlags::UNIQUE) {
                &resource.id
            } else {
                without_instance(&resource.id)
            };
            evidence.push(Doubt {
                node: node.name.clone(),
                resource: resource.history_name.as_deref().unwrap_or(name).to_owned(),
                role: resource.role,
                awaits: None,
                was_fenced: false,
                is_cleaned_up: false,
            });
        }
    }
    evidence
}

/// Erases the histories of a node or resource, or else all, on the nodes that are online. Returns what only the doubts cause.
fn harm_after_refresh(status: &Status, subject: Option<&str>) -> Vec<String> {
    let is_erased = |node: &str, rsc: &str| {
        let is_online = status.nodes.find(node).is_some_and(|node| status[node].online);
        is_online && subject.is_none_or(|name| name == format!("node {node}") || name == without_instance(rsc))
    };

    let mut cib = status.input.cib.clone();
    for node in status.nodes.ids().map(|node| &status[node].name) {
        for history in status.input.recorded_resources(node) {
            if cib.id(history).is_some_and(|rsc| is_erased(node, rsc)) {
                cib.remove(history);
            }
        }
    }

    let mut doubts = evidence(status);
    doubts.retain(|doubt| is_erased(&doubt.node, &doubt.resource));
    let is_active = |node: &str, rsc: &str| {
        doubts
            .iter()
            .any(|doubt| doubt.node == node && [&doubt.resource, without_instance(&doubt.resource)].contains(&rsc))
    };

    let without = changes(&plan(&cib, status.input.release).1, is_active);
    Doubt::write_all(&doubts, &mut cib);
    let with = changes(&plan(&cib, status.input.release).1, is_active);

    // A refresh lifts bans, so what was stopped may start. That is no harm, and neither is another instance of an anonymous clone.
    let is_single = |rsc: RscId| status[rsc].is(RscFlags::UNIQUE) && !status[rsc].running_on.is_empty();
    let is_harmful = |change: &&String| match change.strip_prefix("start ").and_then(|rest| rest.split(' ').next()) {
        Some(name) => status.resources.find(name).is_some_and(is_single),
        None => true,
    };
    with.difference(&without).filter(is_harmful).cloned().collect()
}

/// Returns what the doubts cause after each refresh, if anything.
pub(crate) fn find_harm(cib: Document, release: Release) -> Option<String> {
    let status = read(&settle(cib, release)?, release);
    let evidence = evidence(&status);
    let nodes: BTreeSet<String> = evidence.iter().map(|doubt| format!("node {}", doubt.node)).collect();
    let resources: BTreeSet<String> =
        evidence.iter().map(|doubt| without_instance(&doubt.resource).to_owned()).collect();
    let subjects =
        [&nodes, &resources].into_iter().flat_map(|names| names.iter().step_by(names.len() / SUBJECTS_MAX + 1));

    let mut lines = Vec::new();
    for subject in subjects.map(|name| Some(name.as_str())).chain([None]) {
        let harm = harm_after_refresh(&status, subject);
        if !harm.is_empty() {
            lines.push(format!("refresh of {}: {}", subject.unwrap_or("everything"), harm.join(", ")));
        }
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}
