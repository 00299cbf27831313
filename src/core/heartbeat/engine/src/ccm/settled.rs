//! The phase of a member of a view.
//!
//! **Admission.** The leader adds a node as soon as all members have witnessed its request. Anything else that happens
//! meanwhile leads to an election.
//!
//! **Checks.** Messages get lost while a node counts as dead, so a view can be out of date without any event that says so.
//! Followers therefore ask their leader for an offer at intervals, and the leader asks the live nodes outside. If two leaders
//! meet, the one with fewer members dissolves its view. The reference makes no checks, but answers them.

use crate::ccm::context::{Context, Next, Timer};
use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::{Node, NodeSet};
use crate::ccm::view::{View, ViewId};
use std::{collections::BTreeMap, time::Duration};

/// An admission in progress.
struct Admission {
    newcomer: Node,
    /// The members that are known to have received its request.
    witnesses: NodeSet,
    deadline: Duration,
}

/// A membership in force.
pub(crate) struct Settled {
    view: View,
    stamp: Stamp,
    is_leader: bool,
    admission: Option<Admission>,
    /// Nodes that have not yet answered a probe.
    probed: NodeSet,
    check_at: Duration,
}

impl Settled {
    /// Puts a view into force. `first_check` applies if this node leads it.
    pub(crate) fn new(view: View, first_check: Timer, context: &mut Context) -> Settled {
        context.publish(&view);
        let stamp = Stamp { view: view.id.clone(), round: 0, birth: view.births.get(&context.own()).copied() };
        let is_leader = view.leader == context.own();
        let check_at = context.after(if is_leader { first_check } else { Timer::Check });
        Settled { view, stamp, is_leader, admission: None, probed: NodeSet::default(), check_at }
    }

    /// Answers the requests for offers and removes them. Keeps them during an admission, which will change the cookie.
    pub(crate) fn answer(&self, askers: &mut NodeSet, context: &mut Context) {
        if self.admission.is_some() {
            return;
        }
        let askers = std::mem::take(askers);
        if self.is_leader {
            for node in askers.iter() {
                context.unicast(node, &self.stamp, Body::Offer { size: self.view.members().len() });
            }
        }
    }

    /// Asks a node for the view that it leads. A follower asks only its leader.
    pub(crate) fn probe(&mut self, node: Node, context: &mut Context) {
        if self.is_leader || node == self.view.leader {
            self.probed.insert(node);
            self.check_at = context.after(Timer::Check);
            context.send(Some(node), &PeerMessage::Probe { instance: self.view.id.instance });
        }
    }

    /// Handles a message about this view or a rival one.
    pub(crate) fn handle(&mut self, from: Node, message: &PeerMessage, context: &mut Context) -> Option<Next> {
        let is_member = self.view.members().contains(from);
        let (stamp, body) = match message {
            PeerMessage::About(stamp, body) => (stamp, body),
            PeerMessage::Dissolve { instance } if is_member && *instance >= self.view.id.instance => {
                return Some(Next::Seek);
            }
            _ => return None,
        };
        match body {
            Body::Offer { size } => self.handle_offer(from, &stamp.view, *size, context),
            Body::Rival => {
                self.probe(from, context);
                None
            }
            _ if stamp.view != self.view.id => None,
            Body::Enter | Body::Leave if is_member => Some(self.elect()),
            Body::Enter => self.record_witness(from, context.own(), context),
            Body::Witness(newcomer) if self.is_leader => self.record_witness(*newcomer, from, context),
            Body::Change(view) if from == self.view.leader => Some(context.follow(view)),
            // The reference answers `NODE_LEAVE` with the wrong node, upon which its leader starts this same election.
            Body::Lost(_) => Some(self.elect()),
            Body::Vote => Some(Next::Elect(self.stamp.in_round(stamp.round))),
            _ => None,
        }
    }

    /// Compares the answer to a probe with this view.
    fn handle_offer(&mut self, from: Node, offered: &ViewId, size: u32, context: &mut Context) -> Option<Next> {
        if !self.probed.remove(from) || *offered == self.view.id {
            return None;
        }
        if !self.is_leader {
            // During an admission, the offer may have overtaken the announcement of its view.
            return self.admission.is_none().then_some(Next::Seek);
        }
        if (size, from) < (self.view.members().len(), context.own()) {
            context.unicast(from, &self.stamp, Body::Rival);
            return None;
        }
        // Sent to all nodes, this would also dissolve a larger view of the reference.
        for member in (self.view.members() - NodeSet::only(context.own())).iter() {
            context.send(Some(member), &PeerMessage::Dissolve { instance: self.view.id.instance });
        }
        Some(Next::Enter { leader: from, view: offered.clone() })
    }

    /// Records that a member has received a newcomer's request. A follower passes that on to the leader.
    fn record_witness(&mut self, newcomer: Node, witness: Node, context: &mut Context) -> Option<Next> {
        let deadline = context.after(Timer::Exchange);
        let admission = self.admission.get_or_insert(Admission { newcomer, witnesses: NodeSet::default(), deadline });
        if admission.newcomer != newcomer {
            return self.is_leader.then(|| self.elect());
        }
        admission.witnesses.insert(witness);
        if !self.is_leader {
            context.unicast(self.view.leader, &self.stamp, Body::Witness(newcomer));
            return None;
        }
        if context.highest_instance() > self.view.id.instance {
            // Only an election can skip instances, so that the newcomer's clients see a growing one.
            return Some(self.elect());
        }
        admission.witnesses.includes(self.view.members()).then(|| {
            let mut births = self.view.births.clone();
            births.insert(newcomer, self.next_instance());
            self.change(births, context)
        })
    }

    /// Reacts to lost nodes and to the timers.
    pub(crate) fn advance(&mut self, context: &mut Context) -> Option<Next> {
        let remaining = self.view.members() & context.reachable();
        if !remaining.contains(self.view.leader) {
            return Some(Next::Elect(self.stamp.clone()));
        }
        if self.is_leader && remaining != self.view.members() {
            let births = self.view.births.clone().into_iter().filter(|(node, _)| remaining.contains(*node));
            return Some(if remaining.len() == 1 { self.change(births.collect(), context) } else { self.elect() });
        }
        if !context.has_passed(self.deadline()) {
            return None;
        }
        if self.admission.is_some() || self.probed.contains(self.view.leader) {
            return Some(self.elect());
        }
        self.check(context);
        None
    }

    /// Sends the regular probes.
    fn check(&mut self, context: &mut Context) {
        self.check_at = context.after(Timer::Check);
        if !self.is_leader {
            self.probe(self.view.leader, context);
            return;
        }
        for node in (context.reachable() - self.view.members()).iter() {
            if self.probed.contains(node) && self.view.has_quorum {
                // The reference can wait forever in an election that has ended. This makes it start over.
                context.unicast(node, &self.stamp, Body::Rival);
            }
            self.probe(node, context);
        }
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.admission.as_ref().map_or(self.check_at, |admission| admission.deadline)
    }

    fn next_instance(&self) -> u32 {
        self.view.id.instance.saturating_add(1)
    }

    /// Announces the next view without an election.
    fn change(&self, births: BTreeMap<Node, u32>, context: &mut Context) -> Next {
        let view = context.create_view(self.next_instance(), births);
        context.broadcast(&self.stamp, Body::Change(view.clone()));
        Next::Settle(view)
    }

    /// Starts an election in round 1. As in the reference, round 0 is for the loss of the leader.
    fn elect(&self) -> Next {
        Next::Elect(self.stamp.next_round())
    }
}
