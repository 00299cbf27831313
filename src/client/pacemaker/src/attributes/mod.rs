//! The client of this host's attribute daemon: reads and changes the attributes that a node loses when it leaves the cluster.
//!
//! [`Client`] blocks, and `AsyncClient` needs the feature `tokio`. The user must be root or in the group `haclient`.
//!
//! ```no_run
//! use pacemaker_client::attributes::{Change, Client, Error, Task};
//!
//! let mut attributes = Client::connect()?;
//! let (name, value) = (Some("lag".to_owned()), Some("3".to_owned()));
//! attributes.update(&[Change { task: Some(Task::Update), name, value, ..Change::default() }], None)?;
//!
//! for (node, lag) in attributes.query("lag", None)? {
//!     println!("{node}: {lag:?}");
//! }
//! # Ok::<(), Error>(())
//! ```
//!
//! Counterpart: `lib/common/ipc_attrd.c` (2.1.5). The messages are in `core_messages::attributes`.

#[cfg(feature = "tokio")]
mod async_client;
mod client;
mod session;

#[cfg(feature = "tokio")]
pub use async_client::AsyncClient;
pub use client::Client;
pub use core_messages::attributes::{Change, Failures, SyncPoint, Task, Values};
pub use session::{Command, Error, Session};
