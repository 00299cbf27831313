//! Faults, chosen by the seed.

use crate::{Cluster, Corosync, events::Event, part::Part};
use core_types::Nanos;
use scenario::{Resource, Role};
use std::time::Duration;
use testkit::sim::faults::Fault;

/// Time between two faults in milliseconds.
const INTERVAL: (u64, u64) = (100, 20_000);
/// Duration of a fault of the network in milliseconds.
const OUTAGE: (u64, u64) = (50, 20_000);

impl Cluster {
    /// Injects a fault, and schedules the next one.
    pub(crate) fn next_fault(&mut self) {
        self.inject_fault();
        let delay = self.random_delay(INTERVAL);
        self.queue.add(delay, Event::Fault);
    }

    /// Schedules a fault within 128 ms, with a probability of `permille`, if the run has targeted faults left. This
    /// hits the protocol step that has just begun, which faults at random times seldom do.
    pub(crate) fn maybe_schedule_targeted_fault(&mut self, permille: u32) {
        if self.targeted_faults_left > 0 && self.random.permille(permille) {
            self.targeted_faults_left -= 1;
            let longest = 1 << self.random.below(8);
            let delay = self.random_delay((0, longest));
            self.queue.add(delay, Event::TargetedFault);
        }
    }

    /// Injects a random fault on a random node: the death of a daemon, a resource or corosync, a power loss, a stop of
    /// pacemaker, a network fault or a pause. Kills only daemons if the run is limited to that.
    pub(crate) fn inject_fault(&mut self) {
        let node = usize::try_from(self.random.below(self.nodes.len() as u64)).expect("few nodes");
        let kinds = if self.corosync == Corosync::Real { 13 } else { 10 };
        let fault = if self.judge.only_daemons { 0 } else { self.random.below(kinds) };
        match fault {
            0..=3 => {
                let part = self.random.choose(&Part::CHILDREN);
                self.kill_daemon(node, part);
            }
            4 => {
                self.cut_power(node);
                let delay = self.random_delay((2000, 40_000));
                self.queue.add(delay, Event::Boot(node));
            }
            5 | 6 => {
                self.cut_off(node);
                let delay = self.random_delay(OUTAGE);
                self.queue.add(delay, Event::Heal);
            }
            7 => {
                if let Some(resource) = self.nodes[node].resources.keys().next().copied() {
                    self.set_role(node, resource, Role::Stopped);
                }
            }
            8 => self.request_stop(node),
            9 => self.kill_corosync(node),
            10 => self.inject_temporary_fault(|_| Fault::Conditions),
            11 => self.inject_temporary_fault(|_| Fault::Cut(node, 0)),
            12 => self.inject_temporary_fault(|end| Fault::Pause(node, end)),
            _ => {}
        }
    }

    /// Injects a fault that only the real corosync has, for a while. `fault` gets the time of its end.
    fn inject_temporary_fault(&mut self, fault: impl FnOnce(Nanos) -> Fault) {
        let duration = self.random_delay(OUTAGE);
        let fault = fault(Nanos::try_from((self.queue.now + duration).as_nanos()).expect("a short run"));
        self.trace(&format!("{fault:?} for {duration:?}"));
        self.network.inject_corosync_fault(fault);
        self.queue.add(duration, Event::Heal);
    }

    /// Permanently cuts the power of the node that runs the resource `address`. Panics if no node does.
    pub(crate) fn power_off_address_node(&mut self) {
        let node = self
            .nodes
            .iter()
            .position(|node| node.resources.contains_key(&Resource::Address))
            .expect("a healthy cluster");
        self.judge.only_daemons = false;
        self.judge.record_disturbance(self.queue.now);
        self.keep_off(node);
    }

    /// Ends the faults and schedules their repair: heals the network, boots nodes without power or corosync, and starts
    /// pacemaker where it has stopped.
    pub(crate) fn repair_faults(&mut self) {
        self.trace("no more faults");
        self.targeted_faults_left = 0;
        self.queue.add(Duration::ZERO, Event::Heal);
        for node in 0..self.nodes.len() {
            if self.nodes[node].has_power && !self.network.is_up(node) {
                self.cut_power(node);
            }
            let boots = self.nodes[node].boots;
            self.queue.add(Duration::from_secs(1), Event::Boot(node));
            self.queue.add(Duration::from_secs(1), Event::Resume(node, boots));
        }
    }
}
