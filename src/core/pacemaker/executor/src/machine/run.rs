//! Runs operations: their order, processes, timeouts and results.

use super::operation::State;
use super::{Action, Executor, Now, OperationId};
use core_agents::{
    Agent, Backend, Class, Ended, ExecStatus, Invocation, Outcome, ProcessExit, StartError, missing, ocf, output_lines,
};
use core_cib_model::values::Task;
use core_messages::executor::encode_timer;
use core_types::Level;
use std::time::Duration;

/// Time after which a warning is logged if a killed process has not ended.
const KILL_WARN_DELAY: Duration = Duration::from_secs(5);

/// The output of an operation. Its result is in [`Outcome`].
#[derive(Default)]
pub(super) struct Output {
    pub(super) stdout: String,
    pub(super) stderr: String,
}

impl Executor {
    /// Starts the next pending operation of each resource in the ready queue. Skips resources that have an active
    /// operation, or whose next one waits for its start delay.
    pub(super) fn start_ready_operations(&mut self, now: Now) {
        while let Some(name) = self.ready.pop_front() {
            let Some(resource) = self.resources.get_mut(&name) else { continue };
            if resource.active.is_some() {
                continue;
            }
            let Some(id) = resource.pending.front().copied() else { continue };
            let Some(operation) = self.operations.get_mut(&id) else { continue };
            // a start delay also delays the operations behind it
            if operation.timer.is_some() {
                continue;
            }
            resource.pending.pop_front();
            resource.active = Some(id);
            (operation.run, operation.run_epoch) = (Some(now.monotonic), now.epoch);
            if operation.is_recurring() {
                resource.recurring.push(id);
            }
            let level = if operation.is_monitor() { Level::Debug } else { Level::Info };
            let text = format!("executing - rsc:{name} action:{} call_id:{}", operation.action, operation.call);
            self.log(level, "log_execute", text);
            self.begin_operation(id, now);
        }
    }

    /// Selects how an operation that has become active is run (process, systemd or fencer), and starts it. Finishes it
    /// at once if its agent can't be used, or if it stops a Nagios plugin.
    fn begin_operation(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let Some(resource) = self.resources.get(&operation.resource) else { return };
        if resource.is_fence_device() {
            return self.begin_device_operation(id, now);
        }
        if resource.is_plugin() && operation.action.ignoring_case() == Task::Stop {
            // the service runs elsewhere
            return self.finish_without_run(id, Outcome::new(ocf::OK, ExecStatus::Done), now);
        }
        let agent = Agent {
            resource: &operation.resource,
            class: resource.class.as_deref(),
            provider: resource.provider.as_deref(),
            kind: resource.kind.as_deref(),
        };
        match agent.select_backend(operation.action.name(), operation.is_recurring(), &operation.parameters) {
            Err(outcome) => self.finish_without_run(id, outcome, now),
            Ok(Backend::Service) => self.request_service_class(id),
            Ok(backend) => self.begin_with_backend(id, backend, now),
        }
    }

    /// Stores an operation's command or unit, and starts it unless it is blocked. Does nothing for
    /// [`Backend::Service`], whose class must be found first.
    pub(super) fn begin_with_backend(&mut self, id: OperationId, backend: Backend, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        match backend {
            Backend::Process(class, invocation) => (operation.class, operation.invocation) = (class, Some(invocation)),
            Backend::Unit(unit) => (operation.class, operation.unit) = (Class::Systemd, Some(unit)),
            Backend::Service => return,
        }
        self.check_exit_setting(id);
        self.start_or_block(id, now);
    }

    /// Starts an operation, or blocks it until the running operation for its resource name has ended.
    fn start_or_block(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if self.run_queues.block(&operation.resource, id) {
            operation.state = State::Blocked;
        } else {
            self.run_queues.add_running(&operation.resource, id);
            self.start_run(id, now);
        }
    }

    /// Begins one run of an operation: requests its process from the daemon, or calls systemd for a unit.
    fn start_run(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if operation.unit.is_some() {
            return self.begin_unit(id, now);
        }
        operation.state = State::Starting;
        let invocation: Option<Invocation> = operation.invocation.clone();
        self.actions.extend(invocation.map(|invocation| Action::Start(id, invocation)));
    }

    /// Runs a recurring operation again and cancels its timer. That of a fence device first waits behind its resource's
    /// pending operations.
    pub(super) fn repeat_recurring(&mut self, id: OperationId, now: Now) {
        self.set_timer(id, None);
        self.note_repetition(id, now);
        if let Some(operation) = self.operations.get(&id) {
            if operation.class == Class::Stonith {
                return self.requeue_device_monitor(id, now.monotonic);
            }
            let text = core_agents::log::repetition_text(&operation.key());
            self.log(Level::Debug, "recurring_action_timer", text);
            self.start_or_block(id, now);
        }
    }

    /// Records the process id of an operation or alert, and starts the timer for its timeout. Kills the process if the
    /// operation was cancelled meanwhile.
    pub fn started(&mut self, id: OperationId, pid: u32, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return self.alert_started(id, pid, now) };
        operation.pid = Some(pid);
        operation.state = State::Running { timed_out: false };
        let timeout = operation.timeout;
        if operation.cancelled {
            self.kill(id);
        } else if let Some(timeout) = timeout {
            self.set_timer(id, Some(now.monotonic + timeout));
        }
    }

    /// Completes an operation or alert whose process could not be started. A recurring operation is not repeated if its
    /// OCF agent is missing at the first run.
    pub fn not_started(&mut self, id: OperationId, error: StartError, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return self.alert_not_started(id, error.reason()) };
        let (class, action) = (operation.class, operation.action.clone());
        let path = operation.invocation.as_ref().map_or_else(String::new, |invocation| invocation.path.clone());
        let is_first_run = operation.run.is_some();
        let mut output = Output::default();
        let outcome = match error {
            StartError::StatFailed(..) if class == Class::Ocf && is_first_run => {
                let kind = path.rsplit('/').next().unwrap_or_default();
                let text =
                    format!("Cannot prepare {action} operation for {}: No such file or directory", operation.resource);
                let outcome = missing(kind);
                self.log(Level::Info, "services__create_resource_action", text);
                self.release_run_queue(id, now);
                self.finish_without_run(id, outcome, now);
                return self.start_ready_operations(now);
            }
            error => {
                let (outcome, stderr, line) =
                    error.outcome(class, action.name(), &path, &operation.key(), &operation.resource);
                output.stderr = stderr;
                self.actions.push(Action::Log(line));
                outcome
            }
        };
        self.complete_run(id, outcome, &output, now);
        self.start_ready_operations(now);
    }

    /// Handles the end of an operation's or alert's process. For an operation, logs the output, reports the result and
    /// starts the next operations.
    pub fn ended(&mut self, id: OperationId, exit: ProcessExit, now: Now) {
        if self.end_inherited(id, now) {
            return;
        }
        let Some(operation) = self.operations.get(&id) else { return self.alert_ended(id, &exit) };
        let (key, pid) = (operation.key(), operation.pid.unwrap_or(0));
        let ProcessExit { code, signal, stdout, stderr } = exit;
        let ended = Ended {
            class: operation.class,
            agent: operation.class.agent_label(),
            action: operation.action.name(),
            key: &key,
            pid,
            timeout: encode_timer(operation.timeout),
            timed_out: operation.state == State::Running { timed_out: true },
            cancelled: operation.cancelled,
        };
        let signal = signal.as_ref().map(|(number, name)| (*number, name.as_str()));
        let (outcome, level, text) = ended.outcome(code, signal, &stderr);
        self.log(level, "async_action_complete", text);
        if code.is_some() {
            self.log_output(Level::Info, &format!("{key}[{pid}] error output"), &stderr);
            self.log_output(Level::Debug, &format!("{key}[{pid}] output"), &stdout);
        }
        self.complete_run(id, outcome, &Output { stdout, stderr }, now);
        self.start_ready_operations(now);
    }

    /// Logs an agent's output line by line after `prefix`. Empty output gives one line at trace level.
    fn log_output(&mut self, level: Level, prefix: &str, text: &str) {
        if text.is_empty() {
            return self.log(Level::Trace, "log_op_output", format!("{prefix} [ -- empty -- ]"));
        }
        output_lines(prefix, text).for_each(|line| self.log(level, "log_op_output", line));
    }

    /// Reports the result of one run, unless a Nagios plugin is retried, and starts the operation that it blocked.
    /// Schedules the next run of a recurring operation that is not cancelled.
    pub(super) fn complete_run(&mut self, id: OperationId, mut outcome: Outcome, output: &Output, now: Now) {
        self.set_timer(id, None);
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if operation.is_recurring() {
            if operation.cancelled {
                (outcome.status, outcome.reason) = (ExecStatus::Cancelled, None);
            } else {
                operation.state = State::Waiting;
                let next = operation.next_run(now.monotonic);
                self.set_timer(id, Some(next));
            }
        }
        self.record_exit_code(id, &outcome, now);
        let Some(outcome) = self.finish_plugin(id, outcome, now) else { return };
        self.report_and_finalize(id, &outcome, output, false, now);
        self.release_run_queue(id, now);
    }

    /// Stores a result's code as an OCF exit code. Updates the time of the last change if the agent's code differs from
    /// the stored one.
    pub(super) fn record_exit_code(&mut self, id: OperationId, outcome: &Outcome, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if operation.code != outcome.code {
            operation.changed_epoch = now.epoch;
        }
        operation.code = operation.class.to_ocf(operation.action.name(), outcome.code);
    }

    /// Reports the result of an operation for which no process is needed or possible. A recurring one stays dormant and
    /// is not repeated.
    pub(super) fn finish_without_run(&mut self, id: OperationId, outcome: Outcome, now: Now) {
        if let Some(operation) = self.operations.get_mut(&id) {
            operation.state = State::Dormant;
            operation.code = outcome.code;
            self.report_and_finalize(id, &outcome, &Output::default(), false, now);
        }
    }

    /// Reports a result and lets the resource's next operation start (`cmd_finalize()`). Removes the operation unless
    /// it recurs and is not cancelled. `gone` means that its resource was removed.
    pub(super) fn report_and_finalize(
        &mut self,
        id: OperationId,
        outcome: &Outcome,
        output: &Output,
        gone: bool,
        now: Now,
    ) {
        let Some(operation) = self.operations.get(&id) else { return };
        let (name, recurs) = (operation.resource.clone(), operation.is_recurring());
        let is_running = Self::leaves_service_running(operation, outcome);
        let resource = self.resources.get_mut(&name).filter(|_| !gone);
        let deleted = resource.is_none();
        if let Some(resource) = resource
            && resource.active == Some(id)
        {
            resource.active = None;
            self.mark_ready(&name);
        }
        self.notify_result(id, outcome, output, deleted, now);
        let is_over = !recurs || outcome.status == ExecStatus::Cancelled;
        if !is_over {
            if let Some(operation) = self.operations.get_mut(&id) {
                (operation.pid, operation.run, operation.queued, operation.run_epoch) = (None, None, None, 0);
            }
            return self.update_exit_watch(&name, is_running, now);
        }
        if let Some(resource) = self.resources.get_mut(&name) {
            resource.pending.retain(|other| *other != id);
            resource.recurring.retain(|other| *other != id);
        }
        self.set_timer(id, None);
        let deferred_notices = self.operations.remove(&id).map(|operation| operation.deferred_notices);
        deferred_notices.into_iter().flatten().for_each(|notice| self.notify_all(notice));
        self.update_exit_watch(&name, is_running, now);
    }

    /// Removes an operation from the run queue of its resource name, and starts the operation that it blocked.
    pub(super) fn release_run_queue(&mut self, id: OperationId, now: Now) {
        self.run_queues.remove(id);
        while let Some((name, next)) = self.run_queues.take_unblocked() {
            self.run_queues.add_running(&name, next);
            self.start_run(next, now);
        }
    }

    /// Reports an operation that has not started yet as cancelled, and removes it. `gone` means that its resource was
    /// removed.
    pub(super) fn cancel_pending(&mut self, id: OperationId, now: Now, gone: bool) {
        let Some(operation) = self.operations.get(&id) else { return };
        let name = operation.resource.clone();
        let outcome = Outcome { code: operation.code, status: ExecStatus::Cancelled, reason: None };
        self.report_and_finalize(id, &outcome, &Output::default(), gone, now);
        // its start delay may have delayed others
        self.mark_ready(&name);
    }

    /// Cancels a recurring operation that has started at least once. A running process is killed, and the result is
    /// reported when it has ended. Returns false if the operation is unknown, dormant or already cancelled.
    pub(super) fn cancel_recurring(&mut self, id: OperationId, now: Now) -> bool {
        let Some(operation) = self.operations.get_mut(&id) else { return false };
        if operation.state == State::Dormant || operation.cancelled {
            return false;
        }
        let (key, class) = (operation.key(), operation.class.name());
        let (is_in_flight, is_calling_systemd) = (operation.is_in_flight(), operation.state == State::CallingSystemd);
        let running = operation.pid;
        operation.cancelled = true;
        let code = operation.code;
        self.log(Level::Info, "cancel_recurring_action", format!("Cancelling {class} operation {key}"));
        if is_calling_systemd {
            self.cancel_unit_operation(id, now);
            return true;
        }
        if is_in_flight {
            if let Some(pid) = running {
                let text = format!("Terminating in-flight op {key}[{pid}] early because it was cancelled");
                self.log(Level::Info, "services_action_cancel", text);
                self.kill(id);
            }
            return true;
        }
        self.run_queues.remove(id);
        let outcome = Outcome { code, status: ExecStatus::Cancelled, reason: None };
        self.report_and_finalize(id, &outcome, &Output::default(), false, now);
        true
    }

    /// Makes the daemon send SIGKILL to an operation's process, and to its group if [`super::Operation::kills_group`]
    /// says so.
    fn kill(&mut self, id: OperationId) {
        let Some(operation) = self.operations.get(&id) else { return };
        let (group, pid) = (operation.kills_group(), operation.pid.unwrap_or(0));
        self.log(Level::Debug, "child_kill_helper", core_agents::log::kill_text(pid, group));
        self.actions.push(Action::Kill(id, group));
    }

    /// Handles expired timers. Must be called at the time of [`Executor::next_timer`].
    pub fn tick(&mut self, now: Now) {
        self.relay.iter_mut().for_each(|relay| relay.tick(now.monotonic));
        while let Some((time, id)) = self.timers.first().copied().filter(|(time, _)| *time <= now.monotonic) {
            self.timers.remove(&(time, id));
            let Some(operation) = self.operations.get_mut(&id) else {
                self.time_out_alert(id);
                self.time_out_inherited(id);
                self.check_job(id, now);
                continue;
            };
            operation.timer = None;
            let (name, key, pid) = (operation.resource.clone(), operation.key(), operation.pid.unwrap_or(0));
            match operation.state {
                State::Pending => self.mark_ready(&name),
                State::Waiting => self.repeat_recurring(id, now),
                State::Running { timed_out: false } => {
                    operation.state = State::Running { timed_out: true };
                    self.kill(id);
                    self.log(Level::Debug, "child_timeout_callback", format!("{key} process (PID {pid}) timed out"));
                    self.set_timer(id, Some(now.monotonic.max(time) + KILL_WARN_DELAY));
                }
                State::Running { timed_out: true } => {
                    let text = format!("{key} process (PID {pid}) will not die!");
                    self.log(Level::Warning, "child_timeout_callback", text);
                }
                State::CallingSystemd => self.retry_systemd(id, now),
                State::Fencing { .. } => self.time_out_device_operation(id, now),
                State::Blocked | State::Starting | State::FindingClass | State::Dormant => {}
            }
        }
        self.start_ready_operations(now);
    }
}
