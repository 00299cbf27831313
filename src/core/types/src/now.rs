//! The readings of clocks that pacemaker's daemons pass to their state machines.

use std::time::Duration;

/// The current time, as a daemon read it before a call of its state machine.
///
/// [`Now::cpu_time`] and [`Now::random`] each cost a system call. They are zero unless the state machine needs them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// Time since any fixed moment, for timers. Never decreases.
    pub monotonic: Duration,
    /// Whole seconds since 1970. The administrator can step this clock.
    pub epoch: i64,
    /// Nanoseconds since the start of the second [`Now::epoch`].
    pub epoch_nanos: u32,
    /// CPU time of the process, which is its age in elections. Upstream counts only the user time. Linux estimates that share from
    /// timer ticks, of which our daemons get too few: chance would decide whether the leader stays.
    pub cpu_time: Duration,
    /// Random bits for the fencer's delays and ids.
    pub random: u128,
}

impl Now {
    /// Returns the readings of a monotonic clock and of the time since 1970.
    #[must_use]
    pub const fn new(monotonic: Duration, time_of_day: Duration) -> Now {
        let seconds = time_of_day.as_secs().cast_signed();
        let epoch = if seconds < 0 { i64::MAX } else { seconds };
        Now { monotonic, epoch, epoch_nanos: time_of_day.subsec_nanos(), cpu_time: Duration::ZERO, random: 0 }
    }

    /// Returns the readings at a time of the monotonic clock. All other readings are zero.
    #[must_use]
    pub const fn at(monotonic: Duration) -> Now {
        Now::new(monotonic, Duration::ZERO)
    }

    /// Returns the time since 1970, or zero for an earlier time.
    #[must_use]
    pub fn time_of_day(&self) -> Duration {
        u64::try_from(self.epoch).map_or(Duration::ZERO, |seconds| Duration::new(seconds, self.epoch_nanos))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_day_keeps_its_nanoseconds() {
        let time = Duration::new(1_700_000_000, 999_999_999);
        let now = Now::new(Duration::ZERO, time);
        assert_eq!((now.epoch, now.time_of_day()), (1_700_000_000, time));
    }

    #[test]
    fn times_out_of_range_are_clamped() {
        assert_eq!(Now::new(Duration::ZERO, Duration::MAX).epoch, i64::MAX);
        assert_eq!(Now { epoch: -1, ..Now::default() }.time_of_day(), Duration::ZERO);
    }
}
