//! `systole-sandbox`: runs a command in a throw-away cluster of real daemons, without root. Upstream has no counterpart.
//!
//! The [`launcher`] becomes root of a user namespace, and starts this program again as the [`server`]. That one owns the
//! [`nodes`], and is the first process of a PID namespace whose own files are all in memory. It exits when its socket to the
//! launcher closes, and the kernel then removes everything. There is no cleanup code that a signal could skip.
//!
//! A [`client`] gives orders to the server. The playground has the same nodes, and most of the [`orders`].
#![forbid(unsafe_code)]

mod chaos;
pub mod client;
mod cluster;
mod configuration;
mod corosync_conf;
mod file_system;
pub mod ids;
mod installation;
mod jobs;
pub mod launcher;
mod links;
mod logs;
pub mod mounts;
pub mod nodes;
pub mod options;
pub mod orders;
mod preparation;
mod protocol;
pub mod saved_cib;
pub mod server;
mod settling;
mod status;
mod stores;
mod trial;
mod view;

/// A value, or a message for the user.
pub type Result<T> = std::result::Result<T, String>;
