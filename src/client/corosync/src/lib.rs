//! Clients of Corosync's services, in safe Rust. They work with upstream's daemon and with Systole's, and need no C library.
//!
//! | module | service |
//! |---|---|
//! | [`cpg`] | closed process groups, whose members receive the same messages in the same order |
//! | [`quorum`] | the members of this node's partition, and whether it is quorate |
//! | [`cmap`] | Corosync's settings, state and statistics |
//! | [`votequorum`] | votes and the quorum device |
//! | [`cfg`](mod@cfg) | links, reload and shutdown |
//!
//! ```no_run
//! use corosync_client::{EventSource, cpg::{Cpg, Event}};
//!
//! let cpg = Cpg::connect()?;
//! cpg.join("greetings".parse()?)?;
//! cpg.send(b"hello")?;
//!
//! for event in cpg.events() {
//!     if let Event::Message { nodeid, bytes, .. } = event? {
//!         println!("node {nodeid} says {}", bytes.escape_ascii());
//!     }
//! }
//! # Ok::<(), corosync_client::CsError>(())
//! ```
//!
//! Each client is one connection, which ends when the client is dropped. Its calls block and start no threads. Threads may share
//! a client, for requests and for [events](EventSource). The feature `tokio` adds the module `tokio`, which drives the
//! same clients from async code, where each call can be cancelled.
//!
//! # Errors
//! Errors have the names and numbers of Corosync's C libraries, and their texts say what to do. Every program must expect these:
//!
//! | error | meaning |
//! |---|---|
//! | [`CsError::Library`] | Corosync does not run, or the connection is lost |
//! | [`CsError::Access`] | the user is not root, and no `uidgid` section of `corosync.conf` admits it |
//! | [`CsError::TryAgain`] | Corosync is busy, mostly with a membership change; see [`retry`] |
//!
//! A client never reconnects. After a lost connection, drop it, connect a new one, and join or track again.
#![forbid(unsafe_code)]

pub mod cfg;
pub mod cmap;
mod connection;
pub mod cpg;
mod dispatch;
mod events;
pub mod quorum;
mod retry;
#[cfg(feature = "tokio")]
pub mod tokio;
pub mod votequorum;

pub use connection::Connection;
pub use core_types::{CsError, NodeId, RingId};
pub use events::{EventSource, Events};
pub use retry::retry;

// For the C libraries, which bring their own buffers and have modes of dispatch.
#[doc(hidden)]
pub use {
    connection::{EVENT_MAX, REQUEST_MAX},
    dispatch::Dispatch,
};
