//! Messages that wait until corosync has room for them.

use std::collections::VecDeque;

/// Maximum length of all waiting messages, in bytes.
const QUEUE_MAX: usize = 256 << 20;

/// The error for a message that was dropped because too many others wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("CPG queue has grown to {QUEUE_MAX} bytes, a message is lost")]
pub struct OutboxFull;

/// The messages of a process, in the order in which it has sent them.
#[derive(Debug, Default)]
pub struct Outbox {
    waiting: VecDeque<Vec<u8>>,
    bytes: usize,
    /// The number of the latest message.
    count: u32,
}

impl Outbox {
    /// Appends a message, which `encode` creates from its number.
    ///
    /// # Errors
    /// If the message does not fit.
    pub fn push(&mut self, encode: impl FnOnce(u32) -> Vec<u8>) -> Result<(), OutboxFull> {
        self.count = self.count.wrapping_add(1);
        let message = encode(self.count);
        if self.bytes + message.len() > QUEUE_MAX {
            return Err(OutboxFull);
        }
        self.bytes += message.len();
        self.waiting.push_back(message);
        Ok(())
    }

    /// Passes messages to `send` until it returns false for one, which then stays. Returns whether none is left.
    pub fn flush(&mut self, mut send: impl FnMut(&[u8]) -> bool) -> bool {
        while let Some(message) = self.waiting.front().filter(|message| send(message)) {
            self.bytes -= message.len();
            self.waiting.pop_front();
        }
        self.waiting.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_outbox_drops_new_messages_until_it_is_flushed() {
        let mut outbox = Outbox::default();
        assert_eq!(outbox.push(|_| vec![0; QUEUE_MAX]), Ok(()));
        assert!(!outbox.flush(|_| false));
        assert_eq!(outbox.push(|_| vec![0]), Err(OutboxFull));
        assert!(outbox.flush(|message| message.len() == QUEUE_MAX));
        assert_eq!(outbox.push(|_| vec![0]), Ok(()));
    }
}
