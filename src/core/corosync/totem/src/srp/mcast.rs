//! Receives multicasts in any order and delivers them in ring order.

use super::gather::GatherFrom;
use super::{Event, Srp, State};
use crate::nodes::merge;
use crate::sort_queue::{Item, is_before};
use crate::wire::{FRAME_SIZE_MAX, Mcast};
use core_types::{NodeId, RingId};

impl Srp {
    /// Stores a multicast in the regular or the recovery queue. In the operational state, delivers all that are now in
    /// order. A frame from another ring may start a gather instead.
    pub(super) fn receive_mcast(&mut self, mcast: &Mcast, bytes: &[u8], swapped: bool) {
        if bytes.len() > FRAME_SIZE_MAX || mcast.nodeid == NodeId(0) {
            self.stats.rx_msg_dropped += 1;
            return;
        }
        if mcast.ring != self.ring {
            self.handle_foreign_sender(
                (mcast.from, mcast.ring),
                GatherFrom::ForeignInOperational,
                GatherFrom::ForeignInGather,
            );
            return;
        }
        // Other members may be operational before this node and send the new ring's messages. Until it is, too, `regular`
        // contains the old ring's.
        let queue = match (mcast.encapsulated, self.state) {
            (true, State::Recovery) => &mut self.recovery,
            (false, _) if self.ring == self.old_ring => &mut self.regular,
            _ => {
                self.stats.rx_msg_dropped += 1;
                return;
            }
        };
        if queue.covers(mcast.seq) && queue.get(mcast.seq).is_none() {
            let frame = self.pool.filled(|out| out.extend_from_slice(bytes));
            queue.add(mcast.seq, Item { frame, from: mcast.nodeid, swapped });
            if is_before(self.high_received, mcast.seq) {
                self.high_received = mcast.seq;
            }
        }
        self.update_aru();
        if self.state == State::Operational {
            self.deliver(self.high_received, false);
        }
    }

    /// Handles a frame from another ring: gathers to form a ring with its sender, unless that node is in backoff.
    /// `operational` and `gather` are the reasons to log in these states. In commit and recovery, drops the frame.
    pub(super) fn handle_foreign_sender(
        &mut self,
        (node, ring): (NodeId, RingId),
        operational: GatherFrom,
        gather: GatherFrom,
    ) {
        self.backoffs.record_frame(node, ring.seq, self.now);
        match self.state {
            State::Operational if self.backoffs.ignores_frames(node, self.now) => self.stats.rx_msg_dropped += 1,
            State::Operational => {
                merge(&mut self.procs, &[node]);
                self.enter_gather(operational);
            }
            State::Gather if !self.procs.contains(&node) => {
                merge(&mut self.procs, &[node]);
                self.enter_gather(gather);
            }
            State::Gather => {}
            State::Commit | State::Recovery => self.stats.rx_msg_dropped += 1,
        }
    }

    /// Advances `aru` to the last frame before the first gap.
    pub(super) fn update_aru(&mut self) {
        let queue = if self.state == State::Recovery { &self.recovery } else { &self.regular };
        while is_before(self.aru, self.high_received) && queue.get(self.aru.wrapping_add(1)).is_some() {
            self.aru = self.aru.wrapping_add(1);
        }
    }

    /// Delivers the regular queue's multicasts up to `end` or the first gap. With `over_gaps`, skips gaps, and messages
    /// from nodes outside the transitional configuration.
    pub(super) fn deliver(&mut self, end: u32, over_gaps: bool) {
        while is_before(self.high_delivered, end) {
            let seq = self.high_delivered.wrapping_add(1);
            match self.regular.get(seq) {
                Some(item) if !over_gaps || self.transitional.contains(&item.from) => {
                    self.events.push_back(Event::Frame(item.clone()));
                }
                None if !over_gaps => break,
                _ => {}
            }
            self.high_delivered = seq;
        }
    }
}
