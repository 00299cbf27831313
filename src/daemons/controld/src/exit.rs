//! When a controller ends, once its state machine has asked for that.

use std::time::{Duration, Instant};

/// Maximum time for the last changes of the CIB and of attributes.
const LAST_CHANGES_TIMEOUT: Duration = Duration::from_secs(5);

/// How the daemon ends.
#[derive(Clone, Copy, Debug)]
pub struct Exit {
    /// The exit code.
    pub code: u8,
    /// Whether the last changes are sent and the group is left in order.
    pub is_orderly: bool,
    /// When it ends at the latest.
    pub deadline: Instant,
}

impl Exit {
    /// Returns the exit for [`Action::Leave`](core_controller::Action::Leave).
    #[must_use]
    pub fn orderly(code: u8, now: Instant) -> Exit {
        Exit { code, is_orderly: true, deadline: now + LAST_CHANGES_TIMEOUT }
    }

    /// Returns the exit for [`Action::Exit`](core_controller::Action::Exit).
    #[must_use]
    pub fn immediate(code: u8, now: Instant) -> Exit {
        Exit { code, is_orderly: false, deadline: now }
    }

    /// Returns whether the daemon ends now. `is_idle` says that all changes have been answered.
    #[must_use]
    pub fn is_due(&self, is_idle: bool, now: Instant) -> bool {
        is_idle || now >= self.deadline
    }
}
