//! Passes what each host's probe sees to `ring_judge`, as the events of a process without a group. Checks what only a service can
//! see of totem: transitional configurations (T9), gaps in a regular one (T6), stored ring ids (T7), and refused messages (T13).

use super::{BrokenGuarantee, Instance, broken};
use crate::{
    event_log::{Event, HostEvent, Process},
    message::{self, Id},
};
use core_types::{NodeId, RingId};
use ring_judge::{Judge, Quorum, Ring, Verdict};
use std::collections::{BTreeMap, BTreeSet};

/// What a host received in one ring.
#[derive(Debug)]
struct Epoch {
    ring: Ring,
    members: Vec<NodeId>,
    /// The nodes that came into this ring together with the host.
    came_with: Vec<NodeId>,
    /// The messages of the regular configuration.
    regular: Vec<Id>,
}

/// A host in a ring: the host, its epoch there, and the next one.
type Stay<'a> = (Instance, &'a Epoch, Option<&'a Epoch>);

/// The histories of all hosts.
#[derive(Debug, Default)]
pub(super) struct Totem {
    judge: Judge,
    /// Messages that were refused and not accepted later.
    refused: BTreeSet<Id>,
    history: BTreeMap<Instance, Vec<Epoch>>,
    /// The ring in which each message was first delivered.
    ring_of_message: BTreeMap<Id, Ring>,
    /// The first message that was also delivered in another ring.
    stray: Option<BrokenGuarantee>,
    stored: BTreeMap<NodeId, u64>,
    /// The members of each transitional configuration that has not ended.
    leaving_with: BTreeMap<Instance, Vec<NodeId>>,
    disks_lost: BTreeMap<NodeId, u32>,
}

impl Totem {
    /// Creates the checker. `voters` is as for [`Judge::new`].
    pub(super) fn new(voters: Option<usize>) -> Totem {
        Totem { judge: Judge::new(voters), ..Totem::default() }
    }

    pub(super) fn judge(&self) -> &Judge {
        &self.judge
    }

    /// Adds an event to the host's history. Fails if it violates a guarantee by itself. [`Totem::finish`] compares the hosts.
    pub(super) fn check_event(&mut self, instance: Instance, seen: &HostEvent) -> Verdict {
        let (node, life) = instance;
        let event = match seen {
            HostEvent::Started { disk } => {
                if !disk {
                    *self.disks_lost.entry(node).or_default() += 1;
                    self.stored.remove(&node);
                    self.judge.forget_rings(node);
                }
                Event::Joining { group: None, is_upstream: false }
            }
            HostEvent::Ended => Event::Gone,
            HostEvent::Stored(ring) => return self.check_stored_ring_id(node, *ring),
            HostEvent::Configured { ring, members, transitional: true } => {
                return self.check_transitional_configuration(instance, *ring, members);
            }
            HostEvent::Configured { ring, members, transitional: false } => {
                Event::Ring(self.begin_epoch(instance, *ring, members)?, members.clone())
            }
            HostEvent::Refused(id) => {
                self.refused.insert(*id);
                return Ok(());
            }
            HostEvent::Accepted { id, length } => {
                self.refused.remove(id);
                id.accepted(*length)
            }
            HostEvent::Delivered { from, message } => {
                let id = Id::of(message).ok_or_else(|| broken!("T1", "a message that no host sent"))?;
                self.check_delivery(instance, id)?;
                message::delivered(Process { node: *from, pid: id.life }, message)
            }
            // A cluster of one is quorate before its first ring.
            HostEvent::Quorum { members, .. } if members.is_empty() => return Ok(()),
            HostEvent::Quorum { quorate, members, ring } => {
                let ring = self.identify_ring(instance, *ring);
                Event::Quorum(Quorum { is_quorate: *quorate, ring, nodes: members.clone() })
            }
            _ => return Ok(()),
        };
        self.judge.check_event(Process { node, pid: life }, &event, false)
    }

    /// Returns the ring that an id means for a host: one that it has entered, or else a new one.
    fn identify_ring(&self, instance: Instance, RingId { representative, seq }: RingId) -> Ring {
        let mut entered = self.history.get(&instance).into_iter().flatten().rev().map(|epoch| epoch.ring);
        let disks_lost = self.disks_lost.get(&representative).copied().unwrap_or(0);
        let known = entered.find(|ring| ring.seq == seq && ring.representative == representative);
        known.unwrap_or(Ring { seq, representative, disks_lost })
    }

    /// Records the ring id that a node wrote to disk. Fails (T7) unless its sequence number is higher than the last
    /// stored one.
    fn check_stored_ring_id(&mut self, node: NodeId, ring: RingId) -> Verdict {
        let last = self.stored.insert(node, ring.seq).unwrap_or(0);
        if ring.seq <= last {
            return Err(broken!("T7", "{node} stores ring {ring} after seq {last:x}"));
        }
        Ok(())
    }

    /// Records a transitional configuration. Fails (T9) if one of its members was not in the host's last ring.
    fn check_transitional_configuration(&mut self, instance: Instance, ring: RingId, members: &[NodeId]) -> Verdict {
        self.leaving_with.insert(instance, members.to_vec());
        let last = self.history.get(&instance).and_then(|epochs| epochs.last());
        let before = last.map_or(std::slice::from_ref(&instance.0), |epoch| &epoch.members);
        match members.iter().find(|node| !before.contains(node)) {
            Some(node) => Err(broken!("T9", "{instance:?} moves to {ring} with {node}, which was not in its ring")),
            None => Ok(()),
        }
    }

    /// Starts the host's epoch in a new ring. Fails if no transitional configuration came before (T9), or if the ring id was not
    /// stored (T7).
    fn begin_epoch(&mut self, instance: Instance, id: RingId, members: &[NodeId]) -> Result<Ring, BrokenGuarantee> {
        let came_with = self.leaving_with.remove(&instance);
        let came_with = came_with.ok_or_else(|| broken!("T9", "{instance:?}: no transitional configuration"))?;
        if self.stored.get(&instance.0) != Some(&id.seq) {
            return Err(broken!("T7", "{} uses ring {id} without storing it", instance.0));
        }

        let ring = self.identify_ring(instance, id);
        let epoch = Epoch { ring, members: members.to_vec(), came_with, regular: Vec::new() };
        self.history.entry(instance).or_default().push(epoch);
        Ok(ring)
    }

    /// Adds a delivered message to the host's current epoch. Fails if it was refused (T13), or comes before any ring (T6).
    fn check_delivery(&mut self, instance: Instance, id: Id) -> Verdict {
        if self.refused.contains(&id) {
            return Err(broken!("T13", "{id:?} was refused and yet delivered to {instance:?}"));
        }
        let epoch = self.history.entry(instance).or_default().last_mut();
        let epoch = epoch.ok_or_else(|| broken!("T6", "{instance:?} got {id:?} before any ring"))?;
        if !self.leaving_with.contains_key(&instance) {
            epoch.regular.push(id);
        }

        let (ring, own) = (*self.ring_of_message.entry(id).or_insert(epoch.ring), epoch.ring);
        if ring != own {
            self.stray
                .get_or_insert_with(|| broken!("T9", "{id:?} is of ring {ring:?}, but of {own:?} for {instance:?}"));
        }
        Ok(())
    }

    /// Returns the violations in the whole history, one of each kind.
    pub(super) fn finish(&self) -> Vec<BrokenGuarantee> {
        let mut rings: BTreeMap<Ring, Vec<Stay<'_>>> = BTreeMap::new();
        for (&instance, epochs) in &self.history {
            for (index, epoch) in epochs.iter().enumerate() {
                rings.entry(epoch.ring).or_default().push((instance, epoch, epochs.get(index + 1)));
            }
        }

        let mut all = self.judge.finish();
        all.extend(self.stray.clone());
        for stays in rings.values() {
            for (index, &one) in stays.iter().enumerate() {
                for &other in &stays[..index] {
                    all.extend(check_common_prefix(one, other).err());
                    all.extend(check_transition(one, other).and_then(|()| check_transition(other, one)).err());
                }
            }
        }
        all.sort_by_key(|broken| broken.rule);
        all.dedup_by_key(|broken| broken.rule);
        all
    }

    /// Returns how many times a host entered a ring.
    pub(super) fn count_rings(&self) -> usize {
        self.history.values().map(Vec::len).sum()
    }
}

/// Fails (T6) if two hosts received different messages in a regular configuration before their last common one.
fn check_common_prefix((one, own, _): Stay<'_>, (other, theirs, _): Stay<'_>) -> Verdict {
    let common = own.regular.iter().zip(&theirs.regular).take_while(|(own, theirs)| own == theirs).count();
    let (rest, their_rest) = (&own.regular[common..], &theirs.regular[common..]);
    match rest.iter().find(|id| their_rest.contains(id)) {
        Some(id) => {
            let (first, second) = (rest[0], their_rest[0]);
            Err(broken!("T6", "up to {id:?} in ring {:?}, {one:?} got {first:?} and {other:?} {second:?}", own.ring))
        }
        None => Ok(()),
    }
}

/// Fails (T9) unless a host's transitional configuration has the other host if both move to the same ring, and lacks it if the
/// other had an earlier ring in between.
fn check_transition((one, own, next): Stay<'_>, (other, _, their_next): Stay<'_>) -> Verdict {
    let (Some(next), Some(their_next)) = (next, their_next) else { return Ok(()) };
    let (from, to, with) = (own.ring, next.ring, &next.came_with);
    let is_along = with.contains(&other.0);

    if to == their_next.ring && (!is_along || *with != their_next.came_with) {
        return Err(broken!("T9", "{one:?} leaves {from:?} with {with:?}, {other:?} with {:?}", their_next.came_with));
    }
    if is_along && their_next.ring.seq < to.seq {
        return Err(broken!("T9", "{other:?} is reported to have moved along from {from:?} to {to:?}"));
    }
    Ok(())
}
