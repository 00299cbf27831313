//! The time that a node's watchdog needs to fence it.

use crate::values::parse_timeout;
use std::time::Duration;

/// A value of `stonith-watchdog-timeout`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WatchdogTimeout {
    /// Watchdogs do not fence nodes.
    Off,
    /// A lost node has reset itself after this time.
    Fixed(Duration),
    /// It has done so after twice the timeout of sbd (`pcmk__auto_watchdog_timeout()`).
    Automatic,
}

impl WatchdogTimeout {
    /// Parses the option's value. Negative numbers and any other invalid text mean [`WatchdogTimeout::Automatic`].
    #[must_use]
    pub fn parse(text: &str) -> WatchdogTimeout {
        match parse_timeout(text) {
            Some(Duration::ZERO) => WatchdogTimeout::Off,
            Some(time) => WatchdogTimeout::Fixed(time),
            None => WatchdogTimeout::Automatic,
        }
    }

    /// Returns the time after which a lost node counts as fenced; `None` if it never does. `sbd_timeout` is the value of
    /// `SBD_WATCHDOG_TIMEOUT`.
    #[must_use]
    pub fn resolve(self, sbd_timeout: Option<&str>) -> Option<Duration> {
        match self {
            WatchdogTimeout::Off => None,
            WatchdogTimeout::Fixed(time) => Some(time),
            WatchdogTimeout::Automatic => Some(parse_timeout(sbd_timeout?)? * 2).filter(|time| !time.is_zero()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn negative_values_depend_on_sbd() {
        let seconds = |text, sbd| WatchdogTimeout::parse(text).resolve(sbd).map(|time| time.as_secs());

        assert_eq!(seconds("0", Some("5")), None);
        assert_eq!(seconds("10s", Some("5")), Some(10));
        assert_eq!(seconds("-1", Some("5")), Some(10));
        assert_eq!(seconds("-1", Some("0")), None);
        assert_eq!(seconds("-1", None), None);
    }
}
