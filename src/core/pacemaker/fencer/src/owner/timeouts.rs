//! How long devices, attempts and operations may take.

use crate::WATCHDOG_DEVICE;
use core_messages::fencer::ActionSettings;
use std::time::Duration;

/// Adds a fifth to a number of seconds, for the messages between fencers.
pub(super) fn with_margin(seconds: i64) -> i32 {
    i32::try_from(seconds.max(0).saturating_mul(6) / 5).unwrap_or(i32::MAX)
}

/// Converts seconds to a duration; negative ones to 0.
pub(super) fn duration(seconds: i32) -> Duration {
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

/// The times that apply to all devices of an operation, in seconds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// Timeout of devices that have none of their own.
    pub(super) timeout: i32,
    /// The requested delay, for the first device only. With -1, no device has a delay.
    pub(super) delay: i32,
    /// The time after which the target counts as fenced by its watchdog; 0 if it has none.
    pub(super) watchdog: i32,
}

impl Times {
    /// Returns the seconds that a device may need: its timeout plus its longest delay.
    pub(super) fn of_device(&self, device: &str, limits: &ActionSettings) -> i64 {
        let timeout = if limits.timeout > 0 { limits.timeout } else { self.timeout };
        let timeout = if device == WATCHDOG_DEVICE { timeout.max(self.watchdog) } else { timeout };
        let delay = if self.delay < 0 { 0 } else { limits.delay_base.max(limits.delay_max) };
        i64::from(timeout) + i64::from(delay)
    }

    /// Returns the time limit in seconds for devices that need `seconds`, plus the requested delay and a margin. Uses
    /// the default timeout for 0.
    pub(super) fn limit(&self, seconds: i64) -> i32 {
        let seconds = if seconds > 0 { seconds } else { i64::from(self.timeout) };
        with_margin(seconds + i64::from(self.delay.max(0)))
    }
}
