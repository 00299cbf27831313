//! What the senders know about their messages.

use crate::{Body, Message, Process, Ring};
use std::collections::{BTreeMap, BTreeSet};

/// A message as its sender knows it.
#[derive(Debug)]
pub(crate) struct Sending {
    pub(crate) body: Body,
    pub(crate) is_accepted: bool,
    /// The number of the first message on the same connection.
    pub(crate) first_of_connection: u64,
    /// The last message that the sender had received.
    pub(crate) cause: Option<Message>,
    /// The ring in which the sender began to send it.
    pub(crate) ring: Option<Ring>,
}

/// All messages. A sender's "waiting number" is that of its first own message that it has not received yet.
#[derive(Debug, Default)]
pub(crate) struct Sent {
    messages: BTreeMap<Message, Sending>,
    /// Each sender's waiting number at the start of each ring. Its messages in that ring have no lower one.
    ring_starts: BTreeMap<(Process, Ring), u64>,
    /// A sender, a process whose join it received, and its waiting number at that time.
    joins: BTreeSet<(Process, Process, u64)>,
}

impl Sent {
    pub(crate) fn add(&mut self, message: Message, sending: Sending) {
        self.messages.insert(message, sending);
    }

    pub(crate) fn accept(&mut self, message: Message) {
        self.messages.entry(message).and_modify(|sending| sending.is_accepted = true);
    }

    pub(crate) fn record_ring(&mut self, sender: Process, ring: Ring, waiting: u64) {
        self.ring_starts.entry((sender, ring)).or_insert(waiting);
    }

    pub(crate) fn record_join(&mut self, sender: Process, joined: Process, waiting: u64) {
        self.joins.insert((sender, joined, waiting));
    }

    pub(crate) fn get(&self, message: Message) -> Option<&Sending> {
        self.messages.get(&message)
    }

    pub(crate) fn count(&self) -> usize {
        self.messages.len()
    }

    /// Returns the lowest number that a sender's messages can have in a ring.
    pub(crate) fn first_in(&self, from: Process, ring: Ring) -> u64 {
        self.ring_starts.get(&(from, ring)).copied().unwrap_or(0)
    }

    /// Returns the first message of `from`, from the number `least` on, that has this body and carries this number.
    pub(crate) fn identify(&self, from: Process, least: u64, carried: u64, body: Body) -> Option<(Message, &Sending)> {
        let first = Message { from, number: least.max(carried) };
        let last = Message { from, number: if body.is_short() { u64::MAX } else { first.number } };
        let mut candidates = self.messages.range(first..=last).map(|(message, sending)| (*message, sending));
        candidates.find(|(message, sending)| sending.body == body && body.can_be(carried, message.number))
    }

    /// Returns the numbers of the accepted messages from `least` on that the same process has sent before `message`.
    pub(crate) fn accepted_before(&self, message: Message, least: u64) -> impl Iterator<Item = u64> {
        let earlier = self.messages.range(Message { number: least, ..message }..message);
        earlier.filter(|(_, sending)| sending.is_accepted).map(|(earlier, _)| earlier.number)
    }

    /// Returns whether the sender of `next` saw `receiver` join between its message `missed` and `next`.
    pub(crate) fn was_away(&self, receiver: Process, missed: u64, next: Message) -> bool {
        self.joins.range((next.from, receiver, missed + 1)..=(next.from, receiver, next.number)).next().is_some()
    }
}
