//! When a node restarts that has stopped all groups because they may have run twice.
//!
//! Its peer usually does the same, and may be slower. A new run would take the peer's shutdown for a real one, and take all
//! groups. The node therefore waits for that shutdown before it restarts.

use crate::resources::peer::{Peer, Presence};
use std::time::Duration;

/// Time for the peer to begin its stop. The reference begins 2 s after the end of a split.
const NOTICE_TIME: Duration = Duration::from_secs(3);
/// Time for the peer to stop its groups.
const STOP_TIMEOUT: Duration = Duration::from_secs(600);

/// The wait between the stop of all groups and the restart.
#[derive(Debug)]
pub(crate) struct Restart {
    deadtime: Duration,
    /// When this node's groups were stopped, while it waits.
    since: Option<Duration>,
    /// When the pause of a peer that has shut down is about to end.
    peer_returns_at: Option<Duration>,
}

impl Restart {
    pub(crate) fn new(deadtime: Duration) -> Restart {
        Restart { deadtime, since: None, peer_returns_at: None }
    }

    pub(crate) fn begin(&mut self, now: Duration) {
        self.since = Some(now);
    }

    /// Handles the peer's shutdown. The reference then pauses for `deadtime`, which a new run could take for its death.
    pub(crate) fn handle_peer_shutdown(&mut self, restarts_at_once: bool, now: Duration) {
        self.peer_returns_at = (!restarts_at_once).then_some(now + self.deadtime);
    }

    /// Returns the end of the wait; `None` if this node does not wait.
    pub(crate) fn deadline(&self, peer: &Peer) -> Option<Duration> {
        let since = self.since?;
        Some(match peer.presence() {
            Presence::Active if peer.is_shutting_down() => since + STOP_TIMEOUT,
            Presence::Active => since + NOTICE_TIME,
            Presence::Gone => self.peer_returns_at.unwrap_or(since),
            Presence::Uncertain => since,
        })
    }

    /// Ends the wait if its time has come, or if the node shall not restart after all.
    pub(crate) fn tick(&mut self, peer: &Peer, is_cancelled: bool, now: Duration) {
        if is_cancelled || self.deadline(peer).is_some_and(|deadline| deadline <= now) {
            self.since = None;
        }
    }
}
