//! How a client introduces itself to an executor, and how long it waits for replies.

use crate::{CALL_TIMEOUT, nearest_release};
use core_types::Release;
use std::time::Duration;

/// liblrmd's timeout for a local request that has none of its own.
const LIBRARY_LOCAL_DEFAULT: Duration = Duration::from_secs(5);
/// liblrmd's longest wait for another host.
const LIBRARY_REMOTE_MAX: Duration = Duration::from_secs(10);

/// The settings of a [`Session`](super::Session).
#[derive(Clone, Debug)]
pub struct Settings {
    /// The client's name in the executor's log. Without one, the executor uses the process id.
    pub name: Option<String>,
    /// The release whose protocol version the client names.
    pub release: Release,
    /// How long the client waits for a reply.
    pub timeouts: Timeouts,
    /// Whether values must arrive byte for byte. Otherwise, they are escaped as the host's release does, and up to 2.1.7 lose
    /// their tabs and line breaks.
    pub is_verbatim: bool,
    /// Whether the client relays the connections of a remote node's clients to the cluster's daemons.
    pub is_proxy: bool,
    /// Whether the client asks that the executor's successor wait for the agents that it leaves running.
    pub wants_inheritance: bool,
}

impl Settings {
    /// Returns the settings of an ordinary program on this host.
    #[must_use]
    pub fn new(name: &str) -> Settings {
        Settings {
            name: Some(name.to_owned()),
            release: nearest_release(),
            timeouts: Timeouts::Fixed(CALL_TIMEOUT),
            is_verbatim: true,
            is_proxy: false,
            wants_inheritance: false,
        }
    }

    /// Returns the name with which a cluster node registers at the executor on `host`.
    #[must_use]
    pub fn remote_name(host: &str, port: i32) -> String {
        format!("pacemaker-remote-{host}:{port}")
    }
}

/// The rule for how long a client waits for a reply. It does not limit the wait for an operation's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timeouts {
    /// This time for every request. [`Duration::MAX`] is no limit.
    Fixed(Duration),
    /// This time in addition to the request's own timeout.
    Extended(Duration),
    /// As liblrmd for a local executor: the request's own timeout, 5 seconds without one, and no limit for a negative one or
    /// for the registration.
    LibraryLocal,
    /// As liblrmd for a remote executor: the request's own timeout, but at most 10 seconds.
    LibraryRemote,
}

impl Timeouts {
    /// Returns the wait for a request whose own timeout is `milliseconds`.
    pub(super) fn of_request(self, milliseconds: i32) -> Duration {
        let own = Duration::from_millis(milliseconds.unsigned_abs().into());
        match (self, milliseconds) {
            (Timeouts::Fixed(timeout), _) => timeout,
            (Timeouts::Extended(margin), _) => own.saturating_add(margin),
            (Timeouts::LibraryLocal, ..0) => Duration::MAX,
            (Timeouts::LibraryLocal, 0) => LIBRARY_LOCAL_DEFAULT,
            (Timeouts::LibraryLocal, 1..) => own,
            (Timeouts::LibraryRemote, ..=0) => LIBRARY_REMOTE_MAX,
            (Timeouts::LibraryRemote, 1..) => own.min(LIBRARY_REMOTE_MAX),
        }
    }

    /// Returns the wait for the reply to the registration.
    pub(super) fn of_registration(self) -> Duration {
        if self == Timeouts::LibraryLocal { Duration::MAX } else { self.of_request(0) }
    }
}
