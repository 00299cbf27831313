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

impl ConnectError {
    /// Returns the reason with what to do about it. `Display` has upstream's words, for the C libraries and the tools.
    fn explain(self) -> String {
        let text = match self {
            ConnectError::System(Errno::ECONNREFUSED | Errno::ENOENT) => {
                "the daemon does not run on this host; start Pacemaker, or wait until it has started"
            }
            ConnectError::System(Errno::EACCES | Errno::EPERM) => {
                "permission denied; run as root, or as a user in the group haclient"
            }
            ConnectError::System(Errno::ETIMEDOUT | Errno::EAGAIN) => "the daemon does not answer; see its log",
            ConnectError::System(Errno::ENOTCONN) => "the daemon has closed the connection; see its log",
            ConnectError::System(errno) => errno.desc(),
            ConnectError::Foreign { .. } => {
                return format!("another program has taken the daemon's socket: its {self}");
            }
        };
        text.to_owned()
    }
}

/// A failure to talk to a daemon. What a daemon refuses is an error of that daemon's module.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A local daemon does not run, or refuses this user.
    #[error("cannot connect: {}", .0.explain())]
    Connect(#[from] ConnectError),
    /// The connection has ended.
    #[error("the connection has ended: check that the daemon runs, and connect again")]
    Disconnected,
    /// The reply has not arrived in time. The daemon may still carry out the request.
    #[error("no reply in time: the daemon may still carry out the request, so check before you repeat it")]
    TimedOut,
    /// The request exceeds the IPC buffer, and was not sent.
    #[error("the request is too long: split it, or raise PCMK_ipc_buffer")]
    TooLong(#[from] EncodeError),
    /// The request was not sent. `EAGAIN` means that the daemon has had no room for it in time.
    #[error("cannot send: {}", explain_unsent(*.0))]
    Unsent(Errno),
    /// The daemon has sent something that its protocol does not allow.
    #[error("invalid message: {0}")]
    Invalid(String),
    /// Too many calls are open, or too many events were not fetched.
    #[error("too many calls or events are waiting: read the events more often")]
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

fn explain_unsent(errno: Errno) -> &'static str {
    match errno {
        Errno::EAGAIN => "the daemon is not reading its requests; this one has had no effect, so try again later",
        _ => errno.desc(),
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
            Error::Busy => RequestError::because(Errno::ENOBUFS, "too many calls or events are waiting"),
        }
    }
}
