//! Runs operations, in the order in which they arrive for each resource.

use super::{Call, Finished, Operation, Pending};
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

    /// Queues an operation. It runs at the end of this event, unless it has to wait. `locked_since` is the time of the
    /// resource's shutdown lock.
    pub(super) fn queue_operation(&mut self, mut operation: Operation, locked_since: Option<i64>) {
        // after a change of the agent, the former one stops the resource
        let registered = self.executor.registered.get(&(operation.node.clone(), operation.resource.clone()));
        if let Some(agent) = registered.filter(|_| matches!(operation.task.as_str(), "stop" | "demote" | "notify")) {
            operation.agent.clone_from(agent);
        }
        self.request_metadata(&operation);
        self.executor.waiting.push((operation, locked_since));
    }

    /// Continues deletions, and runs the operations that wait for nothing any more.
    pub(crate) fn continue_operations(&mut self) {
        self.continue_deletions();
        for (operation, locked_since) in std::mem::take(&mut self.executor.waiting) {
            let executor = &mut self.executor;
            let is_behind =
                executor.waiting.iter().any(|(earlier, _)| earlier.is_for(&operation.node, &operation.resource));
            // no executor keeps the operations on a connection in order
            let is_busy = operation.is_on_connection() && executor.is_busy_with(&operation);
            if is_behind || is_busy || executor.metadata.blocks(&operation) || executor.deletions.block(&operation) {
                executor.waiting.push((operation, locked_since));
            } else {
                self.run_operation(operation, locked_since);
            }
        }
    }

    /// Refuses the waiting operations that match `is_meant`.
    pub(crate) fn refuse_waiting(&mut self, is_meant: impl Fn(&Operation) -> bool, reason: &str) {
        let refused: Vec<_> = self.executor.waiting.extract_if(.., |(operation, _)| is_meant(operation)).collect();
        refused.into_iter().for_each(|(operation, _)| self.refuse_operation(operation, reason));
    }

    /// Sends an operation to its executor, after cancelling the recurring operations that conflict with it. Refuses a
    /// start during shutdown, and all but a stop unless the node has joined. `locked_since` is the time of the
    /// resource's shutdown lock.
    fn run_operation(&mut self, mut operation: Operation, locked_since: Option<i64>) {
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
        if operation.is_reload() {
            let agent = self.executor.metadata.get(&operation.agent);
            let is_old = agent.is_some_and(|agent| agent.has_legacy_reload());
            operation.task = if is_old { "reload" } else { "reload-agent" }.to_owned();
        }
        let history = self.executor.history(&operation.node, &operation.resource);
        if let Some(parameters) = history.and_then(|known| known.parameters.clone())
            && operation.task == "stop"
        {
            operation.parameters.retain(|name, _| name.starts_with("CRM_meta_"));
            operation.parameters.extend(parameters);
        }
        // results of recurring operations would be wrong while the resource changes. A connection is monitored until it has moved
        let is_moved_connection = operation.is_on_connection() && operation.task == "migrate_to";
        if operation.interval == 0 && !matches!(operation.task.as_str(), "monitor" | "notify") && !is_moved_connection {
            self.cancel_recurring(|other| other.is_for(&operation.node, &operation.resource));
        }
        self.record_pending(&operation);
        self.cancel_recurring(|other| other.node == operation.node && other.key() == key);
        if operation.is_on_connection() {
            let number = self.executor.next_number();
            self.executor.pending.insert(number, Pending::new(operation, i32::try_from(number).ok(), locked_since));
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
        let former = self.executor.registered.insert((node.clone(), operation.resource.clone()), agent.clone());
        if former.as_ref() != Some(agent) {
            self.call_executor(&node, Call::Prepare, register);
        }
        // a remote executor may still run it for a lost controller, and would keep the parameters from then
        if operation.interval > 0 && !self.is_local_node(&node) {
            let cancel = Command::cancel(resource, Some(&operation.task), operation.interval);
            self.call_executor(&node, Call::Prepare, cancel);
        }
        let number = self.executor.next_number();
        let has_result = operation.interval > 0 && operation.start_delay > LONG_DELAY;
        if has_result {
            let expected = (operation.expected_code(), ExecStatus::Done);
            let early = Finished::without_agent(operation.clone(), 0, expected, "", self.now.epoch);
            self.send_result(&early, None);
        }
        self.executor.pending.insert(number, Pending { has_result, ..Pending::new(operation, None, locked_since) });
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
                    controller.executor.registered.remove(&(node.clone(), pending.operation.resource.clone()));
                    let text = format!("Could not initiate {key} action on {node} | rc={result}");
                    controller.log(Level::Error, "do_lrm_rsc_op", text);
                    let call = controller.next_call_id(&pending.operation);
                    let status = (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected);
                    let reason = "The executor refused the operation";
                    let failed = Finished::without_agent(pending.operation, call, status, reason, now.epoch);
                    controller.record_result(failed, pending.locked_since);
                    for request in pending.cancel_requests {
                        controller.answer_request(request, (ocf::OK, ExecStatus::Cancelled));
                    }
                }
                Some(Call::Cancel(pending)) if result < 0 => controller.drop_cancelled(pending),
                // only a cancelled recurring operation can still be in progress
                Some(Call::Delete(deletion)) => {
                    controller.finish_deletion(deletion, result >= 0 || matches!(result, NOT_FOUND | IN_PROGRESS));
                }
                Some(Call::Poke(pending)) => controller.handle_poke_reply(pending, result >= 0),
                Some(Call::Prepare | Call::Check | Call::Cancel(_)) | None => {}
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
}
