//! Announces the ring to other rings.

use super::gather::GatherFrom;
use super::{Srp, State};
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
            self.handle_foreign_sender((from, ring), GatherFrom::MergeInOperational, GatherFrom::MergeInGather);
        }
    }
}
