//! Runs resource agents through the executor, `pacemaker-execd`, or through `pacemaker-remoted` on another host.
//!
//! The executor only serves root and the cluster's user. It runs an agent whether or not the cluster manages the resource, so
//! choose an id that the CIB does not have.
//!
//! ```no_run
//! use pacemaker_client::executor::{Client, Event, Operation};
//! use std::time::Duration;
//!
//! let mut executor = Client::connect("my-program")?;
//! executor.register("demo", "ocf:pacemaker:Dummy")?;
//! assert!(executor.run(&Operation::new("demo", "start"))?.is_success());
//!
//! executor.submit(&Operation::new("demo", "monitor").interval(Duration::from_secs(10)))?;
//! for event in executor.events() {
//!     if let Event::Finished(report) = event? {
//!         println!("{report}");
//!     }
//! }
//! # Ok::<(), pacemaker_client::executor::Error>(())
//! ```
//!
//! With the feature `tokio`, `AsyncClient` has the same methods. Both forward to a [`Session`], which programs with an event loop
//! of their own use directly, as liblrmd does.
//!
//! Counterpart: `lib/lrmd/lrmd_client.c` (2.1.5). The messages are defined in `core_messages::executor`.

#[cfg(feature = "tokio")]
mod async_client;
mod client;
mod error;
mod event;
mod kept;
mod operation;
mod session;
mod settings;
#[cfg(test)]
mod tests;

#[cfg(feature = "tokio")]
pub use async_client::AsyncClient;
pub use client::Client;
pub use core_agents::{ExecStatus, ocf};
pub use core_messages::executor::{Command, REMOTE_PORT};
pub use error::{Error, RegistrationError};
pub use event::{Event, Notice, Report};
pub use operation::Operation;
pub use session::{Greeting, Incoming, Session};
pub use settings::{Settings, Timeouts};

/// The user that the key of a remote node belongs to, for [`crate::Security::Key`].
pub const REMOTE_USER: &std::ffi::CStr = c"lrmd";
