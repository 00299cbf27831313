//! A whole node of Heartbeat as one state machine, which the daemon and the simulation drive.
//!
//! It connects messaging, clients and resources, supervises the programs of `respawn`, and ends them all in order.
//! Counterpart: the master control process of `heartbeat.c` (3.0.6).
//!
//! Two modules serve other programs: [`ccm`] is the membership daemon, and [`convert`] is `heartbeat-convert`.
#![forbid(unsafe_code)]

mod action;
pub mod ccm;
mod children;
pub mod config;
pub mod convert;
mod engine;
pub mod messaging;
pub mod resources;

pub use action::{Action, Ending};
pub use children::{ChildExit, Program, Role};
pub use engine::{Engine, Input, Setup, manages_resources};
