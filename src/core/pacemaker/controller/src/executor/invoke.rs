//! Runs operations, in the order in which they arrive for each resource.

use super::state::{Call, Executor, Intent, Pending, Waiting};
use crate::{
    context::Context,
    decision::{Decision, RemoteDecision},
    interface::Action,
    operation::{Agent, Finished, Operation},
    state::State,
};
use core_agents::{ExecStatus, ocf};
use core_messages::departure::Departure;
use core_messages::executor::{
    Activation, Command, Execution, Registration, encode_time, encode_timeout, options, rc_of,
};
use core_scheduler_base::history::AgentMetadata;
use core_status::Task;
use core_types::Level;
use core_xml::Document;
use std::{rc::Rc, time::Duration};

/// Delay from which on a recurring operation counts as successful before it runs.
const LONG_DELAY: Duration = Duration::from_mins(5);

/// Returns why an operation cannot run now. Shutdown refuses starts, and a node that is no member refuses all but stops
/// and notifications. No later transition would repeat a notification, but it needs a resource that `is_known` here.
fn refusal_of(waiting: &Waiting, is_known: bool, context: &mut Context) -> Option<&'static str> {
    let operation = &waiting.operation;
    // Upstream would be running such a start by now. A refusal would leave its pending entry, which counts as active.
    let has_begun = waiting.intent != Intent::Unwritten;
    let is_member = matches!(context.state, State::Member | State::Planning | State::Running);
    match operation.task {
        Task::Start if context.is_stopping && !has_begun => Some("Not attempting start due to shutdown in progress"),
        _ if is_member => None,
        Task::Stop => None,
        Task::Notify
            if is_known
                && context.has_joined
                && context.depart(Departure::NotificationsOutlastElections, operation.key()) =>
        {
            None
        }
        _ => Some("Controller cannot attempt actions at this time"),
    }
}

impl Executor {
    /// Sends a command to the executor of this node or of a remote node. `call` decides how the answer is handled.
    pub(crate) fn call_executor(&mut self, node: &str, call: Call, command: Command, context: &mut Context) {
        let number = self.next_number();
        self.calls.insert(number, call);
        let remote = Some(node).filter(|node| !context.is_local_node(node)).map(str::to_owned);
        context.add_action(Action::Execute { remote, number, command });
    }

    /// Queues an operation. It runs at the end of this event, unless it has to wait. `locked_since` is the time of the
    /// resource's shutdown lock.
    pub(super) fn queue_operation(
        &mut self,
        mut operation: Operation,
        locked_since: Option<i64>,
        context: &mut Context,
    ) {
        self.starts.adjust(&mut operation, context);

        // after a change of the agent, the former one stops the resource
        let registered = self.registered.get(&(operation.node.clone(), operation.resource.clone()));
        if let Some(agent) = registered.filter(|_| matches!(operation.task, Task::Stop | Task::Demote | Task::Notify)) {
            operation.agent.clone_from(agent);
        }
        self.request_metadata(&operation, context);
        self.waiting.push(Waiting { operation, intent: Intent::Unwritten, locked_since });
    }

    /// Runs an operation from [`Executor::take_waiting`] if it waits for nothing any more. Otherwise, queues it again.
    pub(crate) fn continue_operation(&mut self, mut waiting: Waiting, context: &mut Context) {
        let operation = &waiting.operation;
        let is_behind =
            self.waiting.iter().any(|earlier| earlier.operation.is_for(&operation.node, &operation.resource));
        // no executor keeps the operations on a connection in order
        let is_busy = operation.is_on_connection() && self.is_busy_with(&operation.node, &operation.resource);
        let is_known = self.history(&operation.node, &operation.resource).is_some();
        if is_behind || is_busy || self.metadata.blocks(operation) || self.deletions.block(operation) {
            self.waiting.push(waiting);
        } else if let Some(reason) = refusal_of(&waiting, is_known, context) {
            // a DC that does not know about the stop would order this start again and again
            context.decide(Decision::RepeatStopRequest);
            context.decide(Decision::RefuseOperation { operation: waiting.operation, reason });
        } else if self.awaits_entry(&mut waiting, context) {
            self.waiting.push(waiting);
        } else {
            self.run_operation(waiting.operation, waiting.locked_since, context);
        }
    }

    /// Requests the meta-data of an operation's agent, if it is unknown or the operation is a start.
    pub(super) fn request_metadata(&mut self, operation: &Operation, context: &mut Context) {
        let metadata = &mut self.metadata;
        let is_needed = metadata.blocks(operation) || (operation.task == Task::Start && operation.needs_metadata());
        if is_needed && !metadata.reading.contains_key(&operation.agent) {
            metadata.reading.insert(operation.agent.clone(), Vec::new());
            context.add_action(Action::ReadMetadata(operation.agent.clone()));
        }
    }

    /// Caches an agent's meta-data and records the results that waited for it. `text` is `None` if the agent could not
    /// be run.
    pub(crate) fn handle_metadata(&mut self, agent: &Agent, text: Option<&str>, context: &mut Context) {
        let parsed = text.map(AgentMetadata::parse);
        let reason = match &parsed {
            None => Some("the agent could not be run".to_owned()),
            Some(Err(error)) => Some(format!("Metadata is not valid XML: {error}")),
            Some(Ok(_)) => None,
        };
        if let Some(reason) = reason {
            let Agent { class, provider, kind } = agent;
            let provider = provider.as_deref().map_or_default(|provider| format!(":{provider}"));
            let text = format!("Unable to update metadata for {class}{provider}:{kind}: {reason}");
            context.log(Level::Warning, "controld_cache_metadata", text);
        }
        let metadata = &mut self.metadata;
        let parsed = parsed.and_then(Result::ok).map(Rc::new);
        if parsed.is_some() || !metadata.known.contains_key(agent) {
            metadata.known.insert(agent.clone(), parsed);
        }
        for (number, finished) in metadata.reading.remove(agent).unwrap_or_default() {
            self.record_pending_result(number, finished, context);
        }
    }

    /// Refuses the waiting operations that match `is_meant`.
    pub(crate) fn refuse_waiting(
        &mut self,
        is_meant: impl Fn(&Operation) -> bool,
        reason: &'static str,
        context: &mut Context,
    ) {
        for Waiting { operation, .. } in self.waiting.extract_if(.., |waiting| is_meant(&waiting.operation)) {
            context.decide(Decision::RefuseOperation { operation, reason });
        }
    }

    /// Sends an operation to its executor, after cancelling the recurring operations that conflict with it. `locked_since` is
    /// the time of the resource's shutdown lock.
    fn run_operation(&mut self, mut operation: Operation, locked_since: Option<i64>, context: &mut Context) {
        let key = operation.key();
        let task = &operation.task;
        let text = format!(
            "Requesting local execution of {task} operation for {} on {} | transition_key={} op_key={key}",
            operation.resource,
            operation.node,
            operation.key.as_deref().unwrap_or_default()
        );
        context.log(Level::Notice, "do_lrm_rsc_op", text);
        if operation.is_reload() {
            let agent = self.metadata.get(&operation.agent);
            let is_old = agent.is_some_and(|agent| agent.has_legacy_reload());
            operation.task = if is_old { Task::Reload } else { Task::ReloadAgent };
        }
        let history = self.history(&operation.node, &operation.resource);
        if let Some(parameters) = history.and_then(|known| known.parameters.clone())
            && operation.task == Task::Stop
        {
            operation.parameters.retain(|name, _| name.starts_with("CRM_meta_"));
            operation.parameters.extend(parameters);
        }
        // results of recurring operations would be wrong while the resource changes. A connection is monitored until it has moved
        let is_moved_connection = operation.is_on_connection() && operation.task == Task::MigrateTo;
        if operation.interval == 0 && !matches!(operation.task, Task::Monitor | Task::Notify) && !is_moved_connection {
            self.cancel_recurring(|other| other.is_for(&operation.node, &operation.resource), context);
        }
        self.record_pending(&operation, context);
        self.cancel_recurring(|other| other.node == operation.node && other.key() == key, context);
        if operation.is_on_connection() {
            let number = self.next_number();
            self.pending.insert(number, Pending::new(operation, i32::try_from(number).ok(), locked_since));
            context.decide(RemoteDecision::RunOnConnection(number));
            return;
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
            action: Some(operation.task.name()),
            user_data: operation.key.as_deref(),
            interval: operation.interval,
            timeout: encode_timeout(operation.timeout),
            start_delay: encode_time(operation.start_delay),
        };
        let run =
            Command::execute(&execution, &operation.parameters).with_options(options::NOTIFY_CHANGES.cast_unsigned());
        let former = self.registered.insert((node.clone(), operation.resource.clone()), agent.clone());
        if former.as_ref() != Some(agent) {
            self.call_executor(&node, Call::Prepare, register, context);
        }
        // a remote executor may still run it for a lost controller, and would keep the parameters from then
        if operation.interval > 0 && !context.is_local_node(&node) {
            let cancel = Command::cancel(resource, Some(operation.task.name()), operation.interval);
            self.call_executor(&node, Call::Prepare, cancel, context);
        }
        let number = self.next_number();
        let has_result = operation.interval > 0 && operation.start_delay > LONG_DELAY;
        if has_result {
            let expected = (operation.expected_code(), ExecStatus::Done);
            let early = Finished::without_agent(operation.clone(), 0, expected, "", context.now.epoch);
            self.send_result(&early, None, context);
        }
        self.track(
            number,
            Pending { has_result, ..Pending::new(operation, None, locked_since) },
            Duration::ZERO,
            context,
        );
        self.call_executor(&node, Call::Run(number), run, context);
    }

    /// Reports to the DC that an operation was not attempted, with the status "invalid". Nothing is stored in the CIB.
    pub(crate) fn refuse_operation(&self, operation: Operation, reason: &str, context: &mut Context) {
        let text = format!(
            "Discarding attempt to perform action {} on {} in state {} (shutdown={})",
            operation.task,
            operation.resource,
            context.state.name(),
            context.is_stopping
        );
        context.log(Level::Notice, "do_lrm_rsc_op", text);
        let result = (ocf::UNKNOWN_ERROR, ExecStatus::Invalid);
        let refused = Finished::without_agent(operation, 0, result, reason, context.now.epoch);
        self.send_result(&refused, None, context);
    }

    /// Handles an executor's answer to [`Action::Execute`], which has the number of the operation or a negative error number.
    /// `None` if there was no answer.
    pub(crate) fn handle_executor_reply(&mut self, number: u32, reply: Option<&Document>, context: &mut Context) {
        const IN_PROGRESS: i32 = -115;
        const NOT_FOUND: i32 = -19;
        let result = reply.and_then(rc_of).unwrap_or(-107);
        match self.calls.remove(&number) {
            Some(Call::Run(pending)) if result >= 0 => {
                if let Some(pending) = self.pending.get_mut(&pending) {
                    pending.call = Some(result);
                }
            }
            Some(Call::Run(pending)) => {
                let Some(pending) = self.pending.remove(&pending) else { return };
                let (key, node) = (pending.operation.key(), &pending.operation.node);
                self.registered.remove(&(node.clone(), pending.operation.resource.clone()));
                let text = format!("Could not initiate {key} action on {node} | rc={result}");
                context.log(Level::Error, "do_lrm_rsc_op", text);
                let call = self.next_call_id(&pending.operation);
                let status = (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected);
                let reason = "The executor refused the operation";
                let failed = Finished::without_agent(pending.operation, call, status, reason, context.now.epoch);
                self.record_result(failed, pending.locked_since, context);
                for request in pending.cancel_requests {
                    self.answer_request(request, (ocf::OK, ExecStatus::Cancelled), context);
                }
            }
            Some(Call::Cancel(pending)) if result < 0 => self.drop_cancelled(pending, context),
            // only a cancelled recurring operation can still be in progress
            Some(Call::Delete(deletion)) => {
                self.finish_deletion(deletion, result >= 0 || matches!(result, NOT_FOUND | IN_PROGRESS), context);
            }
            Some(Call::Poke(pending)) => {
                context.decide(RemoteDecision::FinishPoke { number: pending, has_answered: result >= 0 });
            }
            Some(Call::List(Some(number))) => {
                context.decide(RemoteDecision::FinishConnecting { number, reply: reply.cloned() });
            }
            Some(Call::List(None)) => {
                // A node that was fenced cannot stop cleanly. What such a stop leaves was unmanaged, and must not be restarted.
                let is_left_over = !context.settings.is_restarted && !context.settings.has_stopped_cleanly;
                for activation in reply.into_iter().flat_map(Activation::all_in) {
                    context.evidence.record_activation(&context.own.name, &activation, is_left_over);
                    self.starts.add(&context.own.name, activation, context.settings.is_restarted);
                }
            }
            Some(Call::Prepare | Call::Check | Call::Cancel(_)) | None => {}
        }
    }

    /// Stores the starts that a remote node's executor has listed in a reply. See [`super::starts`].
    pub(crate) fn add_remote_starts(&mut self, node: &str, reply: &Document, is_lost_in_crash: bool) {
        for activation in Activation::all_in(reply) {
            self.starts.add(node, activation, is_lost_in_crash);
        }
    }

    /// Returns a call id for a result that does not come from the executor. It follows the resource's last one, and is
    /// very high if the resource has no history.
    pub(super) fn next_call_id(&self, operation: &Operation) -> i32 {
        const FIRST: i32 = 999_999_999;
        let known = self.history(&operation.node, &operation.resource);
        known.map_or(FIRST, |known| known.last_call.checked_add(1).unwrap_or(1))
    }
}
