//! How long devices, attempts and operations may take.

use crate::WATCHDOG_DEVICE;
use core_messages::fencer::{ActionSettings, Delay, Fencing};
use std::time::Duration;

/// Adds a fifth to a time, for the messages between fencers. The result has whole seconds, so that it is what clients are told.
fn with_margin(time: Duration) -> Duration {
    Duration::from_secs(time.as_secs().saturating_mul(6) / 5).min(LONGEST)
}

/// The longest time that a message can carry.
const LONGEST: Duration = Duration::from_secs(i32::MAX as u64);

/// Rounds a time up to whole seconds.
pub(super) fn rounded_up(time: Duration) -> Duration {
    Duration::from_secs(time.as_secs().saturating_add(u64::from(time.subsec_nanos() > 0))).min(LONGEST)
}

/// Returns how long an operation waits for other fencers while nothing is known about their devices.
pub(super) fn basic_wait(fencing: &Fencing) -> Duration {
    with_margin(fencing.timeout.unwrap_or_default())
}

/// The times that apply to all devices of an operation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// Timeout of devices that have none of their own.
    pub(super) timeout: Duration,
    pub(super) delay: Delay,
    /// The time after which the target counts as fenced by its watchdog, if it has one.
    pub(super) watchdog: Option<Duration>,
}

impl Times {
    /// Returns the time that a device may need: its timeout plus its longest delay.
    pub(super) fn of_device(&self, device: &str, limits: &ActionSettings) -> Duration {
        let mut timeout = limits.own_timeout().unwrap_or(self.timeout);
        if let Some(watchdog) = self.watchdog
            && device == WATCHDOG_DEVICE
        {
            timeout = timeout.max(rounded_up(watchdog));
        }

        if self.delay == Delay::Disabled { timeout } else { timeout + limits.longest_delay() }
    }

    /// Returns the timeout for devices that need this time, plus the requested delay and a margin. Without any device, uses
    /// the default timeout.
    pub(super) fn limit(&self, needed: Duration) -> Duration {
        let needed = if needed.is_zero() { self.timeout } else { needed };
        with_margin(needed + self.delay.requested())
    }
}
