//! Runs operations on systemd units (`services__execute_systemd()`). systemd replies when a start or stop has begun. The operation
//! then becomes a monitor of the unit, which runs after a pause and until the job has ended.
//!
//! That pause also exposes a service that dies just after its start: for `Type=simple`, the job ends as soon as the process exists.
//! Only releases with [`Change::UnitsEndWithJobs`] cut it short when systemd signals the job's end.
//!
//! A call is repeated only after the bus has failed it. The bus limits the number of unanswered calls, and would refuse all further
//! ones if a paused systemd got each call several times.

use super::operation::State;
use super::run::Output;
use super::{Action, Executor, Now, OperationId};
use core_agents::{
    Agent, Class, ExecStatus, Outcome, Override, UnitAction, UnitAnswer, UnitCall, UnitStep, ocf, unit_job_outcome,
};
use core_cib_model::values::Task;
use core_types::{Change, Level};
use std::time::Duration;

/// Extra time after an operation's timeout before it fails.
const GRACE: Duration = Duration::from_secs(5);
/// Time between attempts while systemd is off the bus, and between checks of an inherited job.
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A call to systemd. Its reply is expected until [`super::Action::Forget`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitRequest {
    /// Name of the unit.
    pub unit: String,
    /// Change to the unit's override file that must precede the call.
    pub change: Option<Override>,
    /// The call.
    pub call: UnitCall,
}

impl Executor {
    /// Requests the actual class (LSB or systemd) of an agent of class "service". [`Executor::handle_service_class`]
    /// gets the reply.
    pub(super) fn request_service_class(&mut self, id: OperationId) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let kind = self.resources.get(&operation.resource).and_then(|resource| resource.kind.clone());
        operation.state = State::FindingClass;
        operation.unit = kind.clone();
        self.actions.push(Action::Find(id, kind.unwrap_or_default()));
    }

    /// Starts an operation of class "service" with the actual class of its agent, unless it was cancelled meanwhile.
    /// `None` means that no such agent was found; LSB is then assumed.
    pub fn handle_service_class(&mut self, id: OperationId, class: Option<Class>, now: Now) {
        let Some(operation) = self.operations.get_mut(&id).filter(|operation| operation.state == State::FindingClass)
        else {
            return;
        };
        let (kind, name) = (operation.unit.take().unwrap_or_default(), operation.resource.clone());
        if operation.cancelled {
            let outcome = Outcome::new(operation.code, ExecStatus::Cancelled);
            self.report_and_finalize(id, &outcome, &Output::default(), false, now);
            return self.start_ready_operations(now);
        }
        let class_name = class.unwrap_or(Class::Lsb).name();
        let agent = Agent { resource: &name, class: Some(class_name), provider: None, kind: Some(&kind) };
        let backend = agent.select_backend(operation.action.name(), operation.is_recurring(), &operation.parameters);
        let (level, text) = match class {
            Some(_) => (Level::Debug, format!("Found {class_name} agent {kind} for {name}")),
            None => (Level::Info, format!("Assuming resource class lsb for agent {kind} for {name}")),
        };
        self.log(level, "expand_resource_class", text);
        match backend {
            Err(outcome) => self.finish_without_run(id, outcome, now),
            Ok(backend) => self.begin_with_backend(id, backend, now),
        }
        self.start_ready_operations(now);
    }

    /// Sends the first call to systemd for an operation on a unit. Sets the deadline to the timeout plus [`GRACE`].
    pub(super) fn begin_unit(&mut self, id: OperationId, now: Now) {
        let Some(name) = self.operations.get(&id).map(|operation| operation.resource.clone()) else { return };
        let has_inherited = self.take_inherited_job(&name);
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if operation.is_probe() && has_inherited {
            operation.job = Some(UnitAction::ANY_JOB.to_owned());
        }
        let Some(unit) = operation.unit.clone() else { return };
        let action = operation.class.action(operation.action.name()).to_owned();

        // A unit that has crashed is stopped, even while its job waits for other units.
        let is_stop = operation.first_attempt.as_ref().is_some_and(|first| first.action.ignoring_case() == Task::Stop);
        let job = operation.job.clone().filter(|_| !is_stop || self.release.has(Change::UnitsEndWithJobs));

        let (unit_action, call) = UnitAction::begin(&unit, &action, false);
        let awaits_reload = operation.unsettled.is_some_and(|wait| wait.is_reload);
        let unit_action = unit_action.after_job(job).with_reload_limit(operation.is_recurring() && !awaits_reload);
        (operation.state, operation.unit_action) = (State::CallingSystemd, Some(unit_action));
        operation.deadline = now.monotonic + operation.timeout.unwrap_or_default() + GRACE;
        let text = format!("Performing asynchronous {action} op on systemd unit {unit} for resource {name}");
        self.log(Level::Debug, "services__execute_systemd", text);
        self.call_systemd(id, None, call);
    }

    /// Queues a call to systemd, after an optional change of the unit's override file. Sets the timer for a missing
    /// reply.
    fn call_systemd(&mut self, id: OperationId, change: Option<Override>, call: UnitCall) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        operation.call_to_repeat = None;
        let deadline = operation.deadline;

        let unit = operation.unit.clone().unwrap_or_default();
        self.actions.push(Action::CallSystemd(id, UnitRequest { unit, change, call }));
        self.set_timer(id, Some(deadline));
    }

    /// Sets an operation's timer for the next attempt, or for its end if that comes first.
    fn wait_for_systemd(&mut self, id: OperationId, delay: Duration, now: Now) {
        let Some(deadline) = self.operations.get(&id).map(|operation| operation.deadline) else { return };
        self.set_timer(id, Some(deadline.min(now.monotonic + delay)));
    }

    /// Repeats a call that the bus has failed, or fails the operation after its timeout.
    pub(super) fn retry_systemd(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        match operation.call_to_repeat.take() {
            Some(call) if now.monotonic < operation.deadline => self.call_systemd(id, None, call),
            _ => self.time_out_unit(id, now),
        }
    }

    /// Handles the signal that a systemd job has ended (`JobRemoved`) by checking its unit immediately. The signal itself is no
    /// proof, because every user of the bus can send one.
    pub fn job_removed(&mut self, job: &str, now: Now) {
        if !self.release.has(Change::UnitsEndWithJobs) {
            return;
        }

        let found = self.operations.iter().find(|(_, operation)| operation.job.as_deref() == Some(job));
        let Some((&id, operation)) = found else { return };
        if operation.state == State::Pending {
            let name = operation.resource.clone();
            let unit = operation.unit.as_deref().unwrap_or_default();
            let text = format!("systemd ended the job of unit {unit} for resource {name}");
            self.log(Level::Debug, "job_removed_filter", text);
            self.set_timer(id, None);
            self.mark_ready(&name);
            self.start_ready_operations(now);
        }
    }

    /// Handles systemd's reply, or the reason why it could not be called: sends the next call, waits to repeat this
    /// one, or handles the result. Ignored if the operation no longer waits for systemd.
    pub fn handle_systemd_reply(&mut self, id: OperationId, answer: Result<UnitAnswer, &'static str>, now: Now) {
        let Some(operation) = self.operations.get_mut(&id).filter(|operation| operation.state == State::CallingSystemd)
        else {
            self.handle_job_reply(id, answer, now);
            return self.start_ready_operations(now);
        };
        let (Some(unit_action), Some(unit)) = (&mut operation.unit_action, &operation.unit) else { return };
        let refusal = match &answer {
            Ok(UnitAnswer::Refused(_, reason)) => {
                let (action, name) = (operation.class.action(operation.action.name()), &operation.resource);
                Some(format!("DBus request for {action} of systemd unit {unit} for resource {name} failed: {reason}"))
            }
            _ => None,
        };
        let step = match answer {
            Ok(answer) => unit_action.next(answer),
            Err(reason) => UnitStep::Done(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, reason)),
        };
        if step == UnitStep::Repeat {
            operation.call_to_repeat = unit_action.repeated();
        }
        if let Some(text) = refusal {
            self.log(Level::Info, "set_result_from_method_error", text);
        }
        match step {
            UnitStep::Call(change, call) => self.call_systemd(id, change, call),
            UnitStep::Repeat => self.wait_for_systemd(id, RETRY_DELAY, now),
            UnitStep::Done(outcome) => self.handle_unit_result(id, outcome, now),
        }
        self.start_ready_operations(now);
    }

    /// Fails an operation on a unit that systemd has not answered in time.
    fn time_out_unit(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get(&id) else { return };
        let (action, name) = (operation.class.action(operation.action.name()).to_owned(), operation.resource.clone());
        let unit = operation.unit.clone().unwrap_or_default();
        let text = format!("{action} action for systemd unit {unit} named '{name}' timed out");
        self.log(Level::Info, "systemd_timeout_callback", text);
        self.actions.push(Action::Forget(id));
        let reason = format!("{action} action for systemd unit {unit} did not complete in time");
        self.handle_unit_result(id, Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Timeout, reason), now);
    }

    /// Ends a recurring operation on a unit that was cancelled while systemd was being called.
    pub(super) fn cancel_unit_operation(&mut self, id: OperationId, now: Now) {
        let key = self.operations.get(&id).map_or_default(super::operation::Operation::key);
        let text = format!("Will ignore any result of canceled systemd op {key}");
        self.log(Level::Debug, "services_action_cleanup", text);
        self.actions.push(Action::Forget(id));
        let outcome = Outcome::new(ocf::UNKNOWN, ExecStatus::Cancelled);
        self.record_exit_code(id, &outcome, now);
        self.report_and_finalize(id, &outcome, &Output::default(), false, now);
        self.release_run_queue(id, now);
    }

    /// Records the result of a sequence of calls to systemd. Reports it unless a start or stop is still in progress.
    fn handle_unit_result(&mut self, id: OperationId, outcome: Outcome, now: Now) {
        self.record_exit_code(id, &outcome, now);
        if let Some(outcome) = self.check_progress(id, outcome, now) {
            self.restore_times(id);
            self.complete_run(id, outcome, &Output::default(), now);
        }
    }

    /// Returns the final result of an operation; `None` while a start or stop is in progress, after scheduling another
    /// check. A start or stop that systemd has accepted becomes a monitor of the unit.
    fn check_progress(&mut self, id: OperationId, outcome: Outcome, now: Now) -> Option<Outcome> {
        let operation = self.operations.get_mut(&id)?;
        operation.job = operation.unit_action.as_ref().and_then(UnitAction::job).map(str::to_owned);
        if !self.resources.contains_key(&operation.resource) {
            return Some(outcome);
        }

        if operation.is_recurring() {
            return Some(operation.await_settled_unit(outcome, now.monotonic));
        }

        let is_pending = outcome.status == ExecStatus::Pending;
        if operation.is_probe() {
            // A pending result would be the probe's last one, and the DC would take the probe for lost.
            if !is_pending {
                return Some(outcome);
            }
            operation.record_first_attempt();
            return self.schedule_retry(id, &outcome, now);
        }

        let has_begun = outcome.is_success() && matches!(operation.action.ignoring_case(), Task::Start | Task::Stop);
        if operation.first_attempt.is_none() {
            // It has joined a job that has already had its time. A second timeout would delay the recovery.
            if operation.job.as_ref().is_some_and(|job| self.overdue_jobs.remove(job)) {
                return Some(super::retry::timeout_outcome());
            }
            if !has_begun {
                return Some(outcome);
            }
            operation.record_first_attempt();
            operation.action = Task::Monitor;
        }
        let first_attempt = operation.first_attempt.as_ref()?;
        let is_stop = first_attempt.action.ignoring_case() == Task::Stop;
        let is_in_progress = has_begun || is_pending || (outcome.is_success() && is_stop);
        if !is_in_progress {
            let (elapsed, left) = first_attempt.elapsed_and_remaining(now);
            let name = format!("{} systemd {}", operation.resource, first_attempt.action);
            let text = format!("{name} is now complete (elapsed={elapsed}ms, remaining={left}ms)");
            self.log(Level::Debug, "action_complete", text);
            return Some(unit_job_outcome(outcome, is_stop));
        }
        self.schedule_retry(id, &outcome, now)
    }
}
