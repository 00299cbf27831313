//! Queues a client's waiting events in large blocks. A client that does not read costs no allocation for each event,
//! and is disconnected quickly.

use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

/// The size of a block in bytes. A longer event gets a larger block.
const BLOCK: usize = 64 << 10;
/// The size of the length in front of each event, in bytes.
const PREFIX: usize = size_of::<usize>();

/// The events that wait for room in one client's ring buffer.
#[derive(Default)]
pub(crate) struct Backlog {
    /// Events with their lengths, one after the other. No event spans two blocks.
    blocks: VecDeque<Vec<u8>>,
    /// The offset of the oldest event in the first block.
    front: usize,
    events: usize,
    bytes: usize,
    /// The highest value of `bytes` since [`Backlog::reset_peak`].
    peak: usize,
    /// Blocks of removed events, which are freed when the backlog is dropped.
    cleared: VecDeque<Vec<u8>>,
    /// The size of all backlogs that share this counter, in bytes.
    all: Rc<Cell<usize>>,
}

impl Backlog {
    /// Returns an empty backlog whose size is also counted in `all`.
    pub(crate) fn counted_in(all: &Rc<Cell<usize>>) -> Backlog {
        let mut backlog = Backlog::default();
        backlog.all = all.clone();
        backlog
    }

    pub(crate) fn events(&self) -> usize {
        self.events
    }

    /// Returns the size of the allocated blocks in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the highest size of the allocated blocks in bytes.
    pub(crate) fn peak(&self) -> usize {
        self.peak
    }

    /// Sets the highest size to the current one.
    pub(crate) fn reset_peak(&mut self) {
        self.peak = self.bytes;
    }

    /// Appends one event that consists of `parts`. Allocates a block if the last one has no room.
    pub(crate) fn push(&mut self, parts: &[&[u8]]) {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        let needed = PREFIX + length;
        if self.blocks.back().is_none_or(|block| block.capacity() - block.len() < needed) {
            let block = Vec::with_capacity(BLOCK.max(needed));
            self.add_to_size(block.capacity() as isize);
            self.blocks.push_back(block);
        }
        if let Some(block) = self.blocks.back_mut() {
            block.extend_from_slice(&length.to_ne_bytes());
            parts.iter().for_each(|part| block.extend_from_slice(part));
            self.events += 1;
        }
    }

    /// Returns the oldest event, or `None` if the backlog is empty.
    pub(crate) fn first(&self) -> Option<&[u8]> {
        let (prefix, rest) = self.blocks.front()?.get(self.front..)?.split_first_chunk::<PREFIX>()?;
        rest.get(..usize::from_ne_bytes(*prefix))
    }

    /// Removes the oldest event, if any, and frees its block if that is now used up.
    pub(crate) fn pop(&mut self) {
        let Some(length) = self.first().map(<[u8]>::len) else { return };
        self.front += PREFIX + length;
        self.events -= 1;
        if self.blocks.front().is_some_and(|block| block.len() <= self.front) {
            let empty = self.blocks.pop_front().map_or(0, |block| block.capacity());
            self.front = 0;
            self.add_to_size(-(empty as isize));
        }
    }

    /// Removes all events. Dropping the backlog frees their memory, which may take milliseconds.
    pub(crate) fn clear(&mut self) {
        self.add_to_size(-(self.bytes as isize));
        self.cleared.append(&mut self.blocks);
        (self.front, self.events) = (0, 0);
    }

    /// Adds `bytes`, which may be negative, to the size of this backlog and to that of all backlogs.
    fn add_to_size(&mut self, bytes: isize) {
        self.bytes = self.bytes.saturating_add_signed(bytes);
        self.peak = self.peak.max(self.bytes);
        self.all.set(self.all.get().saturating_add_signed(bytes));
    }
}

impl Drop for Backlog {
    fn drop(&mut self) {
        self.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_keep_their_order_and_their_memory_is_uncounted() {
        let all = Rc::default();
        let (mut backlog, other) = (Backlog::counted_in(&all), Backlog::counted_in(&all));
        let event = |index: usize| vec![index as u8; index * 7919 % 150_000];
        let (mut pushed, mut popped) = (0, 0);
        while popped < 500 {
            if pushed < 500 && pushed < popped + 1 + pushed % 40 {
                let event = event(pushed);
                backlog.push(&[&event[..event.len() / 3], &event[event.len() / 3..]]);
                pushed += 1;
            } else {
                assert_eq!(backlog.first(), Some(&event(popped)[..]));
                backlog.pop();
                popped += 1;
            }
            assert_eq!(backlog.events(), pushed - popped);
            assert_eq!(all.get(), backlog.bytes());
        }
        assert_eq!(backlog.first(), None);
        assert_eq!(all.get(), 0);
        assert_eq!(other.bytes(), 0);
        backlog.push(&[b"x"]);
        assert_eq!(all.get(), BLOCK);
        drop(backlog);
        assert_eq!(all.get(), 0);
    }
}
