//! Interprets the end of an agent's process.

use crate::class::Class;
use crate::codes::ocf;
use crate::outcome::{ExecStatus, Outcome, reason_in};
use core_cib_model::values::format_millis;
use core_types::Level;

/// A process for an action that has ended (`async_action_complete()`).
#[derive(Clone, Copy, Debug)]
pub struct Ended<'a> {
    /// Class of the agent.
    pub class: Class,
    /// Agent in messages: [`Class::agent_label`].
    pub agent: &'a str,
    /// Name of the action.
    pub action: &'a str,
    /// Name of the operation in log lines.
    pub key: &'a str,
    /// Process id.
    pub pid: u32,
    /// Timeout in milliseconds; 0 for none.
    pub timeout: i32,
    /// Whether it was killed after its timeout.
    pub timed_out: bool,
    /// Whether it was killed because the operation was cancelled.
    pub cancelled: bool,
}

impl Ended<'_> {
    /// Returns the result and a log line. `code` is the exit code; without one, `signal` is the number and name of the signal
    /// that ended the process.
    #[must_use]
    pub fn outcome(&self, code: Option<i32>, signal: Option<(i32, &str)>, stderr: &str) -> (Outcome, Level, String) {
        let Ended { key, pid, agent, .. } = self;
        let timeout = format_millis(u64::from(self.timeout.cast_unsigned()));
        if let Some(code) = code {
            let reason = if self.class == Class::Ocf { reason_in(stderr) } else { None };
            let outcome = Outcome { code, status: ExecStatus::Done, reason: reason.map(str::to_owned) };
            return (outcome, Level::Debug, format!("{key}[{pid}] exited with status {code}"));
        }
        if self.timed_out {
            let reason = format!("{agent} did not complete within {timeout}");
            let outcome = Outcome::with_reason(self.class.generic_error(self.action), ExecStatus::Timeout, reason);
            return (outcome, Level::Info, format!("{agent} {key}[{pid}] timed out after {timeout}"));
        }
        let (number, name) = signal.unwrap_or((0, "unknown"));
        let outcome = if self.cancelled {
            Outcome::new(ocf::OK, ExecStatus::Cancelled)
        } else {
            let reason = format!("{agent} interrupted by {name} signal");
            Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, reason)
        };
        (outcome, Level::Info, format!("{key}[{pid}] terminated with signal {number} ({name})"))
    }
}
