//! Reloads corosync.conf on all members, at the same point in the order of messages.

use crate::cfg::exec::{self, ReloadMessage};
use crate::cfg::{LOG, multicast};
use crate::service::{Host, Request, log};
use core_corosync_messages::cfg::response;
use core_types::{ConnId, CsError, NodeId};
use std::collections::{BTreeMap, VecDeque};
use zerocopy::{FromBytes, IntoBytes};

/// Maximum number of reloads that wait for the current one. More are dropped, since the last waiting one reads the same file.
const WAITING_MAX: usize = 64;
/// Maximum number of a client's requests without a reply.
const PENDING_MAX: u32 = 8;

#[derive(Debug, Default)]
pub(crate) struct Reloads {
    /// The number of requests without a reply, by client.
    pending: BTreeMap<ConnId, u32>,
    /// The current reload with the local client that requested it, if any.
    current: Option<Option<ConnId>>,
    waiting: VecDeque<Option<ConnId>>,
}

impl Reloads {
    /// Multicasts a client's request to reload. Returns `TryAgain` if it has too many or totem has no room.
    pub(crate) fn request(&mut self, host: &mut dyn Host, conn: ConnId) -> Result<(), CsError> {
        let pending = self.pending.get(&conn).copied().unwrap_or(0);
        if pending >= PENDING_MAX {
            return Err(CsError::TryAgain);
        }
        let source = ReloadMessage::new(host.nodeid().0, conn.0);
        multicast(host, exec::RELOAD, source.as_bytes())?;
        self.pending.insert(conn, pending + 1);
        Ok(())
    }

    /// Removes a disconnected client, which needs no replies.
    pub(crate) fn remove_client(&mut self, conn: ConnId) {
        self.pending.remove(&conn);
    }

    /// Handles a request to reload from any node. Starts the reload, or queues it after the current one. Drops it if
    /// [`WAITING_MAX`] are queued; a local client then gets `TryAgain`.
    pub(crate) fn deliver(&mut self, host: &mut dyn Host, body: &[u8], from: NodeId) {
        log!(host, LOG, Notice, "Config reload requested by node {from}");
        let local = from == host.nodeid();
        let source =
            ReloadMessage::read_from_prefix(body).ok().filter(|_| local).map(|(source, _)| ConnId(source.conn));
        if self.current.is_none() {
            self.current = Some(source);
            host.request(Request::Reload);
        } else if self.waiting.len() < WAITING_MAX {
            self.waiting.push_back(source);
        } else if let Some(conn) = source {
            self.reply_to_client(host, conn, Err(CsError::TryAgain));
        }
    }

    /// Sends the current reload's result to its client, and starts the next one.
    pub(crate) fn finish(&mut self, host: &mut dyn Host, result: Result<(), CsError>) {
        if let Some(Some(conn)) = self.current.take() {
            self.reply_to_client(host, conn, result);
        }
        if let Some(next) = self.waiting.pop_front() {
            self.current = Some(next);
            host.request(Request::Reload);
        }
    }

    /// Sends the result of one of a client's pending requests. Does nothing if the client has disconnected.
    fn reply_to_client(&mut self, host: &mut dyn Host, conn: ConnId, result: Result<(), CsError>) {
        let Some(pending) = self.pending.get_mut(&conn) else { return };
        *pending -= 1;
        if *pending == 0 {
            self.pending.remove(&conn);
        }
        host.respond_result(conn, response::RELOAD, result);
    }
}
