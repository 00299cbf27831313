//! Simulates pacemaker on all nodes of a cluster in one thread: the state machines of its daemons and their sessions with each other,
//! with a virtual clock and simulated resources, fence devices and networks. One seed determines everything.
//!
//! A cluster follows the steps of a scenario, to which a storm adds random faults ([`Kind`]). [`moments`] tries each disturbance at
//! each point of a story, and [`fencing`] simulates only fencers. [`scenario::Judge`] checks what it would also see of a real
//! cluster, and the `observer` what happens inside the daemons.

mod administration;
mod agents;
mod applied;
mod clients;
mod cluster;
mod corosync;
mod daemons;
mod events;
mod faults;
pub mod fencing;
mod harm;
mod hosts;
pub mod moments;
mod mutation;
mod node;
mod observer;
mod outcome;
mod part;
mod queue;
mod run;
mod safeguards;
mod systemd;
mod upgrade;

use cluster::Cluster;
use corosync::Corosync;
pub use mutation::Mutation;
pub use outcome::{Outcome, Violation};
pub use run::{Kind, UPGRADE_WITH_FAULTS, run, run_file, run_twice, shrink, trace_failover};
