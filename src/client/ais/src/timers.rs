//! The clocks, and a timerfd that follows a set of timers.

use crate::tmr::{Clocks, Timers};
use core_types::CsError;
use nix::sys::timerfd::{self, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};
use nix::time::ClockId;
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::time::Duration;
use sys_lock::Lock;

/// Reads both clocks.
pub fn read_clocks() -> Result<Clocks, CsError> {
    // in this order, a timer for a time of day is never early
    let wall = to_nanoseconds(ClockId::CLOCK_REALTIME.now())?;
    Ok(Clocks { wall, monotonic: to_nanoseconds(ClockId::CLOCK_MONOTONIC.now())? })
}

/// Returns the resolution of timers in nanoseconds.
pub fn clock_resolution() -> Result<u64, CsError> {
    to_nanoseconds(ClockId::CLOCK_MONOTONIC.res())
}

fn to_nanoseconds(time: nix::Result<impl Into<Duration>>) -> Result<u64, CsError> {
    time.ok().and_then(|time| time.into().as_nanos().try_into().ok()).ok_or(CsError::Library)
}

/// Timers with a descriptor that is readable while one of them is due.
#[derive(Debug)]
pub struct ArmedTimers {
    /// `None` after [`ArmedTimers::stop`].
    timers: Lock<Option<Timers>>,
    alarm: TimerFd,
}

impl ArmedTimers {
    /// Creates an empty set. `NoResources` if the process gets no descriptor.
    pub fn new() -> Result<ArmedTimers, CsError> {
        let alarm = TimerFd::new(timerfd::ClockId::CLOCK_MONOTONIC, TimerFlags::TFD_CLOEXEC);
        Ok(ArmedTimers { timers: Lock::new(Some(Timers::default())), alarm: alarm.map_err(|_| CsError::NoResources)? })
    }

    /// Passes the timers and the time to a function, and then sets the descriptor to their deadline.
    pub fn with<T>(&self, function: impl FnOnce(&mut Timers, Clocks) -> Result<T, CsError>) -> Result<T, CsError> {
        let mut timers = self.timers.lock();
        let timers = timers.as_mut().ok_or(CsError::BadHandle)?;
        let result = function(timers, read_clocks()?);
        timers.deadline().map_or_else(|| self.alarm.unset(), |due| self.arm(due)).map_err(|_| CsError::Library)?;
        result
    }

    /// Ends all timers, and leaves the descriptor readable to wake the threads that wait for it.
    pub fn stop(&self) {
        *self.timers.lock() = None;
        let _ignored = self.arm(1); // only fails if the program has closed the descriptor
    }

    /// Makes the descriptor readable from a monotonic time on.
    fn arm(&self, due: u64) -> nix::Result<()> {
        self.alarm.set(Expiration::OneShot(Duration::from_nanos(due).into()), TimerSetTimeFlags::TFD_TIMER_ABSTIME)
    }

    /// Returns the descriptor.
    pub fn fd(&self) -> RawFd {
        self.alarm.as_fd().as_raw_fd()
    }
}
