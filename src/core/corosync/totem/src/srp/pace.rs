//! Decides when a token or a join message is sent again.

use core_types::{MILLIS, Nanos};

/// A token is late after this many average rotations.
const LATE_ROTATIONS: Nanos = 4;
/// Minimum time after which a token is late.
const LATE_MIN: Nanos = 10 * MILLIS;
/// Number of repeats of a late token within `token_retransmit`, once their delay has stopped growing.
const REPEATS_PER_RETRANSMIT: Nanos = 8;
/// Number of unchanged join messages after which their interval grows.
const QUICK_JOINS: u32 = 10;

/// The time that the token needs for a rotation. The reference repeats a lost token only after `token_retransmit`, which stops
/// the ring for a second or more with each lost packet.
#[derive(Debug)]
pub(super) struct TokenPace {
    /// The average time of a rotation.
    rotation: Nanos,
    /// When the token was passed on, unless this rotation is not measured.
    passed: Option<Nanos>,
    /// Number of repeats since the token was here.
    repeats: u32,
}

impl TokenPace {
    /// Returns a pace that is slow until rotations have been measured. `retransmit` is `token_retransmit`.
    pub(super) fn new(retransmit: Nanos) -> TokenPace {
        TokenPace { rotation: retransmit / REPEATS_PER_RETRANSMIT / LATE_ROTATIONS, passed: None, repeats: 0 }
    }

    /// Ends the measurement of a rotation. A rotation counts as twice the average at most: otherwise the waits for lost
    /// tokens would lengthen each other.
    pub(super) fn record_arrival(&mut self, now: Nanos) {
        if let Some(passed) = self.passed.take() {
            let took = now.saturating_sub(passed).min(2 * self.rotation.max(LATE_MIN / LATE_ROTATIONS));
            self.rotation = (7 * self.rotation + took) / 8;
        }
    }

    /// Starts the wait for the token. `passed` is the current time, or `None` if the rotation is no usual one.
    pub(super) fn restart(&mut self, passed: Option<Nanos>) {
        self.passed = passed;
        self.repeats = 0;
    }

    /// Counts a repeat of the token.
    pub(super) fn record_repeat(&mut self) {
        self.repeats = self.repeats.saturating_add(1);
    }

    /// Returns whether the token has been repeated since it was here.
    pub(super) fn is_late(&self) -> bool {
        self.repeats > 0
    }

    /// Returns the time until the next repeat. It doubles with each repeat, and never exceeds `retransmit`.
    pub(super) fn delay(&self, retransmit: Nanos) -> Nanos {
        let first = (LATE_ROTATIONS * self.rotation).max(LATE_MIN).min(retransmit);
        doubled(first, self.repeats).min(first.max(retransmit / REPEATS_PER_RETRANSMIT))
    }
}

/// The join messages of a gather. The reference sends one for each change of its lists, and each makes other nodes change
/// theirs. The frames that form a ring then grow with the cube of its size.
#[derive(Debug, Default)]
pub(super) struct JoinPace {
    /// The earliest time for the next message with changed lists.
    next_change: Nanos,
    /// Whether changed lists wait for that time.
    is_change_waiting: bool,
    /// Number of messages since lists have last differed.
    repeats: u32,
}

impl JoinPace {
    /// Records that the lists have changed. Returns when to send them.
    pub(super) fn record_change(&mut self, now: Nanos) -> Nanos {
        self.is_change_waiting = true;
        self.repeats = 0;
        self.next_change.max(now)
    }

    /// Returns whether changed lists have not been sent yet.
    pub(super) fn is_change_waiting(&self) -> bool {
        self.is_change_waiting
    }

    /// Records that another node has other lists. Returns whether the interval had grown.
    pub(super) fn record_difference(&mut self) -> bool {
        std::mem::take(&mut self.repeats) > QUICK_JOINS
    }

    /// Records that a message is sent. Returns the time until the next one: `interval`, or up to `longest` if nothing changes.
    pub(super) fn record_sent(&mut self, now: Nanos, interval: Nanos, longest: Nanos) -> Nanos {
        if std::mem::take(&mut self.is_change_waiting) {
            self.next_change = now + interval;
        }
        self.repeats = self.repeats.saturating_add(1);
        doubled(interval, self.repeats.saturating_sub(QUICK_JOINS)).min(longest.max(interval))
    }
}

/// Returns a time that was doubled this many times.
pub(super) fn doubled(time: Nanos, times: u32) -> Nanos {
    time.saturating_mul(2_u64.saturating_pow(times))
}
