//! The sort queue: a ring's multicasts by sequence number, with gaps (`struct sq`).

use crate::buffer::Bytes;
use core_types::NodeId;
use std::collections::VecDeque;

/// Number of sequence numbers that a queue covers (`QUEUE_RTR_ITEMS_SIZE_MAX`).
pub(crate) const SPAN: u32 = 16384;

/// Returns whether sequence number `a` is lower than `b`, also after they wrap around.
pub(crate) fn is_before(a: u32, b: u32) -> bool {
    (a.wrapping_sub(b) as i32) < 0
}

/// A multicast in the queue.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) frame: Bytes,
    /// The sender.
    pub(crate) from: NodeId,
    /// Whether the sender has the other byte order.
    pub(crate) swapped: bool,
}

#[derive(Debug, Default)]
struct Slot {
    item: Option<Item>,
    missing_count: u32,
    retransmit_requests: u32,
}

/// Slots for the numbers `head` to `head + SPAN - 1`, filled in any order and released in order.
#[derive(Debug, Default)]
pub(crate) struct SortQueue {
    head: u32,
    slots: VecDeque<Slot>,
}

impl SortQueue {
    /// Drops all items and starts again at a sequence number.
    pub(crate) fn restart(&mut self, head: u32) {
        self.slots.clear();
        self.head = head;
    }

    /// Returns whether the queue covers a sequence number.
    pub(crate) fn covers(&self, seq: u32) -> bool {
        seq.wrapping_sub(self.head) < SPAN
    }

    /// Returns the multicast with this sequence number, or `None` if it is missing or was released.
    pub(crate) fn get(&self, seq: u32) -> Option<&Item> {
        self.slots.get(seq.wrapping_sub(self.head) as usize)?.item.as_ref()
    }

    /// Counts a retransmit request. Returns the item and the number of its requests so far, or `None` if it is missing.
    pub(crate) fn get_for_retransmit(&mut self, seq: u32) -> Option<(&Item, u32)> {
        let slot = self.slots.get_mut(seq.wrapping_sub(self.head) as usize)?;
        slot.retransmit_requests = slot.retransmit_requests.saturating_add(1);
        slot.item.as_ref().map(|item| (item, slot.retransmit_requests))
    }

    /// Adds an item. Returns false if its number is not covered or already taken.
    pub(crate) fn add(&mut self, seq: u32, item: Item) -> bool {
        match self.slot(seq) {
            Some(slot) if slot.item.is_none() => {
                *slot = Slot { item: Some(item), ..Slot::default() };
                true
            }
            _ => false,
        }
    }

    /// Counts a visit of the token at which this item is missing. Returns the count, or 0 if `seq` is not covered.
    pub(crate) fn record_missing(&mut self, seq: u32) -> u32 {
        self.slot(seq).map_or(0, |slot| {
            slot.missing_count += 1;
            slot.missing_count
        })
    }

    /// Removes all items up to and including `seq`, and passes their frames to `recycle`. Does nothing if `seq` is not
    /// covered.
    pub(crate) fn release(&mut self, seq: u32, mut recycle: impl FnMut(Bytes)) {
        let count = seq.wrapping_sub(self.head).wrapping_add(1);
        if count > SPAN {
            return;
        }
        for _ in 0..count.min(self.slots.len() as u32) {
            if let Some(Slot { item: Some(item), .. }) = self.slots.pop_front() {
                recycle(item.frame);
            }
        }
        self.head = seq.wrapping_add(1);
    }

    /// Returns the highest sequence number of an item, or `None` if there are no items.
    pub(crate) fn last(&self) -> Option<u32> {
        let index = self.slots.iter().rposition(|slot| slot.item.is_some())?;
        Some(self.head.wrapping_add(index as u32))
    }

    /// Returns the slot for `seq`, and grows the queue up to it. Returns `None` if `seq` is not covered.
    fn slot(&mut self, seq: u32) -> Option<&mut Slot> {
        if !self.covers(seq) {
            return None;
        }
        let index = seq.wrapping_sub(self.head) as usize;
        if index >= self.slots.len() {
            self.slots.resize_with(index + 1, Slot::default);
        }
        self.slots.get_mut(index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::buffer::Pool;

    fn item(byte: u8) -> Item {
        Item { frame: Pool::default().filled(|out| out.push(byte)), from: NodeId(1), swapped: false }
    }

    #[test]
    fn sequence_numbers_wrap_and_gaps_stay_empty() {
        let mut queue = SortQueue::default();
        queue.restart(u32::MAX);
        assert!(queue.add(1, item(1)));
        assert!(queue.add(u32::MAX, item(0)));
        assert!(!queue.add(1, item(9)), "taken");
        assert!(queue.get(0).is_none());
        assert_eq!(queue.last(), Some(1));
        let mut gone = 0;
        queue.release(0, |_| gone += 1);
        assert_eq!(gone, 1);
        assert!(queue.get(1).is_some());
        assert!(!queue.add(0, item(9)), "released");
    }

    #[test]
    fn items_outside_the_span_are_refused() {
        let mut queue = SortQueue::default();
        assert!(queue.add(SPAN - 1, item(1)));
        assert!(!queue.add(SPAN, item(1)));
        assert_eq!(queue.record_missing(SPAN), 0);
        assert_eq!(queue.record_missing(3), 1);
        assert_eq!(queue.record_missing(3), 2);
        queue.release(SPAN + 5, |_| panic!("beyond the span"));
        assert!(queue.get(SPAN - 1).is_some());
    }

    #[test]
    fn order_is_kept_when_numbers_wrap() {
        assert!(is_before(u32::MAX, 0) && !is_before(0, u32::MAX) && !is_before(5, 5) && is_before(4, 5));
    }
}
