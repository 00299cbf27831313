//! Reads the system's clocks for all of pacemaker's daemons.

use core_types::Now;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A daemon's clocks. Its monotonic time begins at [`Clock::start`].
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    started: Instant,
}

impl Clock {
    /// Returns a clock whose monotonic time is zero now.
    #[must_use]
    pub fn start() -> Clock {
        Clock { started: Instant::now() }
    }

    /// Returns the time since the start.
    #[must_use]
    pub fn monotonic(&self) -> Duration {
        self.started.elapsed()
    }

    /// Returns the monotonic time and the time of day.
    #[must_use]
    pub fn now(&self) -> Now {
        Now::new(self.monotonic(), time_of_day())
    }

    /// Returns [`Clock::now`] with the CPU time, for a state machine that takes part in elections.
    #[must_use]
    pub fn now_with_cpu_time(&self) -> Now {
        Now { cpu_time: sys_os::cpu_time(), ..self.now() }
    }

    /// Returns [`Clock::now`] with new random bits, for the fencer.
    #[must_use]
    pub fn now_with_random(&self) -> Now {
        Now { random: sys_os::random(), ..self.now() }
    }

    /// Waits until the monotonic time is `deadline`. Never returns for `None`.
    pub async fn sleep_until(&self, deadline: Option<Duration>) {
        sys_poll::sleep_for(deadline.map(|deadline| deadline.saturating_sub(self.monotonic()))).await;
    }
}

/// Returns the time since 1970, or zero if the system's clock is earlier.
#[must_use]
pub fn time_of_day() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
