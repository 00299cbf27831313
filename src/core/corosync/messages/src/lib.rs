//! The requests, replies and events that Corosync exchanges with its local clients, with their memory layout.
//!
//! Counterparts: `include/corosync/ipc_*.h` (3.1.7). Both ends use these types: `corosync-client` and the services in
//! `core-corosync-engine`. The messages between nodes belong to the engine.
#![forbid(unsafe_code)]

pub mod cfg;
pub mod cmap;
pub mod cpg;
pub mod quorum;
pub mod votequorum;
