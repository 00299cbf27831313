//! Converts and describes result codes: the negative ones of old functions, and the standard ones of new functions
//! (`crm/common/results.h`).

use crate::{cib::CibError, exit};
use std::{fmt, io};

/// A general error, as an old function's result without its sign (`pcmk_err_generic`).
pub const ERR_GENERIC: i32 = 201;
/// Standard code for an empty query result (`pcmk_rc_no_input`).
pub const RC_NO_INPUT: i32 = -1027;

/// Pacemaker's own codes: the old one without its sign, the standard one, the description.
const PACEMAKER_CODES: [(i32, i32, &str); 17] = [
    (ERR_GENERIC, -1001, "Error"),
    (202, -1017, "Operation requires quorum"),
    (203, -1016, "Update does not conform to the configured schema"),
    (204, -1014, "Schema transform failed"),
    (205, -1013, "Update was older than existing configuration"),
    (206, -1012, "Application of update diff failed"),
    (207, -1011, "Application of update diff failed, requesting full refresh"),
    (208, -1010, "On-disk configuration was manually modified"),
    (209, -1009, "Could not archive the previous configuration"),
    (210, -1008, "Could not save new configuration to disk"),
    (211, -1015, "Schema is already the latest available"),
    (212, -1007, "Could not parse on-disk configuration"),
    (213, -1006, "Resource active on multiple nodes"),
    (214, -1005, "Node not found"),
    (215, -1004, "Already in requested state"),
    (216, -1003, "Bad name/value pair given"),
    (217, -1002, "Unknown output format"),
];

/// Converts a legacy result (0, a negative errno or `pcmk_err_*`) to a standard code (`pcmk_legacy2rc()`).
#[must_use]
pub fn legacy_to_rc(old: i32) -> i32 {
    let old = old.saturating_abs();
    PACEMAKER_CODES.iter().find(|own| own.0 == old).map_or(old, |own| own.1)
}

/// Converts a standard code to a legacy result (`pcmk_rc2legacy()`). Unknown negative codes become `-ERR_GENERIC`.
#[must_use]
pub fn rc_to_legacy(standard: i32) -> i32 {
    if standard >= 0 {
        return -standard;
    }
    -PACEMAKER_CODES.iter().find(|own| own.1 == standard).map_or(ERR_GENERIC, |own| own.0)
}

/// Returns the text for a legacy result or an errno, whatever its sign (`pcmk_strerror()`).
#[must_use]
pub fn describe(old: i32) -> String {
    let old = old.saturating_abs();
    match PACEMAKER_CODES.iter().find(|own| own.0 == old) {
        Some(own) => own.2.to_owned(),
        None if old == 0 => "OK".to_owned(),
        None => {
            let text = io::Error::from_raw_os_error(old).to_string();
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
        for (code, standard_code, _) in PACEMAKER_CODES {
            assert_eq!(legacy_to_rc(-code), standard_code);
            assert_eq!(rc_to_legacy(standard_code), -code);
        }
        assert_eq!(legacy_to_rc(-22), 22);
        assert_eq!(rc_to_legacy(22), -22);
        assert_eq!(rc_to_legacy(-9999), -ERR_GENERIC);
        assert_eq!(legacy_to_rc(0), 0);
        assert!(describe(-207).contains("refresh"));
        assert_eq!(describe(-22), "Invalid argument");
        assert_eq!(describe(0), "OK");
    }
}
