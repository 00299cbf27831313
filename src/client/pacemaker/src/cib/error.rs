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
    #[error("the CIB manager has refused the request: {}", explain(*.0))]
    Refused(CibError),
    /// The manager has reported a failure that [`CibError`] has no name for.
    #[error("the request has failed in the CIB manager ({0}): see its log")]
    Failed(Code),
    /// There is no connection, or no reply.
    #[error("CIB manager: {0}")]
    Connection(error::Error),
    /// Another host's manager cannot be reached.
    #[error(transparent)]
    Address(#[from] AddressError),
    /// Another host's manager has not accepted the login of this user.
    #[error("the login of {0} was not accepted: check the password, and that the user is in the group haclient")]
    Login(String),
    /// The manager has replied to something else.
    #[error(transparent)]
    Mismatch(#[from] Mismatch),
}

// Not derived: the cause is part of the text, and a report of all sources would show it twice.
impl From<error::Error> for Error {
    fn from(error: error::Error) -> Error {
        Error::Connection(error)
    }
}

/// Returns what a refusal means, and what to do. Its own `Display` has upstream's words, for the C libraries and the tools.
fn explain(reason: CibError) -> &'static str {
    match reason {
        CibError::Invalid => "it is invalid; check the section, the XPath and the element's id",
        CibError::NotFound => "the CIB has no such element; check its section, name and id, or create it first",
        CibError::Exists => "an element with this name and id exists already; modify or replace it",
        CibError::Denied => "the ACLs do not allow it; run as root, or give the user a role that does",
        CibError::NotPrimary => "this node's manager is not the primary one; try again once the cluster has a DC",
        CibError::NotConnected => "it cannot reach the other nodes; check that Corosync runs",
        CibError::TimedOut => "the cluster has not replied in time; query whether the change was made",
        CibError::TooLong => "the reply is too long; query a smaller part, or raise PCMK_ipc_buffer",
        CibError::FeatureSet => "the CIB's crm_feature_set is newer than this node's; upgrade the node",
        CibError::Unsupported => "the operation is unknown, or cannot be part of a transaction",
        CibError::NoMessage => "a part of the patchset is missing; create it again",
        CibError::Ambiguous => "the patchset changes several trees at once; split it",
        CibError::Schema => "the CIB would not match its schema; check the names, attributes and ids of the elements",
        CibError::SchemaUnchanged => "the CIB has the latest schema already",
        CibError::Transform => "the CIB cannot be converted to a newer schema; crm_verify shows why",
        CibError::OldData => "its version is older than the CIB's; query the CIB, and make the change again",
        CibError::DiffFailed | CibError::DiffResync => {
            "the patchset does not fit the CIB; query the CIB, and make the change again"
        }
    }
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
            Error::Login(user) => RequestError::because(Errno::EPROTO, format!("the login of {user} was not accepted")),
            Error::Mismatch(Mismatch::NoOutput) => Code::from(CibError::NoMessage).into(),
            Error::Mismatch(_) => Errno::EPROTO.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_get_advice_and_tools_get_upstream_s_words() {
        let not_running = Error::from(error::Error::Connect(Errno::ECONNREFUSED.into()));
        for (error, advice, upstream) in [
            (Error::Refused(CibError::NotFound), "the CIB has no such element; check", "No such device or address"),
            (
                not_running,
                "CIB manager: cannot connect: the daemon does not run",
                "Transport endpoint is not connected",
            ),
        ] {
            assert!(error.to_string().contains(advice), "{error}");
            assert_eq!(RequestError::from(error).to_string(), upstream);
        }
    }
}
