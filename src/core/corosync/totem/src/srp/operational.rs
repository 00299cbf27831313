//! Entry into the operational state with a new ring.

use super::backoff::Exclusion;
use super::{Event, Srp, State};
use crate::action::Configuration;
use crate::nodes::{format_nodes, subtract};
use core_types::Level;
use std::mem;

impl Srp {
    /// Ends recovery and installs the new ring. Delivers the old ring's messages up to the first gap, the transitional
    /// configuration, the remaining messages, and then the regular configuration.
    pub(super) fn enter_operational(&mut self) {
        self.originated = false;
        self.consensus.clear();
        let mut old = self.old.take().unwrap_or_default();
        self.log(Level::Debug, "Resetting old ring state".to_owned());
        self.restore_recovered(&mut old.high_received);
        self.deliver(old.high_received, false);

        let left = subtract(&self.members, &self.transitional);
        let joined = subtract(&self.new_members, &self.transitional);
        self.start_backoffs();
        self.members.clone_from(&self.new_members);
        self.set_retrans_flg = false;
        self.events.push_back(Event::Configuration(Configuration {
            ring: self.ring,
            members: self.transitional.clone(),
            left: left.clone(),
            joined: Vec::new(),
            transitional: true,
        }));
        self.events.push_back(Event::StartSyncSending);
        self.deliver(old.high_received, true);
        self.events.push_back(Event::StartSyncReceiving);
        self.events.push_back(Event::Configuration(Configuration {
            ring: self.ring,
            members: self.members.clone(),
            left: Vec::new(),
            joined: joined.clone(),
            transitional: false,
        }));

        self.switch_queues();
        self.procs.clone_from(&self.members);
        self.failed.clear();
        self.rotation_counter = 0;
        self.retrans_flg_count = 0;
        self.log_membership(&left, &joined);
        self.leaving.clear();
        self.state = State::Operational;
        self.stats.operational_entered += 1;
        self.stats.continuous_gather = 0;
        self.restart_pause_detection();
        self.old_ring = self.ring;
    }

    /// Starts the backoffs of the nodes that the new ring leaves out. The old ring must still be the current one.
    fn start_backoffs(&mut self) {
        let ring = Exclusion {
            members: &self.new_members,
            old_members: &self.members,
            old_seq: self.old_ring.seq,
            interrupted_at: self.interrupted_at,
            failed: subtract(&self.failed, &self.leaving),
        };
        self.backoffs.record_ring(&ring, self.now, &self.config);
        self.send_beacon();
    }

    /// Replaces the old ring's queue with the new one's, and drops the recovery frames in it.
    fn switch_queues(&mut self) {
        self.regular = mem::take(&mut self.recovery);
        self.last_aru = 0;
        self.high_delivered = self.regular.last().unwrap_or(0);
        let pool = &mut self.pool;
        self.regular.release(self.high_delivered, |frame| pool.recycle(frame));
        self.last_released = self.high_delivered;
        self.aru = self.aru.max(self.high_delivered);
        self.high_received = self.high_received.max(self.high_delivered);
    }

    /// Logs the new ring with the nodes that joined and left, and those that left without a leave message.
    fn log_membership(&mut self, left: &[core_types::NodeId], joined: &[core_types::NodeId]) {
        let named = |what: &str, nodes: &[_]| match nodes {
            [] => String::new(),
            nodes => format!(" {what}:{}", format_nodes(nodes)),
        };
        self.log_after_deliveries(Level::Debug, "entering OPERATIONAL state.".to_owned());
        let line = format!(
            "A new membership ({}) was formed. Members{}{}",
            self.ring,
            named("joined", joined),
            named("left", left)
        );
        self.log_after_deliveries(Level::Notice, line);
        let failed = subtract(left, &self.leaving);
        if !failed.is_empty() {
            let line = format!("Failed to receive the leave message.{}", named("failed", &failed));
            self.log_after_deliveries(Level::Notice, line);
        }
    }

    /// Logs a line after the deliveries so far. The reference delivers with callbacks, before it continues.
    fn log_after_deliveries(&mut self, level: Level, line: String) {
        self.events.push_back(Event::Log(level, line));
    }
}
