//! `make sim ONLY=fault-points`: tries each disturbance at each moment of each story.
//!
//! Nearly all faults of a controller have one form: something happens while an operation is under way. Random faults seldom hit
//! such a moment, but the moments are finite. A case has a name such as `switch/degraded/long/dc-power/17/2.1.5`: the story, the
//! history before it, the duration of its main action, the disturbance, the number of the moment, and the release.

mod catalogue;
mod disturbance;
mod play;
mod witness;

pub use catalogue::{Plot, Selection};

pub(crate) use catalogue::run_seed;
pub(crate) use witness::Witnesses;
