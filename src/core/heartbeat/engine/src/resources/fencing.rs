//! When the fence device is used. Many devices allow only one session, so a reset ends a check of the device's status.

use std::time::Duration;

const RETRY_DELAY: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_secs(3600);

/// A use of the fence device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeviceCommand {
    /// Check that it works.
    Check,
    /// Reset the peer. A running check is killed and has no result.
    Reset,
}

/// A fence device.
#[derive(Debug, Default)]
pub(crate) struct Device {
    running: Option<DeviceCommand>,
    check_at: Duration,
    /// When the next reset begins, while one is wanted.
    reset_at: Option<Duration>,
}

impl Device {
    /// Resets the peer, until that succeeds or is cancelled.
    pub(crate) fn request_reset(&mut self, now: Duration) {
        self.reset_at = Some(now);
    }

    /// Begins no further reset. One that is running cannot be taken back.
    pub(crate) fn cancel(&mut self) {
        self.reset_at = None;
    }

    pub(crate) fn is_reset_wanted(&self) -> bool {
        self.reset_at.is_some()
    }

    pub(crate) fn is_resetting(&self) -> bool {
        self.running == Some(DeviceCommand::Reset)
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        match self.running {
            None => self.reset_at.or(Some(self.check_at)),
            Some(DeviceCommand::Check) => self.reset_at,
            Some(DeviceCommand::Reset) => None,
        }
    }

    /// Returns the command to run now, if any.
    pub(crate) fn begin(&mut self, now: Duration) -> Option<DeviceCommand> {
        self.deadline().filter(|deadline| *deadline <= now)?;
        self.check_at = now + CHECK_INTERVAL;
        self.running = Some(if self.reset_at.is_some() { DeviceCommand::Reset } else { DeviceCommand::Check });
        self.running
    }

    /// Handles the end of the running command, and returns that command.
    pub(crate) fn end(&mut self, is_success: bool, now: Duration) -> Option<DeviceCommand> {
        if self.is_resetting() {
            self.reset_at = self.reset_at.filter(|_| !is_success).map(|_| now + RETRY_DELAY);
        }
        self.running.take()
    }
}
