//! Virtual hosts with corosync and aisd, and C programs that use the AIS libraries on them.
//!
//! A set-up that does not work panics, and a cluster prints its daemons' logs when its test fails.

mod build;
mod cluster;

pub use build::{Build, LIBRARIES, project_file};
pub use cluster::{Ais, Corosync, can_run};
