//! The messages that wait for a client's program.
//!
//! The daemon delivers a message at once, also after a gap. Those with an order number wait here for their predecessors. A sender
//! counts its messages to all nodes and those to one node separately, and from 1 after each sign-on. A receiver that signs on later
//! begins with the first number that it sees.

use crate::client::event::Event;
use crate::{Message, NodeName, field, kind};
use std::{
    collections::{BTreeMap, VecDeque},
    mem,
};

/// The number of messages that a daemon can retransmit. One that is missing for longer never arrives.
const HISTORY: usize = 500;

/// Received messages. Call [`Inbox::push`] for each, and [`Inbox::pop`] for those that are due.
#[derive(Debug, Default)]
pub struct Inbox {
    due: VecDeque<Message>,
    senders: BTreeMap<NodeName, Sender>,
}

impl Inbox {
    /// Adds a message from the daemon. Drops replies, because no request waits for them any more.
    pub fn push(&mut self, message: Message) {
        if message.kind() == kind::REPLY {
            return;
        }
        if let Some(Event::Node { node, status: "dead" }) = Event::read(&message)
            && let Some(mut sender) = self.senders.remove(&NodeName::new(node))
        {
            sender.close_gaps(&mut self.due);
        }
        let (Some(node), Some(life)) = (message.node(field::SOURCE), Life::of(&message)) else {
            self.due.push_back(message);
            return;
        };
        let is_leaving = matches!(Event::read(&message), Some(Event::Client { status: "leave", .. }));
        if let Some(number) = message.hex(field::ORDER) {
            let sender = self.senders.entry(node).or_insert_with(|| Sender::new(life, None));
            sender.push(Ordered { life, number, message }, &mut self.due);
        } else if let Some(sender) = self.senders.get_mut(&node).filter(|sender| is_leaving && life >= sender.life) {
            sender.end(Some(message), &mut self.due);
        } else {
            self.due.push_back(message);
        }
    }

    /// Removes and returns the next message that is due.
    pub fn pop(&mut self) -> Option<Message> {
        self.due.pop_front()
    }

    /// Returns the number of messages that are due.
    #[must_use]
    pub fn due(&self) -> usize {
        self.due.len()
    }
}

/// One sign-on of a client. Later ones are greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Life {
    daemon: u64,
    client: u64,
}

impl Life {
    /// Returns the sender's life. `None` if no client sent the message, or if it is not retransmitted.
    fn of(message: &Message) -> Option<Life> {
        message.hex(field::SEQUENCE)?;
        Some(Life { daemon: message.hex(field::GENERATION)?, client: message.parse(field::CLIENT_GENERATION)? })
    }
}

/// A message with an order number.
#[derive(Debug)]
struct Ordered {
    life: Life,
    number: u64,
    message: Message,
}

/// The client of the same name on one node.
#[derive(Debug)]
struct Sender {
    life: Life,
    /// The number with which its streams begin, if all of its messages come here.
    first: Option<u64>,
    has_left: bool,
    /// Its streams by destination.
    streams: BTreeMap<Option<NodeName>, Stream>,
    /// Messages of its successors that have overtaken its sign-off.
    early: Vec<Ordered>,
}

impl Sender {
    fn new(life: Life, first: Option<u64>) -> Sender {
        Sender { life, first, has_left: false, streams: BTreeMap::new(), early: Vec::new() }
    }

    /// Adds a message, and moves those that are due to `due`. Drops one of a predecessor.
    fn push(&mut self, ordered: Ordered, due: &mut VecDeque<Message>) {
        if ordered.life.daemon > self.life.daemon {
            self.close_gaps(due);
            *self = Sender::new(ordered.life, None);
        } else if ordered.life > self.life && self.has_left {
            *self = Sender::new(ordered.life, Some(1));
        }
        if ordered.life == self.life {
            let Ordered { number, message, .. } = ordered;
            let fresh = Stream { next: self.first.unwrap_or(number), held: BTreeMap::new() };
            self.streams.entry(message.node(field::DESTINATION)).or_insert(fresh).push(number, message, due);
        } else if ordered.life > self.life {
            self.early.push(ordered);
            if self.early.len() >= HISTORY {
                self.end(None, due);
            }
        }
    }

    /// Releases the client's last messages, the notice of its sign-off, and then what its successor has sent.
    fn end(&mut self, notice: Option<Message>, due: &mut VecDeque<Message>) {
        self.close_gaps(due);
        due.extend(notice);
        self.has_left = true;
        let mut early = mem::take(&mut self.early);
        early.sort_by_key(|ordered| ordered.life);
        early.into_iter().for_each(|ordered| self.push(ordered, due));
    }

    /// Stops waiting for missing messages.
    fn close_gaps(&mut self, due: &mut VecDeque<Message>) {
        self.streams.values_mut().for_each(|stream| stream.release(u64::MAX, due));
    }
}

/// Messages with consecutive numbers.
#[derive(Debug)]
struct Stream {
    next: u64,
    held: BTreeMap<u64, Message>,
}

impl Stream {
    /// Adds a message unless its turn has passed, and moves those that are due to `due`.
    fn push(&mut self, number: u64, message: Message, due: &mut VecDeque<Message>) {
        if number >= self.next {
            self.held.insert(number, message);
            self.release(number.saturating_sub(HISTORY as u64 - 1), due);
        }
    }

    /// Releases messages up to the first gap. Numbers below `lost_below` are not awaited.
    fn release(&mut self, lost_below: u64, due: &mut VecDeque<Message>) {
        while let Some(first) = self.held.first_entry().filter(|first| *first.key() <= self.next.max(lost_below)) {
            self.next = first.key().saturating_add(1);
            due.push_back(first.remove());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Pushes messages, and returns those that are due. Each word is `DAEMON.CLIENT.WHAT`; `WHAT` is `leave`, `dead`, or a number,
    /// with `@` before it for a message to one node.
    fn deliver(words: &str) -> String {
        let mut inbox = Inbox::default();
        for word in words.split_whitespace() {
            let [daemon, client, what] = word.split('.').collect::<Vec<_>>()[..] else { panic!("{word}") };
            let numbered = |text: &str| Message::new("work").with_hex(field::ORDER, text.parse::<u64>().unwrap());
            let message = match (what, what.strip_prefix('@')) {
                ("leave", _) => Message::new(kind::CLIENT_CHANGE),
                ("dead", _) => Message::new(kind::STATUS),
                (_, Some(number)) => numbered(number).with(field::DESTINATION, "n1"),
                (number, None) => numbered(number),
            };
            let message = message.with(field::GENERATION, daemon).with(field::CLIENT_GENERATION, client);
            let message = message.with(field::SOURCE, "n2").with(field::SEQUENCE, 1).with(field::FROM_CLIENT, "c");
            inbox.push(message.with(field::STATUS, what).with(field::INFO, word));
        }
        std::iter::from_fn(|| inbox.pop()?.parse(field::INFO)).collect::<Vec<String>>().join(" ")
    }

    #[test]
    fn messages_wait_for_their_predecessors_and_come_once() {
        assert_eq!(deliver("1.1.9 1.1.11 1.1.8 1.1.11 1.1.10 1.1.10 1.1.13"), "1.1.9 1.1.10 1.1.11");
    }

    #[test]
    fn gap_in_messages_to_all_does_not_delay_those_to_one_node() {
        assert_eq!(deliver("1.1.1 1.1.3 1.1.@1 1.1.@2"), "1.1.1 1.1.@1 1.1.@2");
    }

    #[test]
    fn successor_waits_for_the_sign_off_and_begins_at_one() {
        assert_eq!(deliver("1.9.5 1.10.2 1.10.1 1.9.6 1.9.leave 1.9.7"), "1.9.5 1.9.6 1.9.leave 1.10.1 1.10.2");
    }

    #[test]
    fn gap_closes_when_the_message_can_no_longer_come() {
        assert_eq!(deliver("1.1.1 1.1.3 1.1.leave"), "1.1.1 1.1.3 1.1.leave");
        assert_eq!(deliver("1.1.1 1.1.3 1.1.dead 1.1.70"), "1.1.1 1.1.3 1.1.dead 1.1.70");
        assert_eq!(deliver("1.1.1 1.1.3 2.0.1 1.1.2"), "1.1.1 1.1.3 2.0.1");
        assert_eq!(deliver("1.1.1 1.1.3 1.1.501"), "1.1.1");
        assert_eq!(deliver("1.1.1 1.1.3 1.1.502"), "1.1.1 1.1.3");
    }

    #[test]
    fn lost_sign_off_delays_the_successor_only_for_the_history() {
        let all = (1..=HISTORY).fold("1.1.1".to_owned(), |words, number| format!("{words} 1.2.{number}"));
        assert_eq!(deliver(&all), all);
    }
}
