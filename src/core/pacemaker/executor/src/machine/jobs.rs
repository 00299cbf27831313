//! Watches the jobs of systemd that an earlier executor has left behind, until they end or their operations' time is over.

use super::unit::RETRY_DELAY;
use super::{Action, Executor, Now, OperationId, UnitRequest};
use core_agents::{ExecStatus, UnitAction, UnitAnswer, UnitCall, UnitStep};
use std::time::Duration;

/// An inherited job that operations wait for.
#[derive(Clone, Debug)]
pub(super) struct JobWatch {
    unit: String,
    /// When its operation would have timed out.
    pub(super) deadline: Duration,
    /// The running check of the unit.
    check: Option<UnitAction>,
    /// The job's path, once a check has found it.
    path: Option<String>,
}

impl Executor {
    /// Begins to watch the job of a unit.
    pub(super) fn watch_job(&mut self, id: OperationId, unit: &str, timeout: Duration, now: Now) {
        let deadline = now.monotonic + timeout;
        self.jobs.insert(id, JobWatch { unit: unit.to_owned(), deadline, check: None, path: None });
        self.timers.insert((now.monotonic, id));
    }

    /// Checks a watched job, or gives it up after its deadline. Does nothing for other ids.
    pub(super) fn check_job(&mut self, id: OperationId, now: Now) {
        let Some(watch) = self.jobs.get_mut(&id) else { return };
        if now.monotonic >= watch.deadline {
            self.overdue_jobs.extend(watch.path.take());
            self.actions.push(Action::Forget(id));
            return self.end_watch(id, now);
        }

        let (check, call) = UnitAction::begin(&watch.unit, "monitor", false);
        watch.check = Some(check.after_job(Some(UnitAction::ANY_JOB.to_owned())));
        self.timers.insert((watch.deadline, id));
        self.call_for_watch(id, call);
    }

    /// Continues the check of a watched job with systemd's reply. Does nothing for other ids.
    pub(super) fn handle_job_reply(&mut self, id: OperationId, answer: Result<UnitAnswer, &'static str>, now: Now) {
        let Some(JobWatch { check: Some(check), deadline, path, .. }) = self.jobs.get_mut(&id) else { return };
        let next_check = (now.monotonic + RETRY_DELAY).min(*deadline);
        match answer.map(|answer| check.next(answer)) {
            Ok(UnitStep::Call(_, call)) => self.call_for_watch(id, call),
            Ok(UnitStep::Done(outcome)) if outcome.status != ExecStatus::Pending => self.end_watch(id, now),
            Ok(UnitStep::Done(_) | UnitStep::Repeat) => {
                *path = check.job().map(str::to_owned);
                self.timers.insert((next_check, id));
            }
            // without a bus, the next operation reports the error
            Err(_) => self.end_watch(id, now),
        }
    }

    fn call_for_watch(&mut self, id: OperationId, call: UnitCall) {
        let Some(JobWatch { unit, .. }) = self.jobs.get(&id) else { return };
        self.actions.push(Action::CallSystemd(id, UnitRequest { unit: unit.clone(), change: None, call }));
    }

    /// Lets the operations run that have waited. The job stays inherited, so that a probe notices if it is still open.
    fn end_watch(&mut self, id: OperationId, now: Now) {
        self.jobs.remove(&id);
        self.release_inherited(id, now);
    }
}
