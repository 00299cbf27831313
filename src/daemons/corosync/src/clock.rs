//! Reads the system's clocks.

use core_types::Nanos;
use nix::time::{ClockId, clock_gettime};
use std::time::Duration;

/// Returns a clock's time in nanoseconds. Panics if the kernel lacks the clock.
fn read(clock: ClockId) -> Nanos {
    let time: Duration = clock_gettime(clock).expect("Linux has this clock").into();
    time.as_nanos() as Nanos
}

/// Returns the monotonic clock in nanoseconds.
pub(crate) fn monotonic() -> Nanos {
    read(ClockId::CLOCK_MONOTONIC)
}

/// Returns a monotonic time that changes every few milliseconds only, but costs very little to read.
pub(crate) fn tick() -> Nanos {
    read(ClockId::CLOCK_MONOTONIC_COARSE)
}

/// Returns the nanoseconds since 1970.
pub(crate) fn wall() -> u64 {
    read(ClockId::CLOCK_REALTIME)
}
