//! Faults that a network causes, in the simulation and between virtual hosts.

use crate::random::Random;
use core_types::{MILLIS, Nanos};

/// Faults that a network causes. All probabilities are per mille and per frame.
#[derive(Clone, Copy, Debug, Default)]
pub struct NetworkConditions {
    /// The frame is lost.
    pub loss: u32,
    /// The frame is delivered twice.
    pub copies: u32,
    /// The frame is delayed by up to `late`, so that others overtake it.
    pub held: u32,
    /// Maximum additional delay of such a frame.
    pub late: Nanos,
    /// Minimum delay of every frame.
    pub delay: Nanos,
    /// Maximum random addition to the delay. Frames may overtake each other because of it.
    pub jitter: Nanos,
}

impl NetworkConditions {
    /// Returns the conditions of a switch without load.
    pub fn fair() -> Self {
        NetworkConditions { delay: MILLIS / 10, jitter: MILLIS / 20, ..Default::default() }
    }

    /// Returns random conditions, with up to 30% loss, 20% copies, and 10% of frames held back for up to 400 ms.
    pub fn draw(random: &mut Random) -> Self {
        let loss = [0, 0, 5, 50, 300][random.below(5) as usize];
        NetworkConditions {
            loss,
            copies: [0, 0, 20, 200][random.below(4) as usize],
            held: [0, 0, 10, 100][random.below(4) as usize],
            late: random.below(400) * MILLIS,
            delay: random.below(5) * MILLIS / 4 + MILLIS / 20,
            jitter: random.below(20) * MILLIS / 10,
        }
    }

    /// Returns the arrival times of a frame's copies if it is sent now. Empty if it is lost.
    pub fn arrivals(&self, now: Nanos, random: &mut Random) -> Vec<Nanos> {
        let mut copies = 1;
        if random.permille(self.loss) {
            copies = 0;
        } else if random.permille(self.copies) {
            copies = 2;
        }
        (0..copies)
            .map(|_| {
                let held = if random.permille(self.held) { random.below(self.late + 1) } else { 0 };
                now + self.delay + random.below(self.jitter + 1) + held
            })
            .collect()
    }
}

/// Faults of the path from one host to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PathConditions {
    /// Probability per mille that a packet is lost.
    pub loss: u32,
    /// Length of the longest packet that arrives, in bytes.
    pub mtu: usize,
    /// The time that a packet takes, in addition to the network's delay. Only a [`crate::switch::Switch`] applies it.
    pub delay: Nanos,
}

impl PathConditions {
    /// A path without faults.
    pub const OPEN: PathConditions = PathConditions { loss: 0, mtu: usize::MAX, delay: 0 };
    /// A path on which nothing arrives.
    pub const CUT: PathConditions = PathConditions { mtu: 0, ..PathConditions::OPEN };

    /// Returns whether no packet arrives.
    #[must_use]
    pub fn is_cut(self) -> bool {
        self.mtu == 0 || self.loss >= 1000
    }

    /// Returns whether a packet of this length arrives.
    pub fn passes(self, length: usize, random: &mut Random) -> bool {
        self.mtu > 0 && length <= self.mtu && (self.loss == 0 || !random.permille(self.loss))
    }
}
