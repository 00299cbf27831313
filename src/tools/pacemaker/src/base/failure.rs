//! How a tool, or a step of it, ends.

use core_messages::exit;
use pacemaker_client::RequestError;
use std::fmt::Display;

pub(crate) type Outcome<T = ()> = Result<T, Failure>;

/// An exit code other than 0, and its reason.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) code: u8,
    /// Empty if the output has it already.
    pub(crate) reason: String,
}

impl Failure {
    pub(crate) fn new(code: u8, reason: impl Display) -> Failure {
        Failure { code, reason: reason.to_string() }
    }

    /// Returns the failure of a wrong command line.
    pub(crate) fn usage(reason: impl Display) -> Failure {
        Failure::new(exit::USAGE, reason)
    }

    /// Returns the failure of a request: a text, and the error's description.
    pub(crate) fn of_request(text: impl Display, error: impl Into<RequestError>) -> Failure {
        let error = error.into();
        Failure::new(error.code.exit(), format_args!("{text}: {error}"))
    }

    /// Returns an exit code that needs no explanation.
    pub(crate) fn silent(code: u8) -> Failure {
        Failure::new(code, "")
    }

    /// Returns the failure of a command line without a command.
    pub(crate) fn no_command(examples: &str) -> Failure {
        Failure::usage(format_args!("A command is missing, such as {examples}; see --help"))
    }

    pub(super) fn message(&self, prefix: &str) -> String {
        if prefix.is_empty() { self.reason.clone() } else { format!("{prefix}: {}", self.reason) }
    }
}

/// Turns the errors of requests into the messages and exit codes that scripts know.
pub(crate) trait Explain<T> {
    /// Fails with a text that the error's description follows.
    fn or_fail(self, text: impl Display) -> Outcome<T>;
}

impl<T, E: Into<RequestError>> Explain<T> for Result<T, E> {
    fn or_fail(self, text: impl Display) -> Outcome<T> {
        self.map_err(|error| Failure::of_request(text, error))
    }
}
