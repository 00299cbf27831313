//! Results of operations: they are stored in the CIB or sent to the requester.

use super::{
    history::{History, append_resource, status_for, write_result},
    state::{Executor, Pending, Requester},
};
use crate::{
    cib::modify,
    context::Context,
    decision::Decision,
    history::STORED,
    interface::{Action, Alert},
    message::Message,
    operation::{Finished, Operation},
    peers::Entry,
};
use core_agents::{ExecStatus, ocf, output_lines};
use core_cib_model::{
    status::names::{DEBUG_ORIGIN, NODE_STATE, REMOTE_NODE, SHUTDOWN_LOCK, STATUS},
    values::{format_millis, to_millis},
};
use core_messages::{
    cib::{CallOptions, Command},
    controller::{part, task},
    departure::Departure,
    executor::{Registration, ResultNotice, decode_time, decode_timeout, encode_timeout},
};
use core_scheduler_base::history::REPEATED;
use core_status::Task;
use core_types::Level;
use core_xml::{Document, Element};

impl Executor {
    /// Matches an executor's result with its pending operation, and records it. Tracks an operation that it announces.
    pub(crate) fn handle_result_notice(&mut self, node: &str, notice: &Document, context: &mut Context) {
        let fields = ResultNotice::of(notice);
        let (Some(resource), Some(action)) = (fields.resource, fields.action) else { return };
        let status = ExecStatus::of(fields.status);
        let is_meant = |pending: &Pending| {
            let operation = &pending.operation;
            let is_same = operation.is_for(node, resource) && operation.interval == fields.interval;
            // the executor may report the result before it reports the number of the operation
            let is_call = pending.call.map_or(operation.key.as_deref() == fields.user_data, |call| call == fields.call);
            is_same && is_call && operation.task.name() == action
        };
        let found = self.pending.iter().find(|(_, pending)| is_meant(pending));
        let known = found.map(|(number, pending)| (*number, pending.operation.agent.clone()));
        let parameters = ResultNotice::parameters_in(notice).map(|(name, value)| (name.to_owned(), value.to_owned()));
        let (number, agent) = known.unzip();
        let agent = agent.or_else(|| self.history(node, resource).map(|history| history.agent.clone()));
        let operation = Operation {
            node: node.to_owned(),
            resource: resource.to_owned(),
            agent: agent.unwrap_or_default(),
            task: Task::of(action),
            interval: fields.interval,
            timeout: decode_timeout(fields.timeout),
            start_delay: decode_time(fields.start_delay),
            key: fields.user_data.map(str::to_owned),
            parameters: parameters.collect(),
        };
        let finished = Finished {
            operation,
            call: fields.call,
            status,
            code: fields.code,
            reason: fields.reason.unwrap_or_default().to_owned(),
            run: fields.run,
            changed: fields.changed,
            execution: fields.execution,
            queue: fields.queue,
            adopted: None,
            keeps_promotion: false,
        };
        let resource_of_announcement = Registration::of(notice, notice.root());
        if resource_of_announcement.class.is_some() {
            if number.is_none() {
                self.adopt_running(finished, &resource_of_announcement, context);
            }
            return;
        }
        if let Some(output) = fields.output.filter(|_| fields.code != ocf::OK) {
            let prefix = format!("{}@{node} output", finished.operation.key());
            let lines: Vec<String> = output_lines(&prefix, output).collect();
            lines.into_iter().for_each(|line| context.log(Level::Notice, "log_executor_event", line));
        }
        if fields.deleted {
            self.registered.remove(&(node.to_owned(), resource.to_owned()));
        }
        match number {
            Some(number) if status == ExecStatus::Cancelled => {
                if let Some(pending) = self.pending.remove(&number) {
                    self.finish_cancelled(&finished, pending, context);
                }
            }
            // recording a late result would restore the deleted entry of a cancelled monitor
            Some(number) if self.pending[&number].is_cancelled => {}
            Some(number) => {
                if let Some(finished) = self.metadata.hold_result(number, finished) {
                    self.record_pending_result(number, finished, context);
                }
            }
            // the operation is another client's, or has ended for this controller
            None if status == ExecStatus::Cancelled => {}
            None => self.record_result(finished, None, context),
        }
    }

    /// Records the result of a pending operation, and removes the operation unless it is recurring.
    pub(super) fn record_pending_result(&mut self, number: u32, finished: Finished, context: &mut Context) {
        if let Some((.., locked_since)) = self.end_pending(number, finished.operation.interval == 0, context) {
            match self.starts.take_next_probe(&finished) {
                Some(probe) => self.queue_operation(probe, locked_since, context),
                None => self.record_result(finished, locked_since, context),
            }
        }
    }

    /// Stores a result in the CIB, or sends it to the DC if it does not belong there. Also logs it, sends alerts and
    /// updates the cached history.
    pub(crate) fn record_result(&mut self, mut finished: Finished, locked_since: Option<i64>, context: &mut Context) {
        // these codes describe a state, and no error
        if finished.status == ExecStatus::Error
            && matches!(finished.code, ocf::NOT_RUNNING | ocf::PROMOTED | ocf::DEGRADED | 191)
        {
            finished.status = ExecStatus::Done;
        }

        // An operation of the former controller may still have been under way when the executor reported the start.
        let Operation { node, resource, task, interval, .. } = &finished.operation;
        if *interval == 0 && *task != Task::Notify && !finished.has_failed() {
            self.starts.forget(node, Some(resource));
        }

        let history = self.history(node, resource);
        if let Some(history) = history {
            history.order_in_time(&mut finished);
            finished.keeps_promotion = finished.operation.is_reload()
                && !finished.has_failed()
                && history.is_promoted()
                && context.depart(Departure::ReloadKeepsPromotion, &finished.operation.resource);
        }
        let operation = &finished.operation;

        // a reload does not show the role. Without an earlier result it is not recorded, so that a probe follows
        let is_known = !operation.agent.kind.is_empty() && (history.is_some() || !operation.is_reload());
        if operation.is_recorded() && is_known {
            self.store_result(&finished, locked_since, context);
        } else {
            self.send_result(&finished, None, context);
        }
        announce_result(&finished, context);
        if is_known && finished.operation.task != Task::Notify {
            let Finished { operation, .. } = &finished;
            let new = || History::new(operation.agent.clone());
            let histories = self.histories.entry(operation.node.clone()).or_default();
            histories.entry(operation.resource.clone()).or_insert_with(new).add(&finished);
        }
    }

    /// Stores an operation as pending in the CIB, unless `record-pending` is off or its result will not be stored. Without
    /// probes, on a remote node and for a migration, only this entry shows the operation if this controller is lost.
    pub(super) fn record_pending(&self, operation: &Operation, context: &mut Context) {
        // The entry of a reload would hide the resource's role.
        let hides_role = operation.is_reload() && context.options.safeguards.is_on(Departure::ReloadKeepsPromotion);
        if !operation.is_recorded() || hides_role {
            return;
        }

        let is_needed =
            !context.options.has_probes || !context.is_local_node(&operation.node) || operation.task == Task::MigrateTo;
        let is_wanted = operation.meta("record_pending").is_none_or(core_cib_model::values::is_true);
        if is_wanted || (is_needed && context.depart(Departure::EvidenceOutlivesHistory, operation.key())) {
            self.store_result(&Finished::pending(operation.clone(), context.now.epoch), None, context);
        }
    }

    /// Writes a result to the CIB.
    fn store_result(&self, finished: &Finished, locked_since: Option<i64>, context: &mut Context) {
        let change = self.change_for(finished, locked_since, context);
        context.write_cib(format!("the result of {}", finished.operation.key()), change);
    }

    /// Returns the change that stores a result. With `locked_since`, it also sets the resource's `shutdown-lock`: to that time if the
    /// resource is stopped and the option is on, else to 0.
    pub(super) fn change_for(&self, finished: &Finished, locked_since: Option<i64>, context: &mut Context) -> Command {
        let operation = &finished.operation;
        let (mut status, resource) = empty_status(operation, context);
        let is_stopped = (operation.task == Task::Stop && finished.code == ocf::OK)
            || (operation.task == Task::Monitor && finished.code == ocf::NOT_RUNNING);
        if let Some(since) = locked_since {
            let since = if context.options.locks_at_shutdown && is_stopped { since } else { 0 };
            status.set_attribute(resource, SHUTDOWN_LOCK, &since.to_string());
        }
        write_result(&mut status, resource, finished, STORED, &operation.node, &self.metadata, context);
        modify(STATUS, status, context.history_options() | CallOptions::CAN_CREATE)
    }

    /// Creates the successful result of the deletion of a resource's history. `key` is that of the action.
    pub(crate) fn deletion_result(&self, resource: &str, key: Option<String>, context: &Context) -> Document {
        let operation = Operation { key, ..Operation::new(&context.own.name, resource, Task::Delete) };
        let done = Finished::without_agent(operation, 0, (ocf::OK, ExecStatus::Done), "", context.now.epoch);
        let (mut status, element) = empty_status(&done.operation, context);
        write_result(
            &mut status,
            element,
            &done,
            "controld_ack_event_directly",
            &context.own.name,
            &self.metadata,
            context,
        );
        status
    }

    /// Sends a result as a message, without storing it in the CIB. It goes to `requester`, or to the DC for `None`.
    pub(super) fn send_result(&self, finished: &Finished, requester: Option<&Requester>, context: &mut Context) {
        let (mut status, resource) = empty_status(&finished.operation, context);
        let (origin, node) = ("controld_ack_event_directly", &finished.operation.node);
        write_result(&mut status, resource, finished, origin, node, &self.metadata, context);
        let (to, host) = requester
            .map_or((part::TRANSITION, None), |requester| (requester.part.as_str(), requester.host.as_deref()));
        context.decide(Decision::Route(Message::new(task::INVOKE, to, part::EXECUTOR, host).with_elements(status)));
    }

    /// Appends the histories of all resources on this node or a remote one, for a join. They have only what has happened.
    pub(crate) fn append_histories(&self, node: &str, document: &mut Document, parent: Element, context: &Context) {
        for (id, history) in self.histories.get(node).into_iter().flatten() {
            let resource = append_resource(document, parent, id, &history.agent);
            for finished in history.results() {
                write_result(document, resource, finished, REPEATED, node, &self.metadata, context);
            }
        }
    }

    /// Fails the pending one-time operations on a remote node whose connection was lost. Drops the recurring ones.
    pub(super) fn fail_operations_on(&mut self, node: &str, context: &mut Context) {
        for number in self.pending_numbers(|operation| operation.node == node && operation.interval > 0) {
            self.drop_recurring(number, context);
        }
        for number in self.pending_numbers(|operation| operation.node == node) {
            let Some((operation, call, locked_since)) = self.end_pending(number, true, context) else { continue };
            let result = (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected);
            let reason = "Action was pending when executor connection was dropped";
            let finished = Finished::without_agent(operation, call, result, reason, context.now.epoch);
            self.record_result(finished, locked_since, context);
        }
    }

    /// Records the failure of an operation for a remote node that is not connected. A `notify` is recorded as a
    /// success.
    pub(super) fn fail_without_connection(&mut self, operation: Operation, context: &mut Context) {
        let result = if operation.task == Task::Notify {
            (ocf::OK, ExecStatus::Done)
        } else {
            (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected)
        };
        let call = self.next_call_id(&operation);
        let reason = "Local node has no connection to remote";
        let finished = Finished::without_agent(operation, call, result, reason, context.now.epoch);
        self.record_result(finished, None, context);
    }
}

/// Logs a result and passes it to the alert agents.
pub(super) fn announce_result(finished: &Finished, context: &mut Context) {
    log_result(finished, context);
    send_resource_alert(finished, context);
}

/// Logs the line "Result of ... operation". Timeouts and other execution failures are logged as errors.
fn log_result(finished: &Finished, context: &mut Context) {
    let Finished { operation, status, code, reason, call, .. } = finished;
    let (level, outcome) = match status {
        ExecStatus::Done => (Level::Notice, ocf::describe(*code).to_owned()),
        ExecStatus::Timeout => {
            let limit = format_millis(operation.timeout.map_or(0, to_millis).into());
            (Level::Error, format!("{} after {limit}", status.name()))
        }
        ExecStatus::Cancelled => (Level::Info, status.name().to_owned()),
        _ => (Level::Error, status.name().to_owned()),
    };
    let action = if operation.is_probe() { "probe" } else { operation.task.name() };
    let has_reason = !reason.is_empty() && (*status, *code) != (ExecStatus::Done, ocf::OK);
    let reason = if has_reason { format!(" ({reason})") } else { String::new() };
    let text = format!(
        "Result of {action} operation for {} on {}: {outcome}{reason} | call={call} key={} rc={code}",
        operation.resource,
        operation.node,
        operation.key()
    );
    context.log(level, "log_executor_event", text);
}

/// Passes a result to the alert agents. A timeout without a measured duration reports the configured timeout.
fn send_resource_alert(finished: &Finished, context: &mut Context) {
    let Finished { operation, status, code, execution, .. } = finished;
    // the executor does not measure recurring operations
    let is_unmeasured = *status == ExecStatus::Timeout && *execution == 0;
    context.add_action(Action::Alert(Alert::Resource {
        host: operation.node.clone(),
        resource: operation.resource.clone(),
        task: operation.task.to_string(),
        interval: operation.interval,
        expected_code: operation.expected_code(),
        code: *code,
        status: *status,
        duration: if is_unmeasured { encode_timeout(operation.timeout) } else { *execution },
    }));
}

/// Creates a status section with an empty history of an operation's resource. Returns the element for its entries, too.
fn empty_status(operation: &Operation, context: &Context) -> (Document, core_xml::Element) {
    let is_local = context.is_local_node(&operation.node);
    let id = if is_local { context.own.node.to_string() } else { operation.node.clone() };
    let node = Entry { id, name: operation.node.as_str().into() };
    let (mut status, resource) = status_for(&node, &operation.resource, &operation.agent);
    if let Some(state) = status.child(status.root(), Some(NODE_STATE)) {
        status.set_attribute(state, DEBUG_ORIGIN, STORED);
        if !is_local {
            status.set_attribute(state, REMOTE_NODE, "true");
        }
    }
    (status, resource)
}
