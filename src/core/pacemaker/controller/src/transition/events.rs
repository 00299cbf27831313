//! Results of operations, and other events that a transition expects or not (`controld_te_events.c`, 2.1.5).

use super::{
    diff::{Finding, findings},
    run::Run,
};
use crate::{
    cib::{ORIGIN, task_of},
    context::{Context, INCREMENT},
    decision::{JoinDecision, Next},
    executor::STORED,
    peers::Progress,
};
use core_agents::{ExecStatus, ocf};
use core_messages::{
    cib::{OPERATION, Operation},
    controller::{TRANSITION_KEY, TransitionKey, data_in},
};
use core_status::{Task, operation_key, split_operation_key};
use core_transition::{graph::Action, history::REPEATED};
use core_types::Level;
use core_values::{INFINITY, format_score};
use core_xml::{Document, Element};
use std::collections::BTreeSet;

/// Codes of agents whose resource runs, but may fail soon. They count as successes.
const DEGRADED: [(i32, i32); 2] = [(ocf::DEGRADED, ocf::OK), (191, ocf::PROMOTED)];

/// A message with results of operations.
struct Report<'a> {
    document: &'a Document,
    /// Whether the results are from a CIB that has replaced the local one. They may have any age.
    is_copy: bool,
    /// Failures so far: their nodes, operations and numbers. A failed operation has two entries, but counts once.
    failures: BTreeSet<(String, String, i32)>,
}

/// The result of an operation in the CIB or in a message.
#[derive(Clone, Debug)]
struct Outcome {
    key: TransitionKey,
    /// The operation's key: resource, task and interval.
    operation: String,
    interval: u32,
    status: ExecStatus,
    code: i32,
    call: i32,
    is_repeated: bool,
}

impl Outcome {
    /// Reads a result. Returns `None` for an operation that runs, and for other elements.
    fn read(document: &Document, node: Element) -> Option<Outcome> {
        let number = |name| document.integer(node, name);
        let text = |name| document.attribute(node, name);
        let status = ExecStatus::of(number("op-status")?);
        let operation = text("operation_key")?.to_owned();
        let code = number("rc-code").unwrap_or(-1);
        let code = DEGRADED.iter().find(|(degraded, _)| *degraded == code).map_or(code, |(_, code)| *code);
        (status != ExecStatus::Pending).then_some(())?;
        Some(Outcome {
            key: TransitionKey::parse(text(TRANSITION_KEY)?)?,
            interval: split_operation_key(&operation).map_or(0, |(_, _, interval)| interval),
            operation,
            status,
            code,
            call: number("call-id").unwrap_or(-1),
            is_repeated: text(ORIGIN) == Some(REPEATED),
        })
    }

    /// Returns whether the exit code differs from the one that the transition key expects.
    fn has_failed(&self) -> bool {
        self.code != self.key.expected_code
    }
}

/// Returns whether an element is a result whose transition key cannot be read.
fn is_result_with_bad_key(document: &Document, entry: Element) -> bool {
    document.attribute(entry, TRANSITION_KEY).is_some_and(|key| TransitionKey::parse(key).is_none())
}

impl Run {
    /// Applies the results and events in a patchset to the transition, as the DC. Repeats the join of nodes whose new
    /// results their join would overwrite.
    pub(crate) fn handle_cib_change(&mut self, notification: &Document, context: &mut Context) {
        let is_copy = notification.attribute(notification.root(), OPERATION) == Some(Operation::Replace.name());
        let found = findings(notification);
        let is_new = |entry| !is_copy && notification.attribute(entry, ORIGIN) == Some(STORED);
        let results = found.iter().flat_map(Finding::results).filter(|(entry, _)| is_new(*entry));
        let ids: BTreeSet<Option<u32>> = results.map(|(_, node)| node.parse().ok()).collect();
        // any node may have the connection to a remote one
        let nodes = context.peers.ids(|peer| ids.contains(&Some(peer.id())) || ids.contains(&None));
        let mut report = Report { document: notification, is_copy, failures: BTreeSet::new() };
        found.into_iter().for_each(|finding| self.handle_finding(&mut report, finding, context));
        for node in nodes {
            context.decide(JoinDecision::RepeatIfOutdated(node));
        }
    }

    /// Passes results and confirmed cancellations to the transition. Aborts it for any change that it does not expect.
    fn handle_finding(&mut self, report: &mut Report<'_>, finding: Finding, context: &mut Context) {
        match finding {
            Finding::Event(reason) => self.abort_transition(reason, context),
            Finding::Result(entry, node) => self.handle_outcome(report, entry, &node, context),
            Finding::Results(_) if self.active.is_empty() => self.abort_transition("History refresh", context),
            Finding::Results(results) => {
                results.iter().for_each(|(entry, node)| self.handle_outcome(report, *entry, node, context));
            }
            Finding::Deleted(node, entry) => {
                if !self.confirm_cancel(&entry, &node, context) {
                    self.abort_transition("Resource operation removal", context);
                }
            }
            Finding::StateDeleted(node, reason) => {
                if self.expected_loss(&node).is_none() {
                    self.abort_transition(reason, context);
                }
            }
        }
    }

    /// Passes the results in a message to the transition. Controllers send those that they do not store in the CIB.
    pub(crate) fn handle_direct_results(&mut self, message: &Document, context: &mut Context) {
        let Some(state) = data_in(message) else { return };
        let id = message.id(state).unwrap_or_default().to_owned();
        let entries: Vec<Element> =
            message.walk(state).nodes().filter(|node| message.name(*node) == Some("lrm_rsc_op")).collect();
        let mut report = Report { document: message, is_copy: false, failures: BTreeSet::new() };
        for entry in entries {
            self.handle_outcome(&mut report, entry, &id, context);
        }
    }

    /// Completes the transition's `cancel` action for an operation key on the node with this id. Returns false if there
    /// is no such action, or if the transition is over: the next plan may still have seen the operation.
    fn confirm_cancel(&mut self, operation: &str, node: &str, context: &mut Context) -> bool {
        let Some(graph) = self.graph.as_ref().filter(|_| !self.is_over) else { return false };
        let is_meant = |action: &&Action| {
            let attribute = |name| graph.attribute(action, name);
            task_of(&graph.document, action.element) == Some(Task::Cancel)
                && attribute("operation_key") == Some(operation)
                && attribute("on_node_uuid") == Some(node)
        };
        let Some(number) = graph.transition.actions().find(is_meant).map(|action| action.id) else { return false };
        if self.finish_action(number, false, context).is_some() {
            let text = format!("Cancellation of {operation} confirmed (action {number})");
            context.log(Level::Info, "confirm_cancel_action", text);
        }
        true
    }

    /// Completes the action that the result in `entry` belongs to, and updates fail counts. Aborts the transition if
    /// the action failed or the result was not expected. `node` is the node's id in the CIB.
    fn handle_outcome(&mut self, report: &mut Report<'_>, entry: Element, node: &str, context: &mut Context) {
        const FUNCTION: &str = "process_graph_event";
        let Some(outcome) = Outcome::read(report.document, entry) else {
            if is_result_with_bad_key(report.document, entry) {
                self.abort_transition("Bad event", context);
            }
            return;
        };
        if outcome.has_failed() && !report.failures.insert((node.to_owned(), outcome.operation.clone(), outcome.call)) {
            return;
        }
        let key = &outcome.key;
        let is_own = key.controller == context.settings.id && key.action >= 0;
        let is_current = key.transition == self.number();
        let is_active = is_own && is_current && self.active.contains_key(&key.action);
        if outcome.interval != 0 && outcome.status == ExecStatus::Cancelled && !is_active {
            self.confirm_cancel(&outcome.operation, node, context);
            return;
        }
        let unexpected = if key.transition == -1 {
            Some("Unexpected event")
        } else if !is_own {
            Some("Foreign event")
        } else if !is_current || self.is_over() {
            Some(match (outcome.interval, is_current) {
                (1.., _) => "Change in recurring result",
                (_, false) => "Old event",
                (_, true) => "Inactive graph",
            })
        } else if !self.started.contains(&key.action) {
            Some("Unknown event")
        } else {
            let former = self.codes.insert(key.action, outcome.code).unwrap_or(key.expected_code);
            // some results come twice: as a message, too
            (!is_active && former != outcome.code).then_some("Change in recurring result")
        };
        let text = format!(
            "Transition {} action {} ({} on {}): expected '{}' but got '{}' | rc={} call-id={}",
            key.transition,
            key.action,
            outcome.operation,
            context.peers.name_of(node).unwrap_or(node),
            ocf::describe(key.expected_code),
            ocf::describe(outcome.code),
            outcome.code,
            outcome.call
        );
        if let Some(reason) = unexpected {
            context.log(if outcome.has_failed() { Level::Notice } else { Level::Info }, FUNCTION, text);
            self.abort_transition(reason, context);
            // when partitions merge, all their DCs see the result
            if is_in_charge_of(node, context) && !report.is_copy {
                self.count_failure(&outcome, node, false, context);
            }
            return;
        }
        let Some(action) = self.active.get(&key.action).copied() else { return };
        let is_cancel =
            self.graph.as_ref().is_some_and(|graph| task_of(&graph.document, action.element) == Some(Task::Cancel));
        if outcome.status == ExecStatus::Cancelled && !is_cancel {
            // whatever its code says, the operation has not run
            self.finish_action(action.id, true, context);
            return self.abort_transition("Operation cancelled", context);
        }
        let parameters = self.graph.as_ref().map(|graph| graph.parameters(&action)).unwrap_or_default();
        let is_ignored = parameters.get("CRM_meta_on_fail").is_some_and(|value| value.eq_ignore_ascii_case("ignore"));
        let has_failed = outcome.has_failed() && !is_ignored;
        context.log(if outcome.has_failed() { Level::Notice } else { Level::Info }, FUNCTION, text);
        self.finish_action(action.id, has_failed, context);
        if has_failed {
            self.abort_transition_with(
                Next::Plan,
                action.priority.saturating_add(1).min(INFINITY),
                "Event failed",
                context,
            );
        }
        self.count_failure(&outcome, node, is_ignored, context);
    }

    /// Updates the node attributes `fail-count` and `last-failure` for a failed operation; with `is_ignored`, only the
    /// latter. Skips successes, operations that did not run, results that a join repeats, and one-time operations such as
    /// probes, unless the failure is simulated. Starts, stops, promotions and demotions count.
    fn count_failure(&self, outcome: &Outcome, node: &str, is_ignored: bool, context: &mut Context) {
        let has_run = !matches!(outcome.status, ExecStatus::Invalid | ExecStatus::Cancelled);
        if !outcome.has_failed() || outcome.is_repeated || !has_run {
            return;
        }
        let Some((resource, task, interval)) = split_operation_key(&outcome.operation) else { return };
        let host = context.peers.name_of(node).unwrap_or(node).to_owned();
        let graph = self.graph.as_ref();
        let fixed = match Task::of(task) {
            Task::Start => graph.map_or(INFINITY, |graph| graph.start_failures),
            Task::Stop => graph.map_or(INFINITY, |graph| graph.stop_failures),
            Task::Promote | Task::Demote => 0,
            // a probe only finds out what there is, unless a user made it up
            _ if interval > 0 || outcome.key.transition == -1 => 0,
            _ => return,
        };
        let value = if fixed >= INFINITY { format_score(INFINITY).into_owned() } else { INCREMENT.to_owned() };
        let operation = operation_key(resource, task, interval);
        let operation = operation.strip_prefix(&format!("{resource}_")).unwrap_or_default();
        let names = ["fail-count", "last-failure"].map(|kind| format!("{kind}-{resource}#{operation}"));
        let now = context.now.epoch.to_string();
        let text = format!("Updating failcount for {resource} on {host} after failed {task}: rc={}", outcome.code);
        context.log(Level::Info, "update_failcount", text);
        let values = [(&*names[0], Some(&*value)), (&*names[1], Some(&*now))];
        context.set_node_attributes(&host, if is_ignored { &values[1..] } else { &values });
    }
}

/// Returns false for a cluster node that has not answered this DC's offer. It may be with another one.
fn is_in_charge_of(node: &str, context: &Context) -> bool {
    let peer = node.parse().ok().filter(|id| *id != context.own.node).and_then(|id| context.peers.get(id));
    peer.is_none_or(|peer| matches!(peer.progress(), Progress::Integrated | Progress::Finalized | Progress::Confirmed))
}
