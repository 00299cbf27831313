//! Waits for the cluster by following the CIB's notifications.

use super::Arguments;
use crate::{
    base::{Explain, Failure, Outcome, Output, Signals, Tool},
    cluster::{
        cib::{self, Cib, NO_CIB},
        watch::Watch,
    },
};
use cluster_client::shared::idle::{self, DEFAULT_TIMEOUT, Followed, Settled};
use core_messages::exit;
use core_status::Status;
use core_types::Release;
use std::time::{Duration, Instant};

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

    /// Waits until the cluster is idle, and returns its state then.
    pub(super) fn settle(&mut self, cib: &mut Cib, output: &mut Output) -> Outcome<Status> {
        output.flush();
        let deadline = self.deadline;
        let pending = match idle::settle(&mut Waiting { waiter: self, cib }, deadline)? {
            Settled::Idle(status) => return Ok(*status),
            Settled::Late(pending) => pending,
        };

        output.remark("Pending actions:");
        pending.iter().for_each(|action| output.remark(format_args!("\t{action}")));
        Err(Failure::new(exit::TIMEOUT, if pending.is_empty() { "There is no DC, or it is busy" } else { "" }))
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

/// A waiter with its CIB.
struct Waiting<'a> {
    waiter: &'a mut Waiter,
    cib: &'a mut Cib,
}

impl Followed for Waiting<'_> {
    type Error = Failure;

    fn changes(&mut self, time: Duration) -> Outcome<bool> {
        self.waiter.changes(self.cib, time)
    }

    fn status(&mut self) -> Outcome<Status> {
        self.waiter.status(self.cib)
    }

    fn is_local(&self) -> bool {
        self.cib.is_local()
    }

    fn refused(error: pacemaker_client::Error) -> Failure {
        Failure::of_request("Could not connect to controller", error)
    }
}
