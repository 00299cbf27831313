//! Classes of agents ("standards") and the meaning of their exit codes.

use crate::codes::{lsb, nagios, ocf};
use crate::outcome::{ExecStatus, Outcome, REASON_PREFIX};

/// A class of agents. Names are compared without regard to case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// Agents of the Open Cluster Framework.
    Ocf,
    /// Init scripts.
    Lsb,
    /// An init script or a systemd unit, whichever exists.
    Service,
    /// Systemd units.
    Systemd,
    /// Nagios plugins, which can only monitor.
    Nagios,
    /// Fence devices.
    Stonith,
    /// Alert agents, which belong to no resource.
    Alert,
    /// Any program, without a class.
    Program,
    /// An unknown class.
    Other,
}

impl Class {
    /// Returns the class with a name, ignoring case. Unknown names become [`Class::Other`].
    #[must_use]
    pub fn of(name: &str) -> Class {
        match name.to_ascii_lowercase().as_str() {
            "ocf" => Class::Ocf,
            "lsb" => Class::Lsb,
            "service" => Class::Service,
            "systemd" => Class::Systemd,
            "nagios" => Class::Nagios,
            "stonith" => Class::Stonith,
            "alert" => Class::Alert,
            _ => Class::Other,
        }
    }

    /// Returns the class's name in log lines.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Class::Ocf => "ocf",
            Class::Lsb => "lsb",
            Class::Service => "service",
            Class::Systemd => "systemd",
            Class::Nagios => "nagios",
            Class::Stonith => "stonith",
            Class::Alert => "alert",
            Class::Program => "(null)",
            Class::Other => "other",
        }
    }

    /// Returns the term for its agents in exit reasons.
    #[must_use]
    pub fn agent_label(self) -> &'static str {
        match self {
            Class::Stonith => "Fence agent",
            Class::Alert => "Alert agent",
            Class::Program => "Process",
            _ => "Resource agent",
        }
    }

    /// Returns the name that agents of this class use for an action: `monitor` becomes `status` for init scripts and
    /// units.
    #[must_use]
    pub fn action(self, name: &str) -> &str {
        match self {
            Class::Lsb | Class::Service | Class::Systemd if name.eq_ignore_ascii_case("monitor") => "status",
            _ => name,
        }
    }

    /// Returns whether its agents have parameters.
    #[must_use]
    pub fn has_parameters(self) -> bool {
        matches!(self, Class::Ocf | Class::Stonith | Class::Nagios)
    }

    /// Returns whether its agents read parameters from standard input.
    #[must_use]
    pub fn reads_input(self) -> bool {
        self == Class::Stonith
    }

    /// Returns whether its agents are grouped by provider.
    #[must_use]
    pub fn has_providers(self) -> bool {
        self == Class::Ocf
    }

    /// Converts an exit code to an OCF exit code.
    #[must_use]
    pub fn to_ocf(self, action: &str, code: i32) -> i32 {
        match self {
            Class::Lsb => lsb::to_ocf(action, code),
            Class::Nagios => nagios::to_ocf(code),
            Class::Systemd => code,
            _ => ocf::of_ocf(code),
        }
    }

    /// Returns whether this is the `status` or `monitor` action of an init script, which has its own exit codes.
    fn is_lsb_status(self, action: &str) -> bool {
        self == Class::Lsb && self.action(action).eq_ignore_ascii_case("status")
    }

    /// Returns `status` for the status action of init scripts, `nagios` for Nagios plugins, and `ocf` for other agents.
    /// A program without a class always gets [`ocf::UNKNOWN_ERROR`].
    fn select_exit_code(self, action: &str, status: i32, nagios: i32, ocf: i32) -> i32 {
        match self {
            _ if self.is_lsb_status(action) => status,
            Class::Nagios => nagios,
            Class::Program => ocf::UNKNOWN_ERROR,
            _ => ocf,
        }
    }

    /// Returns the exit code for an unspecified error.
    #[must_use]
    pub fn generic_error(self, action: &str) -> i32 {
        self.select_exit_code(action, lsb::STATUS_UNKNOWN, nagios::UNKNOWN, ocf::UNKNOWN_ERROR)
    }

    /// Returns the exit code for a parameter that cannot be used on this host.
    #[must_use]
    pub fn invalid_parameter(self, action: &str) -> i32 {
        self.select_exit_code(action, lsb::NOT_CONFIGURED, nagios::UNKNOWN, ocf::INVALID_PARAMETER)
    }

    /// Returns the result and the error output of a child that fails before it executes the agent. Only OCF agents report a
    /// reason.
    #[must_use]
    pub fn exec_failure(self, code: i32, reason: &str) -> (Outcome, String) {
        match self {
            Class::Ocf => (Outcome::with_reason(code, ExecStatus::Done, reason), format!("{REASON_PREFIX}{reason}\n")),
            _ => (Outcome::new(code, ExecStatus::Done), String::new()),
        }
    }

    /// Returns the result for an agent `name` that cannot be run because of an errno: not installed, insufficient
    /// privileges, or a generic error. `reason` is the errno's text.
    #[must_use]
    pub fn unavailable(self, action: &str, name: &str, errno: i32, reason: &str) -> Outcome {
        let full_reason = Some(format!("{name}: {reason}"));
        let (code, status, reason) = match errno {
            NO_ENTRY | NOT_A_DIRECTORY | IS_A_DIRECTORY | INVALID | NOT_EXECUTABLE => {
                let code =
                    self.select_exit_code(action, lsb::STATUS_NOT_INSTALLED, nagios::UNKNOWN, ocf::NOT_INSTALLED);
                (code, ExecStatus::NotInstalled, full_reason)
            }
            ACCESS | NOT_PERMITTED => {
                let codes = (lsb::STATUS_INSUFFICIENT_PRIVILEGES, nagios::INSUFFICIENT_PRIVILEGES);
                let code = self.select_exit_code(action, codes.0, codes.1, ocf::INSUFFICIENT_PRIVILEGES);
                (code, ExecStatus::Error, full_reason)
            }
            _ => (self.generic_error(action), ExecStatus::Error, Some(reason.to_owned())),
        };
        Outcome { code, status, reason }
    }
}

/// Numbers of Linux errors with their own results.
const NOT_PERMITTED: i32 = 1;
pub(crate) const NO_ENTRY: i32 = 2;
pub(crate) const ARGUMENTS_TOO_LONG: i32 = 7;
const NOT_EXECUTABLE: i32 = 8;
const ACCESS: i32 = 13;
const NOT_A_DIRECTORY: i32 = 20;
const IS_A_DIRECTORY: i32 = 21;
const INVALID: i32 = 22;
