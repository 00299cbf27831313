//! Simulates a cluster in one thread: whole engines, a virtual clock, a network that loses, delays, reorders, copies and blocks
//! frames, and processes that pause, die and return with or without their disks. One seed determines everything: the same seed
//! always gives the same run.
//!
//! A run has two phases. Faults happen only in the first. In the second, one configuration must form in limited time, and all
//! accepted messages must arrive. The checkers ([`check`]) watch both phases from outside: they see the events at the hosts'
//! borders ([`event_log`]), and nothing of the cores' state. A [`mutation`] adds a protocol bug at one of these borders, to
//! prove that a checker detects it. [`sick`] runs rings with knet on networks whose faults last.
#![forbid(unsafe_code)]

pub mod check;
pub mod cluster;
pub mod event_log;
pub mod faults;
pub mod figures;
pub mod host;
mod message;
pub mod mutation;
mod network;
mod plan;
mod report;
mod run;
pub mod service_meter;
pub mod sick;
pub mod sickness;
pub mod voting;

pub use message::Id;
pub use mutation::Mutation;
pub use plan::{Plan, SECOND, VARIED_FROM};
pub use report::{History, Moment, Violation};
pub use run::{Outcome, run, run_twice};
pub use virtual_hosts::network_conditions::NetworkConditions;
pub use virtual_hosts::random::Random;
