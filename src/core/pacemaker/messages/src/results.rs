//! Converts and describes result codes: the negative ones of old functions, and the standard ones of new functions
//! (`crm/common/results.h`).

use crate::{cib::CibError, exit};
use core_types::{Change, Release};
use std::{fmt, io, ops::RangeInclusive};

/// A general error, as an old function's result without its sign (`pcmk_err_generic`).
pub const ERR_GENERIC: i32 = 201;
/// Standard code for an empty query result (`pcmk_rc_no_input`).
pub const RC_NO_INPUT: i32 = -1027;

/// The first of pacemaker's own standard codes. The others count down from it.
const RC_FIRST: i32 = -1001;

/// Pacemaker's own codes in their order: the old one without its sign, the end of the name, the description.
const PACEMAKER_CODES: [(Option<i32>, &str, &str); 39] = [
    (Some(ERR_GENERIC), "error", "Error"),
    (Some(217), "unknown_format", "Unknown output format"),
    (Some(216), "bad_nvpair", "Bad name/value pair given"),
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
];

/// Returns pacemaker's own standard codes in a release.
#[must_use]
pub fn own_codes(release: Release) -> RangeInclusive<i32> {
    (if release.has(Change::MoreResultCodes) { -1039 } else { -1033 })..=RC_FIRST
}

fn own(standard: i32) -> Option<(Option<i32>, &'static str, &'static str)> {
    PACEMAKER_CODES.get(usize::try_from(RC_FIRST.checked_sub(standard)?).ok()?).copied()
}

/// Returns the name of one of pacemaker's own standard codes, without `pcmk_rc_`.
#[must_use]
pub fn own_name(standard: i32) -> Option<&'static str> {
    own(standard).map(|(_, name, _)| name)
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
        match self.0 {
            libc::EACCES => exit::NO_PRIVILEGE,
            libc::ENOTSUP => exit::UNIMPLEMENTED,
            libc::ENODEV | libc::ENOENT | libc::ENXIO => exit::NO_SUCH_OBJECT,
            libc::EEXIST => exit::EXISTS,
            libc::ENOTUNIQ => exit::MULTIPLE,
            libc::EAGAIN | libc::EBUSY => exit::UNSATISFIED,
            libc::ETIME | libc::ETIMEDOUT => exit::TIMEOUT,
            libc::ECONNABORTED | libc::ECONNREFUSED | libc::ECONNRESET | libc::ENOTCONN => exit::DISCONNECT,
            libc::EBADMSG | libc::EMSGSIZE | libc::ENOMSG | libc::EPROTO | libc::EPROTONOSUPPORT => exit::PROTOCOL,
            libc::EBADF | libc::EFAULT | libc::EINVAL | libc::ENOSYS | libc::EOVERFLOW => exit::SOFTWARE,
            libc::ECOMM | libc::ENOMEM => exit::SYSTEM,
            libc::EIO => exit::IO,
            _ if self == CibError::Schema || self == CibError::Transform => exit::CONFIGURATION,
            _ if self == CibError::OldData => exit::OLD,
            _ => exit::ERROR,
        }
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
