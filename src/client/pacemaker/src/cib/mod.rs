//! Reads, changes and watches the CIB, the XML document with a cluster's configuration and status.
//!
//! [`Client`] blocks, and `AsyncClient` needs the feature `tokio`. Both work with Systole's and with upstream's CIB manager.
//! The user must be root or in the group `haclient`.
//!
//! ```no_run
//! use pacemaker_client::cib::{Client, Section};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let mut cib = Client::connect("my-program")?;
//! cib.create(Section::Nodes, "<node id='3' uname='gamma'/>".parse()?)?;
//!
//! for change in cib.watch()? {
//!     println!("the CIB is now at version {}", change?.version());
//! }
//! # Ok(())
//! # }
//! ```
//!
//! [`Session`] is the protocol without I/O. The clients and libcib share it. It replaces `lib/cib/cib_native.c` and
//! `lib/cib/cib_remote.c` (2.1.5).

mod address;
#[cfg(feature = "tokio")]
mod async_client;
mod client;
mod commands;
mod error;
mod event;
mod session;

pub use address::{Address, AddressError};
#[cfg(feature = "tokio")]
pub use async_client::AsyncClient;
pub use client::{Changes, Client};
pub use commands::Section;
pub use core_messages::cib::{CallOptions, CibError, Command, Notification, Operation, socket};
pub use error::{Error, Mismatch};
pub use event::{Change, Event, Reply};
pub use session::{Channel, Session};
