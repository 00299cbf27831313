//! A model of corosync: rings of nodes, and in each ring the groups of daemons with one order of messages.
//!
//! While a ring has lost a node and no new ring has formed, nothing is delivered. Messages wait for the new ring.

use super::{Deliveries, Delivery, Message, Network};
use crate::part::Part;
use std::collections::{BTreeMap, BTreeSet};

/// A node's corosync.
#[derive(Clone, Debug, Default)]
struct Member {
    is_up: bool,
    /// Its network partition.
    side: usize,
    ring: Option<u64>,
    groups: BTreeSet<Part>,
    /// Groups that a daemon has left while there was no ring. The others learn that from the next one.
    left: BTreeSet<Part>,
    /// Messages that wait for a new ring.
    held: Vec<Message>,
    /// Whether it has been in a ring with all nodes (`wait_for_all`).
    has_seen_all: bool,
}

/// The network and all corosyncs.
#[derive(Clone)]
pub(crate) struct Model {
    members: Vec<Member>,
    /// Nodes of each ring, also those that it has lost.
    rings: BTreeMap<u64, BTreeSet<usize>>,
    last_ring: u64,
}

impl Model {
    /// Creates this many nodes in one partition, with corosync stopped on all.
    pub(crate) fn new(nodes: usize) -> Model {
        let members = vec![Member::default(); nodes];
        Model { members, rings: BTreeMap::new(), last_ring: 0 }
    }

    /// Returns the nodes in a node's network partition whose corosync runs.
    fn reachable_nodes(&self, node: usize) -> BTreeSet<usize> {
        let side = self.members[node].side;
        let is_reached = |other: &usize| self.members[*other].is_up && self.members[*other].side == side;
        (0..self.members.len()).filter(is_reached).collect()
    }

    /// Returns the members of a node's ring. `None` if it has no ring, or if a member is down or cut off.
    fn intact_ring_of(&self, node: usize) -> Option<&BTreeSet<usize>> {
        let ring = self.rings.get(&self.members[node].ring?)?;
        let reached = self.reachable_nodes(node);
        ring.is_subset(&reached).then_some(ring)
    }

    /// Returns whether a node's ring has a majority. One of two nodes is quorate if it has seen the other since its
    /// start.
    pub(crate) fn is_quorate(&self, node: usize) -> bool {
        let ring = self.members[node].ring.and_then(|ring| self.rings.get(&ring));
        let (size, all) = (ring.map_or(0, BTreeSet::len), self.members.len());
        2 * size > all || (all == 2 && size == 1 && self.members[node].has_seen_all)
    }

    /// Returns the nodes in a node's ring on which the daemon `part` is in its CPG group. Empty without an intact ring.
    fn group_members(&self, node: usize, part: Part) -> Vec<usize> {
        let ring = self.intact_ring_of(node).into_iter().flatten().copied();
        ring.filter(|member| self.members[*member].groups.contains(&part)).collect()
    }

    /// Returns the delivery of its group's members to a daemon; a controller also gets the quorum. Empty without an
    /// intact ring.
    fn membership_deliveries(&self, node: usize, part: Part) -> Deliveries {
        let Some(ring) = self.intact_ring_of(node) else { return Deliveries::new() };
        let mut deliveries = vec![(node, part, Delivery::Members(self.group_members(node, part)))];
        if part == Part::Controller {
            let ring = ring.iter().copied().collect();
            deliveries.push((node, part, Delivery::Quorum(ring, self.is_quorate(node))));
        }
        deliveries
    }

    /// Returns a delivery of the current members for each member of a daemon's CPG group.
    fn group_change_deliveries(&self, node: usize, part: Part) -> Deliveries {
        let group = self.group_members(node, part);
        group.iter().map(|member| (*member, part, Delivery::Members(group.clone()))).collect()
    }
}

impl Network for Model {
    fn copy(&self) -> Option<Box<dyn Network>> {
        Some(Box::new(self.clone()))
    }

    fn start(&mut self, node: usize) {
        self.members[node].is_up = true;
    }

    fn stop(&mut self, node: usize) {
        let Member { side, groups, left, .. } = std::mem::take(&mut self.members[node]);
        self.members[node] = Member { side, left: groups.into_iter().chain(left).collect(), ..Member::default() };
    }

    fn is_up(&self, node: usize) -> bool {
        self.members[node].is_up
    }

    fn cut(&mut self, node: usize, side: usize) {
        self.members[node].side = side;
    }

    fn heal(&mut self) {
        self.members.iter_mut().for_each(|member| member.side = 0);
    }

    fn is_in_full_ring(&self, node: usize) -> bool {
        let up = self.members.iter().filter(|member| member.is_up).count();
        self.intact_ring_of(node).is_some_and(|ring| ring.len() == up)
    }

    fn join(&mut self, node: usize, part: Part) -> Deliveries {
        self.members[node].groups.insert(part);
        self.members[node].held.retain(|message| message.part != part);
        let mut deliveries: Deliveries =
            self.group_change_deliveries(node, part).into_iter().filter(|(to, ..)| *to != node).collect();
        deliveries.extend(self.membership_deliveries(node, part));
        deliveries
    }

    fn leave(&mut self, node: usize, part: Part) -> Deliveries {
        self.members[node].groups.remove(&part);
        if self.intact_ring_of(node).is_none() {
            self.members[node].left.insert(part);
        }
        self.group_change_deliveries(node, part)
    }

    fn send(&mut self, from: usize, message: Message) -> Deliveries {
        if self.intact_ring_of(from).is_none() || !self.members[from].held.is_empty() {
            self.members[from].held.push(message);
            return Deliveries::new();
        }
        let group = self.group_members(from, message.part);
        group.into_iter().map(|to| (to, message.part, Delivery::Message(from, message.clone()))).collect()
    }

    fn form_rings(&mut self) -> Deliveries {
        let (mut deliveries, mut unchanged) = (Deliveries::new(), Vec::new());
        let mut changed: BTreeSet<usize> = BTreeSet::new();
        for node in 0..self.members.len() {
            if !self.members[node].is_up || changed.contains(&node) {
                continue;
            }
            let reached = self.reachable_nodes(node);
            let ring = self.members[node].ring;
            let are_together = reached.iter().all(|member| self.members[*member].ring == ring);
            if are_together && ring.and_then(|ring| self.rings.get(&ring)) == Some(&reached) {
                // the cut was too short to be noticed
                unchanged.push(node);
                continue;
            }
            self.last_ring += 1;
            for member in &reached {
                self.members[*member].ring = Some(self.last_ring);
                self.members[*member].has_seen_all |= reached.len() == self.members.len();
            }
            changed.extend(&reached);
            self.rings.insert(self.last_ring, reached);
        }
        // daemons may have joined and left during the cut
        let nodes: Vec<usize> = unchanged.into_iter().chain(changed).collect();
        for node in &nodes {
            for part in self.members[*node].groups.clone() {
                let group = self.group_members(*node, part);
                let rest: Vec<usize> =
                    group.iter().filter(|member| !self.members[**member].left.contains(&part)).copied().collect();
                if rest.len() < group.len() && rest.contains(node) {
                    deliveries.push((*node, part, Delivery::Members(rest)));
                }
                deliveries.extend(self.membership_deliveries(*node, part));
            }
        }
        nodes.iter().for_each(|node| self.members[*node].left.clear());
        for node in nodes {
            for message in std::mem::take(&mut self.members[node].held) {
                deliveries.extend(self.send(node, message));
            }
        }
        deliveries
    }
}
