//! The timers of one handle of the AIS timer service. They belong to one process, so aisd has no part in them.
//!
//! Counterpart: `services/tmr.c` (openais 1.1.4). Timers run on the monotonic clock. A time of day is converted when it
//! is set. The caller reads the clocks and wakes the program.

use core_types::CsError;
use std::collections::{BTreeMap, BTreeSet};

/// A reading of both clocks, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Clocks {
    /// The monotonic clock.
    pub monotonic: u64,
    /// The time since 1970.
    pub wall: u64,
}

/// A timer's first expiration, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum First {
    /// At a time since 1970.
    At(u64),
    /// After a duration.
    After(u64),
}

impl First {
    /// Returns the time on the monotonic clock.
    fn due(self, now: Clocks) -> u64 {
        now.monotonic.saturating_add(match self {
            First::At(time) => time.saturating_sub(now.wall),
            First::After(duration) => duration,
        })
    }
}

/// The times at which a timer expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The first expiration.
    pub first: First,
    /// Nanoseconds between expirations. 0 for a timer that expires once.
    pub period: u64,
}

/// The arguments of a callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expiration {
    /// The timer.
    pub id: u64,
    /// The program's value for the timer.
    pub data: usize,
    /// Number of expirations since the start, including skipped and missed ones.
    pub count: u64,
}

#[derive(Debug)]
struct Timer {
    schedule: Schedule,
    data: usize,
    due: u64,
    count: u64,
}

/// A set of timers. After each change, wait until [`Timers::deadline`] and call [`Timers::take_expiration`].
///
/// Functions that take an id return `NotExist` if there is no such timer.
#[derive(Debug, Default)]
pub struct Timers {
    by_id: BTreeMap<u64, Timer>,
    /// The due time and id of each timer.
    queue: BTreeSet<(u64, u64)>,
    last_id: u64,
}

impl Timers {
    /// Starts a timer and returns its id. A time in the past is due at once.
    pub fn start(&mut self, schedule: Schedule, data: usize, now: Clocks) -> u64 {
        self.last_id += 1;
        self.insert(self.last_id, Timer { schedule, data, due: schedule.first.due(now), count: 0 });
        self.last_id
    }

    /// Replaces a timer's schedule. `InvalidParam` for a time in the past, or if only one of the two is periodic.
    pub fn reschedule(&mut self, id: u64, schedule: Schedule, now: Clocks) -> Result<(), CsError> {
        let changes_kind = (self.schedule(id)?.period == 0) != (schedule.period == 0);
        if changes_kind || matches!(schedule.first, First::At(time) if time < now.wall) {
            return Err(CsError::InvalidParam);
        }
        let timer = self.remove(id)?;
        self.insert(id, Timer { schedule, due: schedule.first.due(now), ..timer });
        Ok(())
    }

    /// Ends a timer, even if it is due. Returns the program's value.
    pub fn cancel(&mut self, id: u64) -> Result<usize, CsError> {
        Ok(self.remove(id)?.data)
    }

    /// Leaves out a timer's next expiration. `NotExist` unless it is periodic.
    pub fn skip(&mut self, id: u64) -> Result<(), CsError> {
        if self.schedule(id)?.period == 0 {
            return Err(CsError::NotExist);
        }
        let timer = self.remove(id)?;
        self.repeat(id, timer, 1);
        Ok(())
    }

    /// Returns a timer's schedule as it was set.
    pub fn schedule(&self, id: u64) -> Result<Schedule, CsError> {
        Ok(self.by_id.get(&id).ok_or(CsError::NotExist)?.schedule)
    }

    /// Returns the nanoseconds until a timer is due.
    pub fn remaining(&self, id: u64, now: Clocks) -> Result<u64, CsError> {
        Ok(self.by_id.get(&id).ok_or(CsError::NotExist)?.due.saturating_sub(now.monotonic))
    }

    /// Returns the monotonic time at which the next timer is due.
    #[must_use]
    pub fn deadline(&self) -> Option<u64> {
        self.queue.first().map(|&(due, _)| due)
    }

    /// Returns the earliest timer that is due, and ends it unless it is periodic. Missed periods give one expiration.
    pub fn take_expiration(&mut self, now: Clocks) -> Option<Expiration> {
        let &(due, id) = self.queue.first()?;
        let delay = now.monotonic.checked_sub(due)?;
        let timer = self.remove(id).ok()?;
        let periods = 1 + delay.checked_div(timer.schedule.period).unwrap_or(0);
        let expiration = Expiration { id, data: timer.data, count: timer.count + periods };
        if timer.schedule.period > 0 {
            self.repeat(id, timer, periods);
        }
        Some(expiration)
    }

    /// Adds a removed timer again, some periods later.
    fn repeat(&mut self, id: u64, timer: Timer, periods: u64) {
        let due = timer.due.saturating_add(timer.schedule.period.saturating_mul(periods));
        self.insert(id, Timer { due, count: timer.count + periods, ..timer });
    }

    fn insert(&mut self, id: u64, timer: Timer) {
        self.queue.insert((timer.due, id));
        self.by_id.insert(id, timer);
    }

    fn remove(&mut self, id: u64) -> Result<Timer, CsError> {
        let timer = self.by_id.remove(&id).ok_or(CsError::NotExist)?;
        self.queue.remove(&(timer.due, id));
        Ok(timer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(monotonic: u64) -> Clocks {
        Clocks { monotonic, wall: monotonic + 1000 }
    }

    #[test]
    fn single_timers_expire_once_in_order_whatever_the_time_of_day_does() {
        let mut timers = Timers::default();
        let late = timers.start(Schedule { first: First::After(30), period: 0 }, 7, at(0));
        let early = timers.start(Schedule { first: First::At(1020), period: 0 }, 8, at(5));
        assert_eq!(timers.take_expiration(Clocks { monotonic: 19, wall: 9999 }), None);
        assert_eq!(timers.take_expiration(at(30)), Some(Expiration { id: early, data: 8, count: 1 }));
        assert_eq!(timers.take_expiration(at(30)), Some(Expiration { id: late, data: 7, count: 1 }));
        assert_eq!(timers.deadline(), None);
    }

    #[test]
    fn missed_and_skipped_periods_are_counted_and_cause_no_drift() {
        let mut timers = Timers::default();
        let id = timers.start(Schedule { first: First::After(5), period: 10 }, 0, at(0));
        assert_eq!(timers.take_expiration(at(28)), Some(Expiration { id, data: 0, count: 3 }));
        assert_eq!(timers.deadline(), Some(35));
        assert_eq!(timers.skip(id), Ok(()));
        assert_eq!(timers.remaining(id, at(30)), Ok(15));
        assert_eq!(timers.take_expiration(at(45)), Some(Expiration { id, data: 0, count: 5 }));
    }
}
