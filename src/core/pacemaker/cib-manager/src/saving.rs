//! Repeats a failed write of the CIB until one succeeds. Upstream stops writing for good (`based_io.c`).
//!
//! A change is acknowledged before it is on disk, so a CIB that could not be written is the only copy of that change. The daemon
//! does the writing, and reports each result.

use super::{Action, Manager, Now};
use core_types::{Level, LogLine};

/// Longest time between two attempts, in seconds. The first ones follow sooner.
const RETRY_DELAY_MAX: u64 = 8;

const FUNCTION: &str = "cib_diskwrite_complete";

/// A series of failed writes.
#[derive(Clone, Debug)]
pub(super) struct Unsaved {
    /// Why the last one has failed.
    reason: String,
    /// Time between the last attempt and the next, in seconds.
    delay: u64,
    /// Time of the next attempt, in seconds; `None` while it is under way.
    due: Option<u64>,
}

impl Unsaved {
    pub(super) fn deadline(&self) -> Option<u64> {
        self.due
    }
}

impl Manager {
    /// Handles the result of an [`Action::Write`], with the lines that the write has for the log. Of a series of failures, only
    /// the first is logged, because the log is often on the same full disk.
    pub fn handle_write_result(&mut self, is_written: bool, lines: Vec<LogLine>, now: Now) {
        let earlier = self.unsaved.take();
        if !is_written {
            let error = lines.iter().rfind(|line| line.level == Level::Error);
            let reason = error.map_or("The write has failed", |line| &line.text).to_owned();
            let delay = earlier.as_ref().map_or(1, |earlier| RETRY_DELAY_MAX.min(earlier.delay * 2));
            self.unsaved = Some(Unsaved { reason, delay, due: Some(now.monotonic.as_secs() + delay) });
        }

        let (level, text) = match (is_written, earlier) {
            (false, Some(_)) => return,
            (true, None) => return self.actions.extend(lines.into_iter().map(Action::Log)),
            (false, None) => (Level::Error, "The CIB is not saved; retrying until a write succeeds"),
            (true, Some(_)) => (Level::Notice, "The CIB is saved again"),
        };
        self.actions.extend(lines.into_iter().map(Action::Log));
        self.log(level, FUNCTION, text.to_owned());
    }

    /// Requests another write if the last one has failed. Call it once more before the process exits.
    pub fn retry_write(&mut self) {
        if let Some(unsaved) = &mut self.unsaved {
            unsaved.due = None;
            self.actions.push(Action::Write("retry"));
        }
    }

    /// Returns why the last write has failed; `None` if it has not.
    #[must_use]
    pub fn write_failure(&self) -> Option<&str> {
        self.unsaved.as_ref().map(|unsaved| unsaved.reason.as_str())
    }
}
