//! Why a request to the fencer has not succeeded.

use crate::{error::RequestError, session::CallId};
use core_agents::Outcome;
use core_messages::{fencer::errno, results::Code};
use nix::errno::Errno;

/// A failure of a request to the fencer. Only [`Error::Failed`] proves that the request has had no success.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is no connection, or no reply.
    #[error(transparent)]
    Connection(#[from] crate::error::Error),
    /// The fencer has refused the request, or a fence agent has failed.
    #[error("{}{}", code_of(.0), .0.reason.as_ref().map_or_default(|reason| format!(" ({reason})")))]
    Failed(Outcome),
    /// The fencer has got an order, but has not reported its end in time. The fencing may still go on.
    #[error("the fencer has reported no result in time")]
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
