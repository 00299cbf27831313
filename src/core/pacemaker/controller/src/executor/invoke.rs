//! Runs and cancels operations.

use super::{Call, Deletion, Finished, Operation, Pending, Requester};
use crate::{Action, Controller, Now, State};
use core_agents::{ExecStatus, ocf};
use core_messages::executor::{Command, Execution, Registration, options};
use core_types::Level;

/// Delay from which on a recurring operation counts as successful before it runs, in milliseconds.
const LONG_DELAY: i32 = 5 * 60 * 1000;

impl Controller {
    /// Sends a command to the executor of this node or of a remote node. `call` decides how the answer is handled.
    pub(crate) fn call_executor(&mut self, node: &str, call: Call, command: Command) {
        let number = self.executor.next_number();
        self.executor.calls.insert(number, call);
        let remote = Some(node).filter(|node| !self.is_local_node(node)).map(str::to_owned);
        self.add_action(Action::Execute(remote, number, command));
    }

    /// Sends an operation to its executor, after cancelling the recurring operations that conflict with it. Refuses a
    /// start during shutdown, and all but a stop unless the node has joined. `locked_since` is the time of the
    /// resource's shutdown lock.
    pub(super) fn run_operation(&mut self, mut operation: Operation, locked_since: Option<i64>) {
        let key = operation.key();
        let task = operation.task.as_str();
        let text = format!(
            "Requesting local execution of {task} operation for {} on {} | transition_key={} op_key={key}",
            operation.resource,
            operation.node,
            operation.key.as_deref().unwrap_or_default()
        );
        self.log(Level::Notice, "do_lrm_rsc_op", text);
        let is_member = matches!(self.state, State::Member | State::Planning | State::Running);
        let refusal = if self.stop.is_requested() && operation.task == "start" {
            Some("Not attempting start due to shutdown in progress")
        } else if !is_member && operation.task != "stop" {
            Some("Controller cannot attempt actions at this time")
        } else {
            None
        };
        if let Some(reason) = refusal {
            // a DC that does not know about the stop would order this start again and again
            self.repeat_stop_request();
            return self.refuse_operation(operation, reason);
        }
        if matches!(operation.task.as_str(), "reload" | "reload-agent") {
            let agent = self.executor.metadata.get(&operation.agent);
            let is_old = agent.is_some_and(|agent| agent.has_legacy_reload());
            operation.task = if is_old { "reload" } else { "reload-agent" }.to_owned();
        }
        let history = self.executor.history(&operation.node, &operation.resource);
        let is_registered = history.is_some();
        if let Some(parameters) = history.and_then(|known| known.parameters.clone())
            && operation.task == "stop"
        {
            operation.parameters.retain(|name, _| name.starts_with("CRM_meta_"));
            operation.parameters.extend(parameters);
        }
        // results of recurring operations would be wrong while the resource changes. A connection is monitored until it has moved
        let is_moved_connection = operation.is_on_connection() && operation.task == "migrate_to";
        if operation.interval == 0 && !matches!(operation.task.as_str(), "monitor" | "notify") && !is_moved_connection {
            self.cancel_recurring(&operation.node, &operation.resource);
        }
        self.record_pending(&operation);
        if operation.interval > 0 {
            self.cancel_operation((&operation.node, &operation.resource), &key, None, false, None);
        }
        if operation.is_on_connection() {
            let number = self.executor.next_number();
            let call = i32::try_from(number).ok();
            let pending = Pending { operation, call, is_cancelled: false, is_removed: false, locked_since };
            self.executor.pending.insert(number, pending);
            return self.schedule_on_connection(number);
        }
        let node = operation.node.clone();
        let (agent, resource) = (&operation.agent, Some(operation.resource.as_str()));
        let registration = Registration {
            id: resource,
            class: Some(&agent.class),
            provider: agent.provider.as_deref(),
            kind: Some(&agent.kind),
        };
        let register = Command::register(&registration).with_options(options::DROP_RECURRING.cast_unsigned());
        let execution = Execution {
            resource,
            action: Some(&operation.task),
            user_data: operation.key.as_deref(),
            interval: operation.interval,
            timeout: operation.timeout,
            start_delay: operation.start_delay,
        };
        let run =
            Command::execute(&execution, &operation.parameters).with_options(options::NOTIFY_CHANGES.cast_unsigned());
        if !is_registered {
            self.call_executor(&node, Call::Register, register);
        }
        let number = self.executor.next_number();
        if operation.interval > 0 && operation.start_delay > LONG_DELAY {
            let expected = (operation.expected_code(), ExecStatus::Done);
            let early = Finished::without_agent(operation.clone(), 0, expected, "", self.now.epoch);
            self.send_result(&early, None);
        }
        let pending = Pending { operation, call: None, is_cancelled: false, is_removed: false, locked_since };
        self.executor.pending.insert(number, pending);
        self.call_executor(&node, Call::Run(number), run);
    }

    /// Reports to the DC that an operation was not attempted, with the status "invalid". Nothing is stored in the CIB.
    pub(super) fn refuse_operation(&mut self, operation: Operation, reason: &str) {
        let text = format!(
            "Discarding attempt to perform action {} on {} in state {} (shutdown={})",
            operation.task,
            operation.resource,
            self.state.name(),
            self.stop.is_requested()
        );
        self.log(Level::Notice, "do_lrm_rsc_op", text);
        let result = (ocf::UNKNOWN_ERROR, ExecStatus::Invalid);
        let refused = Finished::without_agent(operation, 0, result, reason, self.now.epoch);
        self.send_result(&refused, None);
    }

    /// Cancels all recurring operations on a node's resource.
    pub(super) fn cancel_recurring(&mut self, node: &str, resource: &str) {
        let is_meant = |pending: &Pending| pending.operation.interval > 0 && pending.operation.is_for(node, resource);
        let keys = self.executor.pending.values().filter(|pending| is_meant(pending));
        let keys: Vec<String> = keys.map(|pending| pending.operation.key()).collect();
        for key in keys {
            self.cancel_operation((node, resource), &key, None, false, None);
        }
    }

    /// Cancels the pending operation with this key and, if given, call id. Returns false if there is none. With
    /// `is_removed`, its history entry is deleted afterwards. `deletion` is the request to acknowledge if the executor
    /// has nothing to cancel.
    pub(super) fn cancel_operation(
        &mut self,
        (node, resource): (&str, &str),
        key: &str,
        call: Option<i32>,
        is_removed: bool,
        deletion: Option<Deletion>,
    ) -> bool {
        let is_meant = |pending: &Pending| {
            let operation = &pending.operation;
            let is_call = call.is_none_or(|call| pending.call.is_none_or(|known| known == call));
            operation.is_for(node, resource) && operation.key() == key && is_call
        };
        let found = self.executor.pending.iter_mut().find(|(_, pending)| is_meant(pending));
        let Some((number, pending)) = found else { return false };
        pending.is_removed |= is_removed;
        if std::mem::replace(&mut pending.is_cancelled, true) {
            return true;
        }
        let (number, task, interval) = (*number, pending.operation.task.clone(), pending.operation.interval);
        if pending.operation.is_on_connection() {
            self.cancel_on_connection(number);
            return true;
        }
        let command = Command::cancel(Some(resource), Some(&task), interval);
        self.call_executor(node, Call::Cancel(number, deletion), command);
        true
    }

    /// Removes a pending operation on a remote connection, and handles it as cancelled.
    pub(crate) fn finish_cancelled_on_connection(&mut self, number: u32) {
        let Some(pending) = self.executor.pending.remove(&number) else { return };
        let (operation, call) = (pending.operation.clone(), pending.call.unwrap_or(0));
        let result = (ocf::OK, ExecStatus::Cancelled);
        let finished = Finished::without_agent(operation, call, result, "", self.now.epoch);
        self.finish_cancelled(&finished, Some(pending), false);
    }

    /// Removes a resource from its executor. The connection to a remote node stays as it is, and only its history is removed.
    pub(super) fn unregister_resource(&mut self, deletion: Deletion) {
        if deletion.operation.is_on_connection() {
            return self.finish_deletion(deletion, true);
        }
        let command = Command::unregister(Some(&deletion.operation.resource));
        self.call_executor(&deletion.operation.node.clone(), Call::Delete(deletion), command);
    }

    /// Handles an executor's answer to [`Action::Execute`]: the number of the operation, or a negative error number. `None` if
    /// there was no answer.
    pub fn executor_answered(&mut self, number: u32, result: Option<i32>, now: Now) {
        const IN_PROGRESS: i32 = -115;
        const NOT_FOUND: i32 = -19;
        self.handle_event(now, |controller| {
            let result = result.unwrap_or(-107);
            match controller.executor.calls.remove(&number) {
                Some(Call::Run(pending)) if result >= 0 => {
                    if let Some(pending) = controller.executor.pending.get_mut(&pending) {
                        pending.call = Some(result);
                    }
                }
                Some(Call::Run(pending)) => {
                    let Some(pending) = controller.executor.pending.remove(&pending) else { return };
                    let (key, node) = (pending.operation.key(), &pending.operation.node);
                    let text = format!("Could not initiate {key} action on {node} | rc={result}");
                    controller.log(Level::Error, "do_lrm_rsc_op", text);
                    let call = controller.next_call_id(&pending.operation);
                    let status = (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected);
                    let reason = "The executor refused the operation";
                    let failed = Finished::without_agent(pending.operation, call, status, reason, now.epoch);
                    controller.record_result(failed, pending.locked_since);
                }
                Some(Call::Cancel(pending, deletion)) if result < 0 => {
                    let pending = controller.executor.pending.remove(&pending);
                    if let (Some(pending), Some(deletion)) = (pending, deletion) {
                        controller.delete_history_entry(&pending.operation, &pending.operation.key(), None);
                        controller.acknowledge(&deletion.requester, deletion.operation);
                    }
                }
                Some(Call::Delete(deletion)) if result == IN_PROGRESS => controller.executor.deletions.push(deletion),
                Some(Call::Delete(deletion)) => {
                    let is_done = result >= 0 || result == NOT_FOUND;
                    controller.finish_deletion(deletion, is_done);
                }
                Some(Call::Poke(pending)) => controller.handle_poke_reply(pending, result >= 0),
                Some(Call::Register | Call::Check | Call::Cancel(..)) | None => {}
            }
        });
    }

    /// Returns a call id for a result that does not come from the executor. It follows the resource's last one, and is
    /// very high if the resource has no history.
    pub(crate) fn next_call_id(&self, operation: &Operation) -> i32 {
        const FIRST: i32 = 999_999_999;
        let known = self.executor.history(&operation.node, &operation.resource);
        known.map_or(FIRST, |known| known.last_call.checked_add(1).unwrap_or(1))
    }

    /// Sends the successful result of a request that ran no agent.
    pub(super) fn acknowledge(&mut self, requester: &Requester, operation: Operation) {
        let done = Finished::without_agent(operation, 0, (ocf::OK, ExecStatus::Done), "", self.now.epoch);
        self.send_result(&done, Some(requester));
    }
}
