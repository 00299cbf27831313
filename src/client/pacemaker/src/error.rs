//! Why there is no connection or no reply.

use core_ipc::EncodeError;
use core_messages::results::Code;
use nix::errno::Errno;

/// The reason why there is no connection to a local daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    /// The service cannot be reached.
    #[error("{}", .0.desc())]
    System(#[from] Errno),
    /// The process that offers the service does not run as one of pacemaker's daemons.
    #[error("process has uid {user} (expected {expected_user}) and gid {group} (expected {expected_group})")]
    Foreign {
        /// User of the process.
        user: u32,
        /// Group of the process.
        group: u32,
        /// User of pacemaker's daemons.
        expected_user: u32,
        /// Group of pacemaker's daemons.
        expected_group: u32,
    },
}

/// A failure to talk to a daemon. What a daemon refuses is an error of that daemon's module.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A local daemon does not run, or refuses this user.
    #[error("cannot connect: {0}")]
    Connect(#[from] ConnectError),
    /// The connection has ended.
    #[error("the connection has ended")]
    Disconnected,
    /// The reply has not arrived in time. The daemon may still carry out the request.
    #[error("no reply in time")]
    TimedOut,
    /// The request exceeds the IPC buffer, and was not sent.
    #[error(transparent)]
    TooLong(#[from] EncodeError),
    /// The request was not sent. `EAGAIN` means that the daemon has had no room for it in time.
    #[error("cannot send: {}", .0.desc())]
    Unsent(Errno),
    /// The daemon has sent something that its protocol does not allow.
    #[error("invalid message: {0}")]
    Invalid(String),
    /// Too many calls are open, or too many events were not fetched.
    #[error("too many calls or events are waiting")]
    Busy,
}

impl Error {
    /// Returns the error for a message that is invalid for this reason.
    pub fn invalid(reason: impl ToString) -> Error {
        Error::Invalid(reason.to_string())
    }

    /// Converts the errno of a failure to send.
    pub(crate) fn unsent(errno: Errno) -> Error {
        if errno == Errno::ENOTCONN { Error::Disconnected } else { Error::Unsent(errno) }
    }
}

/// An error as Pacemaker's tools report it: a code, which also gives the exit status, and a cause.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{code}{}", .cause.as_ref().map_or_default(|cause| format!(": {cause}")))]
pub struct RequestError {
    /// The reason as a number.
    pub code: Code,
    /// What the number does not tell the user.
    pub cause: Option<String>,
}

impl RequestError {
    /// Returns an error with its cause.
    pub fn because(code: impl Into<RequestError>, cause: impl ToString) -> RequestError {
        RequestError { cause: Some(cause.to_string()), ..code.into() }
    }
}

impl From<Code> for RequestError {
    fn from(code: Code) -> RequestError {
        RequestError { code, cause: None }
    }
}

impl From<std::io::Error> for RequestError {
    fn from(error: std::io::Error) -> RequestError {
        error.raw_os_error().map_or_else(|| RequestError::because(Errno::EIO, error), |errno| Code::new(errno).into())
    }
}

impl From<Errno> for RequestError {
    fn from(errno: Errno) -> RequestError {
        Code::new(errno as i32).into()
    }
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        match error {
            Error::Connect(ConnectError::System(errno)) | Error::Unsent(errno) => errno.into(),
            Error::Connect(foreign) => RequestError::because(Errno::ECONNABORTED, foreign),
            Error::Disconnected => Errno::ENOTCONN.into(),
            Error::TimedOut => Errno::ETIMEDOUT.into(),
            Error::TooLong(cause) => RequestError::because(Errno::EMSGSIZE, cause),
            Error::Invalid(cause) => RequestError::because(Errno::EPROTO, cause),
            Error::Busy => RequestError::because(Errno::ENOBUFS, error),
        }
    }
}
