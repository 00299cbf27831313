//! Results of operations, and other events that a transition expects or not (`controld_te_events.c`, 2.1.5).

use super::run::{Loss, Run};
use crate::{
    cause::{AttributeChange, Cause},
    context::{Context, INCREMENT},
    decision::{Decision, JoinDecision, Next},
    diff::{ATTRIBUTES, Finding, Found, HISTORY_REMOVAL},
    history::{HistoryEntry, Origin},
    in_flight::InFlight,
    peers::Progress,
    state::State,
    timers::Timer,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{
    status::OperationEntry,
    values::{INFINITY, format_score},
};
use core_messages::{
    cib::is_replacement,
    controller::{TransitionKey, data_in},
};
use core_status::{Task, without_instance};
use core_types::Level;
use core_xml::{Document, Element};
use std::{collections::BTreeSet, time::Duration};

/// Time for a history to change after an attribute has. Upstream usually sees both together, because it is slower.
///
/// A monitor that lowers a promotion score is about to report a failure. A plan before that would cancel the monitor, and only demote
/// the instance. A cleanup deletes a fail count before the history. A plan between them would start the resource without a probe.
/// An attribute that no rule reads waits as long, so that a steady stream of changes does not keep the scheduler busy.
const HISTORY_DELAY: Duration = Duration::from_millis(250);

/// A message with results of operations.
struct Report<'a> {
    document: &'a Document,
    /// Whether the results are from a CIB that has replaced the local one. They may have any age.
    is_copy: bool,
    /// Failures so far: their nodes, operations and numbers. A failed operation has two entries, but counts once.
    failures: BTreeSet<(String, String, i32)>,
}

/// Returns whether an element is a result whose transition key cannot be read.
fn is_result_with_bad_key(document: &Document, entry: Element) -> bool {
    OperationEntry::new(document, entry).transition_key().is_some_and(|key| TransitionKey::parse(key).is_none())
}

impl Run {
    /// Applies the results and events in a patchset to the transition, as the DC. Repeats the join of nodes whose new
    /// results their join would overwrite.
    pub(crate) fn handle_cib_change(
        &mut self,
        notification: &Document,
        mut found: Vec<Found>,
        in_flight: &mut InFlight,
        context: &mut Context,
    ) {
        super::watches::log_late_setting(notification, &found, context);

        let is_copy = is_replacement(notification);
        let is_new = |entry| !is_copy && Origin::of(notification, entry) == Origin::Executor;
        let results = found.iter().flat_map(Found::results).filter(|(entry, _)| is_new(*entry));
        let ids: BTreeSet<Option<u32>> = results.map(|(_, node)| node.parse().ok()).collect();
        // any node may have the connection to a remote one
        let nodes = context.peers.ids(|peer| ids.contains(&Some(peer.id())) || ids.contains(&None));

        found.retain(|found| {
            let Finding::Result(entry, _) = &found.finding else { return true };
            let result = if in_flight.is_empty() { None } else { HistoryEntry::read(notification, *entry) };
            !result
                .is_some_and(|result| in_flight.end_quietly(&result, |node, id| self.is_notifying(node, id), context))
        });
        in_flight.handle_results(notification, context);

        let mut report = Report { document: notification, is_copy, failures: BTreeSet::new() };
        found.into_iter().for_each(|found| self.handle_finding(&mut report, found, context));
        for node in nodes {
            context.decide(JoinDecision::RepeatIfOutdated(node));
        }
    }

    /// Passes results and confirmed cancellations to the transition. Aborts it for any change that it does not expect.
    fn handle_finding(&mut self, report: &mut Report<'_>, found: Found, context: &mut Context) {
        let Found { finding, change } = found;
        let reason = match finding {
            Finding::Attribute(name) => {
                let cause = Cause::of(report.document, change, context.peers);
                context.decide(Decision::WeighAttribute(AttributeChange { name, cause }));
                None
            }
            Finding::FailureCleared(_) if is_idle_without_delay(context) => {
                self.plan_soon(&Cause::of(report.document, change, context.peers), context);
                None
            }
            Finding::FailureCleared(node) => self.expected_loss(&node).is_none().then_some(ATTRIBUTES),
            // The plan was made with that history, whose resources may have been unmanaged, locked or blocked. Now they can start.
            Finding::StateDeleted(node, HISTORY_REMOVAL) if self.expected_loss(&node) == Some(Loss::Fencing) => {
                if !self.is_over() {
                    let cause = Cause::of(report.document, change, context.peers);
                    self.plan_afterwards(&cause, "The node was fenced", context);
                }
                self.is_over().then_some(HISTORY_REMOVAL)
            }
            Finding::StateDeleted(node, reason) => self.expected_loss(&node).is_none().then_some(reason),
            Finding::Event(reason) => Some(reason),
            Finding::Deleted(node, entry) => {
                let is_expected = self.confirm_cancel(&entry, &node, context);
                (!is_expected).then_some("Resource operation removal")
            }
            Finding::Results(_) if self.active.is_empty() => Some("History refresh"),
            Finding::Results(results) => {
                results.iter().for_each(|(entry, node)| self.handle_outcome(report, *entry, node, context));
                None
            }
            Finding::Result(entry, node) => {
                self.handle_outcome(report, entry, &node, context);
                None
            }
        };

        if let Some(reason) = reason {
            self.abort_at(report, change, reason, context);
        }
    }

    /// Aborts the transition because of an element of a report.
    fn abort_at(&mut self, report: &Report<'_>, element: Element, reason: &str, context: &mut Context) {
        self.abort_for(&Cause::of(report.document, element, context.peers), INFINITY, reason, context);
    }

    /// Aborts the transition for a changed attribute, unless the scheduler does not read it.
    pub(crate) fn handle_attribute(&mut self, change: &AttributeChange, is_read: bool, context: &mut Context) {
        let AttributeChange { name, cause } = change;
        if is_idle_without_delay(context) && (!is_read || name.starts_with("master-")) {
            self.plan_soon(cause, context);
        } else if is_read {
            self.abort_for(cause, INFINITY, ATTRIBUTES, context);
        } else if !self.is_over() {
            self.plan_afterwards(cause, "No rule reads it", context);
        } else if !context.timers.is_running(Timer::Delay) {
            self.abort_for(cause, INFINITY, ATTRIBUTES, context);
        }
    }

    /// Makes an idle DC plan within [`HISTORY_DELAY`], for a changed attribute.
    fn plan_soon(&mut self, cause: &Cause, context: &mut Context) {
        self.abort_and_log(Next::Plan, INFINITY, ATTRIBUTES, Some(cause), context);
        if !context.timers.is_running(Timer::History) {
            context.start_timer(Timer::History, HISTORY_DELAY);
        }
    }

    /// Passes the results in a message to the transition. Controllers send those that they do not store in the CIB.
    pub(crate) fn handle_direct_results(&mut self, message: &Document, context: &mut Context) {
        let Some(state) = data_in(message) else { return };
        let id = message.id(state).unwrap_or_default().to_owned();
        let entries: Vec<Element> = OperationEntry::all_below(message, state).map(OperationEntry::element).collect();
        let mut report = Report { document: message, is_copy: false, failures: BTreeSet::new() };
        for entry in entries {
            self.handle_outcome(&mut report, entry, &id, context);
        }
    }

    /// Completes the transition's `cancel` action for an operation key on the node with this id. Returns false if there
    /// is no such action, or if the transition is over: the next plan may still have seen the operation.
    fn confirm_cancel(&mut self, operation: &str, node: &str, context: &mut Context) -> bool {
        let Some(graph) = self.graph.as_ref().filter(|_| !self.is_over) else { return false };
        let found =
            graph.steps().find(|step| step.task == Task::Cancel && step.key == operation && step.node_id == node);
        let Some(step) = found else { return false };

        let number = step.action.id;
        if self.finish_action(number, false, context) {
            let text = format!("Cancellation of {operation} confirmed (action {number})");
            context.log(Level::Info, "confirm_cancel_action", text);
        }
        true
    }

    /// Completes the action that the result in `entry` belongs to, and updates fail counts. Aborts the transition if the action failed
    /// or the result was not expected. `node` is the node's id in the CIB.
    fn handle_outcome(&mut self, report: &mut Report<'_>, entry: Element, node: &str, context: &mut Context) {
        let Some(outcome) = HistoryEntry::read(report.document, entry).filter(|entry| !entry.is_pending()) else {
            if is_result_with_bad_key(report.document, entry) {
                self.abort_at(report, entry, "Bad event", context);
            }
            return;
        };
        if outcome.has_failed()
            && !report.failures.insert((node.to_owned(), outcome.operation.to_owned(), outcome.call))
        {
            return;
        }

        let number = outcome.key.action;
        let is_active = self.is_current(&outcome.key) && self.active.contains(&number);
        if outcome.interval != 0 && outcome.status == ExecStatus::Cancelled && !is_active {
            self.confirm_cancel(outcome.operation, node, context);
            return;
        }

        if let Some(reason) = self.find_surprise(&outcome, context) {
            log_outcome(&outcome, node, context);
            self.abort_at(report, entry, reason, context);
            // when partitions merge, all their DCs see the result
            if is_in_charge_of(node, context) && !report.is_copy {
                self.count_failure(&outcome, node, false, context);
            }
            return;
        }
        if !is_active {
            return;
        }

        let graph = self.graph.clone();
        let Some(step) = graph.as_ref().and_then(|graph| graph.step(number)) else { return };
        if outcome.status == ExecStatus::Cancelled && step.task != Task::Cancel {
            // whatever its code says, the operation has not run
            self.finish_action(number, true, context);
            self.abort_at(report, entry, "Operation cancelled", context);
            return;
        }

        let is_as_planned = step.assumed_code.map_or(!outcome.has_failed(), |code| code == outcome.code);
        let has_failed = !is_as_planned && !step.is_failure_ignored;
        log_outcome(&outcome, node, context);
        self.finish_action(number, has_failed, context);
        if has_failed {
            let priority = step.action.priority.saturating_add(1).min(INFINITY);
            self.abort_for(&Cause::of(report.document, entry, context.peers), priority, "Event failed", context);
        } else if step.is_guest_arrival {
            // The scheduler plans no probes in a guest that moves. Unlike a new connection, a moved one aborts nothing.
            self.plan_afterwards(&Cause::of(report.document, entry, context.peers), "A guest has moved", context);
        } else if step.assumed_code.is_some() {
            // The plan has only assumed the role. The probe may also show that the resource runs with outdated parameters.
            let cause = Cause::of(report.document, entry, context.peers);
            self.plan_afterwards(&cause, "The plan has assumed that", context);
        }
        self.count_failure(&outcome, node, step.is_failure_ignored, context);
    }

    /// Returns whether the transition waits for a notification of a resource on a node. Nothing else is sent to a busy resource.
    fn is_notifying(&self, node: &str, resource: &str) -> bool {
        let mut active = self.active.iter().filter_map(|number| self.graph.as_ref()?.step(*number));
        active.any(|step| {
            step.task == Task::Notify
                && step.node == node
                && without_instance(step.instance()) == without_instance(resource)
        })
    }

    /// Returns whether a key is from the latest transition.
    fn is_current(&self, key: &TransitionKey) -> bool {
        key.controller == self.controller && key.transition == self.number()
    }

    /// Returns why the transition does not expect a result, in upstream's words. Remembers the exit code of one that it does expect.
    fn find_surprise(&mut self, outcome: &HistoryEntry, context: &Context) -> Option<&'static str> {
        let key = &outcome.key;
        if key.transition == -1 {
            return Some("Unexpected event");
        }
        if key.action < 0 || !key.is_from(&context.settings.id) {
            return Some("Foreign event");
        }
        if !self.is_current(key) || self.is_over() {
            return Some(match (outcome.interval, self.is_current(key)) {
                (1.., _) => "Change in recurring result",
                (_, false) => "Old event",
                (_, true) => "Inactive graph",
            });
        }
        if !self.started.contains(&key.action) {
            return Some("Unknown event");
        }

        // some results come twice: as a message, too
        let former = self.codes.insert(key.action, outcome.code).unwrap_or(key.expected_code);
        (!self.active.contains(&key.action) && former != outcome.code).then_some("Change in recurring result")
    }

    /// Updates the node attributes `fail-count` and `last-failure` for a failed operation; with `is_ignored`, only the
    /// latter. Skips successes, operations that did not run, results that a join repeats, and one-time operations such as
    /// probes, unless the failure is simulated. Starts, stops, promotions and demotions count.
    fn count_failure(&self, outcome: &HistoryEntry, node: &str, is_ignored: bool, context: &mut Context) {
        let has_run = !matches!(outcome.status, ExecStatus::Invalid | ExecStatus::Cancelled);
        if !outcome.has_failed() || outcome.origin == Origin::Join || !has_run {
            return;
        }

        let HistoryEntry { resource, task, interval, .. } = outcome;
        let host = context.peers.name_of(node).unwrap_or(node).to_owned();
        let graph = self.graph.as_ref();
        let fixed = match task {
            Task::Start => graph.map_or(INFINITY, |graph| graph.start_failures),
            Task::Stop => graph.map_or(INFINITY, |graph| graph.stop_failures),
            Task::Promote | Task::Demote => 0,
            // a probe only finds out what there is, unless a user made it up
            _ if *interval > 0 || outcome.key.transition == -1 => 0,
            _ => return,
        };
        let value = if fixed >= INFINITY { format_score(INFINITY).into_owned() } else { INCREMENT.to_owned() };

        let names = ["fail-count", "last-failure"].map(|kind| format!("{kind}-{resource}#{task}_{interval}"));
        let now = context.now.epoch.to_string();
        let text = format!("Updating failcount for {resource} on {host} after failed {task}: rc={}", outcome.code);
        context.log(Level::Info, "update_failcount", text);
        let values = [(&*names[0], Some(&*value)), (&*names[1], Some(&*now))];
        context.set_node_attributes(&host, if is_ignored { &values[1..] } else { &values });
    }
}

/// Returns whether the DC is idle, and no `transition-delay` makes it wait after a change.
fn is_idle_without_delay(context: &Context) -> bool {
    context.state == State::Idle && context.options.delay.is_zero()
}

/// Returns false for a cluster node that has not answered this DC's offer. It may be with another one.
fn is_in_charge_of(node: &str, context: &Context) -> bool {
    let peer = node.parse().ok().filter(|id| *id != context.own.node).and_then(|id| context.peers.get(id));
    peer.is_none_or(|peer| matches!(peer.progress(), Progress::Integrated | Progress::Finalized | Progress::Confirmed))
}

fn log_outcome(outcome: &HistoryEntry, node: &str, context: &mut Context) {
    let HistoryEntry { key, operation, code, call, .. } = outcome;
    let text = format!(
        "Transition {} action {} ({operation} on {}): expected '{}' but got '{}' | rc={code} call-id={call}",
        key.transition,
        key.action,
        context.peers.name_of(node).unwrap_or(node),
        ocf::describe(key.expected_code),
        ocf::describe(*code)
    );
    context.log(if outcome.has_failed() { Level::Notice } else { Level::Info }, "process_graph_event", text);
}
