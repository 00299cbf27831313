//! Virtual hosts, a simulated cluster, differential tests, and a client that breaks the protocol.
#![forbid(unsafe_code)]

pub mod client_programs;
pub mod cluster;
pub mod compile;
pub mod daemon;
pub mod differential;
pub mod generation;
pub mod host;
pub mod lan;
pub mod library;
pub mod machine;
pub mod memory;
pub mod needs;
pub mod network_conditions;
pub mod node;
pub mod pacemaker;
pub mod random;
pub mod rings;
pub mod rogue;
pub mod scheduler_cases;
pub mod service;
pub mod service_meter;
pub mod sickness;
#[cfg(feature = "sim")]
pub mod sim;
pub mod switch;
pub mod texts;
pub mod tools;
pub mod waiting;
