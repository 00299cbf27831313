//! Decides when a client's messages wait because events are queued for the client.
//!
//! The reference queues events without a limit (`outq_head` in `ipc_glue.c`), and programs rely on it: a cluster file
//! system sends its whole state from a callback, 128 MiB at most, and reads its events only then. Such a client is
//! served up to a limit above that. A client that sends and reads at the same time is slowed down much earlier: it would
//! only fill the daemon's memory. It may then send one message after each read, because some programs only read after
//! they have sent, and repeat a refused message forever (corosync's `cpgbound`).

use core_types::{MILLIS, Nanos};

/// Maximum number of bytes of events that wait for one client. A client for which more wait is disconnected.
pub const QUEUED_MAX: usize = 256 << 20;

/// Maximum number of bytes that wait for all clients. When there are more, the client with most of them is disconnected.
pub const QUEUED_TOTAL_MAX: usize = 512 << 20;

/// Number of bytes of events above which each message waits until the client reads. The client gets CS_ERR_TRY_AGAIN instead of
/// being disconnected.
const SENDER_MAX: usize = 192 << 20;

/// The same limit for clients that are reading.
const READER_MAX: usize = 4 << 20;

/// Time without reading after which a client does not count as reading.
const READ_TIMEOUT: Nanos = 20 * MILLIS;

/// Time of polling without a pause that each byte of events earns, and the most that can be saved up.
const EAGER_PER_BYTE: Nanos = 1;
const EAGER_MAX: Nanos = 2 * MILLIS;

/// The budget for polling clients with a backlog without a pause. That takes a CPU at real-time priority, and pays only for
/// a client that would empty its ring buffer during a pause.
#[derive(Clone, Copy, Debug, Default)]
pub struct Polling {
    eager_until: Nanos,
}

impl Polling {
    /// Records that such clients had room for `bytes` of events.
    pub fn record_sent(&mut self, bytes: usize, now: Nanos) {
        let earned = (bytes as Nanos).saturating_mul(EAGER_PER_BYTE);
        self.eager_until = self.eager_until.max(now).saturating_add(earned).min(now + EAGER_MAX);
    }

    /// Returns whether to poll again at once.
    pub fn is_eager(&self, now: Nanos) -> bool {
        now < self.eager_until
    }
}

/// When a client last read events.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pace {
    last_read: Nanos,
    /// Whether the client has read since its last message.
    has_read: bool,
}

impl Pace {
    /// Records that the client read events. Must also be called for the first event that has to wait.
    pub fn record_read(&mut self, now: Nanos) {
        *self = Pace { last_read: now, has_read: true };
    }

    /// Records that a message of the client was accepted.
    pub fn record_message(&mut self) {
        self.has_read = false;
    }

    /// Returns whether the client's next message must wait while `queued` bytes of events are queued for it. A client
    /// that has read since its last message never waits.
    pub fn is_held(&self, now: Nanos, queued: usize) -> bool {
        let is_reading = now < self.last_read + READ_TIMEOUT;
        !self.has_read && queued > if is_reading { READER_MAX } else { SENDER_MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn a_client_that_sends_before_it_reads_is_served() {
        let mut pace = Pace::default();
        pace.record_read(5 * MILLIS);
        pace.record_message();
        assert!(!pace.is_held(6 * MILLIS, 4 * MIB));
        assert!(pace.is_held(6 * MILLIS, 5 * MIB), "the client may still be reading");
        for queued in [5, 12, 150, 192] {
            assert!(!pace.is_held(25 * MILLIS, queued * MIB), "{queued} MiB");
        }
        assert!(pace.is_held(3_600_000 * MILLIS, 193 * MIB), "shortly before it would be disconnected");
    }

    #[test]
    fn a_client_that_reads_may_send_one_message_after_each_read() {
        let mut pace = Pace::default();
        for round in 1..100 {
            pace.record_read(round * 10 * MILLIS);
            for queued in [5, 193] {
                assert!(!pace.is_held((round + 1) * 10 * MILLIS, queued * MIB), "{queued} MiB");
            }
            pace.record_message();
            assert!(pace.is_held((round + 1) * 10 * MILLIS, 5 * MIB), "round {round}");
        }
    }

    #[test]
    fn only_fast_readers_are_polled_without_a_pause() {
        for (bytes, is_eager) in [(2000, false), (2 * MIB, true)] {
            let mut polling = Polling::default();
            for now in (0..100).map(|round| round * MILLIS) {
                polling.record_sent(bytes, now);
                assert_eq!(polling.is_eager(now + MILLIS / 100), is_eager, "{bytes} bytes");
                assert!(!polling.is_eager(now + EAGER_MAX));
            }
        }
    }
}
