//! Why the daemon cannot run, with the exit codes of LSB init scripts.

use core_heartbeat_engine::config::Problem;
use std::{fmt, io, process::ExitCode};

#[derive(Debug)]
pub(crate) enum Failure {
    /// A fault in one of the three files.
    Configuration(Problem),
    /// The object or step, and what the system said.
    System(String, io::Error),
}

impl Failure {
    /// Returns a function that names the object of an error.
    pub(crate) fn of<E: Into<io::Error>>(object: impl fmt::Display) -> impl FnOnce(E) -> Failure {
        move |error| Failure::System(object.to_string(), error.into())
    }

    /// Prints the reason and returns the exit code.
    pub(crate) fn report(&self) -> ExitCode {
        sys_os::print_error(format!("heartbeat: {self}\n"));
        ExitCode::from(match self {
            Failure::Configuration(_) => 6,
            Failure::System(_, error) if error.kind() == io::ErrorKind::PermissionDenied => 4,
            Failure::System(..) => 1,
        })
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Failure {
        Failure::Configuration(problem)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Configuration(problem) => problem.fmt(out),
            Failure::System(object, error) => write!(out, "{object}: {error}"),
        }
    }
}
