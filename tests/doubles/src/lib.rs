//! Test doubles for a core's environment: a host for one service, a shell for a whole engine, a system to read corosync.conf
//! on, a CIB and its schemas, and a network for links.
//!
//! This crate depends on cores only, so that any core's tests can use it. Special cases belong in the tests.
#![forbid(unsafe_code)]

#[cfg(feature = "cib")]
pub mod cib;
#[cfg(feature = "config")]
pub mod conf;
mod files;
mod host;
#[cfg(feature = "links")]
pub mod links;
#[cfg(feature = "engine")]
pub mod null_shell;
#[cfg(feature = "cib")]
mod schemas;
mod shared;
mod transport;
mod watchdog;

pub use files::{FakeBufferFiles, FakeStateDirectory};
pub use host::FakeHost;
#[cfg(feature = "cib")]
pub use schemas::AnySchema;
pub use shared::Shared;
pub use transport::FakeTransport;
pub use watchdog::FakeWatchdog;
