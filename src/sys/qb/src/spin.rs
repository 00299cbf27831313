//! Spins briefly before blocking, where that is cheaper than to block and be woken.

use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};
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
///
/// Threads and signal handlers may share it. If their updates overlap, one is lost, which only changes when to spin.
#[derive(Debug, Default)]
pub(crate) struct SpinBackoff {
    /// Failures in a row.
    failures: AtomicU32,
    /// Spins still to be skipped.
    skip: AtomicU32,
}

/// Number of failures after which the number of skipped spins no longer grows.
const FAILURES_MAX: u32 = 6;

impl SpinBackoff {
    /// Returns whether to spin this time. If not, counts one skipped spin.
    pub(crate) fn should_spin(&self) -> bool {
        let skip = self.skip.load(Ordering::Relaxed);
        self.skip.store(skip.saturating_sub(1), Ordering::Relaxed);
        skip == 0
    }

    /// Records whether the spin succeeded. Each failure in a row increases the number of spins that are skipped.
    pub(crate) fn record_result(&self, succeeded: bool) {
        let failures = if succeeded { 0 } else { (self.failures.load(Ordering::Relaxed) + 1).min(FAILURES_MAX) };
        self.failures.store(failures, Ordering::Relaxed);
        self.skip.store((1 << failures) - 1, Ordering::Relaxed);
    }
}

/// Decides whether a client spins for a reply or an event. Spinning pays in a series of quick requests, which keeps the server
/// awake. After a pause, the client would only burn the time that the server needs to wake up.
#[derive(Debug)]
pub(crate) struct SeriesSpin {
    created: Instant,
    /// The time until which a wait belongs to the series of the last one, in nanoseconds after `created`.
    series_end: AtomicU64,
    backoff: SpinBackoff,
}

/// Maximum time between the beginnings of two waits of a series.
const SERIES_GAP: Duration = Duration::from_micros(200);

impl SeriesSpin {
    pub(crate) fn new() -> SeriesSpin {
        SeriesSpin { created: Instant::now(), series_end: AtomicU64::new(0), backoff: SpinBackoff::default() }
    }

    /// Records that a wait begins, and returns whether to spin in it.
    fn should_spin(&self, now: Instant) -> bool {
        let since = now.saturating_duration_since(self.created);
        let series_end = self.series_end.swap((since + SERIES_GAP).as_nanos() as u64, Ordering::Relaxed);
        (since.as_nanos() as u64) < series_end && self.backoff.should_spin()
    }

    /// Begins a wait. Spins as [`spin_until`] does if that is likely to pay, and returns whether the condition holds.
    pub(crate) fn spin_until(&self, limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
        if !self.should_spin(Instant::now()) {
            return condition();
        }
        let holds = spin_until(limit, condition);
        self.backoff.record_result(holds);
        holds
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_spins_only_in_a_series_of_waits() {
        let spin = SeriesSpin::new();
        let spins =
            [0, 100, 250, 1000, 2000, 2010].map(|at| spin.should_spin(spin.created + Duration::from_micros(at)));
        assert_eq!(spins, [false, true, true, false, false, true]);
    }

    #[test]
    fn failed_spins_are_repeated_less_often() {
        let backoff = SpinBackoff::default();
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
