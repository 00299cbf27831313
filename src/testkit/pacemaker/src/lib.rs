//! Simulates pacemaker on all nodes of a cluster in one thread: the state machines of its daemons, with a virtual clock and
//! simulated resources, fence devices and networks. One seed determines everything.
//!
//! The daemons run on Systole's corosync or on a model of it ([`Corosync`]). [`fencing`] simulates only fencers.
//!
//! A run has two phases. Faults happen only in the first. In the second, the cluster must recover completely. The [`judge`] sees
//! only what a user could see: what runs where, which nodes have power, and the CIB.

mod agents;
mod clients;
mod cluster;
mod corosync;
mod daemons;
mod events;
mod faults;
pub mod fencing;
mod judge;
mod mutation;
mod node;
mod part;
mod queue;
mod run;

use cluster::Cluster;
pub use corosync::Corosync;
pub use judge::Rule;
pub use mutation::Mutation;
pub use run::{FIRST_WITH_CLIENTS, Outcome, Violation, run, run_twice};
