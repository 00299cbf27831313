//! Frames of all lengths over a network that loses, delays and repeats packets, while their numbers are reused.

use core_knet::{FRAME_MAX, Policy};
use core_types::MILLIS;
use test_doubles::links::{Disturbance, SimulatedNetwork};

const FRAMES: usize = 1_000_000;
/// Frame numbers are reused after this many frames.
const NUMBERS: usize = 65_535;
/// Number of frames that are on the network at the same time.
const BATCH: usize = 16;
/// Minimum length of frames that contain their index, in bytes.
const INDEX: usize = size_of::<u64>();

/// The contents of all frames, and which of them arrived.
struct Frames {
    noise: Vec<u8>,
    arrived: Vec<bool>,
}

impl Frames {
    fn new() -> Frames {
        let mut random = 1u64;
        let noise = std::iter::repeat_with(|| {
            random = random.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            (random >> 56) as u8
        });
        Frames { noise: noise.take(2 * FRAME_MAX).collect(), arrived: vec![false; FRAMES] }
    }

    /// Returns a frame's length. Frames with the same number have the same length for two rounds of numbers, so that
    /// their fragments fit each other. Every eighth frame may have any length.
    fn length(index: usize) -> usize {
        let spread = (index % NUMBERS + index / (2 * NUMBERS)) * 40_503;
        1 + if index.is_multiple_of(8) { spread % FRAME_MAX } else { spread % 3000 }
    }

    fn contents(&self, index: usize) -> Vec<u8> {
        let start = index * 7919 % FRAME_MAX;
        let mut frame = self.noise[start..start + Self::length(index)].to_vec();
        if let Some(head) = frame.first_chunk_mut::<INDEX>() {
            *head = (index as u64).to_le_bytes();
        }
        frame
    }

    /// Checks that a frame arrived unchanged and only once.
    fn check(&mut self, frame: &[u8]) {
        let Some(head) = frame.first_chunk::<INDEX>() else { return };
        let index = u64::from_le_bytes(*head) as usize;
        assert!(index < self.arrived.len() && self.contents(index) == frame, "frame {index} is corrupted");
        assert!(!std::mem::replace(&mut self.arrived[index], true), "frame {index} arrived twice");
    }
}

#[test]
fn frames_arrive_unchanged_or_not_at_all() {
    let mut network = SimulatedNetwork::new(2, 1, Policy::Passive);
    network.await_links();
    let mut frames = Frames::new();
    for index in 0..FRAMES {
        network.send(0, None, &frames.contents(index));
        if index % BATCH != BATCH - 1 && index + 1 < FRAMES {
            continue;
        }
        // With few losses, unfinished frames are left when their numbers are reused. Many losses replace them.
        let lost = if index / NUMBERS % 5 == 4 { 20_000 } else { 10 };
        network.disturb(Disturbance { lost, late: 20_000, copied: 10_000, delay: 6 * MILLIS });
        network.run(MILLIS);
        network.take_received(1).iter().for_each(|frame| frames.check(frame));
    }
    let arrived = frames.arrived.iter().filter(|&&arrived| arrived).count();
    assert!(arrived > FRAMES * 8 / 10, "only {arrived} of {FRAMES} frames arrived");
}
