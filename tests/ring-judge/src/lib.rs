//! Checks what extended virtual synchrony, CPG groups and quorum guarantee, from the [`Event`]s that processes see.
//!
//! The simulator passes each event to a [`Judge`] as it happens. On real daemons, [`witness`]es log the same events.
//!
//! | name | guarantee |
//! |---|---|
//! | T1 | What is delivered was sent. |
//! | T2 | It is delivered once. |
//! | T3 | It is also delivered to its sender. |
//! | T4 | Messages arrive in their sender's order, and without gaps while sender and receiver are members of a group. |
//! | T5 | A message arrives after those that its sender had received. |
//! | T6 | Messages have the same order everywhere. |
//! | T7 | A ring's id stands for its members, and increases. |
//! | T8 | Processes that move together from ring to ring receive the same in between. |
//! | T11 | A group's changes are ordered with its messages, its members follow from its changes, and a sender is a member. |
//! | Q1 | A partition is quorate if and only if it has the majority. |
//!
//! Left to `corosync_sim::check`: what no client can see, such as transitional configurations, disks, the sync and memory.
#![forbid(unsafe_code)]

mod compare;
mod event;
mod receiver;
mod rings;
mod sent;
pub mod witness;

pub use event::{Body, Change, Event, Message, Process, Quorum, Reason, Ring};

use core_types::NodeId;
use receiver::Receiver;
use rings::Rings;
use sent::Sent;
use std::collections::{BTreeMap, BTreeSet};

/// A violated guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenGuarantee {
    /// The guarantee, such as `T6`.
    pub rule: &'static str,
    /// What violates it.
    pub text: String,
}

/// Builds a [`BrokenGuarantee`]. The text has the syntax of `format!`.
#[macro_export]
macro_rules! broken {
    ($rule:expr, $($text:tt)+) => { $crate::BrokenGuarantee { rule: $rule, text: format!($($text)+) } };
}

/// The result of a check.
pub type Verdict = Result<(), BrokenGuarantee>;

/// The invariant checker. Call [`Judge::check_event`] for each event, and [`Judge::finish`] once no message is on its way.
#[derive(Debug, Default)]
pub struct Judge {
    voters: Option<usize>,
    sent: Sent,
    rings: Rings,
    receivers: BTreeMap<Process, Receiver>,
}

impl Judge {
    /// Creates a checker. `voters` is the number of nodes, which have one vote each, or `None` if quorum is no plain majority.
    #[must_use]
    pub fn new(voters: Option<usize>) -> Judge {
        Judge { voters, ..Judge::default() }
    }

    /// Returns a checker that has seen no event, but already knows all that was sent.
    fn rewind(self) -> Judge {
        Judge { sent: self.sent, ..Judge::new(self.voters) }
    }

    /// Records an event, and checks the guarantees that its process can verify alone. A message must be sent before it is
    /// delivered. `is_syncing` says that the process's node is known to be in a sync.
    pub fn check_event(&mut self, process: Process, event: &Event, is_syncing: bool) -> Verdict {
        let receiver = self.receivers.entry(process).or_insert_with(|| Receiver::new(process));
        match event {
            Event::Joining { group, is_upstream } => receiver.connect(*group, *is_upstream),
            Event::Leaving => receiver.request_leave(),
            Event::Gone => receiver.disconnect(),
            Event::Sending { number, body, is_accepted } => {
                receiver.send(&mut self.sent, *number, *body);
                if *is_accepted {
                    receiver.accept(&mut self.sent, *number);
                }
            }
            Event::Accepted(number) => receiver.accept(&mut self.sent, *number),
            Event::Delivered { from, number, body } => return receiver.deliver(&self.sent, *from, *number, *body),
            Event::Changed(change) => return receiver.change_group(&mut self.sent, change, is_syncing),
            Event::Ring(ring, nodes) => {
                let entered = receiver.enter_ring(&mut self.sent, &mut self.rings, *ring);
                return self.rings.check_members(process.node, *ring, nodes).and(entered);
            }
            Event::Quorum(quorum) => {
                let members = self.rings.check_members(process.node, quorum.ring, &quorum.nodes);
                return self.check_majority(process.node, quorum).and(members);
            }
        }
        Ok(())
    }

    fn check_majority(&self, node: NodeId, Quorum { is_quorate, nodes, .. }: &Quorum) -> Verdict {
        match self.voters {
            Some(voters) if *is_quorate != (2 * nodes.len() > voters) => {
                Err(broken!("Q1", "node {node} reports quorate {is_quorate} with {nodes:?} of {voters}"))
            }
            _ => Ok(()),
        }
    }

    /// Records that all processes of a node are gone.
    pub fn end_node(&mut self, node: NodeId) {
        let of_node = Process { node, pid: 0 }..=Process { node, pid: u32::MAX };
        self.receivers.range_mut(of_node).for_each(|(_, receiver)| receiver.disconnect());
    }

    /// Allows a node to use lower ring ids again, because it has lost its disk.
    pub fn forget_rings(&mut self, node: NodeId) {
        self.rings.forget(node);
    }

    /// Returns a violation of T3 if a process that has not left lacks its own join or one of its own messages.
    #[must_use]
    pub fn find_undelivered(&self) -> Option<BrokenGuarantee> {
        self.receivers.values().find_map(|receiver| receiver.check_own_messages().err())
    }

    /// Checks T11 in a settled cluster: each process knows exactly those members of its group whose nodes are in its ring.
    pub fn check_views(&self, are_in_one_ring: impl Fn(NodeId, NodeId) -> bool) -> Verdict {
        let members = || self.receivers.iter().filter(|(_, receiver)| receiver.is_staying());
        for (process, receiver) in members() {
            let actual: BTreeSet<Process> = members()
                .filter(|(other, theirs)| {
                    theirs.group() == receiver.group() && are_in_one_ring(process.node, other.node)
                })
                .map(|(other, _)| *other)
                .collect();
            if receiver.view() != Some(&actual) {
                return Err(broken!("T11", "{process:?} sees {:?} in its group, which is {actual:?}", receiver.view()));
            }
        }
        Ok(())
    }

    /// Compares what all processes have received. Returns the first violation of each guarantee.
    #[must_use]
    pub fn finish(&self) -> Vec<BrokenGuarantee> {
        let mut all = Vec::from_iter(self.find_undelivered());
        all.extend(compare::find_disorder(&self.receivers, &self.sent));
        all.extend(compare::check_virtual_synchrony(&self.receivers, &self.sent).err());
        all.sort_by_key(|broken| broken.rule);
        all.dedup_by_key(|broken| broken.rule);
        all
    }

    /// Returns the numbers of sent messages and of deliveries.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        (self.sent.count(), self.receivers.values().map(Receiver::deliveries).sum())
    }
}
