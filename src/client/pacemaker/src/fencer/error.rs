//! Why a request to the fencer has not succeeded.

use crate::{error::RequestError, session::CallId};
use core_agents::{ExecStatus, Outcome};
use core_messages::{fencer::errno, results::Code};
use nix::errno::Errno;

/// A failure of a request to the fencer. Only [`Error::Failed`] proves that the request has had no success.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is no connection, or no reply.
    #[error("fencer: {0}")]
    Connection(crate::Error),
    /// The fencer has refused the request, or a fence agent has failed.
    #[error("{}{}", explain(.0), .0.reason.as_ref().map_or_default(|reason| format!(" ({reason})")))]
    Failed(Outcome),
    /// The fencer has got an order, but has not reported its end in time. The fencing may still go on.
    #[error("the fencer has reported no result in time: the fencing may still go on, so check the history")]
    NoResult,
    /// The reply does not belong to the call.
    #[error("the reply does not belong to call {wanted}")]
    WrongReply {
        /// The call that was made.
        wanted: CallId,
        /// The call that the reply names, if any.
        found: Option<CallId>,
    },
}

// Not derived: the cause is part of the text, and a report of all sources would show it twice.
impl From<crate::Error> for Error {
    fn from(error: crate::Error) -> Error {
        Error::Connection(error)
    }
}

/// Returns what a failure means, and what to do.
fn explain(outcome: &Outcome) -> String {
    let text = match outcome.status {
        ExecStatus::NoFenceDevice => {
            "no fence device can do this: check the names of node and device, and the host lists"
        }
        ExecStatus::Timeout => "the fencing request has timed out: check the device, or raise the timeout",
        ExecStatus::NotInstalled => "the fence agent is missing: install it on the nodes",
        ExecStatus::NotSupported => "the fence agent lacks this action: choose another one",
        ExecStatus::NoSecrets => "the fence device's secret parameters cannot be read: set them with cibsecret",
        ExecStatus::Done => "the fence agent has failed: see the fencer's log for its output",
        _ => return format!("the fencing request has failed: {}", code_of(outcome)),
    };
    text.to_owned()
}

fn code_of(outcome: &Outcome) -> Code {
    Code::new(errno::of(outcome))
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        match error {
            Error::Connection(error) => error.into(),
            Error::Failed(outcome) => code_of(&outcome).into(),
            Error::NoResult => Errno::ETIME.into(),
            Error::WrongReply { .. } => Errno::ENOMSG.into(),
        }
    }
}
