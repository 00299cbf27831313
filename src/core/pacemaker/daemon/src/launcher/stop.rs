//! The time that daemons have to stop. One at a time is asked to.

use crate::launcher::Daemon;
use std::time::Duration;

/// Time after which a daemon that does not stop is ended with a core dump. The controller has a limit of its own
/// (`shutdown-escalation`), because it stops resources first.
const ESCALATION: Duration = Duration::from_secs(180);
/// Interval between log lines about a daemon that has not stopped yet.
const REPORT_INTERVAL: Duration = Duration::from_secs(30);

/// The daemon that is being stopped, and its time limits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stop {
    daemon: Option<Daemon>,
    next_report: Duration,
    escalation: Option<Duration>,
}

/// What to do about a daemon that takes long to stop.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Overdue {
    /// Log that it still runs.
    Report,
    /// End it with a core dump.
    Kill,
}

impl Stop {
    /// Begins the stop. No daemon was asked yet.
    pub(crate) fn new(now: Duration) -> Stop {
        Stop { daemon: None, next_report: now + REPORT_INTERVAL, escalation: None }
    }

    /// Starts the time limits of the next daemon. Returns false if it is being stopped already.
    pub(crate) fn begin_stopping(&mut self, daemon: Daemon, now: Duration) -> bool {
        if self.daemon == Some(daemon) {
            return false;
        }
        let escalation = (daemon != Daemon::Controld).then(|| now + ESCALATION);
        *self = Stop { daemon: Some(daemon), next_report: now + REPORT_INTERVAL, escalation };
        true
    }

    /// Forgets which daemon was asked, because another process replaces it.
    pub(crate) fn forget_daemon(&mut self) {
        self.daemon = None;
    }

    /// Returns when the next log line or the escalation is due, or `None` if no daemon was asked to stop.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.daemon.map(|_| self.escalation.map_or(self.next_report, |escalation| escalation.min(self.next_report)))
    }

    /// Returns the daemon if one of its time limits has passed, and what to do about it.
    pub(crate) fn check(&mut self, now: Duration) -> Option<(Daemon, Overdue)> {
        let daemon = self.daemon?;
        let (reports, escalates) = (now >= self.next_report, self.escalation.is_some_and(|limit| now >= limit));
        if reports {
            self.next_report = now + REPORT_INTERVAL;
        }
        if escalates {
            self.escalation = None;
            return Some((daemon, Overdue::Kill));
        }
        reports.then_some((daemon, Overdue::Report))
    }
}
