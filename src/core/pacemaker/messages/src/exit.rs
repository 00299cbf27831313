//! Exit codes, which all of pacemaker's programs share (`crm_exit_t`).

/// Success.
pub const OK: u8 = 0;
/// Any other error.
pub const ERROR: u8 = 1;
/// The command line is wrong.
pub const USAGE: u8 = 64;
/// An input is not XML.
pub const DATA: u8 = 65;
/// There is no input.
pub const NO_INPUT: u8 = 66;
/// A user does not exist.
pub const NO_USER: u8 = 67;
/// Another daemon does not answer.
pub const UNAVAILABLE: u8 = 69;
/// A socket is served by a process that may not do so.
pub const CANNOT_CREATE: u8 = 73;
/// A file cannot be written.
pub const IO: u8 = 74;
/// Another daemon refuses a request.
pub const PROTOCOL: u8 = 76;
/// The CIB is invalid.
pub const CONFIGURATION: u8 = 78;
/// The daemon must not be started again.
pub const FATAL: u8 = 100;
/// The host must be reset.
pub const RESET: u8 = 101;
/// The connection to the cluster is lost. The daemon is to be started again once the cluster is back.
pub const DISCONNECT: u8 = 102;
/// Something that the user names does not exist, such as a node or a folder.
pub const NO_SUCH_OBJECT: u8 = 105;
/// Something did not end in time.
pub const TIMEOUT: u8 = 124;
