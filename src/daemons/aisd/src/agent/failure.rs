//! The agent's exit codes, and the reasons that pacemaker shows for them.

use core_ais_messages::Error;
use std::io;
use std::path::PathBuf;

/// An exit code of the OCF standard.
#[derive(Clone, Copy)]
pub(crate) enum Exit {
    Success = 0,
    Failed = 1,
    Unimplemented = 3,
    NotConfigured = 6,
    NotRunning = 7,
    Promoted = 8,
    FailedPromoted = 9,
}

/// The reason why an action fails.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error("The parameter {name} must be {expected}")]
    Parameter { name: &'static str, expected: &'static str },
    #[error("Cannot use {path}: {1}", path = .0.display())]
    File(PathBuf, io::Error),
    #[error("{}", explain(*.0))]
    Request(#[from] Error),
    #[error("The component's process has ended")]
    Ended,
    #[error("The component has failed: {reason}")]
    Unhealthy { reason: String, is_active: bool },
    #[error("The component is neither active nor standby")]
    BetweenRoles,
    #[error("Process {0} still runs after SIGKILL")]
    Survived(u32),
}

fn explain(error: Error) -> String {
    let text = match error {
        Error::TryAgain | Error::Library => "No connection to aisd; start it before pacemaker",
        Error::NotExist => "aisd was restarted, and no longer knows the component",
        Error::Exist => "Another component on this node has the same name; set the parameter component",
        Error::Timeout => "The component has not registered or responded in time, or aisd hangs",
        Error::FailedOperation => "The component has ended, or has responded with an error",
        Error::TooBig => "The parameter attributes is too long",
        _ => return format!("aisd has refused the request: {error}"),
    };
    text.to_owned()
}

impl Failure {
    pub(crate) fn exit(&self) -> Exit {
        match self {
            Failure::Parameter { .. } | Failure::Request(Error::TooBig) => Exit::NotConfigured,
            Failure::Unhealthy { is_active: true, .. } => Exit::FailedPromoted,
            _ => Exit::Failed,
        }
    }
}
