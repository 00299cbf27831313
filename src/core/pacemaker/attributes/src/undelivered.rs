//! The messages for clients' requests that the group has not delivered yet.
//!
//! A client gets its acknowledgement before the delivery. These messages are therefore part of the backup, and the next daemon sends
//! them again. The others may then get one twice, which is harmless because increments are evaluated before they are sent.

use crate::{Attributes, backup::line_of};
use core_messages::attributes::{self, Task};
use core_xml::Document;
use std::collections::BTreeMap;

/// Maximum size of the messages in bytes. Beyond it, the oldest ones do not outlive a crash.
const UNDELIVERED_MAX: usize = 4 << 20;

/// The messages as lines of text, by their numbers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Undelivered {
    lines: BTreeMap<u64, String>,
    /// Size of the lines in bytes.
    size: usize,
    /// The number of the newest message.
    last: u64,
}

impl Undelivered {
    /// Gives a message the next number and keeps it. Returns its line.
    fn add(&mut self, message: &mut Document) -> String {
        self.last += 1;
        attributes::add_number(message, self.last);
        let line = line_of(message);
        self.size += line.len();
        self.lines.insert(self.last, line.clone());
        while self.size > UNDELIVERED_MAX {
            self.remove_first();
        }
        line
    }

    /// Removes the messages up to this number. The group delivers them in order.
    fn remove_until(&mut self, number: u64) {
        while self.lines.first_key_value().is_some_and(|(first, _)| *first <= number) {
            self.remove_first();
        }
    }

    fn remove_first(&mut self) {
        self.size -= self.lines.pop_first().map_or(0, |(_, line)| line.len());
    }

    /// Returns the lines, the oldest first.
    pub(crate) fn lines(&self) -> impl Iterator<Item = &str> {
        self.lines.values().map(String::as_str)
    }
}

impl Attributes {
    /// Sends the message for a request to all members, and keeps it in the backup until it comes back.
    pub(crate) fn send_request(&mut self, mut message: Document) {
        let line = self.undelivered.add(&mut message);
        self.back_up_sent(&line);
        self.send(None, message);
    }

    /// Sends the messages of the former daemon again. The caller writes the backup anew.
    pub(crate) fn repeat_requests(&mut self, messages: Vec<Document>) {
        for mut message in messages {
            if matches!(Task::of(&message), Ok(Task::Update | Task::UpdateBoth | Task::UpdateDelay)) {
                self.track_sent(&attributes::changes_in(&message));
            }
            self.undelivered.add(&mut message);
            self.send(None, message);
        }
    }

    /// Forgets a message of this daemon that has come back, if it was for a request.
    pub(crate) fn confirm_request(&mut self, message: &Document) {
        if let Some(number) = attributes::number_of(message) {
            self.undelivered.remove_until(number);
            self.back_up_delivered(number);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_messages_are_dropped_beyond_the_limit() {
        let mut undelivered = Undelivered::default();
        for _ in 0..3 {
            undelivered.add(&mut attributes::command(Task::RemovePeer, Some(&"n".repeat(UNDELIVERED_MAX / 3))));
        }
        assert_eq!(undelivered.lines.keys().collect::<Vec<_>>(), [&2, &3]);

        undelivered.remove_until(3);
        assert_eq!(undelivered.size, 0);
    }
}
