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
    /// Kills a daemon. `pacemakerd` starts it again at once.
    pub(crate) fn kill_daemon(&mut self, node: usize, part: Part) {
        if !self.nodes[node].runs(part) {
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

    pub(crate) fn respawn(&mut self, node: usize, part: Part) {
        if self.has(Mutation::NoRestart) {
            return;
        }
        let delay = self.delay((5, 60));
        self.queue.add(delay, Event::Start(node, part, self.nodes[node].boots));
    }

    /// Injects a fault, and schedules the next one.
    pub(crate) fn next_fault(&mut self) {
        self.inject_fault();
        let delay = self.delay(INTERVAL);
        self.queue.add(delay, Event::Fault);
    }

    /// May schedule a fault for the step of a protocol that has just begun. Faults at random times seldom hit one.
    pub(crate) fn provoke(&mut self, permille: u32) {
        if self.strikes > 0 && self.random.permille(permille) {
            self.strikes -= 1;
            let longest = 1 << self.random.below(8);
            let delay = self.delay((0, longest));
            self.queue.add(delay, Event::Strike);
        }
    }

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
                let delay = self.delay((2000, 40_000));
                self.queue.add(delay, Event::Boot(node));
            }
            5 | 6 => {
                self.trace(&format!("{} is cut off", self.nodes[node].name));
                self.network.cut(node, node + 1);
                self.lose_rings();
                let delay = self.delay(OUTAGE);
                self.queue.add(delay, Event::Heal);
            }
            7 => {
                let resource = self.nodes[node].resources.pop_first().unwrap_or_default();
                self.trace(&format!("{resource} dies on {}", self.nodes[node].name));
            }
            8 if self.nodes[node].controller.is_some() && !self.nodes[node].is_stopping => {
                self.nodes[node].is_stopping = true;
                self.trace(&format!("a user stops pacemaker on {}", self.nodes[node].name));
                self.post(None, node, Part::Controller, Duration::ZERO, Input::Stop);
            }
            9 if self.network.is_up(node) => self.kill_corosync(node),
            10 => self.disturb(|_| Fault::Conditions),
            11 => self.disturb(|_| Fault::Cut(node, 0)),
            12 => self.disturb(|end| Fault::Pause(node, end)),
            _ => {}
        }
    }

    /// Injects a fault that only the real corosync has, for a while. `fault` gets the time of its end.
    fn disturb(&mut self, fault: impl FnOnce(Nanos) -> Fault) {
        let duration = self.delay(OUTAGE);
        let fault = fault(Nanos::try_from((self.queue.now + duration).as_nanos()).expect("a short run"));
        self.trace(&format!("{fault:?} for {duration:?}"));
        self.network.disturb(fault);
        self.queue.add(duration, Event::Heal);
    }

    /// Permanently cuts the power of the node with the address.
    pub(crate) fn break_node(&mut self) {
        let node = self.nodes.iter().position(|node| node.resources.contains("address")).expect("a healthy cluster");
        self.nodes[node].is_broken = true;
        self.judge.only_daemons = false;
        self.judge.disturbed(self.queue.now);
        self.cut_power(node);
    }

    /// Repairs everything that the cluster cannot repair itself.
    pub(crate) fn repair(&mut self) {
        self.trace("no more faults");
        self.strikes = 0;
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
