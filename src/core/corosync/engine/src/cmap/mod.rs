//! The cmap service. Gives clients access to the configuration and statistics maps, and compares the nodes'
//! `totem.config_version`.
//!
//! Counterparts: `exec/cmap.c`, `exec/stats.c`, `ipc_cmap.h` (3.1.7). The configuration map itself is in `core-corosync-config`. The
//! host provides the statistics through [`Transport`](crate::service::Transport).

mod config_version;
mod connection;
pub mod exec;
mod service;
mod stats_map;
mod track;

pub use connection::{ITERATORS_MAX, TRACKERS_MAX};
pub use service::Cmap;
