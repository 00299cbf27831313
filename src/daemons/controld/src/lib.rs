//! The parts of the controller's daemon that do no I/O: its sessions with other daemons, and its exit. The daemon drives them over
//! its sockets, and the simulator over its virtual ones.
#![forbid(unsafe_code)]

mod clients;
mod exit;

pub use clients::{FencerSession, Input, RemoteSession, executor_settings};
pub use exit::Exit;
