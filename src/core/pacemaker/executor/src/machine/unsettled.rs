//! Recurring monitors of a unit that is `activating`, `deactivating` or `reloading`.
//!
//! Such a monitor is pending, and fails if the unit does not get active within the monitor's timeout. Upstream does that since 3.0.1;
//! earlier releases never notice a unit that hangs there.
//!
//! A unit that is `reloading` usually still serves, and counts as active. Its monitor fails only if the reload outlasts systemd's own
//! limit by the monitor's timeout. Upstream never notices that.
//!
//! Two runs could meet two brief restarts. So extra runs watch the unit in between. They only look for its return, because a restart
//! also passes through `inactive`.

use super::operation::{Operation, Unsettled};
use super::retry::timeout_outcome;
use core_agents::{ExecStatus, Outcome, UnitAction, ocf};
use std::time::Duration;

/// Time between extra runs.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl Operation {
    /// Returns the result that a recurring monitor reports for what it has found. Begins, continues or ends the wait for its unit.
    pub(super) fn await_settled_unit(&mut self, found: Outcome, now: Duration) -> Outcome {
        let reload = self.unit_action.as_ref().and_then(UnitAction::reload).filter(|_| found.is_success());
        let is_reload = reload.is_some();
        let is_busy = is_reload || found.status == ExecStatus::Pending;

        // A reload after a restart, or the reverse, gets its own time.
        let earlier = self.unsettled.take().filter(|earlier| !is_busy || earlier.is_reload == is_reload);
        let is_extra = earlier.is_some_and(|earlier| now < earlier.regular_run);
        let may_be_restarting = is_extra && earlier.is_some_and(|earlier| !earlier.is_reload);
        if !is_busy && (found.is_success() || !may_be_restarting) {
            return found;
        }

        let interval = Duration::from_millis(self.interval.into());
        let timeout = self.timeout.unwrap_or(interval);
        let deadline = now + timeout + reload.unwrap_or_default();
        let mut wait = earlier.unwrap_or(Unsettled { deadline, regular_run: now, is_reload });
        if !is_extra {
            wait.regular_run = now + interval;
        }

        // The wait outlasts its deadline, so that a unit that keeps hanging fails only once.
        self.unsettled = Some(wait);
        if now < wait.deadline {
            if is_reload { found } else { Outcome::new(ocf::UNKNOWN, ExecStatus::Pending) }
        } else if is_busy {
            timeout_outcome()
        } else {
            self.unsettled = None;
            found
        }
    }

    /// Returns when a recurring operation runs again after a run that has ended `now`.
    pub(super) fn next_run(&self, now: Duration) -> Duration {
        match self.unsettled {
            Some(Unsettled { deadline, regular_run, .. }) if now < deadline => regular_run.min(now + POLL_INTERVAL),
            _ => now + Duration::from_millis(self.interval.into()),
        }
    }
}
