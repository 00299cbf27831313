//! Blocking clients of corosync's IPC services, in safe Rust. The C libraries and libsam build on them.
//!
//! No runtime, no hidden threads: every call does its system calls on its own descriptor and returns.
#![forbid(unsafe_code)]

pub mod cfg;
pub mod cmap;
mod connection;
pub mod cpg;
mod dispatch;
pub mod quorum;
pub mod votequorum;

pub use connection::{Connection, EVENT_MAX, REQUEST_MAX};
pub use dispatch::{Dispatch, EventSource};
