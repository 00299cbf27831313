//! The event queue of a client, and the conditions for its disconnection (`crm_ipcs_flush_events()`).
//!
//! Unread events are sent again after a second or more. A client is disconnected only if its backlog exceeds its limit and has
//! not decreased between two checks. Unlike in the reference, bytes are limited, too.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

/// Default limit of queued events per client (`PCMK_IPC_DEFAULT_QUEUE_MAX`).
pub const QUEUE_MAX: usize = 500;
/// Maximum size of the queued events of a client in bytes.
const BYTES_MAX: usize = 64 << 20;
/// Maximum number of events that one flush sends.
const EVENTS_PER_FLUSH_MAX: usize = 100;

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
    /// Log a warning that this many events are waiting, and flush again at this time.
    Behind(usize, Duration),
    /// Disconnect the client, because this many events are waiting.
    Evict(usize),
}

/// A client's event queue. Times count from any fixed moment.
#[derive(Debug, Default)]
pub struct EventQueue {
    events: VecDeque<Rc<[u8]>>,
    bytes: usize,
    /// Number of waiting events at the last check.
    backlog: usize,
    /// Higher limit for other daemons of the cluster.
    limit: usize,
    /// Time of the next attempt, during a pause.
    next: Option<Duration>,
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

    /// Sets the maximum number of waiting events if `limit` is higher than [`QUEUE_MAX`].
    pub fn set_limit(&mut self, limit: usize) {
        self.limit = limit;
    }

    /// Sends at most 100 events, until the client's buffer is full, and drops those that can never be sent. Sends
    /// nothing before the time that the last flush returned. Returns when to flush again, or that the client must be
    /// disconnected.
    pub fn flush(&mut self, now: Duration, mut send: impl FnMut(&[u8]) -> Sent) -> Flushed {
        if let Some(result) = self.check_before_sending(now) {
            return result;
        }
        for _ in 0..EVENTS_PER_FLUSH_MAX {
            let Some(event) = self.events.front() else { break };
            if send(event) == Sent::Full {
                break;
            }
            self.pop();
        }
        self.check_backlog(now)
    }

    /// Removes and returns the next event, for callers that wait for room themselves.
    pub fn pop(&mut self) -> Option<Rc<[u8]>> {
        let event = self.events.pop_front()?;
        self.bytes -= event.len();
        Some(event)
    }

    /// Checks the queue like [`EventQueue::flush`], for users of [`EventQueue::pop`].
    pub fn check(&mut self, now: Duration) -> Flushed {
        self.check_before_sending(now).unwrap_or_else(|| self.check_backlog(now))
    }

    /// Returns the result of a flush that must not send: the queue exceeds [`BYTES_MAX`], or a pause has not ended.
    /// Returns `None` if events may be sent.
    fn check_before_sending(&mut self, now: Duration) -> Option<Flushed> {
        if self.bytes > BYTES_MAX {
            return Some(Flushed::Evict(self.len()));
        }
        self.next = self.next.filter(|next| now < *next);
        self.next.map(Flushed::At)
    }

    /// Starts a pause of 1.1 to 1.5 s if events are still waiting. Returns [`Flushed::Evict`] if their number exceeds
    /// the limit and is neither new nor decreasing.
    fn check_backlog(&mut self, now: Duration) -> Flushed {
        let waiting = self.len();
        let before = std::mem::replace(&mut self.backlog, waiting);
        if waiting == 0 {
            return Flushed::Done;
        }
        let next = now + Duration::from_millis(if waiting < 5 { 1000 + 100 * waiting as u64 } else { 1500 });
        self.next = Some(next);
        match waiting > self.limit.max(QUEUE_MAX) {
            false => Flushed::At(next),
            // the backlog is new or decreasing
            true if before <= 1 || waiting < before => Flushed::Behind(waiting, next),
            true => Flushed::Evict(waiting),
        }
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

    #[test]
    fn events_are_sent_in_order_and_wait_for_room() {
        let mut queue = EventQueue::default();
        (0..3).for_each(|index| queue.push(event(index)));
        let mut sent: Vec<Vec<u8>> = Vec::new();
        let flushed = queue.flush(at(0), |bytes| {
            if sent.len() == 1 {
                return Sent::Full;
            }
            sent.push(bytes.to_vec());
            Sent::Yes
        });
        assert_eq!(flushed, Flushed::At(at(1200)));
        assert_eq!(queue.len(), 2);
        let no = |_: &[u8]| -> Sent { unreachable!("before its time") };
        assert_eq!(queue.flush(at(1199), no), Flushed::At(at(1200)));
        let flushed = queue.flush(at(1200), |bytes| {
            sent.push(bytes.to_vec());
            Sent::Yes
        });
        assert_eq!(flushed, Flushed::Done);
        assert!(queue.is_empty());
        assert_eq!(sent, (0..3).map(|index| event(index).to_vec()).collect::<Vec<_>>());
    }

    #[test]
    fn a_backlog_over_the_limit_causes_a_warning_and_then_a_disconnection() {
        let mut queue = EventQueue::default();
        (0..QUEUE_MAX).for_each(|index| queue.push(event(index)));
        assert_eq!(queue.flush(at(0), |_| Sent::Full), Flushed::At(at(1500)));
        queue.push(event(0));
        queue.backlog = 0;
        assert_eq!(queue.flush(at(1500), |_| Sent::Full), Flushed::Behind(QUEUE_MAX + 1, at(3000)));
        assert_eq!(queue.flush(at(3000), |_| Sent::Full), Flushed::Evict(QUEUE_MAX + 1));
    }

    #[test]
    fn clients_with_a_decreasing_backlog_or_a_higher_limit_stay_connected() {
        let mut queue = EventQueue::default();
        (0..QUEUE_MAX + 50).for_each(|index| queue.push(event(index)));
        assert!(matches!(queue.flush(at(0), |_| Sent::Full), Flushed::Behind(..)));
        let mut room = 10;
        let flushed = queue.flush(at(5000), |_| {
            room -= 1;
            if room < 0 { Sent::Full } else { Sent::Yes }
        });
        assert_eq!(flushed, Flushed::Behind(QUEUE_MAX + 40, at(6500)));
        queue.set_limit(1000);
        assert_eq!(queue.flush(at(7000), |_| Sent::Full), Flushed::At(at(8500)));
    }

    #[test]
    fn callers_that_remove_events_are_checked_by_the_backlog() {
        let mut queue = EventQueue::default();
        (0..QUEUE_MAX + 2).for_each(|index| queue.push(event(index)));
        assert_eq!(queue.check(at(0)), Flushed::Behind(QUEUE_MAX + 2, at(1500)));
        assert_eq!(queue.check(at(1499)), Flushed::At(at(1500)));
        assert_eq!(queue.pop(), Some(event(0)));
        assert_eq!(queue.check(at(1500)), Flushed::Behind(QUEUE_MAX + 1, at(3000)));
        assert_eq!(queue.check(at(3000)), Flushed::Evict(QUEUE_MAX + 1));
        while queue.pop().is_some() {}
        assert_eq!(queue.check(at(4500)), Flushed::Done);
    }

    #[test]
    fn a_backlog_of_too_many_bytes_causes_a_disconnection() {
        let mut queue = EventQueue::default();
        let mebibyte: Rc<[u8]> = Rc::from(vec![0; 1 << 20]);
        (0..64).for_each(|_| queue.push(mebibyte.clone()));
        assert!(matches!(queue.flush(at(0), |_| Sent::Full), Flushed::At(_)));
        queue.push(event(0));
        assert_eq!(queue.flush(at(0), |_| Sent::Full), Flushed::Evict(65));
    }
}
