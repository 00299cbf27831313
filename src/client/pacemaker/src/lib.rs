//! Clients of Pacemaker's daemons, for upstream's and for Systole's. They need no C library.
//!
//! | module | daemon | purpose |
//! |---|---|---|
//! | [`attributes`] | `pacemaker-attrd` | reads and changes the attributes that a node loses when it leaves |
//! | [`cib`] | `pacemaker-based` | reads, changes and watches the cluster's configuration and status |
//! | [`controller`] | `pacemaker-controld` | tells about nodes and the state of the DC |
//! | [`executor`] | `pacemaker-execd` | runs resource agents, once or at an interval |
//! | [`fencer`] | `pacemaker-fenced` | fences nodes, and lists devices and the history |
//! | [`launcher`] | `pacemakerd` | tells whether Pacemaker runs, and stops it |
//!
//! Each module has a blocking `Client`, an `AsyncClient` for tokio, and examples. A client is one connection, which ends when the
//! client is dropped. For the cluster's status as plain types, and for operations such as standby, use the crate `cluster-client`.
//!
//! # Reconnecting
//! A client never reconnects. When its daemon exits, calls and events fail: drop the client, connect a new one, and repeat its
//! subscriptions and registrations. This program follows the CIB across restarts:
//!
//! ```no_run
//! use pacemaker_client::cib::{Client, Error};
//! use std::{thread::sleep, time::Duration};
//!
//! fn follow() -> Result<(), Error> {
//!     let mut cib = Client::connect("my-program")?;
//!     for change in cib.watch()? {
//!         println!("the CIB is now at version {}", change?.version());
//!     }
//!     Ok(())
//! }
//!
//! while let Err(error) = follow() {
//!     eprintln!("{error}; connecting again");
//!     sleep(Duration::from_secs(1));
//! }
//! ```
//!
//! # Async
//! The requests of an `AsyncClient` keep their order, and each one can be cancelled. The module `tokio` has the details.
//!
//! # Features
//! | feature | adds |
//! |---|---|
//! | `tokio` | the async clients |
//! | `tls` | encrypted connections to other hosts; building it needs the headers of GnuTLS, and libclang |
#![forbid(unsafe_code)]

pub mod attributes;
#[doc(hidden)]
pub mod blocking;
pub mod cib;
#[doc(hidden)]
pub mod cluster;
pub mod controller;
mod daemon;
mod error;
mod exchange;
pub mod executor;
pub mod fencer;
mod inbox;
pub mod launcher;
mod release;
mod remote;
mod remote_key;
mod request;
pub mod session;
#[doc(hidden)]
pub mod settings;
mod stream;
#[cfg(feature = "tokio")]
pub mod tokio;

pub use core_messages::results::Code;
pub use core_xml as xml;
pub use error::{ConnectError, Error};
pub use remote::{Log, Remote, RemoteError};
pub use remote_key::find_key;
pub use request::CALL_TIMEOUT;
pub use session::CallId;
pub use stream::Security;

// What Systole's daemons, tools and C libraries are built on.
#[doc(hidden)]
pub use {
    daemon::Daemon,
    error::RequestError,
    release::{RELEASE_VARIABLE, ReleaseError, find_release, nearest_release},
    remote::{Connect, connect_tcp},
    remote_key::{KeyLocation, key_locations, read_key},
    request::{CIB_BUFFER_MIN, ReplyError, encode_request, message_text, receive_reply, send_request},
};

use core_ipc::buffer_size;
use core_messages::{DAEMON_GROUP, DAEMON_USER};
use nix::errno::Errno;
use std::time::Instant;
use sys_qb::Client;

/// Connects to a daemon's IPC socket, and checks that it runs as root, or as the cluster's user or group. Messages may
/// have `least` bytes, or more if `PCMK_ipc_buffer` allows it.
///
/// Counterpart: `crm_ipc_connect()` in `lib/common/ipc_client.c` (2.1.5).
///
/// # Errors
/// See [`ConnectError`].
#[doc(hidden)]
pub fn connect(service: &str, least: usize) -> Result<Client, ConnectError> {
    connect_until(service, least, None)
}

/// Does the same as [`connect`]. Fails if the daemon has not accepted the connection by the deadline.
fn connect_until(service: &str, least: usize, deadline: Option<Instant>) -> Result<Client, ConnectError> {
    // Requests depend on the release. By then, the program may have cleared its environment or left the file system.
    let format = core_ipc::Format::of(nearest_release());

    let buffer = least.max(default_buffer_size() as usize).max(format.buffer_min());
    let client = Client::connect_until(service, buffer, deadline)?;
    verify_server_user(&client)?;
    Ok(client)
}

/// Returns the size of IPC buffers in bytes that `PCMK_ipc_buffer` sets.
#[doc(hidden)]
#[must_use]
pub fn default_buffer_size() -> u32 {
    buffer_size(settings::option("ipc_buffer").as_deref())
}

/// Returns whether a server with this user and group runs as root, or as the expected user or group.
#[doc(hidden)]
#[must_use]
pub fn is_trusted((user, group): (u32, u32), (expected_user, expected_group): (u32, u32)) -> bool {
    user == 0 || user == expected_user || group == expected_group
}

/// Checks that the service runs as root, or as the daemons' user or group.
fn verify_server_user(client: &Client) -> Result<(), ConnectError> {
    let (user, group) = client.server_user().ok_or(Errno::ENOTCONN)?;
    let expected_user = sys_os::user_id(DAEMON_USER)?.ok_or(Errno::EINVAL)?;
    let expected_group = sys_os::group_id(DAEMON_GROUP)?.ok_or(Errno::EINVAL)?;
    if is_trusted((user, group), (expected_user, expected_group)) {
        return Ok(());
    }
    Err(ConnectError::Foreign { user, group, expected_user, expected_group })
}
