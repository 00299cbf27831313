//! Passes a run's events to `ring_judge`, and checks the guarantees that only a simulation can observe: transitional configurations
//! (T9), the sync (T11), liveness (T12), memory and flow control (T13), and the options of votequorum (Q1-Q4).
//!
//! The checkers see the events at a host's borders ([`HostEvent`]) and nothing inside the cores. They check single events at once, and
//! whole histories at the end of the run.

mod groups;
mod liveness;
mod memory;
mod quorum;
mod sync;
mod totem;
mod view;

pub use memory::Memory;
pub use ring_judge::BrokenGuarantee;
pub(crate) use ring_judge::broken;

use super::event_log::HostEvent;
use super::voting::Voting;
use core_types::{Nanos, NodeId};
use view::View;

/// A running instance of a host: its node id, and a number that increases with each restart.
pub type Instance = (NodeId, u32);

/// Numbers of checked events, and the highest memory use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Messages that totem accepted.
    pub sent: usize,
    /// Deliveries of them.
    pub delivered: usize,
    /// How many times a host entered a ring.
    pub rings: usize,
    /// Accepted messages of processes in groups.
    pub group_sent: usize,
    /// Deliveries of them.
    pub group_delivered: usize,
    /// How many quorum updates services received.
    pub quorum: usize,
    /// The highest memory of an engine, in bytes.
    pub memory: i64,
}

/// All checkers.
pub struct Judge {
    /// The current state of all hosts.
    pub view: View,
    totem: totem::Totem,
    groups: groups::Groups,
    quorum: quorum::Quorum,
    /// The engines' memory.
    pub memory: Memory,
}

impl Judge {
    /// Creates the checkers for a number of hosts.
    pub fn new(hosts: usize, voting: Voting) -> Judge {
        Judge {
            view: View::new(hosts),
            totem: totem::Totem::new((voting == Voting::Plain).then_some(hosts)),
            groups: groups::Groups::default(),
            quorum: quorum::Quorum::new(hosts, voting),
            memory: Memory::default(),
        }
    }

    /// Passes an event of a host to all checkers and updates `view`. Fails with the first guarantee that it violates.
    /// Any request of the engine to its daemon, such as to exit, violates T12.
    pub fn check_event(&mut self, now: Nanos, instance: Instance, seen: &HostEvent) -> Result<(), BrokenGuarantee> {
        if let HostEvent::Alarm(request) = seen {
            return Err(broken!("T12", "{instance:?} requests {request} from its daemon"));
        }
        sync::check_event(&self.view, instance, seen)?;
        self.groups.check_event(&self.view, instance, seen)?;
        self.totem.check_event(instance, seen)?;
        self.view.update(instance, seen);
        self.quorum.check_event(&self.view, now, instance, seen)
    }

    /// Checks a host after a call of its engine: its quorum must not rest on an expired vote of the quorum device (Q4),
    /// and its memory, `bytes`, must be within the limit (T13).
    pub fn check_awake(&mut self, now: Nanos, instance: Instance, bytes: i64) -> Result<(), BrokenGuarantee> {
        self.quorum.check_awake(now, instance)?;
        self.memory.check_awake(instance, bytes)
    }

    /// Returns whether all accepted messages were delivered to their senders, as far as these still run.
    pub fn all_delivered(&self) -> bool {
        self.totem.judge().find_undelivered().is_none() && self.groups.judge().find_undelivered().is_none()
    }

    /// Returns the guarantees that the whole history violates. Call it at the end of a run. `one` means that all hosts
    /// are in one ring, so that all must be quorate.
    pub fn finish(&self, one: bool) -> Vec<BrokenGuarantee> {
        let mut all = self.totem.finish();
        all.extend(self.groups.finish(&self.view));
        if one {
            all.extend(self.quorum.finish(&self.view).err());
        }
        all
    }

    /// Returns a violation of T12 unless every host is in a ring whose members have all ended its sync. With `one`, all
    /// hosts must also be in the same ring.
    pub fn find_unstable_hosts(&self, one: bool) -> Option<BrokenGuarantee> {
        liveness::find_unstable_hosts(&self.view, one)
    }

    /// Returns how many messages, rings and quorum updates were checked, and the highest memory use of an engine.
    pub fn counts(&self) -> Counts {
        let (sent, delivered) = self.totem.judge().counts();
        let rings = self.totem.count_rings();
        let (group_sent, group_delivered) = self.groups.judge().counts();
        let memory = self.memory.highest;
        Counts { sent, delivered, rings, group_sent, group_delivered, quorum: self.quorum.reports, memory }
    }
}
