//! The state machine of `aisd`: sessions, the order of operations, and state transfers.
//!
//! Counterpart: the plugin interface and the sync service of corosync 1, on which openais 1.1.4 ran. [`Server`] is one node.
//! The daemon connects it to sockets, clocks and a CPG group; the simulation to models of them.
#![forbid(unsafe_code)]

mod absences;
mod barrier;
mod lease;
mod mailbox;
mod outbox;
mod permit;
mod replica;
mod round;
mod server;
pub mod services;
mod sessions;
mod wire;

pub use crate::services::{Host, Process, Processes, Stamp};
pub use absences::{Fencing, Settings};
pub use replica::{Identity, Quorum};
pub use server::Server;
pub use sessions::Action;
pub use wire::{GROUP, PIECE_MAX};
