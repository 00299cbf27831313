//! Simulated clusters of `aisd` on a model of corosync. One seed decides all requests, delays and faults.
#![forbid(unsafe_code)]

mod judge;
mod network;
mod program;
pub mod requests;
mod run;

pub use judge::{Counts, Rule, Violation};
pub use network::{Client, LEASE, Network, SECOND, Votes};
pub use run::{Flaw, run};
