//! A whole node of Heartbeat as one state machine, which the daemon and the simulation drive.
//!
//! It connects messaging, clients and resources, supervises the programs of `respawn`, and ends them all in order.
//! Counterpart: the master control process of `heartbeat.c` (3.0.6).
#![forbid(unsafe_code)]

mod action;
mod children;
mod engine;

pub use action::{Action, Ending};
pub use children::{ChildExit, Program, Role};
pub use engine::{Engine, Input, Setup, manages_resources};
