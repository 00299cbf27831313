//! Sends notifications to clients.

use super::operation::LastNotified;
use super::run::Output;
use super::{Action, Executor, Now, OperationId};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::format_millis;
use core_ipc::ClientId;
use core_messages::executor::{self as messages, ResultNotice, encode_time, encode_timer, options};
use core_types::Level;
use core_xml::Document;
use std::rc::Rc;

impl Executor {
    /// Notifies all clients that have sent a request.
    pub(super) fn notify_all(&mut self, notice: Document) {
        let all: Vec<ClientId> =
            self.clients.iter().filter(|(_, client)| client.name.is_some()).map(|(id, _)| *id).collect();
        self.notify(all, notice);
    }

    /// Queues an event for these clients. Does nothing if there are none.
    pub(super) fn notify(&mut self, clients: Vec<ClientId>, notice: Document) {
        if !clients.is_empty() {
            self.actions.push(Action::Notify(clients, Rc::new(notice)));
        }
    }

    /// Logs an operation's result and sends it to all privileged clients, or only to its originator if the request says so
    /// (`send_cmd_complete_notify()`). An unchanged result is not sent if the request only wants changes. `deleted`
    /// means that the resource was unregistered.
    pub(super) fn notify_result(
        &mut self,
        id: OperationId,
        outcome: &Outcome,
        output: &Output,
        deleted: bool,
        now: Now,
    ) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if let Some(relay) = self.relay.as_mut().filter(|_| outcome.status != ExecStatus::Cancelled) {
            let (resource, action) = (&operation.resource, operation.requested_action());
            relay.guard.handle_result(resource, action, operation.is_recurring(), operation.code);
        }
        // A fence device ends with its executor.
        if let Some(resource) = self.resources.get(&operation.resource).filter(|resource| !resource.is_fence_device()) {
            self.activations.record_result(resource, operation);
        }
        let (queued, run) = match operation.after_exit.take() {
            Some(extra) => (Some(extra.exit), Some(extra.begin)),
            None => (operation.queued, operation.run),
        };
        let execution = run.map_or(0, |run| encode_time(now.monotonic.saturating_sub(run)));
        let queue = run.zip(queued).map_or(0, |(run, queued)| encode_time(run.saturating_sub(queued)));
        let mut line = format!("{} {} (call {}", operation.resource, operation.action, operation.call);
        if let Some(pid) = operation.pid {
            line += &format!(", PID {pid}");
        }
        line += &match outcome.status {
            ExecStatus::Done => format!(") exited with status {}", operation.code),
            status => format!(") could not be executed: {}", status.name()),
        };
        if let Some(reason) = &outcome.reason {
            line += &format!(" ({reason})");
        }
        line += &format!(" (execution time {}", format_millis(execution.unsigned_abs().into()));
        if queue > 0 {
            line += &format!(" after being queued {}", format_millis(queue.unsigned_abs().into()));
        }
        line.push(')');
        let level = if operation.is_monitor() { Level::Debug } else { Level::Info };
        let current = Some(LastNotified { code: operation.code, status: outcome.status });
        let before = std::mem::replace(&mut operation.last_notified, current);
        let is_unchanged = operation.options & options::NOTIFY_CHANGES != 0 && before == current;
        let is_filled = |text: &str| !text.is_empty();
        let stderr = Some(output.stderr.as_str()).filter(|text| is_filled(text));
        let notice = (!is_unchanged).then(|| {
            let fields = ResultNotice {
                timeout: encode_timer(operation.timeout),
                interval: operation.interval,
                start_delay: encode_timer(operation.start_delay),
                code: operation.code,
                status: outcome.status as i32,
                call: operation.call,
                deleted,
                run: operation.run_epoch,
                changed: operation.changed_epoch,
                execution,
                queue,
                resource: Some(&operation.resource),
                action: Some(operation.requested_action().name()),
                user_data: operation.user_data.as_deref(),
                reason: outcome.reason.as_deref(),
                output: stderr.or(Some(output.stdout.as_str()).filter(|text| is_filled(text))),
            };
            messages::result(&fields, &operation.parameters)
        });
        let originator = (operation.options & options::NOTIFY_ORIGINATOR != 0).then_some(operation.client);
        self.log(level, "log_finished", line);
        match (notice, originator) {
            (None, _) => {}
            (Some(notice), None) => {
                // A result has the parameters and the agent's output, and the executor knows no ACLs.
                let allowed = self.clients.iter().filter(|(_, client)| client.name.is_some() && client.privileged);
                self.notify(allowed.map(|(id, _)| *id).collect(), notice);
            }
            (Some(notice), Some(originator)) => {
                let is_connected = self.clients.contains_key(&originator);
                self.notify(is_connected.then_some(originator).into_iter().collect(), notice);
            }
        }
    }
}
