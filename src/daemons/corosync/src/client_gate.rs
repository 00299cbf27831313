//! Limits how fast clients connect and disconnect. Both take about a millisecond, as shared memory is created or
//! removed. The event loop does one per turn and serves clients in between.

use core_corosync_config::map::Map;
use core_corosync_engine::service::Peer;
use std::os::fd::AsRawFd;
use sys_poll::{AdmissionGate, HandshakeSlot};
use tokio::sync::Semaphore;
use tokio::task::yield_now;

/// Descriptors reserved for everything but clients (`qb_loop_poll_low_fds_event_set`).
const RESERVED: u64 = 32;
/// Descriptors reserved for root's clients, so that an administrator can connect whatever other users hold.
const RESERVED_FOR_ROOT: u64 = 32;
/// The part of the reserved descriptors that handshakes may use, so that a refused client receives the error.
const FOR_HANDSHAKES: u64 = 16;

/// A class of users with its own limit on descriptors.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum User {
    Root,
    /// A user other than root who may be a client.
    Allowed(u32),
    /// All users who may not be clients.
    Denied,
}

impl User {
    /// Returns the class of a user. `is_allowed` is whether the user may be a client.
    pub(crate) fn of(uid: u32, is_allowed: bool) -> User {
        match uid {
            0 => User::Root,
            uid if is_allowed => User::Allowed(uid),
            _ => User::Denied,
        }
    }

    /// Returns whether the user may keep a new descriptor for a connection or a buffer. The kernel assigns the lowest
    /// free number, so all lower ones are in use.
    pub(crate) fn may_keep(self, descriptor: &impl AsRawFd) -> bool {
        self.is_within_limit(descriptor, 0)
    }

    /// Returns whether the user may use a new descriptor for a handshake, which has [`FOR_HANDSHAKES`] more than
    /// connections.
    fn may_handshake_on(self, descriptor: &impl AsRawFd) -> bool {
        self.is_within_limit(descriptor, FOR_HANDSHAKES)
    }

    /// Returns whether a descriptor's number is below the user's bound plus `more`. Returns false if the process's
    /// limit cannot be read.
    fn is_within_limit(self, descriptor: &impl AsRawFd, more: u64) -> bool {
        let number = u64::try_from(descriptor.as_raw_fd()).unwrap_or(u64::MAX);
        sys_os::descriptor_limit().is_ok_and(|limit| number < self.bound(limit) + more)
    }

    /// Returns the first descriptor number that the user's connections may not use. Handshakes may use `FOR_HANDSHAKES`
    /// more.
    fn bound(self, limit: u64) -> u64 {
        let roots = limit.saturating_sub(RESERVED);
        let others = roots.saturating_sub(RESERVED_FOR_ROOT + FOR_HANDSHAKES);
        match self {
            User::Root => roots,
            User::Allowed(_) => others,
            User::Denied => others.min(limit / 2),
        }
    }
}

/// Returns whether a process may be a client (`cs_ipcs_connection_accept`): root, or users and groups in the map.
pub(crate) fn is_allowed(map: &Map, peer: Peer) -> bool {
    let named = |key: String| map.u8(&key) == Some(1);
    peer.uid == 0
        || peer.gid == 0
        || named(format!("uidgid.uid.{}", peer.uid))
        || named(format!("uidgid.config.uid.{}", peer.uid))
        || named(format!("uidgid.gid.{}", peer.gid))
        || named(format!("uidgid.config.gid.{}", peer.gid))
}

/// The limits on pending handshakes and on the rate of connects and disconnects.
pub(crate) struct ClientGate {
    turn: Semaphore,
    gate: AdmissionGate<User>,
}

impl Default for ClientGate {
    fn default() -> Self {
        ClientGate { turn: Semaphore::new(1), gate: AdmissionGate::default() }
    }
}

impl ClientGate {
    /// Returns a slot for a new handshake, or `None` if it is refused. `last` is the last descriptor opened for it.
    pub(crate) fn admit(&self, user: User, last: &impl AsRawFd) -> Option<HandshakeSlot<User>> {
        if !user.may_handshake_on(last) {
            // This handshake is refused, but the client's next attempt finds a free descriptor.
            self.gate.drop_oldest(user);
            return None;
        }
        self.gate.enter(user)
    }

    /// Runs costly work for a connection when no other such work runs, then lets the event loop serve clients.
    pub(crate) async fn run_in_turn<R>(&self, work: impl FnOnce() -> R) -> R {
        let _turn = self.turn.acquire().await;
        let result = work();
        yield_now().await;
        result
    }
}
