//! Blocking clients of corosync's IPC services, in safe Rust. The C libraries and libsam build on them.
//!
//! No runtime, no hidden threads: every call does its system calls on its own descriptor and returns.
#![forbid(unsafe_code)]

pub mod cfg;
pub mod cmap;
pub mod cpg;
mod dispatch;
pub mod quorum;
mod request;
pub mod votequorum;

pub use dispatch::{Dispatch, EVENT_MAX, Flow, dispatch, dispatch_mut, dispatch_next};
