//! How an agent's process ended, or why it did not start.

use crate::class::Class;
use crate::outcome::Outcome;
use crate::secret::{NO_SECRETS, missing_secrets_text};
use core_types::{Level, LogLine};

/// Error text for a file that the kernel cannot execute.
pub const NOT_RUN: &str = "Child process was unable to execute file";

/// The reason why an agent was not started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartError {
    /// The state of the agent's file cannot be read: an errno and its text.
    StatFailed(i32, String),
    /// No process could be created: an errno and its text.
    NoProcess(i32, String),
    /// The file could not be executed: an errno and its text.
    NotRun(i32, String),
    /// Secret parameter values, which are stored outside the CIB, could not be read.
    NoSecrets,
}

impl StartError {
    /// Returns the error's text.
    #[must_use]
    pub fn reason(&self) -> &str {
        match self {
            StartError::StatFailed(_, reason) | StartError::NoProcess(_, reason) | StartError::NotRun(_, reason) => {
                reason
            }
            StartError::NoSecrets => NO_SECRETS,
        }
    }

    /// Returns the action's result, its error output and a log line. `path` is the agent's file and `key` the action's name in
    /// log lines.
    #[must_use]
    pub fn outcome(
        &self,
        class: Class,
        action: &str,
        path: &str,
        key: &str,
        resource: &str,
    ) -> (Outcome, String, LogLine) {
        let unavailable = |errno, reason: &str| class.unavailable(action, path, errno, reason);
        match self {
            StartError::StatFailed(errno, reason) => {
                let text = format!("Cannot execute '{path}': {reason} | stat rc={errno}");
                let line = LogLine::new(Level::Info, "services__execute_file", text);
                (unavailable(*errno, reason), String::new(), line)
            }
            StartError::NoProcess(errno, reason) => {
                let text = format!("Cannot execute '{path}': {reason} | fork rc={errno}");
                let line = LogLine::new(Level::Info, "services__execute_file", text);
                (unavailable(*errno, reason), String::new(), line)
            }
            // in the reference, the child reports this error by its exit code
            StartError::NotRun(errno, reason) => {
                let text = format!("Unable to execute {key}: {reason}");
                let (outcome, stderr) = class.exec_failure(unavailable(*errno, reason).code, NOT_RUN);
                (outcome, stderr, LogLine::new(Level::Error, "action_launch_child", text))
            }
            StartError::NoSecrets => {
                let (outcome, stderr) = class.exec_failure(class.invalid_parameter(action), NO_SECRETS);
                (outcome, stderr, LogLine::new(Level::Error, "action_launch_child", missing_secrets_text(resource)))
            }
        }
    }
}

/// How an agent's process ended, with its output.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProcessExit {
    /// Exit code; `None` if a signal ended the process.
    pub code: Option<i32>,
    /// Number and name of the signal.
    pub signal: Option<(i32, String)>,
    /// Standard output without NUL bytes.
    pub stdout: String,
    /// Standard error without NUL bytes.
    pub stderr: String,
}
