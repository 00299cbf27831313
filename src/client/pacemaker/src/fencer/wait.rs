//! How long a client waits for a result.
//!
//! The fencer enforces a call's timeout and reports that as a result. A client's limit only covers a fencer that hangs, so it
//! is longer. Once the fencers have chosen devices, they announce how long a fencing can take in all.

use std::time::{Duration, Instant};

/// Time that the fencer gets beyond a call's timeout.
const GRACE: Duration = Duration::from_secs(60);

/// Returns how long a client waits for a call with a timeout of `seconds`. A negative number counts as 0.
#[must_use]
pub fn with_grace(seconds: i32) -> Duration {
    Duration::from_secs(seconds.try_into().unwrap_or(0)) + GRACE
}

/// The limit for a result that arrives as an event. By default, there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Wait {
    /// Time until the call ends with a timeout.
    pub limit: Option<Duration>,
    /// What a timeout that the fencer announces does to the limit.
    pub updates: Updates,
}

/// The effect of a timeout that the fencer announces for a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Updates {
    /// It has none.
    #[default]
    Ignore,
    /// It replaces the limit, even by a shorter one, unless it is not positive.
    Replace,
    /// It can only make the limit longer. A requested delay then stays covered if the fencer has not counted it.
    Extend,
}

impl Wait {
    /// Returns the wait for a call with a timeout of `seconds`. It has no limit unless that is positive.
    #[must_use]
    pub fn for_timeout(seconds: i32, updates: Updates) -> Wait {
        Wait { limit: (seconds > 0).then(|| with_grace(seconds)), updates }
    }
}

/// The state of a [`Wait`] that has begun.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timer {
    deadline: Option<Instant>,
    updates: Updates,
}

impl Timer {
    pub(super) fn start(wait: Wait, now: Instant) -> Timer {
        Timer { deadline: wait.limit.and_then(|limit| now.checked_add(limit)), updates: wait.updates }
    }

    pub(super) fn deadline(self) -> Option<Instant> {
        self.deadline
    }

    /// Applies a timeout that the fencer has announced. Returns the new limit from `now` on; `None` if the old one stays.
    pub(super) fn update(&mut self, seconds: i32, now: Instant) -> Option<Duration> {
        let limit = with_grace(seconds);
        let deadline = now.checked_add(limit)?;

        let applies = match self.updates {
            Updates::Ignore => false,
            Updates::Replace => seconds > 0,
            Updates::Extend => self.deadline.is_some_and(|current| current < deadline),
        };
        if !applies {
            return None;
        }

        self.deadline = Some(deadline);
        Some(limit)
    }
}
