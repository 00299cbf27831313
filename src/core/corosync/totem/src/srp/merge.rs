//! Announces the ring to other rings, and releases a held token.

use super::gather::GatherFrom;
use super::{Srp, State};
use crate::timers::Timer;
use crate::wire;
use core_types::{Nanos, NodeId, RingId};

impl Srp {
    /// Announces this ring at once when the transport reports new reachable nodes, instead of when the ring is idle.
    pub(crate) fn nodes_appeared(&mut self, now: Nanos) {
        self.now = now;
        self.send_merge_detect();
    }

    /// Multicasts a merge detect message, so that other rings notice this one. Only the representative of an
    /// operational ring does so.
    pub(super) fn send_merge_detect(&mut self) {
        if self.state != State::Operational || !self.is_representative() {
            return;
        }
        self.stats.memb_merge_detect_tx += 1;
        let (me, ring) = (self.me, self.ring);
        let frame = self.pool.filled(|out| wire::put_merge_detect(out, me, ring));
        self.send_to_all(frame);
    }

    /// Handles another ring's announcement, which may start a gather. Ignores announcements of this node's own ring.
    pub(super) fn receive_merge_detect(&mut self, from: NodeId, ring: RingId) {
        if ring != self.ring && from != NodeId(0) {
            self.handle_foreign_sender(from, GatherFrom::MergeInOperational, GatherFrom::MergeInGather);
        }
    }

    /// Requests the release of the token of an idle ring, because there is a message to send. Does nothing unless the
    /// token is held.
    pub(crate) fn cancel_hold(&mut self, now: Nanos) {
        if !self.token_held {
            return;
        }
        self.now = now;
        self.token_held = false;
        self.stats.token_hold_cancel_tx += 1;
        if self.members.len() > 1 {
            let (me, ring) = (self.me, self.ring);
            let frame = self.pool.filled(|out| wire::put_hold_cancel(out, me, ring));
            self.send_to_all(frame);
        }
        self.stats.token_hold_cancel_rx += 1;
        self.receive_hold_cancel(self.ring);
    }

    /// Ends the idle phase of this ring: the representative passes the held token on. Ignores requests of other rings.
    pub(super) fn receive_hold_cancel(&mut self, ring: RingId) {
        if ring != self.ring {
            return;
        }
        self.seq_unchanged = 0;
        if self.is_representative() && self.state != State::Gather {
            self.send_stored_token();
            self.arm(Timer::TokenRetransmit, self.config.token_retransmit);
        }
    }
}
