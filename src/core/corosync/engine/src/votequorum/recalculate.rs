//! Calculates whether the partition is quorate and reports changes (`recalculate_quorum`, `are_we_quorate`).

use crate::service::{Host, log};
use crate::votequorum::exec::flags;
use crate::votequorum::state::{LOG, Votequorum, set_key};
use crate::votequorum::votes::{self, Partition, Rules};

/// The options of a recalculation of quorum. By default, the needed votes never decrease.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RecalculateOptions {
    /// Whether the needed votes may decrease.
    pub(crate) decrease: bool,
    /// Whether to expect only as many votes as there are voters now.
    pub(crate) expect_present: bool,
}

impl Votequorum {
    /// Returns the current settings for the calculation of the needed votes. `decrease` allows a lower result than
    /// before.
    pub(crate) fn rules(&self, decrease: bool) -> Rules {
        Rules {
            two_node: self.settings.two_node,
            allow_downscale: self.settings.allow_downscale,
            barrier: self.ev_barrier,
            current: self.needed,
            decrease,
        }
    }

    /// Calculates the needed votes and decides whether the partition is quorate. First raises the local expected votes
    /// to the sum of the members' and the device's votes, if that is higher.
    pub(crate) fn recalculate(&mut self, host: &mut dyn Host, options: RecalculateOptions) {
        let device = self.qdevice.node.votes;
        let all_votes = self.nodes.votes().wrapping_add(device);
        let local = self.nodes.local_node_mut();
        log!(host, LOG, Debug, "total_votes={all_votes}, expected_votes={}", local.expected_votes);
        if all_votes > local.expected_votes {
            local.expected_votes = all_votes;
            self.notify_expected_votes(host);
        }
        let expected = self.nodes.local_node().expected_votes;
        if self.settings.ev_tracking && expected > self.ev_tracking_barrier {
            self.set_ev_tracking_barrier(host, expected);
        }
        let present = self.nodes.members().count() as u32 + u32::from(device != 0);
        let expect = if options.expect_present { present } else { 0 };
        let tally = votes::tally(&self.nodes, device);
        self.needed = votes::needed(&self.nodes, tally, expect, self.rules(options.decrease));
        self.nodes.set_expected_votes(expect);
        self.update_quorate(host, tally.votes);
    }

    /// Stores whether `total` votes are quorate, and reports a change unless a sync is running. While `wait_for_all`
    /// waits, changes nothing until `total` equals the expected votes.
    fn update_quorate(&mut self, host: &mut dyn Host, total: u32) {
        if self.settings.wait_for_all && self.is_waiting_for_all {
            let expected = self.nodes.local_node().expected_votes;
            if total != expected {
                let line = "Waiting for all cluster members. Current votes:";
                log!(host, LOG, Notice, "{line} {total} expected_votes: {expected}");
                return;
            }
            self.set_wait_for_all_status(host, false);
        }
        let quorate = self.evaluate_quorum(host, total);
        let changed = self.quorate != quorate;
        if changed {
            let line = if quorate { "quorum regained, resuming activity" } else { "quorum lost, blocking activity" };
            log!(host, LOG, Debug, "{line}");
        }
        self.quorate = quorate;
        self.nodes.local_node_mut().set_flags(flags::QUORATE, quorate);
        if self.settings.wait_for_all {
            self.set_wait_for_all_status(host, !quorate);
        }
        if changed && !self.syncing {
            self.report_quorum(host);
        }
    }

    /// Returns whether the partition is quorate: by its `total` votes, by the tie breaker, or by `master_wins`. With
    /// enough votes, also records the lowest and the highest member for later ties.
    fn evaluate_quorum(&mut self, host: &mut dyn Host, total: u32) -> bool {
        if self.needed <= total {
            let (lowest, highest) = (self.nodes.lowest(), self.nodes.highest());
            self.extremes = Some((lowest, highest));
            set_key(host, "runtime.votequorum.lowest_node_id", lowest.0);
            set_key(host, "runtime.votequorum.highest_node_id", highest.0);
            return true;
        }
        let partition = self.partition();
        if votes::is_tie(&self.nodes, total, self.needed, partition)
            && votes::breaks_tie(&self.settings.tie_breaker, &self.nodes, partition)
        {
            return true;
        }
        let wins = self.qdevice.master_wins && votes::master_wins(&self.nodes);
        if wins {
            log!(host, LOG, Debug, "node is quorate as part of master_wins partition");
        }
        wins
    }

    /// Returns the current and the previous membership, as the tie breaker needs them.
    pub(crate) fn partition(&self) -> Partition<'_> {
        Partition { members: &self.members, previous: &self.previous, extremes: self.extremes }
    }

    /// Reports the current quorum state to the quorum service and to votequorum's tracking clients.
    pub(crate) fn report_quorum(&mut self, host: &mut dyn Host) {
        host.set_quorum(self.quorate, &self.members, self.ring);
        self.notify_quorum(host);
    }

    /// Sets whether quorum must wait for all nodes. Also updates the local node's flag and the map.
    pub(crate) fn set_wait_for_all_status(&mut self, host: &mut dyn Host, waiting: bool) {
        self.is_waiting_for_all = waiting;
        self.nodes.local_node_mut().set_flags(flags::WFASTATUS, waiting);
        set_key(host, "runtime.votequorum.wait_for_all_status", u8::from(waiting));
    }

    /// Sets and publishes the number below which `allow_downscale` does not lower the expected votes.
    pub(crate) fn set_ev_barrier(&mut self, host: &mut dyn Host, barrier: u32) {
        self.ev_barrier = barrier;
        set_key(host, "runtime.votequorum.ev_barrier", barrier);
    }
}
