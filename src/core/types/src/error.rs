//! Defines `cs_error_t`, the error type of corosync's C interfaces.

use std::ffi::CStr;

/// The errors of corosync's interfaces, numbered as in `corotypes.h`. `CS_OK` (1) is not an error: functions return
/// `Result<_, CsError>`, which [`CsError::code`] converts for the C interface or a reply.
///
/// `Display` explains an error to the user of a Rust program. Texts that must equal upstream's use [`CsError::name`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[repr(i32)]
#[allow(missing_docs, reason = "the message of each variant says it")]
pub enum CsError {
    #[error("no connection to Corosync: check that it runs, and connect again")]
    Library = 2,
    #[error("Corosync does not know this version of the request: upgrade Corosync")]
    Version = 3,
    #[error("the service has not been initialised: connect first")]
    Init = 4,
    #[error("Corosync has not answered in time: see its log")]
    Timeout = 5,
    #[error("Corosync is busy, probably with a membership change: try again")]
    TryAgain = 6,
    #[error("Corosync has refused an argument or the configuration: check the values, and see its log")]
    InvalidParam = 7,
    #[error("out of memory")]
    NoMemory = 8,
    #[error("unknown handle: use one that this connection has returned and not yet released")]
    BadHandle = 9,
    #[error(
        "another operation is in the way, such as a leave of the group or a veto on shutdown: try later, on a new connection"
    )]
    Busy = 10,
    #[error("permission denied: run as root, or admit the user in /etc/corosync/uidgid.d; some keys are read-only")]
    Access = 11,
    #[error("no such key, node, tracker or device, or no group has been joined: check the name or id")]
    NotExist = 12,
    #[error("the name is too long or invalid: a key has 3 to 255 characters, and a group's name up to 128 bytes")]
    NameTooLong = 13,
    #[error("the group is joined, or the tracker or device exists already: end that first")]
    Exist = 14,
    #[error("no space left: check the size of /dev/shm")]
    NoSpace = 15,
    #[error("the request was interrupted, for example by a membership change: repeat it")]
    Interrupt = 16,
    #[error("the name is unknown: check its spelling")]
    NameNotFound = 17,
    #[error("Corosync has reached a limit, such as that of group members: see its log")]
    NoResources = 18,
    #[error("this version of Corosync does not support the request")]
    NotSupported = 19,
    #[error("the request is not allowed in this state")]
    BadOperation = 20,
    #[error("the operation has failed: see Corosync's log")]
    FailedOperation = 21,
    #[error("a message was malformed or outdated: see Corosync's log")]
    MessageError = 22,
    #[error("the queue is full: read the waiting events, and try again")]
    QueueFull = 23,
    #[error("the queue is not available")]
    QueueNotAvailable = 24,
    #[error("invalid flags: check their combination")]
    BadFlags = 25,
    #[error("the message does not fit the IPC buffer: send less at once")]
    TooBig = 26,
    #[error("the iteration has no more entries")]
    NoSections = 27,
    #[error("the context is unknown")]
    ContextNotFound = 28,
    #[error("too many groups: leave one first")]
    TooManyGroups = 30,
    #[error("Corosync has refused the request for security reasons: run as root")]
    Security = 100,
}

/// `CS_OK`.
const OK: i32 = 1;

/// Each error with the name of its C constant.
const NAMES: [(CsError, &CStr); 29] = [
    (CsError::Library, c"CS_ERR_LIBRARY"),
    (CsError::Version, c"CS_ERR_VERSION"),
    (CsError::Init, c"CS_ERR_INIT"),
    (CsError::Timeout, c"CS_ERR_TIMEOUT"),
    (CsError::TryAgain, c"CS_ERR_TRY_AGAIN"),
    (CsError::InvalidParam, c"CS_ERR_INVALID_PARAM"),
    (CsError::NoMemory, c"CS_ERR_NO_MEMORY"),
    (CsError::BadHandle, c"CS_ERR_BAD_HANDLE"),
    (CsError::Busy, c"CS_ERR_BUSY"),
    (CsError::Access, c"CS_ERR_ACCESS"),
    (CsError::NotExist, c"CS_ERR_NOT_EXIST"),
    (CsError::NameTooLong, c"CS_ERR_NAME_TOO_LONG"),
    (CsError::Exist, c"CS_ERR_EXIST"),
    (CsError::NoSpace, c"CS_ERR_NO_SPACE"),
    (CsError::Interrupt, c"CS_ERR_INTERRUPT"),
    (CsError::NameNotFound, c"CS_ERR_NAME_NOT_FOUND"),
    (CsError::NoResources, c"CS_ERR_NO_RESOURCES"),
    (CsError::NotSupported, c"CS_ERR_NOT_SUPPORTED"),
    (CsError::BadOperation, c"CS_ERR_BAD_OPERATION"),
    (CsError::FailedOperation, c"CS_ERR_FAILED_OPERATION"),
    (CsError::MessageError, c"CS_ERR_MESSAGE_ERROR"),
    (CsError::QueueFull, c"CS_ERR_QUEUE_FULL"),
    (CsError::QueueNotAvailable, c"CS_ERR_QUEUE_NOT_AVAILABLE"),
    (CsError::BadFlags, c"CS_ERR_BAD_FLAGS"),
    (CsError::TooBig, c"CS_ERR_TOO_BIG"),
    (CsError::NoSections, c"CS_ERR_NO_SECTIONS"),
    (CsError::ContextNotFound, c"CS_ERR_CONTEXT_NOT_FOUND"),
    (CsError::TooManyGroups, c"CS_ERR_TOO_MANY_GROUPS"),
    (CsError::Security, c"CS_ERR_SECURITY"),
];

impl CsError {
    /// Returns the name of the C constant, such as `CS_ERR_LIBRARY`.
    pub fn name(self) -> &'static str {
        self.c_name().to_str().expect("the names are ASCII")
    }

    /// Returns [`CsError::name`] for C.
    pub fn c_name(self) -> &'static CStr {
        NAMES.iter().find(|(error, _)| *error == self).expect("every error has a row").1
    }

    /// Returns the `cs_error_t` of a result.
    pub fn code<T>(result: Result<T, CsError>) -> i32 {
        result.map_or_else(|error| error as i32, |_| OK)
    }

    /// Converts a `cs_error_t` from a reply. Numbers that are not in `corotypes.h` become `CS_ERR_LIBRARY`.
    pub fn check(code: i32) -> Result<(), CsError> {
        if code == OK {
            return Ok(());
        }
        Err(NAMES.into_iter().map(|(error, _)| error).find(|&error| error as i32 == code).unwrap_or(CsError::Library))
    }

    /// Converts a positive errno of libqb or a system call like the reference's libraries (`qb_to_cs_error`).
    pub fn from_errno(errno: i32) -> CsError {
        use libc as e;
        match errno {
            e::EBADF => CsError::BadHandle,
            e::ENOMEM => CsError::NoMemory,
            e::ENOMSG | e::ENOBUFS | e::ETIMEDOUT | e::EAGAIN => CsError::TryAgain,
            e::EBADE => CsError::FailedOperation,
            e::ETIME => CsError::Timeout,
            e::EINVAL => CsError::InvalidParam,
            e::EBUSY => CsError::Busy,
            e::EACCES => CsError::Access,
            e::EOVERFLOW => CsError::NameTooLong,
            e::EEXIST => CsError::Exist,
            e::ENOSPC => CsError::NoSpace,
            e::EINTR => CsError::Interrupt,
            e::ENOENT | e::ENODEV => CsError::NotExist,
            e::ENOSYS | e::ENOTSUP => CsError::NotSupported,
            e::EBADMSG => CsError::MessageError,
            e::EMSGSIZE | e::E2BIG => CsError::TooBig,
            _ => CsError::Library,
        }
    }
}
