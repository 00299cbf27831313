//! Exit codes, which all of pacemaker's programs share (`crm_exit_t`).

/// Declares the codes. Each has its name in C, and the words that the tools' XML output has for it.
macro_rules! codes {
    ($($(#[$doc:meta])+ $name:ident = $code:literal, $symbol:literal, $words:literal;)+) => {
        $($(#[$doc])+ pub const $name: u8 = $code;)+

        /// Returns the name that an exit code has in C; `None` for an unknown one.
        #[must_use]
        pub fn symbol(code: u8) -> Option<&'static str> {
            match code {
                $($name => Some($symbol),)+
                _ => None,
            }
        }

        /// Describes an exit code for users.
        #[must_use]
        pub fn describe(code: u8) -> &'static str {
            match code {
                $($name => $words,)+
                _ => describe(ERROR),
            }
        }
    };
}

codes! {
    /// Success.
    OK = 0, "CRM_EX_OK", "OK";
    /// Any other error.
    ERROR = 1, "CRM_EX_ERROR", "Error occurred";
    /// A value is invalid.
    INVALID_PARAMETER = 2, "CRM_EX_INVALID_PARAM", "Invalid parameter";
    /// The request is not supported.
    UNIMPLEMENTED = 3, "CRM_EX_UNIMPLEMENT_FEATURE", "Unimplemented";
    /// The user lacks the permission.
    NO_PRIVILEGE = 4, "CRM_EX_INSUFFICIENT_PRIV", "Insufficient privileges";
    /// Something that is needed is not installed.
    NOT_INSTALLED = 5, "CRM_EX_NOT_INSTALLED", "Not installed";
    /// A setting is missing.
    NOT_CONFIGURED = 6, "CRM_EX_NOT_CONFIGURED", "Not configured";
    /// A resource is stopped.
    NOT_RUNNING = 7, "CRM_EX_NOT_RUNNING", "Not running";
    /// A resource is promoted.
    PROMOTED = 8, "CRM_EX_PROMOTED", "Promoted";
    /// A promoted resource has failed.
    FAILED_PROMOTED = 9, "CRM_EX_FAILED_PROMOTED", "Failed in promoted role";
    /// The command line is wrong.
    USAGE = 64, "CRM_EX_USAGE", "Incorrect usage";
    /// An input is not XML.
    DATA = 65, "CRM_EX_DATAERR", "Invalid data given";
    /// There is no input.
    NO_INPUT = 66, "CRM_EX_NOINPUT", "Input file not available";
    /// A user does not exist.
    NO_USER = 67, "CRM_EX_NOUSER", "User does not exist";
    /// The cluster does not know a node.
    NO_HOST = 68, "CRM_EX_NOHOST", "Host does not exist";
    /// Another daemon does not answer.
    UNAVAILABLE = 69, "CRM_EX_UNAVAILABLE", "Necessary service unavailable";
    /// A request is invalid.
    SOFTWARE = 70, "CRM_EX_SOFTWARE", "Internal software bug";
    /// The operating system has failed.
    SYSTEM = 71, "CRM_EX_OSERR", "Operating system error occurred";
    /// A file of the system cannot be used.
    SYSTEM_FILE = 72, "CRM_EX_OSFILE", "System file not available";
    /// A socket is served by a process that may not do so.
    CANNOT_CREATE = 73, "CRM_EX_CANTCREAT", "Cannot create output file";
    /// A file cannot be written.
    IO = 74, "CRM_EX_IOERR", "I/O error occurred";
    /// Another attempt may succeed.
    TEMPORARY = 75, "CRM_EX_TEMPFAIL", "Temporary failure, try again";
    /// Another daemon refuses a request.
    PROTOCOL = 76, "CRM_EX_PROTOCOL", "Protocol violated";
    /// The system denies the permission.
    NO_PERMISSION = 77, "CRM_EX_NOPERM", "Insufficient privileges";
    /// The CIB is invalid.
    CONFIGURATION = 78, "CRM_EX_CONFIG", "Invalid configuration";
    /// The daemon must not be started again.
    FATAL = 100, "CRM_EX_FATAL", "Fatal error occurred, will not respawn";
    /// The host must be reset.
    RESET = 101, "CRM_EX_PANIC", "System panic required";
    /// The connection to the cluster is lost. The daemon is to be started again once the cluster is back.
    DISCONNECT = 102, "CRM_EX_DISCONNECT", "Not connected";
    /// The data is older than the CIB.
    OLD = 103, "CRM_EX_OLD", "Update was older than existing configuration";
    /// A digest is wrong.
    DIGEST = 104, "CRM_EX_DIGEST", "Digest mismatch";
    /// Something that the user names does not exist, such as a node or a folder.
    NO_SUCH_OBJECT = 105, "CRM_EX_NOSUCH", "No such object";
    /// The partition has no quorum.
    NO_QUORUM = 106, "CRM_EX_QUORUM", "Quorum required";
    /// The command needs `--force`.
    UNSAFE = 107, "CRM_EX_UNSAFE", "Operation not safe";
    /// Something that is to be created exists.
    EXISTS = 108, "CRM_EX_EXISTS", "Requested item already exists";
    /// Several things match where one must.
    MULTIPLE = 109, "CRM_EX_MULTIPLE", "Multiple items match request";
    /// A rule is no longer in effect.
    EXPIRED = 110, "CRM_EX_EXPIRED", "Requested item has expired";
    /// A rule is not in effect yet.
    NOT_YET = 111, "CRM_EX_NOT_YET_IN_EFFECT", "Requested item is not yet in effect";
    /// The outcome is not known yet.
    INDETERMINATE = 112, "CRM_EX_INDETERMINATE", "Could not determine status";
    /// The request cannot be handled now.
    UNSATISFIED = 113, "CRM_EX_UNSATISFIED", "Not applicable under current conditions";
    /// The cluster has no DC yet.
    NO_DC = 114, "CRM_EX_NO_DC", "DC is not yet elected";
    /// Something did not end in time.
    TIMEOUT = 124, "CRM_EX_TIMEOUT", "Timeout occurred";
    /// A resource may fail soon.
    DEGRADED = 190, "CRM_EX_DEGRADED", "Service is active but might fail soon";
    /// A promoted resource may fail soon.
    DEGRADED_PROMOTED = 191, "CRM_EX_DEGRADED_PROMOTED", "Service is promoted but might fail soon";
    /// There is no result.
    NONE = 193, "CRM_EX_NONE", "No exit status available";
}

/// Describes any number that a process may have ended with (`crm_exit_str()`).
#[must_use]
pub fn describe_any(code: i32) -> &'static str {
    match u8::try_from(code) {
        Ok(code) if code == u8::MAX || symbol(code).is_some() => describe(code),
        Ok(129..) => "Interrupted by signal",
        _ => "Unknown exit status",
    }
}
