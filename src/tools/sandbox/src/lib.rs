//! `systole-sandbox`: runs a command in a throw-away cluster of real daemons, without root. Upstream has no counterpart.
//!
//! The program that the user starts becomes root of a user namespace, and starts itself again as the [`server`]. That one owns the
//! [`nodes`], and is the first process of a PID namespace whose own files are all in memory. It exits when its socket to the first
//! process closes, and the kernel then removes everything. There is no cleanup code that a signal could skip.
//!
//! The playground has the same nodes and [`orders`].
#![forbid(unsafe_code)]

pub mod client;
mod cuts;
mod file_system;
pub mod mounts;
pub mod nodes;
pub mod options;
pub mod orders;
mod protocol;
pub mod saved_cib;
pub mod server;
mod settling;
mod view;

/// A value, or a message for the user.
pub type Result<T> = std::result::Result<T, String>;
