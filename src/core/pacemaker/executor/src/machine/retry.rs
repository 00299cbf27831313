//! Repeats operations within their timeout until they are complete. A unit is checked until it has reached the requested state. A
//! Nagios plugin is run until the monitored service works.

use super::operation::{FirstAttempt, Operation, State};
use super::{Executor, Now, OperationId};
use core_agents::{ExecStatus, Outcome, ocf};
use core_cib_model::values::Task;
use core_messages::executor::{decode_timer, encode_timer};
use core_types::Level;
use std::time::Duration;

/// Maximum pause between two runs in milliseconds. The pause is normally a tenth of the timeout.
const PAUSE_MAX: i64 = 2000;
const ADVICE: &str = "Investigate reason for timeout, and adjust configured operation timeout if necessary";

/// Returns the result of an operation whose resource has not reached a final state in time.
pub(super) fn timeout_outcome() -> Outcome {
    Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Timeout, ADVICE)
}

impl Operation {
    /// Stores the action, timeout and times before the first retry changes them. Later calls change nothing.
    pub(super) fn record_first_attempt(&mut self) {
        let now =
            || FirstAttempt { action: self.action.clone(), timeout: self.timeout, run: self.run, queued: self.queued };
        self.first_attempt = Some(self.first_attempt.take().unwrap_or_else(now));
    }
}

impl FirstAttempt {
    /// Returns the timeout as upstream calculates with it here: without one, or with a negative one, no time is left.
    fn timeout_millis(&self) -> i64 {
        encode_timer(self.timeout).into()
    }

    /// Returns the time since the first run and the time left until the timeout, in milliseconds.
    pub(super) fn elapsed_and_remaining(&self, now: Now) -> (i64, i64) {
        let elapsed = self.run.map_or(Duration::ZERO, |run| now.monotonic.saturating_sub(run));
        let elapsed = i64::try_from(elapsed.as_millis()).unwrap_or(i64::MAX);
        (elapsed, self.timeout_millis().saturating_sub(elapsed))
    }
}

impl Executor {
    /// Schedules another run of an operation after a pause, and returns `None`. If the original timeout leaves no time
    /// for it, returns a timeout as the final result. [`Operation::record_first_attempt`] must have been called.
    pub(super) fn schedule_retry(&mut self, id: OperationId, outcome: &Outcome, now: Now) -> Option<Outcome> {
        let operation = self.operations.get_mut(&id)?;
        let first_attempt = operation.first_attempt.as_ref()?;
        let (elapsed, left) = first_attempt.elapsed_and_remaining(now);
        let times = format!("elapsed={elapsed}ms, remaining={left}ms");
        let (name, requested) = (&operation.resource, &first_attempt.action);
        let pause = retry_delay(first_attempt.timeout_millis(), left);
        if pause >= left {
            let text = format!("Giving up on {name} {requested} (rc={}): timeout ({times})", operation.code);
            self.log(Level::Notice, "action_complete", text);
            return Some(timeout_outcome());
        }
        let (level, state) = match outcome.status {
            _ if outcome.is_success() => (Level::Debug, format!("{name} {requested} may still be in progress")),
            ExecStatus::Pending => (Level::Info, format!("{name} {} is still in progress", operation.action)),
            _ => {
                let failed = format!("failed '{}' ({})", ocf::describe(operation.code), operation.code);
                (Level::Notice, format!("{name} {} {failed}", operation.action))
            }
        };
        operation.timeout = to_timer(left);
        self.log(level, "action_complete", format!("{state}: re-scheduling ({times}, start_delay={pause}ms)"));
        self.requeue_operation(id, to_timer(pause), now);
        None
    }

    /// Appends the active operation to its resource's pending operations, with `pause` as its start delay. It
    /// stays ahead of probes, which would not see yet what it leaves.
    fn requeue_operation(&mut self, id: OperationId, pause: Option<Duration>, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let name = operation.resource.clone();
        (operation.run, operation.run_epoch, operation.queued) = (None, 0, Some(now.monotonic));
        (operation.state, operation.unit_action, operation.pid) = (State::Pending, None, None);
        operation.start_delay = pause;
        self.set_timer(id, pause.map(|pause| now.monotonic + pause));
        if let Some(resource) = self.resources.get_mut(&name) {
            resource.active = None;
            let is_probe = |other: &OperationId| self.operations.get(other).is_some_and(Operation::is_probe);
            let place = resource.pending.iter().position(is_probe).unwrap_or(resource.pending.len());
            resource.pending.insert(place, id);
        }
        self.mark_ready(&name);
        self.release_run_queue(id, now);
    }

    /// Restores the timeout, run time and queue time of a retried operation's first run, for its result.
    pub(super) fn restore_times(&mut self, id: OperationId) {
        if let Some(operation) = self.operations.get_mut(&id)
            && let Some(first_attempt) = &operation.first_attempt
        {
            (operation.run, operation.queued, operation.timeout) =
                (first_attempt.run, first_attempt.queued, first_attempt.timeout);
        }
    }

    /// Returns an operation's final result; `None` if it will run again. Only Nagios plugins are affected: a successful
    /// probe is recorded as "not running", because it only runs `--version`. A start is repeated until it succeeds or
    /// times out.
    pub(super) fn finish_plugin(&mut self, id: OperationId, outcome: Outcome, now: Now) -> Option<Outcome> {
        let operation = self.operations.get_mut(&id)?;
        if !self.resources.get(&operation.resource).is_some_and(super::Resource::is_plugin) {
            return Some(outcome);
        }
        if operation.has_action(&Task::Monitor, 0) && outcome.is_success() {
            operation.code = ocf::NOT_RUNNING;
        } else if operation.has_action(&Task::Start, 0) && !outcome.is_success() {
            operation.record_first_attempt();
            let final_outcome = self.schedule_retry(id, &outcome, now)?;
            self.restore_times(id);
            self.operations.get_mut(&id)?.code = final_outcome.code;
            return Some(final_outcome);
        }
        Some(outcome)
    }
}

/// Converts the result of a calculation in milliseconds to the time of a timer.
fn to_timer(millis: i64) -> Option<Duration> {
    decode_timer(i32::try_from(millis).unwrap_or(i32::MAX))
}

/// Returns the pause before the next run: a tenth of `timeout`, or half of the time `left` if that does not suffice, at
/// most [`PAUSE_MAX`]. All values are in milliseconds.
fn retry_delay(timeout: i64, left: i64) -> i64 {
    let pause = timeout / 10;
    let pause = if pause >= left && left > 20 { left / 2 } else { pause };
    pause.min(PAUSE_MAX)
}
