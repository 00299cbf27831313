//! The system's side of the AIS libraries: a session with aisd, and timers that make a descriptor readable.
//!
//! Both block in their callers' threads and start none. `core-ais-messages` describes the protocol.
#![forbid(unsafe_code)]

mod client;
mod stream;
mod timers;
pub mod tmr;

pub use client::Client;
pub use timers::{ArmedTimers, clock_resolution, read_clocks};
