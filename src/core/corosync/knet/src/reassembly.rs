//! Reassembles frames from fragments, which may arrive out of order, twice or never.
//!
//! Counterpart: `pckt_defrag()` in `threads_rx.c`. All fragments but the last have the same length. A frame never uses more
//! than [`FRAME_MAX`] bytes, and a node never has more than [`FRAMES`] unfinished frames, also if its packets are invalid.
//!
//! Frame numbers are reused after 65,535 frames. An unfinished frame is therefore dropped as soon as it is more than
//! [`FRAMES`] numbers behind a new newest frame. Otherwise its fragments could complete a later frame with the same number.
//! A late frame may still begin: after a forged packet with a future number, all of the node's frames seem to be late.

use crate::FRAME_MAX;
use crate::wire::Data;

/// Maximum number of unfinished frames of one node, and how many numbers they may be behind its newest frame
/// (`KNET_DEFRAG_BUFFERS`). When the maximum is reached, the oldest one is dropped.
const FRAMES: usize = 32;

/// An unfinished frame.
#[derive(Debug, Default)]
struct Frame {
    seq: u16,
    /// The number of fragments, and a bitmap of those that have arrived.
    count: u8,
    fragments: [u64; 4],
    arrived: u8,
    /// The length of all fragments but the last. `None` until one of them has arrived.
    fragment_size: Option<usize>,
    /// The last fragment, while `fragment_size` is unknown.
    last: Option<Vec<u8>>,
    bytes: Vec<u8>,
}

/// The unfinished frames of one node, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Reassembler {
    frames: Vec<Frame>,
    /// The number of the node's newest frame.
    newest: u16,
    /// A buffer for the next frame.
    spare: Vec<u8>,
}

impl Reassembler {
    /// Drops all unfinished frames.
    pub(crate) fn clear(&mut self) {
        self.frames.clear();
    }

    /// Sets the number of the node's newest frame and drops unfinished frames that are too far behind it.
    pub(crate) fn set_newest(&mut self, newest: u16) {
        if std::mem::replace(&mut self.newest, newest) != newest {
            self.frames.retain(|frame| !is_outdated(frame.seq, newest));
        }
    }

    /// Adds a fragment. Returns true if it completes its frame, which is then in `whole`. Keeps the old buffer of `whole` for
    /// another frame.
    pub(crate) fn add(&mut self, data: Data, body: &[u8], whole: &mut Vec<u8>) -> bool {
        if data.index == 0 || data.index > data.count || body.is_empty() {
            return false;
        }
        let known = self.frames.iter().position(|frame| frame.seq == data.seq && frame.count == data.count);
        let at = known.unwrap_or_else(|| self.begin_frame(data));
        match self.frames[at].add(data.index, body) {
            Progress::Incomplete => false,
            Progress::Invalid => {
                self.frames.remove(at);
                false
            }
            Progress::Complete => {
                let frame = self.frames.remove(at);
                self.spare = std::mem::replace(whole, frame.bytes);
                true
            }
        }
    }

    /// Adds an empty frame for this fragment's header, and returns its index. Drops the oldest frame if there are
    /// [`FRAMES`].
    fn begin_frame(&mut self, data: Data) -> usize {
        if self.frames.len() == FRAMES {
            self.frames.remove(0);
        }
        let mut bytes = std::mem::take(&mut self.spare);
        bytes.clear();
        self.frames.push(Frame { seq: data.seq, count: data.count, bytes, ..Frame::default() });
        self.frames.len() - 1
    }
}

/// Returns whether a frame is too far behind the newest one to be completed.
fn is_outdated(seq: u16, newest: u16) -> bool {
    usize::from(newest.wrapping_sub(seq)) > FRAMES
}

/// The state of a frame after a fragment was added.
enum Progress {
    Incomplete,
    Complete,
    /// The fragments do not fit together.
    Invalid,
}

impl Frame {
    /// Adds a fragment, and returns the frame's state. `index` starts at 1. Ignores duplicates.
    fn add(&mut self, index: u8, body: &[u8]) -> Progress {
        let (word, bit) = (usize::from(index / 64), 1 << (index % 64));
        if self.fragments[word] & bit != 0 {
            return Progress::Incomplete;
        }
        let fits = if index < self.count {
            let size = *self.fragment_size.get_or_insert(body.len());
            size == body.len()
                && self.store_fragment(index, body)
                && self.last.take().is_none_or(|last| self.store_last_fragment(&last))
        } else if self.fragment_size.is_some() {
            self.store_last_fragment(body)
        } else {
            self.last = Some(body.to_vec());
            true
        };
        if !fits {
            return Progress::Invalid;
        }
        self.fragments[word] |= bit;
        self.arrived += 1;
        if self.arrived == self.count { Progress::Complete } else { Progress::Incomplete }
    }

    /// Stores the last fragment. Returns false if it is longer than the others. Also returns false if the frame exceeds
    /// [`FRAME_MAX`].
    fn store_last_fragment(&mut self, body: &[u8]) -> bool {
        self.fragment_size.is_some_and(|size| body.len() <= size) && self.store_fragment(self.count, body)
    }

    /// Stores a fragment. Returns false if the frame exceeds [`FRAME_MAX`].
    fn store_fragment(&mut self, index: u8, body: &[u8]) -> bool {
        let start = usize::from(index - 1) * self.fragment_size.unwrap_or_default();
        let end = start + body.len();
        if end > FRAME_MAX {
            return false;
        }
        if start == self.bytes.len() {
            self.bytes.extend_from_slice(body);
        } else {
            self.bytes.resize(end.max(self.bytes.len()), 0);
            self.bytes[start..end].copy_from_slice(body);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn fragment(seq: u16, count: u8, index: u8) -> Data {
        Data { seq, compression: 0, everyone: true, count, index }
    }

    proptest! {
        #[test]
        fn frames_are_reassembled_in_any_order(
            frame in prop::collection::vec(any::<u8>(), 2..5000),
            size in 20usize..1000,
            order in prop::collection::vec(any::<prop::sample::Index>(), 0..600),
        ) {
            prop_assume!(frame.len() > size);
            let fragments: Vec<&[u8]> = frame.chunks(size).collect();
            let count = fragments.len() as u8;
            let (mut reassembler, mut whole) = (Reassembler::default(), Vec::new());
            reassembler.set_newest(7);
            // random fragments with repetitions, then all that are missing
            let indices = order.iter().map(|index| index.index(fragments.len())).chain(0..fragments.len());
            let mut missing: std::collections::BTreeSet<usize> = (0..fragments.len()).collect();
            for index in indices {
                missing.remove(&index);
                let done = reassembler.add(fragment(7, count, index as u8 + 1), fragments[index], &mut whole);
                prop_assert_eq!(done, missing.is_empty());
                if done {
                    prop_assert_eq!(&whole, &frame);
                    return Ok(());
                }
            }
        }

        #[test]
        fn invalid_fragments_stay_within_the_limits(
            fragments in prop::collection::vec((0u16..40, any::<u8>(), any::<u8>(), 0usize..2000), 1..300),
        ) {
            let (mut reassembler, mut whole) = (Reassembler::default(), Vec::new());
            for (seq, count, index, length) in fragments {
                reassembler.set_newest(seq);
                reassembler.add(fragment(seq, count, index), &vec![1; length], &mut whole);
                prop_assert!(whole.len() <= FRAME_MAX && reassembler.frames.len() <= FRAMES);
                prop_assert!(reassembler.frames.iter().all(|frame| frame.bytes.len() <= FRAME_MAX));
            }
        }
    }

    #[test]
    fn the_oldest_frame_is_dropped_at_the_limit() {
        let (mut reassembler, mut whole) = (Reassembler::default(), Vec::new());
        reassembler.set_newest(FRAMES as u16);
        for seq in 0..=FRAMES as u16 {
            assert!(!reassembler.add(fragment(seq, 2, 1), b"one", &mut whole));
        }
        assert!(!reassembler.add(fragment(0, 2, 2), b"two", &mut whole));
        assert!(reassembler.add(fragment(5, 2, 2), b"two", &mut whole));
        assert_eq!(whole, b"onetwo");
    }

    #[test]
    fn unfinished_frames_far_behind_the_newest_are_dropped() {
        let (mut reassembler, mut whole) = (Reassembler::default(), Vec::new());
        let (old, limit) = (65_530, 65_530u16.wrapping_add(FRAMES as u16));
        for (newest, completes) in [(limit, true), (limit.wrapping_add(1), false)] {
            reassembler.set_newest(old);
            assert!(!reassembler.add(fragment(old, 2, 1), b"one", &mut whole));
            reassembler.set_newest(newest);
            // the number is in use again
            reassembler.set_newest(old);
            assert_eq!(reassembler.add(fragment(old, 2, 2), b"two", &mut whole), completes);
        }
    }
}
