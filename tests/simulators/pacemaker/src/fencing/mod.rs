//! Simulates only the fencers of a cluster, with fence devices that fail or hang, and nodes that die while they fence others.
//!
//! This needs a hundredth of the time of a whole cluster. The `judge` knows which nodes were really switched off, and what the
//! clients and the histories of the fencers say.

mod cluster;
mod devices;
mod faults;
mod judge;
mod mutation;
mod run;

pub use mutation::Mutation;
pub use run::{Outcome, run, run_twice};
