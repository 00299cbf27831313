//! A model of corosync: rings of nodes, and in each ring the groups of daemons with one order of messages.
//!
//! While a ring has lost a node and no new ring has formed, nothing is delivered. Messages wait for the new ring.

use crate::part::Part;
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

/// A message between daemons of the same kind.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) part: Part,
    /// Name of the node that it is for; `None` for all.
    pub(crate) to: Option<String>,
    pub(crate) content: Rc<Document>,
}

/// A node's corosync.
#[derive(Clone, Debug, Default)]
struct Member {
    is_up: bool,
    /// The side of a cut network.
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

/// What a daemon learns from corosync.
#[derive(Clone, Debug)]
pub(crate) enum Delivery {
    /// Members of the daemon's group.
    Members(Vec<usize>),
    /// Nodes in the ring, and whether they have quorum.
    Quorum(Vec<usize>, bool),
    /// A message from a node.
    Message(usize, Message),
}

/// The network and all corosyncs.
pub(crate) struct Network {
    members: Vec<Member>,
    /// Nodes of each ring, also those that it has lost.
    rings: BTreeMap<u64, BTreeSet<usize>>,
    last_ring: u64,
    /// Whether all partitions have quorum, which is a bug.
    is_always_quorate: bool,
}

/// Deliveries to daemons, in one order.
pub(crate) type Deliveries = Vec<(usize, Part, Delivery)>;

impl Network {
    pub(crate) fn new(nodes: usize, is_always_quorate: bool) -> Network {
        let members = vec![Member::default(); nodes];
        Network { members, rings: BTreeMap::new(), last_ring: 0, is_always_quorate }
    }

    pub(crate) fn start(&mut self, node: usize) {
        self.members[node].is_up = true;
    }

    pub(crate) fn stop(&mut self, node: usize) {
        let Member { side, groups, left, .. } = std::mem::take(&mut self.members[node]);
        self.members[node] = Member { side, left: groups.into_iter().chain(left).collect(), ..Member::default() };
    }

    pub(crate) fn is_up(&self, node: usize) -> bool {
        self.members[node].is_up
    }

    /// Moves a node to a side of the cut network.
    pub(crate) fn cut(&mut self, node: usize, side: usize) {
        self.members[node].side = side;
    }

    fn reached_by(&self, node: usize) -> BTreeSet<usize> {
        let side = self.members[node].side;
        let is_reached = |other: &usize| self.members[*other].is_up && self.members[*other].side == side;
        (0..self.members.len()).filter(is_reached).collect()
    }

    /// Returns the nodes of a node's ring, if none was lost or can join.
    fn ring_of(&self, node: usize) -> Option<&BTreeSet<usize>> {
        let ring = self.rings.get(&self.members[node].ring?)?;
        let reached = self.reached_by(node);
        ring.is_subset(&reached).then_some(ring)
    }

    /// Returns whether a node reaches all others that run.
    pub(crate) fn is_whole(&self, node: usize) -> bool {
        let up = self.members.iter().filter(|member| member.is_up).count();
        self.ring_of(node).is_some_and(|ring| ring.len() == up)
    }

    /// Returns whether a node's partition may act alone.
    pub(crate) fn is_quorate(&self, node: usize) -> bool {
        let ring = self.members[node].ring.and_then(|ring| self.rings.get(&ring));
        let (size, all) = (ring.map_or(0, BTreeSet::len), self.members.len());
        2 * size > all || (all == 2 && size == 1 && self.members[node].has_seen_all)
    }

    /// Forms a ring of all nodes that reach each other.
    pub(crate) fn form_rings(&mut self) -> Deliveries {
        let (mut deliveries, mut unchanged) = (Deliveries::new(), Vec::new());
        let mut changed: BTreeSet<usize> = BTreeSet::new();
        for node in 0..self.members.len() {
            if !self.members[node].is_up || changed.contains(&node) {
                continue;
            }
            let reached = self.reached_by(node);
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
                let group = self.group(*node, part);
                let rest: Vec<usize> =
                    group.iter().filter(|member| !self.members[**member].left.contains(&part)).copied().collect();
                if rest.len() < group.len() && rest.contains(node) {
                    deliveries.push((*node, part, Delivery::Members(rest)));
                }
                deliveries.extend(self.membership(*node, part));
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

    fn group(&self, node: usize, part: Part) -> Vec<usize> {
        let ring = self.ring_of(node).into_iter().flatten().copied();
        ring.filter(|member| self.members[*member].groups.contains(&part)).collect()
    }

    /// Returns what a member of a group learns about it.
    fn membership(&self, node: usize, part: Part) -> Deliveries {
        let Some(ring) = self.ring_of(node) else { return Deliveries::new() };
        let mut deliveries = vec![(node, part, Delivery::Members(self.group(node, part)))];
        if part == Part::Controller {
            let ring = ring.iter().copied().collect();
            deliveries.push((node, part, Delivery::Quorum(ring, self.is_always_quorate || self.is_quorate(node))));
        }
        deliveries
    }

    /// Lets a daemon join its group.
    pub(crate) fn join(&mut self, node: usize, part: Part) -> Deliveries {
        self.members[node].groups.insert(part);
        self.members[node].held.retain(|message| message.part != part);
        let mut deliveries: Deliveries = self.changes(node, part).into_iter().filter(|(to, ..)| *to != node).collect();
        deliveries.extend(self.membership(node, part));
        deliveries
    }

    /// Removes a daemon from its group.
    pub(crate) fn leave(&mut self, node: usize, part: Part) -> Deliveries {
        self.members[node].groups.remove(&part);
        if self.ring_of(node).is_none() {
            self.members[node].left.insert(part);
        }
        self.changes(node, part)
    }

    fn changes(&self, node: usize, part: Part) -> Deliveries {
        let group = self.group(node, part);
        group.iter().map(|member| (*member, part, Delivery::Members(group.clone()))).collect()
    }

    /// Sends a message to a node's group, after those that wait.
    pub(crate) fn send(&mut self, from: usize, message: Message) -> Deliveries {
        if self.ring_of(from).is_none() || !self.members[from].held.is_empty() {
            self.members[from].held.push(message);
            return Deliveries::new();
        }
        let group = self.group(from, message.part);
        group.into_iter().map(|to| (to, message.part, Delivery::Message(from, message.clone()))).collect()
    }
}
