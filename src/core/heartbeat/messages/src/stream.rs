//! Finds classic messages in the bytes of a serial line or the FIFO, where noise and other writers may interrupt them.

use crate::classic::{END, START};
use crate::message::MESSAGE_MAX;

/// The unfinished message of a stream. Each start marker begins a new one, so garbage costs only the message that it hits.
#[derive(Debug, Default)]
pub struct TextStream {
    text: Vec<u8>,
}

impl TextStream {
    /// Returns whether a classic message arrives unchanged through a serial line. It carries seven bits and drops carriage returns.
    #[must_use]
    pub fn can_carry(text: &[u8]) -> bool {
        text.is_ascii() && !text.contains(&b'\r') && !text.windows(START.len()).skip(1).any(|bytes| bytes == START)
    }

    /// Adds bytes, and returns the messages that they complete. Drops those above [`MESSAGE_MAX`].
    pub fn push(&mut self, bytes: &[u8]) -> Vec<Vec<u8>> {
        let mut complete = Vec::new();
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.text.len() + piece.len() > MESSAGE_MAX {
                self.text.clear();
            }
            self.text.extend(piece.iter().take(MESSAGE_MAX));
            // This also counts within a line: the previous writer may have stopped there.
            if self.text.ends_with(START) {
                self.text = START.to_vec();
            } else if self.text.starts_with(START)
                && self.text.strip_suffix(END).is_some_and(|rest| rest.ends_with(b"\n"))
            {
                complete.push(std::mem::take(&mut self.text));
            }
        }
        complete
    }
}
