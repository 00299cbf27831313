//! Runs single daemons, libraries and tools on virtual hosts, to compare them with upstream's.
#![forbid(unsafe_code)]

pub mod ais;
pub mod client_programs;
pub mod compile;
pub mod daemon;
pub mod differential;
pub mod generation;
pub mod heartbeat;
pub mod library;
pub mod machine;
pub mod memory;
pub mod needs;
pub mod node;
pub mod pacemaker;
#[path = "../../../src/sys/qb/tests/common/rogue.rs"]
pub mod rogue;
pub mod scheduler_cases;
pub mod service;
mod stored;
pub mod texts;
pub mod tools;

pub use virtual_hosts::{cluster, host, lan, network_conditions, random, switch, waiting};
