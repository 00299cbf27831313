//! The phase in which nodes replace a view: one round of an election.
//!
//! All nodes vote. The senior voter claims the lead, the others report to it whose votes they have received, and it announces
//! members that all reach each other. A node supports one claim per round, so the views that a round yields do not overlap. If
//! the senior is lost or late, the next round begins.

use crate::ccm::clique;
use crate::ccm::context::{Context, Next, Timer};
use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::{Node, NodeSet};
use crate::ccm::view::{Birth, View, seniority};
use std::{collections::BTreeMap, time::Duration};

/// What a node waits for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Awaited {
    Votes,
    /// The claim of the senior voter.
    Claim,
    /// The answers to its own claim.
    Reports,
    /// The verdict of the node whose claim it supports.
    Verdict(Node),
}

/// A round of an election.
pub(crate) struct Election {
    stamp: Stamp,
    votes: BTreeMap<Node, Birth>,
    /// Nodes whose claims have no answer yet.
    claims: NodeSet,
    /// The voters that each node has reported.
    reports: BTreeMap<Node, NodeSet>,
    awaited: Awaited,
    deadline: Duration,
}

impl Election {
    /// Votes in the stamp's round.
    pub(crate) fn new(stamp: Stamp, context: &mut Context) -> Election {
        context.note_instance(stamp.view.instance);
        context.broadcast(&stamp, Body::Vote);
        Election {
            votes: BTreeMap::from([(context.own(), stamp.birth)]),
            stamp,
            claims: NodeSet::default(),
            reports: BTreeMap::new(),
            awaited: Awaited::Votes,
            deadline: context.after(Timer::Exchange),
        }
    }

    /// Records a message of this round, or follows one that ends the round.
    pub(crate) fn handle(&mut self, from: Node, message: &PeerMessage, context: &mut Context) -> Option<Next> {
        let (stamp, body) = match message {
            PeerMessage::About(stamp, body) if stamp.view == self.stamp.view => (stamp, body),
            PeerMessage::Dissolve { instance } if *instance == self.stamp.view.instance => return Some(Next::Seek),
            _ => return None,
        };
        match body {
            // The leader replaced the view before any vote reached it.
            Body::Change(view) if self.awaited == Awaited::Votes => return Some(context.follow(view)),
            Body::Vote if stamp.round > self.stamp.round => return Some(Next::Elect(self.stamp.in_round(stamp.round))),
            _ if stamp.round != self.stamp.round => {}
            Body::Vote => {
                self.votes.insert(from, stamp.birth);
            }
            Body::Claim => {
                self.votes.insert(from, stamp.birth);
                self.claims.insert(from);
            }
            Body::Report { voters, highest } => {
                context.note_instance(*highest);
                self.reports.insert(from, *voters);
            }
            Body::Verdict { id, members, has_quorum } if self.awaited == Awaited::Verdict(from) => {
                let births = self.births(*members, id.instance);
                let view = View { id: id.clone(), leader: from, births, has_quorum: *has_quorum };
                // A newcomer that tried again at once would keep the members in elections.
                let is_turned_away = self.stamp.birth.is_none() && !members.contains(context.own());
                return Some(if is_turned_away { Next::StandAside } else { context.follow(&view) });
            }
            _ => {}
        }
        None
    }

    /// Takes all steps that the received messages and the time allow.
    pub(crate) fn advance(&mut self, context: &mut Context) -> Option<Next> {
        let voters = self.votes.keys().copied().collect::<NodeSet>() & context.reachable();
        if self.awaited == Awaited::Votes && (voters == context.reachable() || context.has_passed(self.deadline)) {
            self.wait_for(Awaited::Claim, context.after(Timer::Verdict));
        }
        if self.awaited == Awaited::Claim {
            if voters.len() == 1 && self.stamp.birth.is_none() {
                // The offered view no longer exists.
                return Some(Next::Seek);
            }
            self.support_senior(voters, context);
        }
        if matches!(self.awaited, Awaited::Reports | Awaited::Verdict(_)) {
            for rival in std::mem::take(&mut self.claims).iter() {
                self.report(rival, NodeSet::default(), context);
            }
        }
        let is_late = context.has_passed(self.deadline);
        match self.awaited {
            Awaited::Reports => {
                self.reports.insert(context.own(), voters);
                let is_complete = voters.iter().all(|node| self.reports.contains_key(&node));
                (is_complete || is_late).then(|| self.decide(voters, context))
            }
            Awaited::Verdict(senior) if !voters.contains(senior) => Some(Next::Elect(self.stamp.next_round())),
            _ => is_late.then(|| Next::Elect(self.stamp.next_round())),
        }
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.deadline
    }

    fn wait_for(&mut self, awaited: Awaited, deadline: Duration) {
        self.awaited = awaited;
        self.deadline = deadline;
    }

    /// Claims the lead if this node is the senior, or answers the senior's claim once it has arrived.
    fn support_senior(&mut self, voters: NodeSet, context: &mut Context) {
        let senior = self.juniors_first(voters).pop().unwrap_or(context.own());
        if senior == context.own() {
            context.broadcast(&self.stamp, Body::Claim);
            self.wait_for(Awaited::Reports, context.after(Timer::Reports));
        } else if self.claims.remove(senior) {
            self.report(senior, voters, context);
            self.wait_for(Awaited::Verdict(senior), context.after(Timer::Verdict));
        }
    }

    fn report(&self, to: Node, voters: NodeSet, context: &mut Context) {
        context.unicast(to, &self.stamp, Body::Report { voters, highest: context.highest_instance() });
    }

    /// Chooses and announces the next view.
    fn decide(&self, voters: NodeSet, context: &mut Context) -> Next {
        let members = clique::around(context.own(), &self.juniors_first(voters), &self.reports);
        let instance = context.highest_instance().saturating_add(1);
        let view = context.create_view(instance, self.births(members, instance));
        context.broadcast(&self.stamp, Body::Verdict { id: view.id.clone(), members, has_quorum: view.has_quorum });
        Next::Settle(view)
    }

    fn birth(&self, node: Node) -> Birth {
        self.votes.get(&node).copied().flatten()
    }

    /// Returns the births in a new view. Newcomers join with its instance.
    fn births(&self, members: NodeSet, instance: u32) -> BTreeMap<Node, u32> {
        members.iter().map(|node| (node, self.birth(node).unwrap_or(instance))).collect()
    }

    fn juniors_first(&self, voters: NodeSet) -> Vec<Node> {
        let mut sorted: Vec<Node> = voters.iter().collect();
        sorted.sort_by_key(|node| seniority(*node, self.birth(*node)));
        sorted
    }
}
