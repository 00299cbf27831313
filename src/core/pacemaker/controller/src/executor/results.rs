//! Results of operations: they are stored in the CIB or sent to the requester.

use super::{
    Finished, History, Operation, Pending, Requester, STORED,
    history::{status_for, write_result},
};
use crate::{
    Action, Alert, Controller, Now, State,
    cib::{IS_REMOTE, NODE_STATE, ORIGIN, STATUS, modify},
    peers::Entry,
};
use core_agents::{ExecStatus, ocf, output_lines};
use core_messages::{
    cib::CallOptions,
    controller::{add_data, part, task},
    executor::{Event, Operation as ExecutorOperation, ResultNotice, is_relayed},
};
use core_types::Level;
use core_values::format_millis;
use core_xml::Document;

impl Controller {
    /// Handles an executor's notification: a result, a relayed message or a new client. `remote` names the remote node
    /// that sent it; `None` stands for the local executor.
    pub fn handle_executor_event(&mut self, remote: Option<&str>, notice: &Document, now: Now) {
        self.handle_event(now, |controller| {
            if let Some(node) = remote.filter(|_| is_relayed(notice)) {
                return controller.handle_relayed(node, notice);
            }
            match (Event::of(notice).map(|event| event.operation), remote) {
                (Some(ExecutorOperation::Execute), _) => {
                    let node = remote.unwrap_or(&controller.own.name).to_owned();
                    controller.handle_result_notice(&node, notice);
                }
                (Some(ExecutorOperation::NewClient), Some(node)) => controller.handle_takeover(node),
                _ => {}
            }
        });
    }

    /// Matches an executor's result with its pending operation, and records it.
    fn handle_result_notice(&mut self, node: &str, notice: &Document) {
        let fields = ResultNotice::of(notice);
        let (Some(resource), Some(action)) = (fields.resource, fields.action) else { return };
        let status = ExecStatus::of(fields.status);
        let is_meant = |pending: &Pending| {
            let operation = &pending.operation;
            let is_same = operation.is_for(node, resource) && operation.interval == fields.interval;
            // the executor may report the result before it tells the number of the operation
            let is_call = pending.call.map_or(operation.key.as_deref() == fields.user_data, |call| call == fields.call);
            is_same && is_call && operation.task == action
        };
        let found = self.executor.pending.iter().find(|(_, pending)| is_meant(pending));
        let known = found.map(|(number, pending)| (*number, pending.operation.agent.clone()));
        let parameters = ResultNotice::parameters_in(notice).map(|(name, value)| (name.to_owned(), value.to_owned()));
        let (number, agent) = known.unzip();
        let agent = agent.or_else(|| self.executor.history(node, resource).map(|history| history.agent.clone()));
        let operation = Operation {
            node: node.to_owned(),
            resource: resource.to_owned(),
            agent: agent.unwrap_or_default(),
            task: action.to_owned(),
            interval: fields.interval,
            timeout: fields.timeout,
            start_delay: fields.start_delay,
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
        if let Some(output) = fields.output.filter(|_| fields.code != ocf::OK) {
            let prefix = format!("{}@{node} output", finished.operation.key());
            let lines: Vec<String> = output_lines(&prefix, output).collect();
            lines.into_iter().for_each(|line| self.log(Level::Notice, "log_executor_event", line));
        }
        if fields.deleted {
            self.executor.registered.remove(&(node.to_owned(), resource.to_owned()));
        }
        match number {
            Some(number) if status == ExecStatus::Cancelled => {
                if let Some(pending) = self.executor.pending.remove(&number) {
                    self.finish_cancelled(&finished, pending);
                }
            }
            // recording a late result would restore the deleted entry of a cancelled monitor
            Some(number) if self.executor.pending[&number].is_cancelled => {}
            Some(number) => {
                if let Some(finished) = self.executor.metadata.hold_result(number, finished) {
                    self.record_pending_result(number, finished);
                }
            }
            // the operation is another client's, or has ended for this controller
            None if status == ExecStatus::Cancelled => {}
            None => self.record_result(finished, None),
        }
    }

    /// Records the result of a pending operation, and removes the operation unless it is recurring.
    pub(super) fn record_pending_result(&mut self, number: u32, finished: Finished) {
        if let Some((.., locked_since)) = self.executor.end_pending(number, finished.operation.interval == 0) {
            self.record_result(finished, locked_since);
        }
    }

    /// Stores a result in the CIB, or sends it to the DC if it does not belong there. Also logs it, sends alerts and
    /// updates the cached history.
    pub(crate) fn record_result(&mut self, mut finished: Finished, locked_since: Option<i64>) {
        // these codes describe a state, and no error
        if finished.status == ExecStatus::Error
            && matches!(finished.code, ocf::NOT_RUNNING | ocf::PROMOTED | ocf::DEGRADED | 191)
        {
            finished.status = ExecStatus::Done;
        }
        if let Some(history) = self.executor.history(&finished.operation.node, &finished.operation.resource) {
            history.order_in_time(&mut finished);
            finished.keeps_promotion =
                finished.operation.is_reload() && !finished.has_failed() && history.is_promoted();
        }
        let operation = &finished.operation;
        let is_known = !operation.agent.kind.is_empty();
        if operation.is_recorded() && is_known {
            self.store_result(&finished, locked_since);
        } else {
            self.send_result(&finished, None);
        }
        self.announce_result(&finished);
        if is_known && finished.operation.task != "notify" {
            let Finished { operation, .. } = &finished;
            let new = || History::new(operation.agent.clone());
            let histories = self.executor.histories.entry(operation.node.clone()).or_default();
            histories.entry(operation.resource.clone()).or_insert_with(new).add(&finished);
        }
    }

    /// Logs a result and passes it to the alert agents.
    pub(super) fn announce_result(&mut self, finished: &Finished) {
        self.log_result(finished);
        self.send_resource_alert(finished);
    }

    /// Returns the CIB options for changing the status of this node and its remote nodes. During an election, and while
    /// the node waits to join, only the local CIB changes.
    pub(crate) fn history_options(&self) -> CallOptions {
        let is_alone = matches!(self.state, State::Electing | State::Pending);
        let scope = if is_alone { CallOptions::SCOPE_LOCAL } else { CallOptions::empty() };
        scope | CallOptions::QUORUM_OVERRIDE
    }

    /// Stores an operation as pending in the CIB, unless `record-pending` is off or its result will not be stored. Without
    /// probes, only this entry tells of the operation if this controller crashes.
    pub(super) fn record_pending(&mut self, operation: &Operation) {
        let is_wanted = operation.meta("record_pending").is_none_or(core_values::is_true) || !self.options.has_probes;
        if operation.has_pending_entry() && is_wanted {
            self.store_result(&Finished::pending(operation.clone(), self.now.epoch), None);
        }
    }

    /// Writes a result to the CIB. With `locked_since`, also sets the resource's `shutdown-lock`: to that time if the
    /// resource is stopped and the option is on, else to 0.
    fn store_result(&mut self, finished: &Finished, locked_since: Option<i64>) {
        let operation = &finished.operation;
        let (mut status, resource) = self.status_for(operation);
        let is_stopped = (operation.task == "stop" && finished.code == ocf::OK)
            || (operation.task == "monitor" && finished.code == ocf::NOT_RUNNING);
        if let Some(since) = locked_since {
            let since = if self.options.locks_at_shutdown && is_stopped { since } else { 0 };
            status.set_attribute(resource, "shutdown-lock", &since.to_string());
        }
        write_result(&mut status, resource, finished, STORED, &operation.node, &self.executor.metadata);
        let what = format!("the result of {}", operation.key());
        let options = self.history_options();
        self.write_cib(what, modify(STATUS, status, options | CallOptions::CAN_CREATE));
    }

    /// Creates the successful result of the deletion of a resource's history. `key` is that of the action.
    pub(crate) fn deletion_result(&self, resource: &str, key: Option<String>) -> Document {
        let (node, task, resource) = (self.own.name.clone(), "delete".to_owned(), resource.to_owned());
        let operation = Operation { node, resource, task, key, ..Operation::default() };
        let done = Finished::without_agent(operation, 0, (ocf::OK, ExecStatus::Done), "", self.now.epoch);
        let (mut status, element) = self.status_for(&done.operation);
        write_result(
            &mut status,
            element,
            &done,
            "controld_ack_event_directly",
            &self.own.name,
            &self.executor.metadata,
        );
        status
    }

    /// Sends a result as a message, without storing it in the CIB. It goes to `requester`, or to the DC for `None`.
    pub(super) fn send_result(&mut self, finished: &Finished, requester: Option<&Requester>) {
        let (mut status, resource) = self.status_for(&finished.operation);
        let (origin, node) = ("controld_ack_event_directly", &finished.operation.node);
        write_result(&mut status, resource, finished, origin, node, &self.executor.metadata);
        let (to, host) = requester
            .map_or((part::TRANSITION, None), |requester| (requester.part.as_str(), requester.host.as_deref()));
        let mut message = self.new_message(task::INVOKE, to, part::EXECUTOR, host);
        if let Some(state) = status.child(status.root(), Some(NODE_STATE)) {
            add_data(&mut message, &status, state);
        }
        self.route(message, true);
    }

    /// Logs the line "Result of ... operation". Timeouts and other execution failures are logged as errors.
    fn log_result(&mut self, finished: &Finished) {
        let Finished { operation, status, code, reason, call, .. } = finished;
        let (level, outcome) = match status {
            ExecStatus::Done => (Level::Notice, ocf::describe(*code).to_owned()),
            ExecStatus::Timeout => {
                let limit = format_millis(u64::from(operation.timeout.unsigned_abs()));
                (Level::Error, format!("{} after {limit}", status.name()))
            }
            ExecStatus::Cancelled => (Level::Info, status.name().to_owned()),
            _ => (Level::Error, status.name().to_owned()),
        };
        let action = if operation.is_probe() { "probe" } else { &operation.task };
        let has_reason = !reason.is_empty() && (*status, *code) != (ExecStatus::Done, ocf::OK);
        let reason = if has_reason { format!(" ({reason})") } else { String::new() };
        let text = format!(
            "Result of {action} operation for {} on {}: {outcome}{reason} | call={call} key={} rc={code}",
            operation.resource,
            operation.node,
            operation.key()
        );
        self.log(level, "log_executor_event", text);
    }

    /// Passes a result to the alert agents. A timeout without a measured duration reports the configured timeout.
    fn send_resource_alert(&mut self, finished: &Finished) {
        let Finished { operation, status, code, execution, .. } = finished;
        // the executor does not measure recurring operations
        let is_unmeasured = *status == ExecStatus::Timeout && *execution == 0;
        self.add_action(Action::Alert(Alert::Resource {
            host: operation.node.clone(),
            resource: operation.resource.clone(),
            task: operation.task.clone(),
            interval: operation.interval,
            expected_code: operation.expected_code(),
            code: *code,
            status: *status,
            duration: if is_unmeasured { operation.timeout } else { *execution },
        }));
    }

    /// Creates a status section with an empty history of an operation's resource. Returns the element for its entries, too.
    fn status_for(&self, operation: &Operation) -> (Document, core_xml::NodeId) {
        let is_local = self.is_local_node(&operation.node);
        let id = if is_local { self.own.node.to_string() } else { operation.node.clone() };
        let node = Entry { id, name: operation.node.clone() };
        let (mut status, resource) = status_for(&node, &operation.resource, &operation.agent);
        if let Some(state) = status.child(status.root(), Some(NODE_STATE)) {
            status.set_attribute(state, ORIGIN, STORED);
            if !is_local {
                status.set_attribute(state, IS_REMOTE, "true");
            }
        }
        (status, resource)
    }
}
