//! Totem's timers.

use core_types::Nanos;

/// A timer, with the configuration key of its interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(usize)]
pub enum Timer {
    /// Interval of the check for long pauses of this process (a fifth of `token`).
    Pause = 0,
    /// Time until a missing token counts as lost (`token`).
    TokenLoss,
    /// Time until a late token is logged (`token_warning`).
    TokenWarning,
    /// Time until the token is sent again if no token has arrived since (at most `token_retransmit`).
    TokenRetransmit,
    /// Time for which the representative holds the token of an idle ring (`hold`).
    TokenHold,
    /// Idle time until the ring announces itself to other rings (`merge`).
    MergeDetect,
    /// Interval between join messages (`join`).
    Join,
    /// Time limit for the next join message of the candidate that has been silent for longest (`consensus`).
    Silence,
    /// Time limit for consensus on the membership (`consensus`).
    Consensus,
    /// Time limit for the next heartbeat, which is the token (`heartbeat_failures_allowed`).
    Heartbeat,
    /// Random delay of a join message (`send_join`).
    SendJoin,
    /// Interval between beacons.
    Beacon,
}

const ALL: [Timer; 12] = [
    Timer::Pause,
    Timer::TokenLoss,
    Timer::TokenWarning,
    Timer::TokenRetransmit,
    Timer::TokenHold,
    Timer::MergeDetect,
    Timer::Join,
    Timer::Silence,
    Timer::Consensus,
    Timer::Heartbeat,
    Timer::SendJoin,
    Timer::Beacon,
];

/// The expiry time of each timer, or [`Nanos::MAX`] if it is not armed.
#[derive(Clone, Debug)]
pub(crate) struct Timers([Nanos; ALL.len()]);

impl Timers {
    pub(crate) fn new() -> Self {
        Timers([Nanos::MAX; ALL.len()])
    }

    /// Sets a timer to expire at the time `at`. Moves it if it is armed already.
    pub(crate) fn arm(&mut self, timer: Timer, at: Nanos) {
        self.0[timer as usize] = at;
    }

    pub(crate) fn disarm(&mut self, timer: Timer) {
        self.0[timer as usize] = Nanos::MAX;
    }

    pub(crate) fn is_armed(&self, timer: Timer) -> bool {
        self.0[timer as usize] != Nanos::MAX
    }

    /// Returns the earliest expiry time, or `None` if no timer is armed.
    pub(crate) fn next(&self) -> Option<Nanos> {
        self.0.iter().copied().min().filter(|&at| at != Nanos::MAX)
    }

    /// Disarms and returns the timer that expired first, or `None` if none has expired.
    pub(crate) fn pop_expired(&mut self, now: Nanos) -> Option<Timer> {
        let timer = ALL.into_iter().min_by_key(|&timer| self.0[timer as usize])?;
        if self.0[timer as usize] > now {
            return None;
        }
        self.disarm(timer);
        Some(timer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_expire_in_order_and_once() {
        let mut timers = Timers::new();
        assert_eq!(timers.next(), None);
        assert_eq!(timers.pop_expired(u64::MAX - 1), None);
        timers.arm(Timer::Join, 20);
        timers.arm(Timer::Consensus, 10);
        assert_eq!(timers.next(), Some(10));
        assert_eq!(timers.pop_expired(9), None);
        assert_eq!(timers.pop_expired(20), Some(Timer::Consensus));
        assert_eq!(timers.pop_expired(20), Some(Timer::Join));
        assert_eq!(timers.pop_expired(20), None);
    }
}
