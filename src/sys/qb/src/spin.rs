//! Spins briefly before blocking, where that is cheaper than to block and be woken.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Returns whether this process could use more than one processor at the time of the first call.
pub(crate) fn has_several_processors() -> bool {
    /// 0 until it is known. A signal handler or a forked child could wait forever for a `OnceLock`.
    static PROCESSORS: AtomicUsize = AtomicUsize::new(0);

    if PROCESSORS.load(Ordering::Relaxed) == 0 {
        PROCESSORS.store(std::thread::available_parallelism().map_or(1, usize::from), Ordering::Relaxed);
    }
    PROCESSORS.load(Ordering::Relaxed) > 1
}

/// Spins until a condition holds, for at most `limit`. Returns whether it holds. Does not spin on a single processor.
pub(crate) fn spin_until(limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
    if !has_several_processors() {
        return false;
    }
    let start = Instant::now();
    while start.elapsed() < limit {
        if condition() {
            return true;
        }
        std::hint::spin_loop();
    }
    false
}

/// Decides whether to spin. Each failure in a row doubles the number of spins that are skipped.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SpinBackoff {
    /// Failures in a row.
    failures: u32,
    /// Spins still to be skipped.
    skip: u32,
}

/// Number of failures after which the number of skipped spins no longer grows.
const FAILURES_MAX: u32 = 6;

impl SpinBackoff {
    /// Returns whether to spin this time. If not, counts one skipped spin.
    pub(crate) fn should_spin(&mut self) -> bool {
        let is_due = self.skip == 0;
        self.skip = self.skip.saturating_sub(1);
        is_due
    }

    /// Records whether the spin succeeded. Each failure in a row increases the number of spins that are skipped.
    pub(crate) fn record_result(&mut self, succeeded: bool) {
        self.failures = if succeeded { 0 } else { (self.failures + 1).min(FAILURES_MAX) };
        self.skip = if succeeded { 0 } else { (1 << self.failures) - 1 };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_spins_are_repeated_less_often() {
        let mut backoff = SpinBackoff::default();
        let mut tried = Vec::new();
        for chance in 0..300 {
            if backoff.should_spin() {
                tried.push(chance);
                backoff.record_result(false);
            }
        }
        assert_eq!(tried, [0, 2, 6, 14, 30, 62, 126, 190, 254]);
        while !backoff.should_spin() {}
        backoff.record_result(true);
        assert!(backoff.should_spin(), "no spin is skipped after a success");
    }
}
