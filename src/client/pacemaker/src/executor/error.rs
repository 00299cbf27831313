//! Why the executor has not carried out a request.

use core_messages::results::Code;
use nix::errno::Errno;

/// The reason why a request has failed. An agent that fails is no error, but has a [`Report`](super::Report).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is no connection or no reply.
    #[error("executor: {0}")]
    Connection(crate::Error),
    /// The executor has not accepted this client.
    #[error(transparent)]
    Registration(#[from] RegistrationError),
    /// This text is not the name of an agent.
    #[error("invalid agent '{0}': use a name such as ocf:heartbeat:IPaddr2 or systemd:nginx")]
    InvalidAgent(String),
    /// This process runs neither as root nor as the cluster's user.
    #[error("the executor only serves root and the cluster's user")]
    PermissionDenied,
    /// The resource is not registered.
    #[error("the executor does not know the resource: register it first")]
    UnknownResource,
    /// The executor has refused the request for another reason.
    #[error("the executor has refused the request ({0}): see its log")]
    Refused(Code),
}

// Not derived: the cause is part of the text, and a report of all sources would show it twice.
impl From<crate::Error> for Error {
    fn from(error: crate::Error) -> Error {
        Error::Connection(error)
    }
}

impl Error {
    /// Converts the negative result in a reply.
    pub(super) fn of_result(result: i32) -> Error {
        match Errno::from_raw(result.saturating_abs()) {
            Errno::EACCES => Error::PermissionDenied,
            Errno::ENODEV => Error::UnknownResource,
            _ => Error::Refused(Code::new(result)),
        }
    }
}

/// The reason why the reply to a registration is not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RegistrationError {
    /// The executor does not support the client's protocol version.
    #[error("Executor protocol version mismatch between client ({client}) and server ({})", or_null(.server.as_deref()))]
    Incompatible {
        /// The client's version.
        client: &'static str,
        /// The executor's version.
        server: Option<String>,
    },
    /// The reply is for this other operation.
    #[error("Invalid registration message: {}", or_null(.0.as_deref()))]
    OtherOperation(Option<String>),
    /// The reply has no client id.
    #[error("No registration token provided")]
    NoToken,
}

/// Returns a text as upstream's log shows it.
fn or_null(text: Option<&str>) -> &str {
    text.unwrap_or("(null)")
}
