//! Detects duplicate frames of a node. A frame arrives once for each link that it was sent over.
//!
//! Sequence numbers have 16 bits and wrap around. The last [`WIDTH`] of them are recorded. All other numbers count as new.

/// Number of recorded sequence numbers (`KNET_CBUFFER_SIZE`).
pub(crate) const WIDTH: u16 = 4096;

/// The last sequence numbers of one node.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// `None` until a number is known.
    newest: Option<u16>,
    seen: Box<[u64; WIDTH as usize / 64]>,
}

impl Window {
    /// Returns a window without any frames.
    pub(crate) fn new() -> Window {
        Window { newest: None, seen: Box::new([0; WIDTH as usize / 64]) }
    }

    /// Returns the number that the node has reached, or 0 if it is unknown.
    pub(crate) fn newest(&self) -> u16 {
        self.newest.unwrap_or_default()
    }

    /// Forgets all numbers and continues from `newest`, or from the next number that arrives.
    pub(crate) fn reset(&mut self, newest: Option<u16>) {
        self.newest = newest;
        self.seen.fill(0);
    }

    /// Advances the window to a number that the node has reached. Ignores older numbers.
    pub(crate) fn advance(&mut self, seq: u16) {
        let Some(newest) = self.newest else { return self.reset(Some(seq)) };
        let ahead = seq.wrapping_sub(newest);
        if newest.wrapping_sub(seq) < WIDTH {
            return;
        }
        if ahead >= WIDTH {
            return self.reset(Some(seq));
        }
        for step in 1..=ahead {
            let (word, bit) = bit_position(newest.wrapping_add(step));
            self.seen[word] &= !bit;
        }
        self.newest = Some(seq);
    }

    /// Returns whether this frame has not arrived yet. Also advances the window to `seq`.
    pub(crate) fn is_new(&mut self, seq: u16) -> bool {
        self.advance(seq);
        let (word, bit) = bit_position(seq);
        self.seen[word] & bit == 0
    }

    /// Records that this frame has arrived.
    pub(crate) fn record(&mut self, seq: u16) {
        let (word, bit) = bit_position(seq);
        self.seen[word] |= bit;
    }
}

/// Returns the index of a number's word in the bitmap, and its bit.
fn bit_position(seq: u16) -> (usize, u64) {
    let index = seq % WIDTH;
    (usize::from(index / 64), 1 << (index % 64))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        /// Compares the window with a set of all frames. Numbers rise in small steps, and older ones arrive again.
        #[test]
        fn each_number_is_new_once(steps in prop::collection::vec((0u16..200, 0u16..WIDTH - 1), 1..3000), first: u16) {
            let (mut window, mut taken) = (Window::new(), BTreeSet::new());
            let mut newest = u64::from(first) + 65536;
            for (step, back) in steps {
                newest += u64::from(step);
                for number in [newest, newest.saturating_sub(back.into())] {
                    // numbers before the first one were never sent
                    if number < u64::from(first) + 65536 {
                        continue;
                    }
                    let new = window.is_new(number as u16);
                    prop_assert_eq!(new, taken.insert(number), "{} of {}", number, newest);
                    window.record(number as u16);
                }
            }
        }
    }

    #[test]
    fn numbers_are_new_again_after_a_reset() {
        let mut window = Window::new();
        assert!(window.is_new(5));
        window.record(5);
        assert!(!window.is_new(5));
        window.reset(None);
        assert!(window.is_new(5));
    }
}
