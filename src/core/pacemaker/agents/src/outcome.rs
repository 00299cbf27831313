//! Results of operations: whether the agent ran, its exit code, and the reason of a failure.

use crate::codes::ocf;

/// Maximum length of a logged line of an agent's output in characters, and maximum number of lines.
const LOGGED_LINE_MAX: usize = 600;
const LOGGED_LINES_MAX: usize = 1000;

/// The status of an attempt to run an agent (`enum pcmk_exec_status`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub enum ExecStatus {
    /// The status is not known yet.
    Unknown = -2,
    /// The operation has not ended.
    Pending = -1,
    /// The agent ran and returned an exit code.
    Done = 0,
    /// The operation was cancelled.
    Cancelled = 1,
    /// The operation exceeded its timeout.
    Timeout = 2,
    /// The agent does not support the action.
    NotSupported = 3,
    /// The operation failed. A retry may succeed.
    Error = 4,
    /// The operation cannot work on this host.
    ErrorHard = 5,
    /// The operation cannot work on any host.
    ErrorFatal = 6,
    /// The agent is not installed on this host.
    NotInstalled = 7,
    /// There is no connection to the executor or fencer.
    NotConnected = 8,
    /// The request was not tried: it is invalid, not allowed, or too late.
    Invalid = 9,
    /// No fence device is there for the target.
    NoFenceDevice = 10,
    /// Secret parameters could not be read.
    NoSecrets = 11,
}

impl ExecStatus {
    /// Returns the name that the tools of a release show.
    #[must_use]
    pub fn name_in(self, release: core_types::Release) -> &'static str {
        match self {
            _ if !release.has(core_types::Change::NewExitWords) => self.name(),
            ExecStatus::Pending => "Pending",
            ExecStatus::Done => "Done",
            ExecStatus::Timeout => "Timed out",
            ExecStatus::NotSupported => "Unsupported",
            _ => self.name(),
        }
    }

    /// Returns the status's name in the log (`pcmk_exec_status_str()`).
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            ExecStatus::Unknown => "UNKNOWN!",
            ExecStatus::Pending => "pending",
            ExecStatus::Done => "complete",
            ExecStatus::Cancelled => "Cancelled",
            ExecStatus::Timeout => "Timed Out",
            ExecStatus::NotSupported => "NOT SUPPORTED",
            ExecStatus::Error => "Error",
            ExecStatus::ErrorHard => "Hard error",
            ExecStatus::ErrorFatal => "Fatal error",
            ExecStatus::NotInstalled => "Not installed",
            ExecStatus::NotConnected => "Internal communication failure",
            ExecStatus::Invalid => "Cannot execute now",
            ExecStatus::NoFenceDevice => "No fence device",
            ExecStatus::NoSecrets => "CIB secrets unavailable",
        }
    }

    /// Converts a number to a status. Unknown numbers become [`ExecStatus::Error`].
    #[must_use]
    pub fn of(number: i32) -> ExecStatus {
        match number {
            -2 => ExecStatus::Unknown,
            -1 => ExecStatus::Pending,
            0 => ExecStatus::Done,
            1 => ExecStatus::Cancelled,
            2 => ExecStatus::Timeout,
            3 => ExecStatus::NotSupported,
            5 => ExecStatus::ErrorHard,
            6 => ExecStatus::ErrorFatal,
            7 => ExecStatus::NotInstalled,
            8 => ExecStatus::NotConnected,
            9 => ExecStatus::Invalid,
            10 => ExecStatus::NoFenceDevice,
            11 => ExecStatus::NoSecrets,
            _ => ExecStatus::Error,
        }
    }
}

/// The result of an operation in terms of the agent's class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Exit code of the agent's class.
    pub code: i32,
    /// Status of the attempt to run the agent.
    pub status: ExecStatus,
    /// Reason as a readable text.
    pub reason: Option<String>,
}

impl Outcome {
    /// Returns an outcome without a reason.
    #[must_use]
    pub fn new(code: i32, status: ExecStatus) -> Outcome {
        Outcome { code, status, reason: None }
    }

    /// Returns an outcome with a reason.
    #[must_use]
    pub fn with_reason(code: i32, status: ExecStatus, reason: impl Into<String>) -> Outcome {
        Outcome { code, status, reason: Some(reason.into()) }
    }

    /// Returns whether the operation succeeded (`pcmk__result_ok()`).
    #[must_use]
    pub fn is_success(&self) -> bool {
        (self.code, self.status) == (ocf::OK, ExecStatus::Done)
    }
}

/// Returns an agent's output as lines for the log.
pub fn output_lines(prefix: &str, text: &str) -> impl Iterator<Item = String> {
    text.lines().take(LOGGED_LINES_MAX).map(move |line| {
        let end = line.char_indices().nth(LOGGED_LINE_MAX).map_or(line.len(), |(end, _)| end);
        format!("{prefix} [ {} ]", &line[..end])
    })
}

/// Prefix of a reason in the standard error of OCF agents.
pub const REASON_PREFIX: &str = "ocf-exit-reason:";
/// Maximum length of a reason in bytes.
const REASON_MAX: usize = 128;

/// Returns the last reason in an agent's output; `None` if it is missing or empty.
#[must_use]
pub fn reason_in(text: &str) -> Option<&str> {
    let (_, rest) = text.rsplit_once(REASON_PREFIX)?;
    let line = rest.split('\n').next().filter(|line| !line.is_empty())?;
    let end = (0..=REASON_MAX.min(line.len())).rev().find(|end| line.is_char_boundary(*end))?;
    Some(&line[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_reason_is_used() {
        assert_eq!(reason_in("no reason"), None);
        assert_eq!(reason_in("ocf-exit-reason:a\nx\nocf-exit-reason:b c\nmore"), Some("b c"));
        assert_eq!(reason_in("ocf-exit-reason:a\nocf-exit-reason:\n"), None);
        assert_eq!(reason_in("said: ocf-exit-reason:late"), Some("late"));
        let long = format!("ocf-exit-reason:{}é", "x".repeat(REASON_MAX - 1));
        assert_eq!(reason_in(&long).map(str::len), Some(REASON_MAX - 1), "characters are not split");
    }
}
