//! Exit codes, which all of pacemaker's programs share (`crm_exit_t`).

/// Declares the codes. Each has the words that the tools' XML output has for it.
macro_rules! codes {
    ($($(#[$doc:meta])+ $name:ident = $code:literal, $words:literal;)+) => {
        $($(#[$doc])+ pub const $name: u8 = $code;)+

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
    OK = 0, "OK";
    /// Any other error.
    ERROR = 1, "Error occurred";
    /// The request is not supported.
    UNIMPLEMENTED = 3, "Unimplemented";
    /// The user lacks the permission.
    NO_PRIVILEGE = 4, "Insufficient privileges";
    /// The command line is wrong.
    USAGE = 64, "Incorrect usage";
    /// An input is not XML.
    DATA = 65, "Invalid data given";
    /// There is no input.
    NO_INPUT = 66, "Input file not available";
    /// A user does not exist.
    NO_USER = 67, "User does not exist";
    /// The cluster does not know a node.
    NO_HOST = 68, "Host does not exist";
    /// Another daemon does not answer.
    UNAVAILABLE = 69, "Necessary service unavailable";
    /// A request is invalid.
    SOFTWARE = 70, "Internal software bug";
    /// The operating system has failed.
    SYSTEM = 71, "Operating system error occurred";
    /// A socket is served by a process that may not do so.
    CANNOT_CREATE = 73, "Cannot create output file";
    /// A file cannot be written.
    IO = 74, "I/O error occurred";
    /// Another daemon refuses a request.
    PROTOCOL = 76, "Protocol violated";
    /// The CIB is invalid.
    CONFIGURATION = 78, "Invalid configuration";
    /// The daemon must not be started again.
    FATAL = 100, "Fatal error occurred, will not respawn";
    /// The host must be reset.
    RESET = 101, "System panic required";
    /// The connection to the cluster is lost. The daemon is to be started again once the cluster is back.
    DISCONNECT = 102, "Not connected";
    /// The data is older than the CIB.
    OLD = 103, "Update was older than existing configuration";
    /// Something that the user names does not exist, such as a node or a folder.
    NO_SUCH_OBJECT = 105, "No such object";
    /// The partition has no quorum.
    NO_QUORUM = 106, "Quorum required";
    /// Something that is to be created exists.
    EXISTS = 108, "Requested item already exists";
    /// Several things match where one must.
    MULTIPLE = 109, "Multiple items match request";
    /// The outcome is not known yet.
    INDETERMINATE = 112, "Could not determine status";
    /// The request cannot be handled now.
    UNSATISFIED = 113, "Not applicable under current conditions";
    /// Something did not end in time.
    TIMEOUT = 124, "Timeout occurred";
}
