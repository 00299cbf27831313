//! Announces the ring to other rings, and exchanges beacons with them.

use super::contacts::BEACON_INTERVAL;
use super::gather::GatherFrom;
use super::{Srp, State};
use crate::timers::Timer;
use crate::wire::{self, Beacon};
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

    /// Sends a beacon and schedules the next one, if any node wants them.
    pub(super) fn send_beacon(&mut self) {
        let is_request = self.backoffs.needs_beacons(self.now);
        let Some(beacon) = self.contacts.next_beacon(self.me, is_request, self.now) else { return };

        let frame = self.pool.filled(|out| wire::put_beacon(out, &beacon));
        self.send_to_all(frame);
        self.timers.arm(Timer::Beacon, self.now + BEACON_INTERVAL);
    }

    /// Handles a beacon. It starts no gather: the sender's next frame does that, once its backoff has ended.
    pub(super) fn receive_beacon(&mut self, beacon: &Beacon) {
        self.contacts.record(beacon, self.me, self.now);
        self.backoffs.record_beacon(beacon, &self.members, self.now);
        if !self.timers.is_armed(Timer::Beacon) {
            self.send_beacon();
        }
    }

    /// Handles another ring's announcement, which may start a gather. Ignores announcements of this node's own ring.
    pub(super) fn receive_merge_detect(&mut self, from: NodeId, ring: RingId) {
        if ring != self.ring && from != NodeId(0) {
            self.handle_foreign_sender((from, ring), GatherFrom::MergeInOperational, GatherFrom::MergeInGather);
        }
    }
}
