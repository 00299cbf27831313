//! Faults and requests, chosen by the seed.

use super::cluster::{Cluster, Event};
use crate::{corosync::Network, part::Part};
use core_messages::fencer::{Options, Request};

/// Time between two faults, and between two requests, in milliseconds.
const FAULTS: (u64, u64) = (100, 12_000);
const REQUESTS: (u64, u64) = (10, 8000);

impl Cluster {
    /// Returns a random index below `count`.
    fn random_index(&mut self, count: usize) -> usize {
        usize::try_from(self.random.below(count as u64)).expect("an index")
    }

    /// Kills a random node's fencer, cuts its power, cuts it off or does nothing. Schedules the repair and the next
    /// fault.
    pub(super) fn next_fault(&mut self) {
        let node = self.random_index(self.nodes.len());
        match self.random.below(6) {
            0..3 if self.nodes[node].fencer.is_some() => {
                self.trace(&format!("the fencer of {} dies", self.nodes[node].name));
                self.end_fencer(node);
                let deliveries = self.network.leave(node, Part::Fencer);
                self.queue_deliveries(deliveries);
                let delay = self.random_delay((5, 60));
                self.queue.add(delay, Event::Start(node));
            }
            3 => {
                self.cut_power(node);
                let delay = self.random_delay((2000, 40_000));
                self.queue.add(delay, Event::Boot(node));
            }
            4 => {
                self.trace(&format!("{} is cut off", self.nodes[node].name));
                self.network.cut(node, node + 1);
                self.schedule_rings_after_loss();
                let delay = self.random_delay((50, 20_000));
                self.queue.add(delay, Event::Heal);
            }
            _ => {}
        }
        let delay = self.random_delay(FAULTS);
        self.queue.add(delay, Event::Fault);
    }

    /// Ends all network partitions and schedules new rings.
    pub(super) fn heal(&mut self) {
        self.trace("the network works");
        self.network.heal();
        self.schedule_rings_after_loss();
    }

    /// Requests the fencing of a random target on a random node, if its fencer runs. Schedules the next request.
    pub(super) fn next_request(&mut self) {
        let (node, target) = (self.random_index(self.nodes.len()), self.random_index(self.topology.nodes.len()));
        if self.nodes[node].fencer.is_some() {
            let target = self.topology.nodes[target].clone();
            let action = if self.random.permille(600) { "reboot" } else { "off" }.to_owned();
            let options = match self.random.below(40) {
                0 => Options::CONFIRMED,
                1..10 => Options::empty(),
                _ => Options::ALLOW_SELF,
            };
            self.send_request(node, Request::Fence { target: target.into(), action, tolerance: 0, delay: 0 }, options);
        }
        let delay = self.random_delay(REQUESTS);
        self.queue.add(delay, Event::Request);
    }
}
