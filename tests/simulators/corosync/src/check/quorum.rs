//! Checks which partitions may be quorate with votequorum's options (Q1-Q4). Every host has one vote. `ring_judge` checks the plain
//! majority.

use super::view::View;
use super::{BrokenGuarantee, Instance, broken};
use crate::{
    event_log::{Device, HostEvent},
    voting::{DEVICE_SYNC_TIMEOUT, DEVICE_TIMEOUT, DEVICE_VOTES, LIST, Voting},
};
use core_types::{MILLIS, Nanos, NodeId, RingId};
use std::collections::{BTreeMap, BTreeSet};

/// Time limit for a host's own report about its silent quorum device. It takes the way through the ring, which may break then.
const REPORT_TIMEOUT: Nanos = 4000 * MILLIS;

/// A host's state according to its services.
#[derive(Debug, Default)]
struct Host {
    quorate: bool,
    /// The members in the last quorum update.
    members: Vec<NodeId>,
    reported: Option<RingId>,
    ring: Option<RingId>,
    ring_members: Vec<NodeId>,
    /// The members of the previous ring.
    previous: Vec<NodeId>,
    /// The lowest and the highest member of each majority that may have been the host's last one.
    majorities: Vec<(NodeId, NodeId)>,
    /// Whether the host may be quorate internally without having reported it.
    maybe_quorate: bool,
    /// The smallest partition in which the host may have been quorate last. With `last_man_standing` it never expects more
    /// again.
    smallest: usize,
    /// Time until which the vote of its quorum device may count.
    device_until: Nanos,
}

/// The state of all hosts.
#[derive(Debug)]
pub(super) struct Quorum {
    hosts: usize,
    voting: Voting,
    state: BTreeMap<NodeId, Host>,
    /// Rings that a possibly quorate host entered, or all hosts.
    maybe_quorate: BTreeSet<RingId>,
    /// For each ring, the smallest partition in which one of its hosts may have been quorate last.
    smallest: BTreeMap<RingId, usize>,
    /// Number of quorum updates.
    pub(super) reports: usize,
}

impl Quorum {
    pub(super) fn new(hosts: usize, voting: Voting) -> Quorum {
        Quorum {
            hosts,
            voting,
            state: BTreeMap::new(),
            maybe_quorate: BTreeSet::new(),
            smallest: BTreeMap::new(),
            reports: 0,
        }
    }

    /// Records an event that `view` already includes. Fails if a quorum update or the end of a sync violates Q1, Q2 or
    /// Q3. Does nothing in a run without votequorum.
    pub(super) fn check_event(
        &mut self,
        view: &View,
        now: Nanos,
        instance: Instance,
        seen: &HostEvent,
    ) -> Result<(), BrokenGuarantee> {
        if self.voting == Voting::None {
            return Ok(());
        }
        match seen {
            HostEvent::Started { .. } => {
                self.state.insert(instance.0, Host { smallest: usize::MAX, ..Host::default() });
            }
            HostEvent::Ended => {
                self.state.remove(&instance.0);
            }
            HostEvent::Configured { ring, members, transitional: false } => {
                self.record_new_ring(now, instance.0, *ring, members);
            }
            HostEvent::Device(device) => self.record_device_event(now, instance.0, *device),
            // A cluster of one is quorate before its first ring.
            HostEvent::Quorum { members, .. } if members.is_empty() => {}
            HostEvent::Quorum { quorate, members, ring } => {
                self.reports += 1;
                self.check_quorum_update(instance, *quorate, members, *ring)?;
                self.check_single_quorate_ring(view)?;
            }
            HostEvent::Serving => self.check_single_quorate_ring(view)?,
            _ => {}
        }
        Ok(())
    }

    /// Records that a node entered a ring, and what it may know about quorum from its previous ring. If its device's
    /// vote still counts, extends that time for the sync.
    fn record_new_ring(&mut self, now: Nanos, node: NodeId, ring: RingId, members: &[NodeId]) {
        let Some(host) = self.state.get_mut(&node) else { return };
        // The host may know the result in the previous ring without having reported it.
        if let Some(left) = host.ring.filter(|left| host.reported != Some(*left)) {
            host.maybe_quorate |= self.maybe_quorate.contains(&left);
            let smallest = self.smallest.get(&left).copied().unwrap_or(usize::MAX);
            host.smallest = host.smallest.min(smallest).min(host.ring_members.len());
        }
        if host.maybe_quorate || members.len() == self.hosts {
            self.maybe_quorate.insert(ring);
        }
        let smallest = self.smallest.entry(ring).or_insert(usize::MAX);
        *smallest = (*smallest).min(host.smallest);
        host.previous = std::mem::replace(&mut host.ring_members, members.to_vec());
        host.ring = Some(ring);
        if 2 * members.len() > self.hosts {
            host.majorities.extend(lowest_and_highest(members));
        }
        if host.device_until > now {
            host.device_until = host.device_until.max(now + Nanos::from(DEVICE_SYNC_TIMEOUT) * MILLIS + REPORT_TIMEOUT);
        }
    }

    /// Moves the time until which the vote of a node's quorum device may count. A poll with a vote extends it. A poll
    /// without one, or unregistering, limits it to [`REPORT_TIMEOUT`] from now.
    fn record_device_event(&mut self, now: Nanos, node: NodeId, seen: Device) {
        let Some(host) = self.state.get_mut(&node) else { return };
        match seen {
            Device::Registered => {}
            Device::Polled { cast: true } => {
                host.device_until = now + Nanos::from(DEVICE_TIMEOUT) * MILLIS + REPORT_TIMEOUT;
            }
            Device::Polled { cast: false } | Device::Unregistered => {
                host.device_until = host.device_until.min(now + REPORT_TIMEOUT);
            }
        }
    }

    /// Records a host's quorum update. Fails if the run's votequorum options do not allow `quorate` for these members:
    /// majority (Q1), `wait_for_all` (Q2), `auto_tie_breaker` (Q3).
    fn check_quorum_update(
        &mut self,
        instance: Instance,
        quorate: bool,
        members: &[NodeId],
        ring: RingId,
    ) -> Result<(), BrokenGuarantee> {
        let (hosts, voting) = (self.hosts, self.voting);
        let Some(host) = self.state.get_mut(&instance.0) else { return Ok(()) };
        let gained = quorate && !host.quorate;
        (host.quorate, host.members, host.reported) = (quorate, members.to_vec(), Some(ring));
        host.maybe_quorate = quorate;
        if quorate {
            host.smallest = members.len();
        }
        let (twice, present) = (2 * members.len(), members);
        if voting == Voting::WaitForAll && quorate && twice <= hosts {
            return Err(broken!("Q1", "{instance:?} with {present:?} of {hosts} is quorate"));
        }
        // With last_man_standing, fewer than all nodes are expected.
        if voting != Voting::LastMan && voting.waits_for_all() && gained && !self.maybe_quorate.contains(&ring) {
            return Err(broken!("Q2", "{instance:?} is quorate with {present:?}, none of which has seen all {hosts}"));
        }
        if voting == Voting::LastMan && quorate && twice <= hosts {
            let smallest = self.smallest.get(&ring).copied().unwrap_or(usize::MAX);
            if twice <= smallest {
                return Err(broken!("Q1", "{instance:?} is quorate with {present:?}, there were {smallest} before"));
            }
        }
        if matches!(voting, Voting::Lowest | Voting::Highest | Voting::List) {
            self.check_tie(instance, quorate, members)?;
        }
        Ok(())
    }

    /// Checks Q3 for `auto_tie_breaker`: a majority must be quorate, a minority must not be, and exactly half may be
    /// only with the node that breaks the tie. Records a majority for later ties.
    fn check_tie(&mut self, instance: Instance, quorate: bool, members: &[NodeId]) -> Result<(), BrokenGuarantee> {
        let (twice, hosts) = (2 * members.len(), self.hosts);
        let Some(host) = self.state.get_mut(&instance.0) else { return Ok(()) };
        if twice > hosts {
            host.majorities = lowest_and_highest(members).into_iter().collect();
            return if quorate {
                Ok(())
            } else {
                Err(broken!("Q3", "{instance:?} with {members:?} of {hosts} is not quorate"))
            };
        }
        if !quorate {
            return Ok(());
        }
        let decides = match self.voting {
            Voting::Lowest => host.majorities.iter().any(|(lowest, _)| members.contains(lowest)),
            Voting::Highest => host.majorities.iter().any(|(_, highest)| members.contains(highest)),
            _ => {
                let first = LIST.iter().position(|&node| members.contains(&NodeId(node)));
                first.is_some_and(|first| !LIST[..first].iter().any(|&node| host.previous.contains(&NodeId(node))))
            }
        };
        if twice == hosts && decides {
            return Ok(());
        }
        let before = (&host.previous, &host.majorities);
        Err(broken!("Q3", "{instance:?} is quorate with {members:?} of {hosts}, before that {before:?}"))
    }

    /// Checks whether a quorate host may still count its device's vote. Called when the host is awake, after each call of its
    /// engine.
    pub(super) fn check_awake(&self, now: Nanos, instance: Instance) -> Result<(), BrokenGuarantee> {
        let Some(host) = self.state.get(&instance.0) else { return Ok(()) };
        if self.voting != Voting::Device || !host.quorate || host.reported != host.ring {
            return Ok(());
        }
        let counts = now <= host.device_until;
        let votes = host.members.len() + if counts { DEVICE_VOTES } else { 0 };
        if 2 * votes <= self.hosts + DEVICE_VOTES {
            let Host { members, device_until, .. } = host;
            return Err(broken!(
                "Q4",
                "{instance:?} is quorate with {members:?} of {}, its device's vote counted until {device_until}",
                self.hosts
            ));
        }
        Ok(())
    }

    /// Fails (Q1) if two stable rings are quorate. Checks only runs with a plain majority or `wait_for_all`.
    fn check_single_quorate_ring(&self, view: &View) -> Result<(), BrokenGuarantee> {
        if !matches!(self.voting, Voting::Plain | Voting::WaitForAll) {
            return Ok(());
        }
        let rings = view.stable_rings();
        let quorate = |members: &[NodeId], ring: RingId| {
            members
                .iter()
                .any(|node| self.state.get(node).is_some_and(|host| host.quorate && host.reported == Some(ring)))
        };
        let both: BTreeSet<RingId> =
            rings.into_iter().filter(|(ring, members)| quorate(members, *ring)).map(|(ring, _)| ring).collect();
        if both.len() > 1 { Err(broken!("Q1", "{both:?} are quorate")) } else { Ok(()) }
    }

    /// Fails (Q1) if a running host is not quorate in a run with votequorum. Call it only when all hosts are in one
    /// ring.
    pub(super) fn finish(&self, view: &View) -> Result<(), BrokenGuarantee> {
        let lacks =
            |node: &&NodeId| self.voting != Voting::None && !self.state.get(node).is_some_and(|host| host.quorate);
        match view.places.keys().find(lacks) {
            Some(node) => Err(broken!("Q1", "{node} is not quorate with all {} hosts", self.hosts)),
            None => Ok(()),
        }
    }
}

/// Returns the lowest and the highest node id, or `None` if there are no members.
fn lowest_and_highest(members: &[NodeId]) -> Option<(NodeId, NodeId)> {
    members.iter().min().copied().zip(members.iter().max().copied())
}
