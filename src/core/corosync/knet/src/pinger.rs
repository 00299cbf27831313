//! Decides when a link is pinged, and judges it by the pongs that are late or lost.
//!
//! libknet pings at a fixed interval, so that one or two lost pings take a link down. Here an unanswered ping is repeated
//! quickly. A link that loses a few packets stays up, and one that has failed is known to be overdue long before it is down.

use core_types::{MILLIS, Nanos};

/// Maximum interval between quick pings, without the link's latency.
const QUICK_MAX: Nanos = 100 * MILLIS;
/// Divisor of the ping timeout. Quick pings have the result as their interval if it is below [`QUICK_MAX`].
const QUICK_FRACTION: Nanos = 16;
/// Divisor of the ping timeout. A pong that is later than the result is overdue.
const OVERDUE_FRACTION: Nanos = 8;
/// Time after a lost ping for which a link is distrusted.
const DISTRUST: Nanos = 60_000 * MILLIS;
/// Number of losses in one time of distrust from which on a link is reported as lossy.
const LOSSES_REPORTED: u32 = 3;

/// The parameters for monitoring a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pings {
    /// Interval between pings, in milliseconds.
    pub interval: u32,
    /// Time without a pong after which the link counts as down, in milliseconds.
    pub timeout: u32,
    /// Number of samples that the average latency covers.
    pub precision: u32,
}

/// The first ping that has no pong yet.
#[derive(Clone, Copy, Debug)]
struct Unanswered {
    sent: Nanos,
    overdue_at: Nanos,
}

/// The pings of one link.
#[derive(Debug)]
pub(crate) struct Pinger {
    pub(crate) settings: Pings,
    /// Average round-trip time, in microseconds.
    pub(crate) latency: u64,
    regular_due: Nanos,
    last_sent: Nanos,
    unanswered: Option<Unanswered>,
    is_overdue: bool,
    /// Number of losses in this time of distrust, and its end.
    losses: u32,
    distrusted_until: Nanos,
}

impl Pinger {
    /// Returns a pinger with the reference's defaults, whose first ping is due.
    pub(crate) fn new(now: Nanos) -> Pinger {
        Pinger {
            settings: Pings { interval: 1000, timeout: 2000, precision: 2048 },
            latency: 0,
            regular_due: now,
            last_sent: now,
            unanswered: None,
            is_overdue: false,
            losses: 0,
            distrusted_until: 0,
        }
    }

    /// Applies other settings, and makes a ping due.
    pub(crate) fn restart(&mut self, settings: Pings, now: Nanos) {
        self.settings = settings;
        self.regular_due = now;
    }

    /// Returns the interval between regular pings.
    pub(crate) fn interval(&self) -> Nanos {
        Nanos::from(self.settings.interval) * MILLIS
    }

    /// Returns the ping timeout.
    pub(crate) fn timeout(&self) -> Nanos {
        Nanos::from(self.settings.timeout) * MILLIS
    }

    /// Returns a time limit with room for two round trips.
    pub(crate) fn with_latency(&self, time: Nanos) -> Nanos {
        time + 2 * self.latency * 1000
    }

    /// Returns when the next ping is due: the regular one, or a quick one if `is_hurried` is set.
    pub(crate) fn ping_due(&self, is_hurried: bool) -> Nanos {
        let quick = self.last_sent + self.with_latency(QUICK_MAX.min(self.timeout() / QUICK_FRACTION).max(MILLIS));
        if is_hurried { self.regular_due.min(quick) } else { self.regular_due }
    }

    /// Returns when libknet would send the next ping. Its coarse timer is late, so with default timers one lost ping takes a link down.
    pub(crate) fn coarse_ping_due(&self) -> Nanos {
        self.regular_due + (self.timeout().saturating_sub(self.interval()) / 8).min(QUICK_MAX)
    }

    /// Returns when the awaited pong becomes overdue, or [`Nanos::MAX`].
    pub(crate) fn overdue_at(&self) -> Nanos {
        self.unanswered.filter(|_| !self.is_overdue).map_or(Nanos::MAX, |ping| ping.overdue_at)
    }

    /// Notices that the awaited pong has become overdue.
    pub(crate) fn check_pong(&mut self, now: Nanos) {
        self.is_overdue |= now >= self.overdue_at();
    }

    /// Records that a ping is sent.
    pub(crate) fn record_ping(&mut self, now: Nanos) {
        if now >= self.regular_due {
            self.regular_due = now + self.interval();
        }
        self.last_sent = now;
        let overdue_at = now + self.with_latency(self.timeout() / OVERDUE_FRACTION);
        self.unanswered.get_or_insert(Unanswered { sent: now, overdue_at });
    }

    /// Records the pong for the ping of the time `sent`. On a link that is up, an earlier ping without a pong counts as lost.
    pub(crate) fn record_pong(&mut self, sent: Nanos, is_up: bool, now: Nanos) {
        self.is_overdue = false;
        if self.unanswered.take().is_some_and(|first| is_up && first.sent < sent) {
            self.losses = if self.is_distrusted(now) { self.losses.saturating_add(1) } else { 1 };
            self.distrusted_until = now + DISTRUST;
        }
    }

    /// Leaves out a pause in which this process did not read packets.
    pub(crate) fn skip_pause(&mut self, pause: Nanos) {
        if let Some(ping) = &mut self.unanswered {
            ping.overdue_at += pause;
        }
    }

    /// Returns whether a ping has no pong yet.
    pub(crate) fn is_waiting(&self) -> bool {
        self.unanswered.is_some()
    }

    /// Returns whether a pong is overdue. The link may have failed then.
    pub(crate) fn is_overdue(&self) -> bool {
        self.is_overdue
    }

    /// Returns whether a ping has been lost recently.
    pub(crate) fn is_distrusted(&self, now: Nanos) -> bool {
        now < self.distrusted_until
    }

    /// Returns whether pings are lost again and again.
    pub(crate) fn is_lossy(&self, now: Nanos) -> bool {
        self.is_distrusted(now) && self.losses >= LOSSES_REPORTED
    }
}
