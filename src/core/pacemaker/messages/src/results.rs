//! Converts and describes result codes: the negative ones of old functions, and the standard ones of new functions
//! (`crm/common/results.h`).

use crate::{cib::CibError, exit};
use core_types::{Change, Release};
use std::{fmt, io, ops::RangeInclusive};

/// A general error, as an old function's result without its sign (`pcmk_err_generic`).
pub const ERR_GENERIC: i32 = 201;
/// Standard code for an empty query result (`pcmk_rc_no_input`).
pub const RC_NO_INPUT: i32 = -1027;
/// Standard code for a question without an answer (`pcmk_rc_undetermined`).
pub const RC_UNDETERMINED: i32 = -1022;
/// Standard code for an invalid value (`pcmk_rc_bad_input`).
pub const RC_BAD_INPUT: i32 = -1035;
/// The result of an old function for an invalid pair of a name and a value, without its sign (`pcmk_err_bad_nvpair`).
pub const ERR_BAD_PAIR: i32 = 216;
/// Standard code for a daemon's socket that belongs to a stranger (`pcmk_rc_ipc_unauthorized`).
pub const RC_UNAUTHORIZED: i32 = -1018;
/// Standard code for a failure without a more specific one (`pcmk_rc_error`).
pub const RC_ERROR: i32 = -1001;
/// `pcmk_rc_op_unsatisfied`.
pub const RC_UNSATISFIED: i32 = -1021;
/// `pcmk_rc_unpack_error`.
pub const RC_UNPACK_ERROR: i32 = -1032;
/// `pcmk_rc_node_unknown`.
pub const RC_NODE_UNKNOWN: i32 = -1005;
/// `pcmk_rc_schema_validation`.
pub const RC_SCHEMA_VALIDATION: i32 = -1016;
/// `pcmk_rc_before_range`.
pub const RC_BEFORE_RANGE: i32 = -1023;
/// `pcmk_rc_within_range`.
pub const RC_WITHIN_RANGE: i32 = -1024;
/// `pcmk_rc_after_range`.
pub const RC_AFTER_RANGE: i32 = -1025;
/// `pcmk_rc_no_output`.
pub const RC_NO_OUTPUT: i32 = -1026;
/// `pcmk_rc_dot_error`.
pub const RC_DOT_ERROR: i32 = -1029;
/// `pcmk_rc_graph_error`.
pub const RC_GRAPH_ERROR: i32 = -1030;
/// `pcmk_rc_invalid_transition`.
pub const RC_INVALID_TRANSITION: i32 = -1031;
/// `pcmk_rc_duplicate_id`.
pub const RC_DUPLICATE_ID: i32 = -1033;
/// `pcmk_rc_no_dc`.
pub const RC_NO_DC: i32 = -1040;

/// The first of pacemaker's own standard codes. The others count down from it.
const RC_FIRST: i32 = -1001;

/// Pacemaker's own codes in their order: the old one without its sign, the end of the name, the description.
const PACEMAKER_CODES: [(Option<i32>, &str, &str); 43] = [
    (Some(ERR_GENERIC), "error", "Error"),
    (Some(217), "unknown_format", "Unknown output format"),
    (Some(ERR_BAD_PAIR), "bad_nvpair", "Bad name/value pair given"),
    (Some(215), "already", "Already in requested state"),
    (Some(214), "node_unknown", "Node not found"),
    (Some(213), "multiple", "Resource active on multiple nodes"),
    (Some(212), "cib_corrupt", "Could not parse on-disk configuration"),
    (Some(210), "cib_save", "Could not save new configuration to disk"),
    (Some(209), "cib_backup", "Could not archive previous configuration"),
    (Some(208), "cib_modified", "On-disk configuration was manually modified"),
    (Some(207), "diff_resync", "Application of update diff failed, requesting full refresh"),
    (Some(206), "diff_failed", "Application of update diff failed"),
    (Some(205), "old_data", "Update was older than existing configuration"),
    (Some(204), "transform_failed", "Schema transform failed"),
    (Some(211), "schema_unchanged", "Schema is already the latest available"),
    (Some(203), "schema_validation", "Update does not conform to the configured schema"),
    (Some(202), "no_quorum", "Operation requires quorum"),
    (None, "ipc_unauthorized", "IPC server is blocked by unauthorized process"),
    (None, "ipc_unresponsive", "IPC server is unresponsive"),
    (None, "ipc_pid_only", "IPC server process is active but not accepting connections"),
    (None, "op_unsatisfied", "Not applicable under current conditions"),
    (None, "undetermined", "Result undetermined"),
    (None, "before_range", "Result occurs before given range"),
    (None, "within_range", "Result occurs within given range"),
    (None, "after_range", "Result occurs after given range"),
    (None, "no_output", "Output message produced no output"),
    (None, "no_input", "Input file not available"),
    (None, "underflow", "Value too small to be stored in data type"),
    (None, "dot_error", "Error writing dot(1) file"),
    (None, "graph_error", "Error writing graph file"),
    (None, "invalid_transition", "Cluster simulation produced invalid transition"),
    (None, "unpack_error", "Unable to parse CIB XML"),
    (None, "duplicate_id", "Two or more XML elements have the same ID"),
    (None, "disabled", "Disabled"),
    (None, "bad_input", "Bad input value provided"),
    (None, "bad_xml_patch", "Bad XML patch format"),
    (None, "no_transaction", "No active transaction found"),
    (None, "ns_resolution", "Nameserver resolution error"),
    (None, "compression", "Compression/decompression error"),
    (None, "no_dc", "DC is not yet elected"),
    (None, "ipc_more", "More IPC message fragments to send"),
    (None, "cs_internal", "Internal corosync error"),
    (None, "digest_mismatch", "Digest does not match expected value"),
];

/// Returns pacemaker's own standard codes in a release.
#[must_use]
pub fn own_codes(release: Release) -> RangeInclusive<i32> {
    let additions =
        [(Change::CodeForWrongDigest, -1043), (Change::CodeForMissingDc, -1041), (Change::MoreResultCodes, -1039)];
    let newest = additions.into_iter().find(|(change, _)| release.has(*change));

    newest.map_or(RC_DUPLICATE_ID, |(_, lowest)| lowest)..=RC_FIRST
}

fn own(standard: i32) -> Option<(Option<i32>, &'static str, &'static str)> {
    PACEMAKER_CODES.get(usize::try_from(RC_FIRST.checked_sub(standard)?).ok()?).copied()
}

/// Returns the name of one of pacemaker's own standard codes, without `pcmk_rc_`.
fn own_name(standard: i32) -> Option<&'static str> {
    own(standard).map(|(_, name, _)| name)
}

/// Returns the name of an errno, unless pacemaker has none for it.
fn errno_name(errno: i32) -> Option<&'static str> {
    macro_rules! names {
        ($($name:ident)+) => { match errno { $(libc::$name => Some(stringify!($name)),)+ _ => None } };
    }
    names! {
        E2BIG EACCES EADDRINUSE EADDRNOTAVAIL EAFNOSUPPORT EAGAIN EALREADY EBADE EBADF EBADFD EBADMSG EBADR EBADRQC
        EBADSLT EBUSY ECANCELED ECHILD ECHRNG ECOMM ECONNABORTED ECONNREFUSED ECONNRESET EDEADLOCK EDESTADDRREQ EDOM
        EDQUOT EEXIST EFAULT EFBIG EHOSTDOWN EHOSTUNREACH EIDRM EILSEQ EINPROGRESS EINTR EINVAL EIO EISCONN EISDIR
        EISNAM EKEYEXPIRED EKEYREJECTED EKEYREVOKED EL2HLT EL2NSYNC EL3HLT EL3RST ELIBACC ELIBBAD ELIBEXEC ELIBMAX
        ELIBSCN ELOOP EMEDIUMTYPE EMFILE EMLINK EMSGSIZE EMULTIHOP ENAMETOOLONG ENETDOWN ENETRESET ENETUNREACH ENFILE
        ENOBUFS ENODATA ENODEV ENOENT ENOEXEC ENOKEY ENOLCK ENOLINK ENOMEDIUM ENOMEM ENOMSG ENONET ENOPKG ENOPROTOOPT
        ENOSPC ENOSR ENOSTR ENOSYS ENOTBLK ENOTCONN ENOTDIR ENOTEMPTY ENOTSOCK ENOTTY ENOTUNIQ ENXIO EOPNOTSUPP
        EOVERFLOW EPERM EPFNOSUPPORT EPIPE EPROTO EPROTONOSUPPORT EPROTOTYPE ERANGE EREMCHG EREMOTE EREMOTEIO ERESTART
        EROFS ESHUTDOWN ESOCKTNOSUPPORT ESPIPE ESRCH ESTALE ESTRPIPE ETIME ETIMEDOUT ETXTBSY EUCLEAN EUNATCH EUSERS
        EXDEV EXFULL
    }
}

/// Returns the name that a standard code has in C (`pcmk_rc_name()`); `None` for an unknown one.
#[must_use]
pub fn standard_name(standard: i32) -> Option<String> {
    match standard {
        ..0 => own_name(standard).map(|name| format!("pcmk_rc_{name}")),
        0 => Some("pcmk_rc_ok".to_owned()),
        errno => errno_name(errno).map(str::to_owned),
    }
}

/// Does the same for a legacy result, whatever its sign (`pcmk_errorname()`).
#[must_use]
pub fn legacy_name(old: i32) -> Option<String> {
    let standard = legacy_to_rc(old);
    match own_name(standard) {
        Some("error") => Some("pcmk_err_generic".to_owned()),
        Some("schema_unchanged") => None,
        Some(name) => Some(format!("pcmk_err_{name}")),
        None => standard_name(standard),
    }
}

/// Returns the exit code of a program that ends with a standard code (`pcmk_rc2exitc()`).
#[must_use]
pub fn exit_code(standard: i32, release: Release) -> u8 {
    let is_newer = release.has(Change::MoreResultCodes);
    let Some(name) = own_name(standard).filter(|_| own_codes(release).contains(&standard)) else {
        return exit_code_of_errno(standard);
    };
    match name {
        "no_output" if is_newer => exit::OK,
        "node_unknown" | "ns_resolution" if is_newer => exit::NO_HOST,
        "within_range" => exit::OK,
        "bad_nvpair" => exit::INVALID_PARAMETER,
        "bad_input" | "bad_xml_patch" => exit::DATA,
        "no_input" => exit::NO_INPUT,
        "underflow" | "compression" | "cs_internal" => exit::SOFTWARE,
        "no_dc" => exit::NO_DC,
        "digest_mismatch" => exit::DIGEST,
        "no_output" | "dot_error" | "graph_error" => exit::IO,
        "schema_validation" | "transform_failed" | "unpack_error" => exit::CONFIGURATION,
        "cib_corrupt" if release.has(Change::CorruptCibIsBadConfiguration) => exit::CONFIGURATION,
        "old_data" => exit::OLD,
        "node_unknown" | "unknown_format" | "no_transaction" => exit::NO_SUCH_OBJECT,
        "no_quorum" => exit::NO_QUORUM,
        "already" => exit::EXISTS,
        "multiple" | "duplicate_id" => exit::MULTIPLE,
        "after_range" => exit::EXPIRED,
        "before_range" => exit::NOT_YET,
        "undetermined" => exit::INDETERMINATE,
        "op_unsatisfied" => exit::UNSATISFIED,
        _ => exit::ERROR,
    }
}

fn exit_code_of_errno(errno: i32) -> u8 {
    match errno {
        0 => exit::OK,
        libc::EACCES => exit::NO_PRIVILEGE,
        libc::ENOTSUP => exit::UNIMPLEMENTED,
        libc::ENODEV | libc::ENOENT | libc::ENXIO => exit::NO_SUCH_OBJECT,
        libc::EEXIST => exit::EXISTS,
        libc::ENOTUNIQ => exit::MULTIPLE,
        libc::EAGAIN | libc::EBUSY => exit::UNSATISFIED,
        libc::ETIME | libc::ETIMEDOUT => exit::TIMEOUT,
        libc::ECONNABORTED | libc::ECONNREFUSED | libc::ECONNRESET | libc::ENOTCONN => exit::DISCONNECT,
        libc::EBADMSG | libc::EMSGSIZE | libc::ENOMSG => exit::PROTOCOL,
        libc::ENOPROTOOPT | libc::EPROTO | libc::EPROTONOSUPPORT | libc::EPROTOTYPE => exit::PROTOCOL,
        libc::EBADF | libc::EFAULT | libc::EINVAL | libc::ENOSYS | libc::EOVERFLOW => exit::SOFTWARE,
        libc::ECOMM | libc::ENOMEM => exit::SYSTEM,
        libc::EIO => exit::IO,
        _ => exit::ERROR,
    }
}

/// Returns the OCF code of an agent that ends with a standard code (`pcmk_rc2ocf()`).
#[must_use]
pub fn ocf_code(standard: i32) -> u8 {
    // these exit codes are the same in OCF
    match exit_code(standard, Release::OLDEST) {
        code @ (exit::INVALID_PARAMETER | exit::UNIMPLEMENTED | exit::NO_PRIVILEGE) => code,
        _ if standard == 0 => exit::OK,
        _ => exit::ERROR,
    }
}

/// Converts a legacy result (0, a negative errno or `pcmk_err_*`) to a standard code (`pcmk_legacy2rc()`).
#[must_use]
pub fn legacy_to_rc(old: i32) -> i32 {
    let old = old.saturating_abs();
    (0..).zip(PACEMAKER_CODES).find(|(_, own)| own.0 == Some(old)).map_or(old, |(place, _)| RC_FIRST - place)
}

/// Converts a standard code to a legacy result (`pcmk_rc2legacy()`). Unknown negative codes become `-ERR_GENERIC`.
#[must_use]
pub fn rc_to_legacy(standard: i32) -> i32 {
    if standard >= 0 { -standard } else { -own(standard).and_then(|own| own.0).unwrap_or(ERR_GENERIC) }
}

/// Returns the text for a legacy result or an errno, whatever its sign (`pcmk_strerror()`).
#[must_use]
pub fn describe(old: i32) -> String {
    describe_standard(legacy_to_rc(old))
}

/// Returns the text for a standard code (`pcmk_rc_str()`).
#[must_use]
pub fn describe_standard(standard: i32) -> String {
    match standard {
        ..0 => own(standard).map_or("Error", |own| own.2).to_owned(),
        0 => "OK".to_owned(),
        errno => {
            let text = io::Error::from_raw_os_error(errno).to_string();
            text.rsplit_once(" (os error").map_or(&*text, |(words, _)| words).to_owned()
        }
    }
}

/// A kind of result codes (`enum pcmk_result_type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Those of old functions, whose sign does not matter.
    Legacy,
    /// Those of new functions.
    Standard,
    /// Those of programs.
    Exit,
}

impl Family {
    /// Converts the number that a family has in C.
    #[must_use]
    pub fn of(number: u32) -> Option<Family> {
        [Family::Legacy, Family::Standard, Family::Exit].into_iter().find(|family| *family as u32 == number)
    }

    /// Returns the codes that have a name in a release.
    pub fn codes(self, release: Release) -> impl Iterator<Item = i32> {
        let own = (self == Family::Standard).then(|| own_codes(release));
        own.into_iter().flatten().chain(0..=255).filter(move |code| self.known_name(*code, release).is_some())
    }

    /// Returns a code's name in C, or a placeholder.
    #[must_use]
    pub fn name(self, code: i32, release: Release) -> String {
        let unknown = if self == Family::Exit { "CRM_EX_UNKNOWN" } else { "Unknown" };
        self.known_name(code, release).unwrap_or_else(|| unknown.to_owned())
    }

    /// Describes a code.
    #[must_use]
    pub fn describe(self, code: i32, release: Release) -> String {
        let code = self.hide_later(code, release);
        match self {
            Family::Legacy => describe(code),
            Family::Standard => describe_standard(code),
            Family::Exit => exit::describe_any(code).to_owned(),
        }
    }

    fn known_name(self, code: i32, release: Release) -> Option<String> {
        let code = self.hide_later(code, release);
        match self {
            Family::Legacy => legacy_name(code),
            Family::Standard => standard_name(code),
            Family::Exit => exit::symbol(code.try_into().ok()?).map(str::to_owned),
        }
    }

    /// Replaces a code that only later releases have by one that none has.
    fn hide_later(self, code: i32, release: Release) -> i32 {
        let is_later = match self {
            Family::Legacy => false,
            Family::Standard => code < *own_codes(release).start(),
            Family::Exit => code == i32::from(exit::NO_DC) && !release.has(Change::CodeForMissingDc),
        };
        if is_later { -1 } else { code }
    }
}

/// The reason why a request has failed: an errno or one of pacemaker's own codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code(i32);

impl Code {
    /// Converts a legacy result or an errno, whatever its sign.
    #[must_use]
    pub fn new(old: i32) -> Code {
        Code(old.saturating_abs())
    }

    /// Returns the standard code.
    #[must_use]
    pub fn standard(self) -> i32 {
        legacy_to_rc(self.0)
    }

    /// Returns the exit code of a tool that fails for this reason.
    #[must_use]
    pub fn exit(self) -> u8 {
        exit_code(self.standard(), Release::OLDEST)
    }
}

impl From<CibError> for Code {
    fn from(error: CibError) -> Code {
        Code::new(error.rc())
    }
}

impl PartialEq<CibError> for Code {
    fn eq(&self, error: &CibError) -> bool {
        *self == Code::from(*error)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&describe(self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_survive_conversion_in_both_directions() {
        for code in PACEMAKER_CODES.into_iter().filter_map(|(code, ..)| code) {
            assert_eq!(rc_to_legacy(legacy_to_rc(-code)), -code);
        }
        assert_eq!(legacy_to_rc(-ERR_GENERIC), -1001);
        assert_eq!(legacy_to_rc(-22), 22);
        assert_eq!(rc_to_legacy(22), -22);
        assert_eq!(rc_to_legacy(-9999), -ERR_GENERIC);
        assert_eq!(legacy_to_rc(0), 0);
        assert!(describe(-207).contains("refresh"));
        assert_eq!(describe(-22), "Invalid argument");
        assert_eq!(describe(0), "OK");
    }
}
