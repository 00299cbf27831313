//! Checks T1-T9: the guarantees of extended virtual synchrony, from what each host sent and received.

use super::{BrokenGuarantee, Instance, broken};
use crate::{event_log::HostEvent, message::Id};
use core_types::{NodeId, RingId};
use std::collections::{BTreeMap, BTreeSet};

/// A ring, and how many disks its representative had lost when it formed the ring: only the disk keeps ring ids unique.
type Ring = (RingId, u32);

#[derive(Debug)]
struct Sent {
    length: usize,
    /// The last message that the sender had received before.
    after: Option<Id>,
}

/// What a host received in one ring.
#[derive(Debug)]
struct Epoch {
    ring: Ring,
    members: Vec<NodeId>,
    /// The nodes that came into this ring together with the host.
    came_with: Vec<NodeId>,
    regular: Vec<Id>,
    /// Messages after the transitional configuration that ended the ring.
    transitional: Vec<Id>,
    /// Members of that transitional configuration.
    leaves_with: Option<Vec<NodeId>>,
}

impl Epoch {
    /// Returns the messages in the order of delivery: those of the regular configuration, then those of the
    /// transitional one.
    fn messages(&self) -> impl Iterator<Item = Id> {
        self.regular.iter().chain(&self.transitional).copied()
    }
}

/// The histories of all hosts.
#[derive(Debug, Default)]
pub(super) struct Totem {
    sent: BTreeMap<Id, Sent>,
    /// Messages that were refused and not accepted later.
    refused: BTreeSet<Id>,
    history: BTreeMap<Instance, Vec<Epoch>>,
    places: BTreeMap<Instance, BTreeMap<Id, usize>>,
    last_from: BTreeMap<(Instance, Instance), u64>,
    last_delivered: BTreeMap<Instance, Id>,
    ring_seq: BTreeMap<NodeId, u64>,
    stored: BTreeMap<NodeId, u64>,
    leaving_with: BTreeMap<Instance, Vec<NodeId>>,
    disks_lost: BTreeMap<NodeId, u32>,
}

/// A host in a ring: the host, its epochs, and the index of the ring's epoch.
type HostInRing<'a> = (Instance, &'a [Epoch], usize);

impl Totem {
    /// Adds an event to the host's history. Fails if a stored ring id, a configuration or a delivery violates a
    /// guarantee by itself. [`Totem::finish`] compares the hosts.
    pub(super) fn check_event(&mut self, instance: Instance, seen: &HostEvent) -> Result<(), BrokenGuarantee> {
        match seen {
            HostEvent::Started { disk: false } => {
                *self.disks_lost.entry(instance.0).or_default() += 1;
                self.ring_seq.remove(&instance.0);
                self.stored.remove(&instance.0);
                Ok(())
            }
            HostEvent::Stored(ring) => self.check_stored_ring_id(instance.0, *ring),
            HostEvent::Configured { ring, members, transitional: true } => {
                if let Some(epoch) = self.history.entry(instance).or_default().last_mut() {
                    epoch.leaves_with = Some(members.clone());
                }
                self.leaving_with.insert(instance, members.clone());
                let left = members.iter().find(|node| !self.was_in_last_ring(instance, **node));
                left.map_or(Ok(()), |node| {
                    Err(broken!("T9", "{instance:?} moves to {ring} with {node}, which was not in its ring"))
                })
            }
            HostEvent::Configured { ring, members, transitional: false } => {
                self.check_regular_configuration(instance, *ring, members)
            }
            HostEvent::Refused(id) => {
                self.refused.insert(*id);
                Ok(())
            }
            HostEvent::Accepted { id, length } => {
                self.refused.remove(id);
                let after = self.last_delivered.get(&instance).copied();
                self.sent.insert(*id, Sent { length: *length, after });
                Ok(())
            }
            HostEvent::Delivered { from, message } => self.check_delivery(instance, *from, message),
            _ => Ok(()),
        }
    }

    /// Returns whether a node was in the ring that `instance` leaves. If `instance` leaves none, returns whether the node is that
    /// host itself.
    fn was_in_last_ring(&self, instance: Instance, node: NodeId) -> bool {
        let last = self.history.get(&instance).and_then(|epochs| epochs.last());
        last.map_or(node == instance.0, |epoch| epoch.members.contains(&node))
    }

    /// Records the ring id that a node wrote to disk. Fails (T7) unless its sequence number is higher than the last
    /// stored one.
    fn check_stored_ring_id(&mut self, node: NodeId, ring: RingId) -> Result<(), BrokenGuarantee> {
        let last = self.stored.insert(node, ring.seq).unwrap_or(0);
        if ring.seq <= last {
            return Err(broken!("T7", "{node} stores ring {ring} after seq {last:x}"));
        }
        Ok(())
    }

    /// Starts the host's epoch in a new ring. Fails if no transitional configuration came before (T9). Also fails (T7)
    /// if the ring id did not increase or was not stored, or if the host is not a member.
    fn check_regular_configuration(
        &mut self,
        instance: Instance,
        ring: RingId,
        members: &[NodeId],
    ) -> Result<(), BrokenGuarantee> {
        let came_with = self
            .leaving_with
            .remove(&instance)
            .ok_or_else(|| broken!("T9", "{instance:?}: no transitional configuration"))?;
        let last = self.ring_seq.insert(instance.0, ring.seq).unwrap_or(0);
        if ring.seq <= last {
            return Err(broken!("T7", "{} in ring {ring} after seq {last:x}", instance.0));
        }
        if self.stored.get(&instance.0) != Some(&ring.seq) {
            return Err(broken!("T7", "{} uses ring {ring} without storing it", instance.0));
        }
        if !members.contains(&instance.0) {
            return Err(broken!("T7", "{instance:?} is not in its own ring {ring}"));
        }
        let generation = self.disks_lost.get(&ring.representative).copied().unwrap_or(0);
        self.history.entry(instance).or_default().push(Epoch {
            ring: (ring, generation),
            members: members.to_vec(),
            came_with,
            regular: Vec::new(),
            transitional: Vec::new(),
            leaves_with: None,
        });
        Ok(())
    }

    /// Adds a delivered message to the host's current epoch. Fails if it was refused (T13), was not sent like this
    /// (T1), is a duplicate (T2), comes after a later one of its sender (T4), or comes before any ring (T6).
    fn check_delivery(&mut self, instance: Instance, from: NodeId, message: &[u8]) -> Result<(), BrokenGuarantee> {
        let id = Id::of(message).ok_or_else(|| broken!("T1", "a message that no host sent"))?;
        if self.refused.contains(&id) {
            return Err(broken!("T13", "{id:?} was refused and yet delivered to {instance:?}"));
        }
        let sent = self.sent.get(&id).ok_or_else(|| broken!("T1", "{id:?} was never sent"))?;
        if id.from != from || message != id.message(sent.length) {
            return Err(broken!("T1", "{id:?} arrived from {from} with other bytes at {instance:?}"));
        }
        let places = self.places.entry(instance).or_default();
        let place = places.len();
        if places.insert(id, place).is_some() {
            return Err(broken!("T2", "{instance:?} got {id:?} twice"));
        }
        let last = self.last_from.insert((instance, (id.from, id.life)), id.count + 1).unwrap_or(0);
        if id.count < last {
            return Err(broken!("T4", "{instance:?} got {id:?} after number {}", last - 1));
        }
        self.last_delivered.insert(instance, id);
        let epoch = self.history.entry(instance).or_default().last_mut();
        let epoch = epoch.ok_or_else(|| broken!("T6", "{instance:?} got {id:?} before any ring"))?;
        match epoch.leaves_with {
            Some(_) => epoch.transitional.push(id),
            None => epoch.regular.push(id),
        }
        Ok(())
    }

    /// Returns the violations in the whole history, one of each kind. `alive`: hosts that run at the end, after a long time
    /// without faults.
    pub(super) fn finish(&self, alive: &[Instance]) -> Vec<BrokenGuarantee> {
        let mut rings: BTreeMap<Ring, Vec<HostInRing<'_>>> = BTreeMap::new();
        for (&instance, epochs) in &self.history {
            for (index, epoch) in epochs.iter().enumerate() {
                rings.entry(epoch.ring).or_default().push((instance, epochs, index));
            }
        }
        let mut all = Vec::new();
        all.extend(self.check_one_ring_per_message().err());
        all.extend(self.check_causal_order().err());
        all.extend(self.find_undelivered(alive));
        for hosts in rings.values() {
            let places: Vec<Positions> =
                hosts.iter().map(|(_, epochs, index)| Positions::of(&epochs[*index])).collect();
            for (one, p) in hosts.iter().enumerate() {
                for (two, q) in hosts.iter().enumerate().skip(one + 1) {
                    all.extend(self.compare_hosts_in_ring(*p, &places[one], *q, &places[two]));
                }
            }
        }
        all.sort_by_key(|broken| broken.rule);
        all.dedup_by_key(|broken| broken.rule);
        all
    }

    /// Returns the numbers of sent messages, of deliveries, and of rings that hosts entered.
    pub(super) fn counts(&self) -> (usize, usize, usize) {
        let delivered = self.places.values().map(BTreeMap::len).sum();
        (self.sent.len(), delivered, self.history.values().map(Vec::len).sum())
    }

    /// Returns a violation if a host that runs never received its own message.
    pub(super) fn find_undelivered(&self, alive: &[Instance]) -> Option<BrokenGuarantee> {
        let lost = |id: &&Id| {
            let instance = (id.from, id.life);
            alive.contains(&instance) && !self.places.get(&instance).is_some_and(|places| places.contains_key(id))
        };
        self.sent.keys().find(lost).map(|id| broken!("T3", "{id:?} never came back to its sender"))
    }

    /// Fails (T9) if two hosts received the same message in different rings.
    fn check_one_ring_per_message(&self) -> Result<(), BrokenGuarantee> {
        let mut rings = BTreeMap::new();
        for (instance, epoch) in
            self.history.iter().flat_map(|(instance, epochs)| epochs.iter().map(move |epoch| (instance, epoch)))
        {
            for id in epoch.messages() {
                let ring = *rings.entry(id).or_insert(epoch.ring);
                if ring != epoch.ring {
                    let (one, other) = (ring.0, epoch.ring.0);
                    return Err(broken!("T9", "{id:?} is of ring {one}, but of {other} for {instance:?}"));
                }
            }
        }
        Ok(())
    }

    /// Fails (T5) if a host received a message before the last one that its sender had received when sending it.
    fn check_causal_order(&self) -> Result<(), BrokenGuarantee> {
        for (instance, places) in &self.places {
            for (id, place) in places {
                let cause = self.sent.get(id).and_then(|sent| sent.after);
                if let Some(cause) = cause
                    && places.get(&cause).is_some_and(|before| before > place)
                {
                    return Err(broken!("T5", "{instance:?} got {id:?} before its cause {cause:?}"));
                }
            }
        }
        Ok(())
    }

    /// Returns the violations between two hosts in the same ring: other members (T7), another order or gaps (T6), and
    /// differences in how they move to the next ring (T8, T9).
    fn compare_hosts_in_ring(
        &self,
        p: HostInRing<'_>,
        of_p: &Positions,
        q: HostInRing<'_>,
        of_q: &Positions,
    ) -> Vec<BrokenGuarantee> {
        let (a, b) = (&p.1[p.2], &q.1[q.2]);
        let mut all = Vec::new();
        if a.members != b.members {
            let ring = a.ring.0;
            all.push(broken!("T7", "ring {ring} is {:?} for {:?}, {:?} for {:?}", a.members, p.0, b.members, q.0));
        }
        all.extend(self.check_order(p.0, a, q.0, of_q).err());
        all.extend(self.check_order(q.0, b, p.0, of_p).err());
        let (Some(next), Some(follows)) = (p.1.get(p.2 + 1), q.1.get(q.2 + 1)) else { return all };
        if next.ring == follows.ring {
            all.extend(Self::check_common_move(p.0, a, of_p, q.0, b, of_q).err());
        }
        for (next, other, follows) in [(next, q.0, follows), (follows, p.0, next)] {
            if next.came_with.contains(&other.0) && follows.ring.0.seq < next.ring.0.seq {
                let (from, to) = (a.ring.0, next.ring.0);
                all.push(broken!("T9", "{other:?} is reported to have moved along from {from} to {to}"));
            }
        }
        all
    }

    /// Checks that two hosts received their common messages of a ring in the same order, without gaps up to the last common
    /// one.
    fn check_order(&self, p: Instance, a: &Epoch, q: Instance, of_q: &Positions) -> Result<(), BrokenGuarantee> {
        let mut last = None;
        for id in a.messages() {
            let Some(&here) = of_q.all.get(&id) else { continue };
            if last.is_some_and(|last| here < last) {
                return Err(broken!("T6", "{p:?} and {q:?} differ in the order of {id:?} in ring {}", a.ring.0));
            }
            last = Some(here);
        }
        // If p received a message before one that q received in the regular configuration, q must have both.
        let Some(common) = a.regular.iter().rposition(|id| of_q.regular.contains(id)) else { return Ok(()) };
        for id in &a.regular[..common] {
            if !of_q.regular.contains(id) {
                let sent = self.sent.get(id);
                return Err(broken!("T6", "{q:?} lacks {id:?} in ring {}, {p:?} has it; {sent:?}", a.ring.0));
            }
        }
        Ok(())
    }

    /// Checks two hosts that move from one ring to the same next ring. They must have the same transitional
    /// configuration, with both in it (T9), and must have received the same messages (T8).
    fn check_common_move(
        p: Instance,
        a: &Epoch,
        of_p: &Positions,
        q: Instance,
        b: &Epoch,
        of_q: &Positions,
    ) -> Result<(), BrokenGuarantee> {
        let (Some(with_p), Some(with_q)) = (&a.leaves_with, &b.leaves_with) else { return Ok(()) };
        let ring = a.ring.0;
        if with_p != with_q || !with_p.contains(&p.0) || !with_p.contains(&q.0) {
            return Err(broken!("T9", "{p:?} leaves {ring} with {with_p:?}, {q:?} with {with_q:?}"));
        }
        let differ =
            |one: &Positions, other: &Positions| one.all.keys().find(|id| !other.all.contains_key(id)).copied();
        match differ(of_p, of_q).or_else(|| differ(of_q, of_p)) {
            Some(id) => Err(broken!("T8", "{p:?} and {q:?} leave {ring} together, but differ in {id:?}")),
            None => Ok(()),
        }
    }
}

/// The positions of a ring's messages on a host.
struct Positions {
    all: BTreeMap<Id, usize>,
    regular: BTreeSet<Id>,
}

impl Positions {
    /// Indexes an epoch's messages by their position in the order of delivery.
    fn of(epoch: &Epoch) -> Positions {
        let all = epoch.messages().enumerate().map(|(place, id)| (id, place)).collect();
        Positions { all, regular: epoch.regular.iter().copied().collect() }
    }
}
