//! Exit codes of agents, by class.

/// Exit codes of OCF agents (`enum ocf_exitcode`). Results of all classes are converted to them.
pub mod ocf {
    /// Success.
    pub const OK: i32 = 0;
    /// Unspecified error.
    pub const UNKNOWN_ERROR: i32 = 1;
    /// A parameter is invalid on this host.
    pub const INVALID_PARAMETER: i32 = 2;
    /// The agent does not support the action.
    pub const UNIMPLEMENTED: i32 = 3;
    /// The agent lacks privileges.
    pub const INSUFFICIENT_PRIVILEGES: i32 = 4;
    /// The agent or software that it needs is not installed.
    pub const NOT_INSTALLED: i32 = 5;
    /// Parameters are invalid on every host.
    pub const NOT_CONFIGURED: i32 = 6;
    /// The resource is stopped.
    pub const NOT_RUNNING: i32 = 7;
    /// The resource runs and is promoted.
    pub const PROMOTED: i32 = 8;
    /// The resource has failed while it was promoted.
    pub const FAILED_PROMOTED: i32 = 9;
    /// The resource runs but may fail soon.
    pub const DEGRADED: i32 = 190;
    /// The resource runs and is promoted, but may fail soon.
    pub const DEGRADED_PROMOTED: i32 = 191;
    /// The result is not known yet (pacemaker's own).
    pub const UNKNOWN: i32 = 193;

    /// Returns the description of a code (`services_ocf_exitcode_str()`).
    #[must_use]
    pub fn describe(code: i32) -> &'static str {
        match code {
            OK => "ok",
            UNKNOWN_ERROR => "error",
            INVALID_PARAMETER => "invalid parameter",
            UNIMPLEMENTED => "unimplemented feature",
            INSUFFICIENT_PRIVILEGES => "insufficient privileges",
            NOT_INSTALLED => "not installed",
            NOT_CONFIGURED => "not configured",
            NOT_RUNNING => "not running",
            PROMOTED => "promoted",
            FAILED_PROMOTED => "promoted (failed)",
            DEGRADED => "OCF_DEGRADED",
            DEGRADED_PROMOTED => "promoted (degraded)",
            _ => "unknown",
        }
    }

    /// Returns the words that a release's status has for an exit code.
    #[must_use]
    pub fn describe_in(release: core_types::Release, code: i32) -> &'static str {
        match code {
            _ if !release.has(core_types::Change::NewExitWords) => describe(code),
            OK => "OK",
            UNKNOWN => "No exit status available",
            UNKNOWN_ERROR => "Error occurred",
            INVALID_PARAMETER => "Invalid parameter",
            UNIMPLEMENTED => "Unimplemented",
            INSUFFICIENT_PRIVILEGES => "Insufficient privileges",
            NOT_INSTALLED => "Not installed",
            NOT_CONFIGURED => "Not configured",
            NOT_RUNNING => "Not running",
            PROMOTED => "Promoted",
            FAILED_PROMOTED => "Failed in promoted role",
            DEGRADED => "Service is active but might fail soon",
            DEGRADED_PROMOTED => "Service is promoted but might fail soon",
            129..255 => "Interrupted by signal",
            _ => "Unknown exit status",
        }
    }

    /// Returns a known OCF exit code unchanged, and [`UNKNOWN_ERROR`] for any other, including [`UNKNOWN`].
    #[must_use]
    pub fn of_ocf(code: i32) -> i32 {
        match code {
            OK..=FAILED_PROMOTED | DEGRADED | DEGRADED_PROMOTED => code,
            _ => UNKNOWN_ERROR,
        }
    }
}

/// Exit codes of the `status` action of init scripts. The executor adds some of its own.
pub mod lsb {
    use super::ocf;

    /// The state is unknown.
    pub const STATUS_UNKNOWN: i32 = 4;
    /// Required software is not configured.
    pub const NOT_CONFIGURED: i32 = 6;
    /// The script is not installed.
    pub const STATUS_NOT_INSTALLED: i32 = 150;
    /// The script cannot be run for lack of privileges.
    pub const STATUS_INSUFFICIENT_PRIVILEGES: i32 = 151;
    const STATUS_DEAD: std::ops::RangeInclusive<i32> = 1..=3;
    /// Last code that other actions have in common with OCF agents.
    const LAST_COMMON: i32 = 7;

    /// Converts an init script's exit code to an OCF exit code.
    #[must_use]
    pub fn to_ocf(action: &str, code: i32) -> i32 {
        match code {
            _ if !matches!(action, "status" | "monitor") => match code {
                ocf::OK..=LAST_COMMON => code,
                _ => ocf::UNKNOWN_ERROR,
            },
            ocf::OK => ocf::OK,
            STATUS_NOT_INSTALLED => ocf::NOT_INSTALLED,
            STATUS_INSUFFICIENT_PRIVILEGES => ocf::INSUFFICIENT_PRIVILEGES,
            code if STATUS_DEAD.contains(&code) => ocf::NOT_RUNNING,
            _ => ocf::UNKNOWN_ERROR,
        }
    }
}

/// Exit codes of Nagios plugins.
pub mod nagios {
    use super::ocf;

    const OK: i32 = 0;
    const WARNING: i32 = 1;
    /// The state is unknown.
    pub const UNKNOWN: i32 = 3;
    /// The plugin cannot be run for lack of privileges (pacemaker's own).
    pub const INSUFFICIENT_PRIVILEGES: i32 = 100;

    /// Converts a plugin's exit code to an OCF exit code.
    #[must_use]
    pub fn to_ocf(code: i32) -> i32 {
        match code {
            OK => ocf::OK,
            WARNING => ocf::DEGRADED,
            INSUFFICIENT_PRIVILEGES => ocf::INSUFFICIENT_PRIVILEGES,
            _ => ocf::UNKNOWN_ERROR,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_codes_are_converted_to_ocf_codes() {
        for (code, expected) in [(-1, 1), (0, 0), (8, 8), (9, 9), (10, 1), (189, 1), (190, 190), (191, 191), (192, 1)] {
            assert_eq!(ocf::of_ocf(code), expected, "{code}");
        }
        for (action, code, expected) in [
            ("start", 0, 0),
            ("start", 7, 7),
            ("start", 8, 1),
            ("stop", -1, 1),
            ("monitor", 0, 0),
            ("monitor", 1, 7),
            ("status", 3, 7),
            ("status", 4, 1),
            ("monitor", 150, 5),
            ("monitor", 151, 4),
        ] {
            assert_eq!(lsb::to_ocf(action, code), expected, "{action} {code}");
        }
        for (code, expected) in [(0, 0), (1, 190), (2, 1), (3, 1), (100, 4)] {
            assert_eq!(nagios::to_ocf(code), expected, "{code}");
        }
    }
}
