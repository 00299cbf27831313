//! Test doubles for a core's environment: a host for one service, a shell for a whole engine, a system to read corosync.conf
//! on, a CIB and its schemas, an administrator who sets each cluster option, and a network for links.
//!
//! This crate depends on cores only, so that any core's tests can use it. Special cases belong in the tests.
#![forbid(unsafe_code)]

#[cfg(feature = "cib")]
pub mod cib;
#[cfg(feature = "config")]
pub mod conf;
#[cfg(feature = "engine")]
mod files;
#[cfg(feature = "engine")]
mod host;
#[cfg(feature = "links")]
pub mod links;
#[cfg(feature = "engine")]
pub mod null_shell;
#[cfg(feature = "cib")]
mod schemas;
#[cfg(feature = "engine")]
mod shared;
#[cfg(feature = "cib")]
pub mod spellings;
#[cfg(feature = "engine")]
mod transport;
#[cfg(feature = "engine")]
mod watchdog;

#[cfg(feature = "engine")]
pub use files::{FakeBufferFiles, FakeStateDirectory};
#[cfg(feature = "engine")]
pub use host::FakeHost;
#[cfg(feature = "cib")]
pub use schemas::{AnySchema, AnySchemaOf};
#[cfg(feature = "engine")]
pub use shared::Shared;
#[cfg(feature = "engine")]
pub use transport::FakeTransport;
#[cfg(feature = "engine")]
pub use watchdog::FakeWatchdog;
