//! The time that a node's watchdog needs to fence it.

use crate::values::parse_millis;

/// Returns the value of `stonith-watchdog-timeout` in milliseconds; 0 if watchdogs do not fence nodes. A negative or invalid value
/// means twice the timeout of sbd, which is the value of `SBD_WATCHDOG_TIMEOUT` (`pcmk__auto_watchdog_timeout()`).
#[must_use]
pub fn watchdog_timeout(value: Option<&str>, sbd_timeout: Option<&str>) -> i64 {
    let configured = value.map_or(0, |value| parse_millis(value).unwrap_or(-1));
    let automatic = || sbd_timeout.and_then(parse_millis).unwrap_or(0).max(0).saturating_mul(2);
    if configured < 0 { automatic() } else { configured }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn negative_values_depend_on_sbd() {
        assert_eq!(watchdog_timeout(None, Some("5")), 0);
        assert_eq!(watchdog_timeout(Some("10s"), Some("5")), 10_000);
        assert_eq!(watchdog_timeout(Some("-1"), Some("5")), 10_000);
        assert_eq!(watchdog_timeout(Some("-1"), None), 0);
    }
}
