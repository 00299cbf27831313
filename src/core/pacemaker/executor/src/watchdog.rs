//! Checks whether self-fencing by a watchdog works as the cluster assumes (`pcmk__valid_sbd_timeout()`). If it
//! does not, the node must not run resources: its peers would consider it dead while it is still running.

use core_cib_model::values::{WatchdogTimeout, parse_timeout};
use core_types::Level;

/// Checks `stonith-watchdog-timeout` (`value`) against sbd's timeout (`sbd`). Returns a log line's level and text, and
/// whether the node may continue. It may not if the option is enabled and either sbd does not run (`runs`) or sbd's
/// timeout is longer.
pub fn check_watchdog_timeout(
    value: Option<&str>,
    sbd: Option<&str>,
    runs: impl FnOnce() -> bool,
) -> (Level, String, bool) {
    let Some(timeout) = value.and_then(|value| WatchdogTimeout::parse(value).resolve(sbd)) else {
        let value = value.unwrap_or("default");
        let text = format!("Watchdog may be enabled but stonith-watchdog-timeout is disabled ({value})");
        return (Level::Debug, text, true);
    };

    let shown = value.unwrap_or("auto");
    if !runs() {
        let text = format!("Shutting down: stonith-watchdog-timeout configured ({shown}) but SBD not active");
        return (Level::Emergency, text, false);
    }

    // Upstream's log has -1 for a timeout that is missing or invalid.
    let sbd_timeout = sbd.and_then(parse_timeout);
    let sbd_millis = sbd_timeout.map_or_else(|| "-1".to_owned(), |time| time.as_millis().to_string());
    if Some(timeout) < sbd_timeout {
        let text = format!("Shutting down: stonith-watchdog-timeout ({shown}) too short (must be >{sbd_millis}ms)");
        return (Level::Emergency, text, false);
    }
    let text = format!("Watchdog configured with stonith-watchdog-timeout {shown} and SBD timeout {sbd_millis}ms");
    (Level::Info, text, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_continues_only_if_its_watchdog_acts_in_time() {
        let can_continue = |value, sbd, runs| check_watchdog_timeout(value, sbd, || runs).2;
        // self-fencing is not used
        assert!(
            can_continue(None, None, false)
                && can_continue(Some("0"), Some("5"), false)
                && can_continue(Some("-1"), None, false)
        );
        // self-fencing is used
        assert!(!can_continue(Some("10"), Some("5"), false) && !can_continue(Some("-1"), Some("5"), false));
        assert!(
            can_continue(Some("10"), Some("5"), true)
                && can_continue(Some("5"), Some("5"), true)
                && can_continue(Some("-1"), Some("5"), true)
        );
        assert!(!can_continue(Some("4"), Some("5"), true) && !can_continue(Some("4999ms"), Some("5s"), true));
    }
}
