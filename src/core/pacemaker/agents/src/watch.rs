//! The meta-attribute `monitor-on-exit`, which the scheduler passes on and the executor applies. Upstream has no counterpart.

use core_cib_model::values::parse_boolean;

/// The service whose exit makes the executor run a monitor at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MonitorOnExit<'a> {
    /// None.
    Off,
    /// The resource's systemd unit, if it is one.
    Unit,
    /// The process in the pid file with this path.
    PidFile(&'a str),
}

impl MonitorOnExit<'_> {
    /// The name of the meta-attribute.
    pub const NAME: &'static str = "monitor-on-exit";
    /// What a warning says after an invalid value.
    pub const INVALID: &'static str = "is neither true, false nor the absolute path of a pid file";
    /// What a warning says about `true` for another class.
    pub const NO_UNIT: &'static str =
        "true applies only to systemd units, and other services need the path of their pid file";

    /// Reads a value. Returns `None` if it is invalid.
    #[must_use]
    pub fn parse(value: &str) -> Option<MonitorOnExit<'_>> {
        if value.starts_with('/') {
            return Some(MonitorOnExit::PidFile(value));
        }
        if ["", "default", "#default"].iter().any(|word| word.eq_ignore_ascii_case(value)) {
            return Some(MonitorOnExit::Off);
        }
        parse_boolean(value).map(|is_on| if is_on { MonitorOnExit::Unit } else { MonitorOnExit::Off })
    }
}
