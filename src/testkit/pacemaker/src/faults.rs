//! Faults, chosen by the seed.

use crate::{
    Cluster, Corosync,
    events::{Event, Input},
    mutation::Mutation,
    part::Part,
};
use core_types::Nanos;
use std::time::Duration;
use testkit::sim::faults::Fault;

/// Time between two faults in milliseconds.
const INTERVAL: (u64, u64) = (100, 20_000);
/// Duration of a fault of the network in milliseconds.
const OUTAGE: (u64, u64) = (50, 20_000);

impl Cluster {
    /// Kills a daemon, if it runs, and schedules its restart. If it is the controller of a node that is stopping,
    /// pacemaker stops there instead.
    pub(crate) fn kill_daemon(&mut self, node: usize, part: Part) {
        if !self.nodes[node].is_running(part) {
            return;
        }
        self.trace(&format!("{part:?} dies on {}", self.nodes[node].name));
        self.end_daemon(node, part);
        if self.nodes[node].is_stopping && part == Part::Controller {
            self.stop_pacemaker(node);
        } else {
            self.respawn(node, part);
        }
    }

    /// Schedules a daemon's restart within 60 ms, as `pacemakerd` does, unless the injected bug prevents it.
    pub(crate) fn respawn(&mut self, node: usize, part: Part) {
        if self.has_mutation(Mutation::NoRestart) {
            return;
        }
        let delay = self.random_delay((5, 60));
        self.queue.add(delay, Event::Start(node, part, self.nodes[node].boots));
    }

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
                let index = usize::try_from(self.random.below(Part::ALL.len() as u64)).expect("few daemons");
                self.kill_daemon(node, Part::ALL[index]);
            }
            4 => {
                self.cut_power(node);
                let delay = self.random_delay((2000, 40_000));
                self.queue.add(delay, Event::Boot(node));
            }
            5 | 6 => {
                self.trace(&format!("{} is cut off", self.nodes[node].name));
                self.network.cut(node, node + 1);
                self.schedule_rings_after_loss();
                let delay = self.random_delay(OUTAGE);
                self.queue.add(delay, Event::Heal);
            }
            7 => {
                let resource = self.nodes[node].resources.pop_first().unwrap_or_default();
                self.trace(&format!("{resource} dies on {}", self.nodes[node].name));
            }
            8 if self.nodes[node].controller.is_some() && !self.nodes[node].is_stopping => {
                self.nodes[node].is_stopping = true;
                self.trace(&format!("a user stops pacemaker on {}", self.nodes[node].name));
                self.queue_input(None, node, Part::Controller, Duration::ZERO, Input::Stop);
            }
            9 if self.network.is_up(node) => self.kill_corosync(node),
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
        let node = self.nodes.iter().position(|node| node.resources.contains("address")).expect("a healthy cluster");
        self.nodes[node].is_broken = true;
        self.judge.only_daemons = false;
        self.judge.record_disturbance(self.queue.now);
        self.cut_power(node);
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
