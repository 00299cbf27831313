//! Keeps the time in which Corosync delivers nothing out of the timeouts of operations. Upstream has no counterpart.
//!
//! Fencing a member stops the ring for `token` plus `consensus`, which can be longer than the fencing timeout. The delegate's result
//! waits meanwhile, even if the owner is the delegate. So do queries and orders. A timeout would then hide a success, and the
//! target would be fenced again.
//!
//! While it has open operations, a fencer therefore sends pokes to itself. An interval in which none comes back does not count. That
//! only postpones failures: the timeouts of agents and the time of a watchdog keep running.

use super::op::{Operation, Stage};
use super::timeouts::basic_wait;
use super::{Now, Owner};
use core_messages::fencer::poke;
use core_types::Level;
use std::time::Duration;

/// Time between two pokes. A stall is noticed within two intervals, which the margin of the timeouts covers.
const POKE_INTERVAL: Duration = Duration::from_millis(500);
/// Seconds of a stall after which clients get a new timeout. They wait 60 s longer than they were told.
const REPORT_INTERVAL: u64 = 10;
/// Maximum time that stalls add to an operation, so that its client gets a timeout if no ring ever forms.
const STALLED_MAX: Duration = Duration::from_secs(30 * 60);

/// The current interval between two pokes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pokes {
    began: Duration,
    /// Whether a poke was sent at its beginning, and none has come back since.
    is_silent: bool,
}

impl Operation {
    /// Returns whether a stall would give this fencer or its client more time for the operation.
    fn is_extended_by_stalls(&self) -> bool {
        let is_waiting = match self.stage {
            Stage::Active(_) | Stage::Ending | Stage::Duplicate { .. } | Stage::AwaitingTarget { .. } => true,
            Stage::Forwarded { ref successor, .. } => successor.is_none(),
            Stage::Remote | Stage::Ended => false,
        };
        is_waiting && self.stalled < STALLED_MAX
    }

    /// Postpones the timeouts by the time of a stall.
    fn postpone(&mut self, time: Duration) {
        self.stalled += time;
        match &mut self.stage {
            Stage::Active(work) => work.postpone(time),
            Stage::Forwarded { until, .. } | Stage::AwaitingTarget { until } => *until += time,
            _ => {}
        }
    }

    /// Returns the time that a client must still wait for the result. Clients ignore 0.
    fn time_left(&self, now: Duration) -> Duration {
        let total = match &self.stage {
            Stage::Active(work) => work.remaining(now),
            _ => None,
        };
        total.unwrap_or_else(|| basic_wait(&self.fencing)).max(Duration::from_secs(1))
    }
}

impl Owner {
    /// Returns when the current interval ends; `None` if no operation is open.
    pub(super) fn next_poke(&self) -> Option<Duration> {
        self.history.iter().any(Operation::is_extended_by_stalls).then(|| self.pokes.began + POKE_INTERVAL)
    }

    /// Begins the first interval, unless another operation is open. Must be called before one is added.
    pub(super) fn watch_for_stalls(&mut self, now: Now) {
        if self.next_poke().is_none() {
            self.pokes = Pokes { began: now.monotonic, is_silent: false };
        }
    }

    /// Records that one of this fencer's pokes has come back.
    pub(super) fn handle_own_poke(&mut self) {
        self.pokes.is_silent = false;
    }

    /// Ends an interval that is over, postpones the timeouts if it was silent, and begins the next one.
    pub(super) fn check_for_stall(&mut self, now: Now) {
        if self.next_poke().is_none_or(|due| now.monotonic < due) {
            return;
        }

        if self.pokes.is_silent {
            for id in self.history.ids(Operation::is_extended_by_stalls) {
                self.extend_operation(&id, now.monotonic - self.pokes.began, now);
            }
        }

        self.output.send(Some(&self.cluster.node), poke());
        self.pokes = Pokes { began: now.monotonic, is_silent: true };
    }

    /// Gives an operation more time, and keeps its client from giving up.
    fn extend_operation(&mut self, id: &str, time: Duration, now: Now) {
        let Some(operation) = self.history.get_mut(id) else { return };
        let reports = operation.stalled.as_secs() / REPORT_INTERVAL;
        operation.postpone(time);
        let stalled = operation.stalled.as_secs();
        if stalled / REPORT_INTERVAL == reports {
            return;
        }

        let left = operation.time_left(now.monotonic);
        let (target, awaited) = (operation.fencing.target.clone(), operation.awaited_id().map(str::to_owned));

        // An own operation also reports to the clients of the requests that share its result.
        let awaited = awaited.and_then(|id| self.history.get(&id));
        if awaited.is_some_and(Operation::is_extended_by_stalls) {
            return;
        }

        let text = format!("Fencing of {target} has waited {stalled}s for Corosync, which is not counted | id={id:.8}");
        self.output.log(Level::Info, "request_peer_fencing", text);
        self.report_total(id, left);
    }
}
