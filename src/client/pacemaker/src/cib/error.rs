//! Why a request to the CIB manager has failed.

use super::address::AddressError;
use crate::{
    error::{self, ConnectError, RequestError},
    session::CallId,
};
use core_messages::{cib::CibError, results::Code};
use nix::errno::Errno;

/// The reason why a request to the CIB manager has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The manager has refused the request. The CIB is unchanged.
    #[error(transparent)]
    Refused(CibError),
    /// The manager has reported a failure that [`CibError`] has no name for.
    #[error("{0}")]
    Failed(Code),
    /// There is no connection, or no reply.
    #[error(transparent)]
    Connection(#[from] error::Error),
    /// Another host's manager cannot be reached.
    #[error(transparent)]
    Address(#[from] AddressError),
    /// Another host's manager has not accepted the login of this user.
    #[error("the login of {0} was not accepted")]
    Login(String),
    /// The manager has replied to something else.
    #[error(transparent)]
    Mismatch(#[from] Mismatch),
}

/// A reply that does not fit its request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Mismatch {
    /// The reply to a registration or login names this operation.
    #[error("the reply to the registration has the operation {0}")]
    Operation(String),
    /// The reply to a registration or login has no id for the client.
    #[error("the reply to the registration has no client id")]
    NoClientId,
    /// The reply names no call.
    #[error("the reply has no call id")]
    NoCall,
    /// The reply names this other call.
    #[error("the reply is for call {0}")]
    OtherCall(CallId),
    /// The reply to a query has no output.
    #[error("the reply has no output")]
    NoOutput,
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        let not_connected = Code::from(CibError::NotConnected);
        match error {
            Error::Refused(reason) => Code::from(reason).into(),
            Error::Failed(code) => code.into(),
            // agents search for the words "not connected"
            Error::Connection(error::Error::Connect(ConnectError::System(Errno::ECONNREFUSED))) => not_connected.into(),
            Error::Connection(cause @ error::Error::Connect(_)) => {
                RequestError::because(not_connected, RequestError::from(cause))
            }
            Error::Connection(cause) => cause.into(),
            Error::Address(AddressError::Incomplete) => Errno::EINVAL.into(),
            Error::Address(AddressError::Unreachable) => Errno::ENOTCONN.into(),
            Error::Address(cause @ AddressError::Handshake) => RequestError::because(Errno::EPERM, cause),
            Error::Address(AddressError::Credentials(cause)) => RequestError::because(Errno::ENOKEY, cause),
            Error::Login(_) => RequestError::because(Errno::EPROTO, error),
            Error::Mismatch(Mismatch::NoOutput) => Code::from(CibError::NoMessage).into(),
            Error::Mismatch(_) => Errno::EPROTO.into(),
        }
    }
}
