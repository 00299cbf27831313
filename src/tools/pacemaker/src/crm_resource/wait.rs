//! Waits for the cluster by following the CIB's notifications.

use super::Arguments;
use crate::{
    base::{Explain, Failure, Outcome, Output, Signals, Tool},
    cluster::{
        cib::{self, Cib, NO_CIB},
        nodes,
        watch::Watch,
    },
};
use core_admin::forecast;
use core_messages::exit;
use core_status::Status;
use core_types::Release;
use nix::errno::Errno;
use std::time::{Duration, Instant};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3600);
/// Time without a change after which the effects of earlier commands have arrived.
pub(super) const QUIET_PERIOD: Duration = Duration::from_millis(200);
/// Time after which the state is checked although the CIB keeps changing. Also the time that the DC has for an answer.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Time after which an empty plan is enough, although the CIB changes or the DC plans. Upstream's DC sleeps for a second after most
/// changes, so one change a second keeps it from ever being idle.
const PATIENCE: Duration = Duration::from_secs(5);
/// The state of a DC that waits for its scheduler, and runs no actions.
const PLANNING: &str = "S_POLICY_ENGINE";
/// The state of a DC that waits for the results of actions.
const IN_TRANSITION: &str = "S_TRANSITION_ENGINE";
pub(super) const LOST: &str = "Could not obtain the current CIB";

/// Waits for changes of the cluster.
pub(super) struct Waiter {
    watch: Watch,
    pub(super) deadline: Instant,
    /// The signals, if the tool has a change to undo before it ends.
    signals: Option<Signals>,
    release: Release,
}

/// Carries out `--wait`.
pub(super) fn settle(cib: &mut Cib, timeout: Option<Duration>, output: &mut Output, release: Release) -> Outcome {
    Waiter::new(cib, timeout, release)?.settle(cib, output).map(drop)
}

impl Waiter {
    fn new(cib: &mut Cib, timeout: Option<Duration>, release: Release) -> Outcome<Waiter> {
        // a file will not change
        let timeout = if cib.is_live() { timeout.unwrap_or(DEFAULT_TIMEOUT) } else { Duration::ZERO };
        Ok(Waiter {
            watch: Watch::begin(cib).or_fail(LOST)?,
            deadline: Instant::now() + timeout,
            signals: None,
            release,
        })
    }

    /// Prepares to wait for the effect of a change that must be undone.
    pub(super) fn for_change(cib: &mut Cib, timeout: Option<Duration>, release: Release) -> Outcome<Waiter> {
        if !cib.is_live() {
            return Err(Failure::usage("This command needs a running cluster, and not a file or a shadow"));
        }
        Ok(Waiter { signals: Some(Signals::catch(&[])?), ..Waiter::new(cib, timeout, release)? })
    }

    /// Returns whether the CIB changes within a time.
    pub(super) fn changes(&mut self, cib: &mut Cib, time: Duration) -> Outcome<bool> {
        if let Some(signal) = self.signals.as_ref().and_then(Signals::take) {
            return Err(Failure::new(exit::ERROR, format_args!("Interrupted by {signal}")));
        }
        self.watch.update(cib, time, |_| ()).or_fail(LOST)
    }

    pub(super) fn status(&mut self, cib: &mut Cib) -> Outcome<Status> {
        cib::status_of(self.watch.current(cib).or_fail(LOST)?, self.release)
    }

    /// Returns whether the DC is idle, or may only wait for a delayed monitor. That of another host's cluster cannot be asked.
    fn is_idle(&mut self, cib: &mut Cib, is_planning_enough: bool) -> Outcome<bool> {
        match cib.is_local().then(|| nodes::ping(None, CHECK_INTERVAL, self.release)) {
            None => Ok(true),
            Some(Err(error)) if error == Errno::EACCES.into() => Err(error).or_fail("Could not connect to controller"),
            // during an election, or while the controller restarts, nobody answers
            Some(Err(_)) => Ok(false),
            Some(Ok(pong)) if pong.state == IN_TRANSITION => Ok(forecast::has_delayed_monitor(&self.status(cib)?)),
            Some(Ok(pong)) => Ok(pong.is_idle() || is_planning_enough && pong.state == PLANNING),
        }
    }

    /// Waits until nothing is planned or running, the DC is idle, and the CIB is quiet; see also [`PATIENCE`]. Returns the state then.
    pub(super) fn settle(&mut self, cib: &mut Cib, output: &mut Output) -> Outcome<Status> {
        output.flush();
        let begin = Instant::now();
        loop {
            let latest = self.deadline.min(Instant::now() + CHECK_INTERVAL);
            while self.changes(cib, QUIET_PERIOD)? && Instant::now() < latest {}
            let has_waited_long = begin.elapsed() >= PATIENCE;
            let (is_idle, is_late) = (self.is_idle(cib, has_waited_long)?, Instant::now() >= self.deadline);
            let is_quiet = !self.changes(cib, Duration::ZERO)? || Instant::now() >= latest || has_waited_long;
            if !(is_idle && is_quiet || is_late) {
                continue;
            }
            let status = self.status(cib)?;
            let pending = forecast::pending_actions(&status);
            if is_idle && pending.is_empty() {
                return Ok(status);
            } else if is_late {
                output.remark("Pending actions:");
                pending.iter().for_each(|action| output.remark(format_args!("\t{action}")));
                return Err(Failure::new(
                    exit::TIMEOUT,
                    if pending.is_empty() { "There is no DC, or it is busy" } else { "" },
                ));
            }
            // the plan costs too much to repeat it without a reason
            self.changes(cib, latest.saturating_duration_since(Instant::now()))?;
        }
    }

    /// Undoes a change, with a new connection if the old one is lost. `remedy` is the command for the user if that fails.
    pub(super) fn undo(&mut self, cib: &mut Cib, remedy: &str, mut undo: impl FnMut(&mut Cib) -> Outcome) -> Outcome {
        let undone = undo(cib).or_else(|_| {
            *cib = Cib::open(None, Arguments::NAME, drop, self.release).or_fail(NO_CIB)?;
            self.watch = Watch::begin(cib).or_fail(LOST)?;
            undo(cib)
        });
        undone.map_err(|failure| {
            Failure::new(failure.code, format_args!("Could not restore the configuration. Run: {remedy}"))
        })
    }
}
