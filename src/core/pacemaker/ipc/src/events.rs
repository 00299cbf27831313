//! The event queue of a client, and the conditions for its disconnection (`crm_ipcs_flush_events()`).
//!
//! An event is sent as soon as its reader has room. A reader is judged by its progress: however long its backlog is, it stays
//! connected while it reads. Upstream instead pauses for over a second when the reader's buffer is full, and disconnects it if the
//! backlog has grown meanwhile. That works only because upstream produces events slowly.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

/// Default number of queued events above which a client must keep reading (`PCMK_IPC_DEFAULT_QUEUE_MAX`).
pub const QUEUE_MAX: usize = 500;
/// Size of the queued events in bytes above which a client must keep reading, and its own requests wait.
const BYTES_BEHIND: usize = 32 << 20;
/// Maximum size of the queued events in bytes. It leaves room for the longest message behind those.
const BYTES_MAX: usize = 96 << 20;
/// Time for which a client with a long backlog may read nothing.
const STALL_TIMEOUT: Duration = Duration::from_secs(20);
/// Shortest and longest time between two attempts to send. libqb does not report when a client has read.
const RETRY_MIN: Duration = Duration::from_millis(1);
const RETRY_MAX: Duration = Duration::from_millis(100);

/// The result of an attempt to send an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sent {
    /// The event was sent.
    Yes,
    /// The client's buffer is full.
    Full,
    /// The event can never be sent, because the client is gone or its buffer is smaller than the event.
    Never,
}

/// What the caller must do after a flush.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flushed {
    /// Nothing.
    Done,
    /// Flush again at this time.
    At(Duration),
    /// Log a warning that this many events are waiting, and flush again at this time. It comes once for each backlog.
    Behind(usize, Duration),
    /// Disconnect the client, because this many events are waiting.
    Evict(usize),
}

/// A client's event queue. Times count from any fixed moment.
#[derive(Clone, Debug, Default)]
pub struct EventQueue {
    events: VecDeque<Rc<[u8]>>,
    bytes: usize,
    /// Higher limit for other daemons of the cluster.
    limit: usize,
    /// The first check since the client last took an event; `None` if there was none.
    stalled_since: Option<Duration>,
    /// Whether the present backlog was reported.
    is_reported: bool,
}

impl EventQueue {
    /// Appends an event.
    pub fn push(&mut self, event: Rc<[u8]>) {
        self.bytes += event.len();
        self.events.push_back(event);
    }

    /// Returns the number of waiting events.
    #[must_use]
    pub fn len(&self) -> usize {
        self.events.len()
    }

    /// Returns whether no event is waiting.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// Returns the size of the waiting events in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns whether the client's further requests should wait. Their answers could otherwise get it disconnected.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        self.bytes > BYTES_BEHIND
    }

    /// Sets how many events may wait for a client that does not read, if `limit` is higher than [`QUEUE_MAX`].
    pub fn set_limit(&mut self, limit: usize) {
        self.limit = limit;
    }

    /// Sends events until the client's buffer is full, and drops those that can never be sent. Returns when to flush
    /// again, or that the client must be disconnected.
    pub fn flush(&mut self, now: Duration, mut send: impl FnMut(&[u8]) -> Sent) -> Flushed {
        while self.events.front().is_some_and(|event| send(event) != Sent::Full) {
            self.pop();
        }
        self.check(now)
    }

    /// Removes and returns the next event, for callers that wait for room themselves.
    pub fn pop(&mut self) -> Option<Rc<[u8]>> {
        let event = self.events.pop_front()?;
        self.bytes -= event.len();
        self.stalled_since = None;
        self.is_reported &= !self.events.is_empty();
        Some(event)
    }

    /// Checks the queue like [`EventQueue::flush`], for users of [`EventQueue::pop`].
    pub fn check(&mut self, now: Duration) -> Flushed {
        let waiting = self.len();
        if waiting == 0 {
            return Flushed::Done;
        }

        let stall = now.saturating_sub(*self.stalled_since.get_or_insert(now));
        let is_behind = waiting > self.limit.max(QUEUE_MAX) || self.is_congested();
        if self.bytes > BYTES_MAX || (is_behind && stall >= STALL_TIMEOUT) {
            return Flushed::Evict(waiting);
        }

        // A client that has just read will soon have room again, and one that is stopped should cost little.
        let next = now + (stall / 8).clamp(RETRY_MIN, RETRY_MAX);
        if is_behind && !self.is_reported {
            self.is_reported = true;
            return Flushed::Behind(waiting, next);
        }
        Flushed::At(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(index: usize) -> Rc<[u8]> {
        Rc::from(index.to_ne_bytes())
    }

    fn at(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    fn queue_of(count: usize) -> EventQueue {
        let mut queue = EventQueue::default();
        (0..count).for_each(|index| queue.push(event(index)));
        queue
    }

    /// Flushes to a client that has room for some events. Returns the result and those events.
    fn flush(queue: &mut EventQueue, now: Duration, room: usize) -> (Flushed, Vec<Rc<[u8]>>) {
        let mut sent = Vec::new();
        let flushed = queue.flush(now, |bytes| {
            if sent.len() == room {
                return Sent::Full;
            }
            sent.push(bytes.into());
            Sent::Yes
        });
        (flushed, sent)
    }

    #[test]
    fn events_are_sent_in_order_as_soon_as_there_is_room() {
        let mut queue = queue_of(400);
        assert_eq!(flush(&mut queue, at(0), 1), (Flushed::At(at(1)), vec![event(0)]));
        assert_eq!(flush(&mut queue, at(0), 1000), (Flushed::Done, (1..400).map(event).collect()));
    }

    #[test]
    fn a_stalled_client_is_tried_less_often_until_it_reads() {
        let mut queue = queue_of(3);
        assert_eq!(flush(&mut queue, at(0), 0).0, Flushed::At(at(1)));
        assert_eq!(flush(&mut queue, at(80), 0).0, Flushed::At(at(90)));
        assert_eq!(flush(&mut queue, at(100_000), 0).0, Flushed::At(at(100_100)));
        assert_eq!(flush(&mut queue, at(100_100), 1).0, Flushed::At(at(100_101)));
    }

    #[test]
    fn a_client_with_a_long_backlog_is_disconnected_only_after_a_long_stall() {
        let mut queue = queue_of(QUEUE_MAX + 1);
        assert_eq!(flush(&mut queue, at(0), 0).0, Flushed::Behind(QUEUE_MAX + 1, at(1)));
        assert_eq!(flush(&mut queue, at(19_999), 0).0, Flushed::At(at(20_099)));
        assert_eq!(flush(&mut queue, at(20_000), 0).0, Flushed::Evict(QUEUE_MAX + 1));
    }

    #[test]
    fn a_client_that_reads_stays_connected_while_its_backlog_grows() {
        let mut queue = queue_of(QUEUE_MAX + 1);
        flush(&mut queue, at(0), 0);
        for round in 1..100 {
            (0..100).for_each(|index| queue.push(event(index)));
            assert_eq!(flush(&mut queue, at(round * 15_000), 1).0, Flushed::At(at(round * 15_000 + 1)));
        }
    }

    #[test]
    fn a_higher_limit_keeps_a_stalled_client() {
        let mut queue = queue_of(QUEUE_MAX + 1);
        queue.set_limit(1000);
        flush(&mut queue, at(0), 0);
        assert_eq!(flush(&mut queue, at(60_000), 0).0, Flushed::At(at(60_100)));
    }

    #[test]
    fn each_backlog_is_reported_once() {
        let mut queue = EventQueue::default();
        for _ in 0..2 {
            (0..QUEUE_MAX + 2).for_each(|index| queue.push(event(index)));
            assert_eq!(queue.check(at(0)), Flushed::Behind(QUEUE_MAX + 2, at(1)));
            assert_eq!(queue.pop(), Some(event(0)));
            assert_eq!(queue.check(at(0)), Flushed::At(at(1)));
            while queue.pop().is_some() {}
        }
    }

    #[test]
    fn many_bytes_first_hold_requests_back_and_then_cause_a_disconnection() {
        let mebibyte: Rc<[u8]> = Rc::from(vec![0; 1 << 20]);
        let mut queue = EventQueue::default();
        (0..32).for_each(|_| queue.push(mebibyte.clone()));
        assert!(!queue.is_congested());

        (32..96).for_each(|_| queue.push(mebibyte.clone()));
        assert!(queue.is_congested());
        assert_eq!(queue.check(at(0)), Flushed::Behind(96, at(1)));

        queue.push(event(0));
        assert_eq!(queue.check(at(0)), Flushed::Evict(97));
    }
}
