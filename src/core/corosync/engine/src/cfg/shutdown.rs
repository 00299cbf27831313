//! Handles requests to shut this node down, which other clients (trackers) can refuse.

use crate::cfg::LOG;
use crate::service::{Host, log};
use core_corosync_messages::cfg::{NumberReply, response, shutdown};
use core_types::{ConnId, CsError, MILLIS};
use std::collections::{BTreeMap, BTreeSet};
use zerocopy::IntoBytes;

/// Default of `cfg.shutdown_timeout`, the maximum time for the trackers' replies, in milliseconds.
const TIMEOUT_DEFAULT: u32 = 5000;

/// The timer for the trackers' replies.
pub(crate) const TIMER_SHUTDOWN: u32 = 0;

/// The trackers and the current request, if there is one.
#[derive(Debug, Default)]
pub(crate) struct Shutdown {
    /// The trackers, each with its reply to the current request.
    trackers: BTreeMap<ConnId, Option<bool>>,
    /// Connected clients that have ever requested a shutdown. As in the reference, only they are notified of a timeout.
    requesters: BTreeSet<ConnId>,
    /// The client of the current request.
    requester: Option<ConnId>,
    flags: u32,
    expected: i64,
    yes: i64,
    no: i64,
}

impl Shutdown {
    /// Handles a client's request to shut this node down. Returns true if the node shuts down at once. Otherwise, the client gets
    /// its reply after the decision, or `CS_ERR_EXIST` at once if there is another request.
    pub(crate) fn try_shutdown(&mut self, host: &mut dyn Host, conn: ConnId, flags: u32) -> bool {
        if flags == shutdown::IMMEDIATE {
            host.respond_result(conn, response::TRY_SHUTDOWN, Ok(()));
            return true;
        }
        if self.requester.is_some() {
            host.respond_result(conn, response::TRY_SHUTDOWN, Err(CsError::Exist));
            return false;
        }
        self.requesters.insert(conn);
        self.requester = Some(conn);
        (self.flags, self.yes, self.no, self.expected) = (flags, 0, 0, 0);
        for (_, answer) in self.trackers.iter_mut().filter(|(tracker, _)| **tracker != conn) {
            *answer = None;
            self.expected += 1;
        }
        if self.expected == 0 {
            // `requester` stays set, so that other requests are refused while the node shuts down
            host.respond_result(conn, response::TRY_SHUTDOWN, Ok(()));
            return true;
        }
        let timeout = host.map().u32("cfg.shutdown_timeout").unwrap_or(TIMEOUT_DEFAULT);
        host.arm(TIMER_SHUTDOWN, u64::from(timeout) * MILLIS);
        for &tracker in self.trackers.keys().filter(|&&tracker| tracker != conn) {
            self.notify_tracker(host, tracker, Ok(()));
        }
        false
    }

    /// Counts a tracker's first reply. Any other could outvote a refusal that has not arrived yet. Returns true if the node
    /// shuts down now, or `CS_ERR_ACCESS` if no shutdown is requested.
    pub(crate) fn count_reply(&mut self, host: &mut dyn Host, conn: ConnId, yes: bool) -> Result<bool, CsError> {
        if self.requester.is_none() {
            return Err(CsError::Access);
        }
        if self.requester != Some(conn)
            && let Some(answer @ None) = self.trackers.get_mut(&conn)
        {
            *answer = Some(yes);
            *(if yes { &mut self.yes } else { &mut self.no }) += 1;
        }
        Ok(self.decide(host))
    }

    /// Adds a tracker, unless the client is one. If a shutdown is requested, notifies it and waits for its reply, too.
    pub(crate) fn add_tracker(&mut self, host: &mut dyn Host, conn: ConnId) {
        if self.trackers.contains_key(&conn) {
            return;
        }
        self.trackers.insert(conn, None);
        if self.requester.is_some() {
            self.expected += 1;
            self.notify_tracker(host, conn, Ok(()));
        }
    }

    /// Removes a tracker, which counts as consent, and cancels the client's own request. Returns true if the node shuts down
    /// now.
    pub(crate) fn remove_tracker(&mut self, host: &mut dyn Host, conn: ConnId) -> bool {
        if self.requester == Some(conn) {
            self.requester = None;
            host.disarm(TIMER_SHUTDOWN);
        }
        let Some(answer) = self.trackers.remove(&conn) else { return false };
        match answer {
            Some(true) => self.yes -= 1,
            Some(false) => self.no -= 1,
            None => {}
        }
        self.yes += 1;
        self.decide(host)
    }

    /// Forgets that a disconnected client ever requested a shutdown. Does not remove it from the trackers.
    pub(crate) fn remove_client(&mut self, conn: ConnId) {
        self.requesters.remove(&conn);
    }

    /// Handles the timeout. Missing replies count as refusals. Returns true if the node shuts down nevertheless.
    pub(crate) fn handle_timeout(&mut self, host: &mut dyn Host) -> bool {
        self.no = self.expected;
        let decided = self.decide(host);
        for &tracker in self.trackers.keys().filter(|tracker| self.requesters.contains(tracker)) {
            self.notify_tracker(host, tracker, Err(CsError::Timeout));
        }
        decided
    }

    /// Sends the result to the requester if all replies have arrived. Returns true if the node shuts down.
    fn decide(&mut self, host: &mut dyn Host) -> bool {
        let Some(requester) = self.requester else { return false };
        if self.yes + self.no < self.expected {
            return false;
        }
        host.disarm(TIMER_SHUTDOWN);
        self.requester = None;
        let agreed = self.yes >= self.expected || self.flags == shutdown::REGARDLESS;
        host.respond_result(requester, response::TRY_SHUTDOWN, if agreed { Ok(()) } else { Err(CsError::Busy) });
        let (yes, no, flags) = (self.yes, self.no, self.flags);
        log!(host, LOG, Debug, "shutdown decision is: (yes count: {yes}, no count: {no}) flags={flags:x}");
        agreed
    }

    /// Sends the `TEST_SHUTDOWN` event with the request's flags. `result` is the error code in its header.
    fn notify_tracker(&self, host: &mut dyn Host, tracker: ConnId, result: Result<(), CsError>) {
        let event = NumberReply::new(response::TEST_SHUTDOWN, CsError::code(result), self.flags);
        host.event(tracker, &[event.as_bytes()]);
    }
}
