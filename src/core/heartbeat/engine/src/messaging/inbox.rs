//! Puts one sender's messages in order, and decides when to request and to acknowledge them.

use crate::messaging::outbox::{ACK_INTERVAL, HISTORY};
use core_heartbeat_messages::{Message, kind};
use std::{collections::BTreeMap, ops::RangeInclusive, time::Duration};

/// Maximum number of gaps that are requested at a time.
const REQUESTS_MAX: usize = 50;

/// The next part of a sender's stream.
pub(crate) enum Arrival {
    Message(Message),
    /// Messages that will never arrive.
    Loss,
}

/// The messages that wait behind a gap. There are at most [`HISTORY`], since the sender keeps no more.
#[derive(Debug)]
pub(crate) struct Inbox {
    /// The number of the last message that was delivered or skipped.
    delivered: u64,
    /// Messages up to this number are no longer waited for.
    abandoned: u64,
    waiting: BTreeMap<u64, Message>,
    /// When the first gap began to block the stream.
    blocked_since: Option<Duration>,
    requested_at: Option<Duration>,
    acknowledged: u64,
    /// The number of the last delivered message that is no heartbeat.
    last_news: u64,
}

impl Inbox {
    /// Returns an inbox that begins with the message `first`.
    pub(crate) fn new(first: u64) -> Inbox {
        Inbox {
            delivered: first.saturating_sub(1),
            abandoned: 0,
            waiting: BTreeMap::new(),
            blocked_since: None,
            requested_at: None,
            acknowledged: 0,
            last_news: 0,
        }
    }

    /// Returns the highest number that has arrived.
    pub(crate) fn highest(&self) -> u64 {
        self.waiting.last_key_value().map_or(self.delivered, |(number, _)| *number)
    }

    pub(crate) fn has_seen(&self, number: u64) -> bool {
        number <= self.delivered || self.waiting.contains_key(&number)
    }

    /// Adds a message that has not been seen.
    pub(crate) fn insert(&mut self, number: u64, message: Message) {
        self.waiting.insert(number, message);
        self.abandon(number.saturating_sub(HISTORY));
    }

    /// Stops waiting for the messages up to `number`.
    pub(crate) fn abandon(&mut self, number: u64) {
        self.abandoned = self.abandoned.max(number.min(self.highest()));
    }

    /// Removes the next part of the stream. `None` if it is still missing.
    pub(crate) fn pop(&mut self, now: Duration) -> Option<Arrival> {
        let Some(first) = self.waiting.first_entry() else {
            self.requested_at = None;
            return None;
        };
        let previous = *first.key() - 1;
        if previous > self.delivered && self.abandoned <= self.delivered {
            self.blocked_since.get_or_insert(now);
            return None;
        }
        self.blocked_since = None;
        if previous > self.delivered {
            self.delivered = previous.min(self.abandoned);
            return Some(Arrival::Loss);
        }
        self.delivered += 1;
        if first.get().kind() != kind::STATUS {
            self.last_news = self.delivered;
        }
        Some(Arrival::Message(first.remove()))
    }

    /// Returns the number to acknowledge now, if any. The first heartbeats after other messages are all acknowledged, because
    /// the sender may be waiting and an acknowledgement may get lost.
    pub(crate) fn take_acknowledgement(&mut self) -> Option<u64> {
        let interval = if (1..ACK_INTERVAL).contains(&(self.delivered - self.last_news)) { 1 } else { ACK_INTERVAL };
        if self.delivered - self.acknowledged < interval {
            return None;
        }
        self.acknowledged = self.delivered;
        Some(self.delivered)
    }

    /// Returns the time of the next request. The first one leaves a message that was only overtaken time to arrive.
    pub(crate) fn deadline(&self, interval: Duration) -> Option<Duration> {
        let since = self.blocked_since?;
        Some(self.requested_at.map_or(since + interval / 5, |last| last + interval))
    }

    /// Returns the gaps to request. Abandons the first one if it has blocked the stream for `timeout`.
    pub(crate) fn take_gaps(&mut self, timeout: Duration, now: Duration) -> Vec<RangeInclusive<u64>> {
        self.requested_at = Some(now);
        let pairs = [&self.delivered].into_iter().chain(self.waiting.keys()).zip(self.waiting.keys());
        let gaps = pairs.map(|(before, after)| RangeInclusive::new(before + 1, after - 1));
        let gaps: Vec<_> = gaps.filter(|gap| !gap.is_empty()).take(REQUESTS_MAX).collect();
        if let Some(first) = gaps.first().filter(|_| self.blocked_since.is_some_and(|since| now >= since + timeout)) {
            self.abandon(*first.end());
        }
        gaps
    }
}
