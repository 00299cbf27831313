//! Faults and requests, chosen by the seed.

use super::cluster::{Cluster, Event};
use crate::{corosync::Network, part::Part};
use core_messages::fencer::{Options, Request};

/// Time between two faults, and between two requests, in milliseconds.
const FAULTS: (u64, u64) = (100, 12_000);
const REQUESTS: (u64, u64) = (10, 8000);

impl Cluster {
    fn any(&mut self, count: usize) -> usize {
        usize::try_from(self.random.below(count as u64)).expect("an index")
    }

    pub(super) fn next_fault(&mut self) {
        let node = self.any(self.nodes.len());
        match self.random.below(6) {
            0..3 if self.nodes[node].fencer.is_some() => {
                self.trace(&format!("the fencer of {} dies", self.nodes[node].name));
                self.end_fencer(node);
                let deliveries = self.network.leave(node, Part::Fencer);
                self.deliver(deliveries);
                let delay = self.delay((5, 60));
                self.queue.add(delay, Event::Start(node));
            }
            3 => {
                self.cut_power(node);
                let delay = self.delay((2000, 40_000));
                self.queue.add(delay, Event::Boot(node));
            }
            4 => {
                self.trace(&format!("{} is cut off", self.nodes[node].name));
                self.network.cut(node, node + 1);
                self.lose_rings();
                let delay = self.delay((50, 20_000));
                self.queue.add(delay, Event::Heal);
            }
            _ => {}
        }
        let delay = self.delay(FAULTS);
        self.queue.add(delay, Event::Fault);
    }

    pub(super) fn heal(&mut self) {
        self.trace("the network works");
        self.network.heal();
        self.lose_rings();
    }

    pub(super) fn next_request(&mut self) {
        let (node, target) = (self.any(self.nodes.len()), self.any(self.topology.nodes.len()));
        if self.nodes[node].fencer.is_some() {
            let target = self.topology.nodes[target].clone();
            let action = if self.random.permille(600) { "reboot" } else { "off" }.to_owned();
            let options = match self.random.below(40) {
                0 => Options::CONFIRMED,
                1..10 => Options::empty(),
                _ => Options::ALLOW_SELF,
            };
            self.call(node, Request::Fence { target, action, tolerance: 0, delay: 0 }, options);
        }
        let delay = self.delay(REQUESTS);
        self.queue.add(delay, Event::Request);
    }
}
