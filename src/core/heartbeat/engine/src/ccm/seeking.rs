//! The phase of a node without a membership. It accepts the first offer. If all nodes seek, the one with the highest last
//! instance founds a view, so that instances keep growing; among equals, the last name does.

use crate::ccm::context::{Context, Next, Timer};
use crate::ccm::message::{Body, PeerMessage};
use crate::ccm::nodes::{Node, NodeSet};
use std::{collections::BTreeMap, time::Duration};

/// Another node without a membership.
struct Seeker {
    last_instance: u32,
    forget_at: Duration,
}

/// A search for a membership.
pub(crate) struct Seeking {
    others: BTreeMap<Node, Seeker>,
    ask_at: Duration,
    /// From this time on, silent nodes no longer prevent a new view.
    found_at: Duration,
}

impl Seeking {
    pub(crate) fn new(context: &Context) -> Seeking {
        Seeking { others: BTreeMap::new(), ask_at: Duration::ZERO, found_at: context.after(Timer::Founding) }
    }

    /// Accepts an offer, or records another seeker.
    pub(crate) fn handle(&mut self, from: Node, message: &PeerMessage, context: &Context) -> Option<Next> {
        match message {
            PeerMessage::About(stamp, Body::Offer { .. }) => {
                Some(Next::Enter { leader: from, view: stamp.view.clone() })
            }
            PeerMessage::Seek { instance } => {
                let seeker = Seeker { last_instance: *instance, forget_at: context.after(Timer::Seeker) };
                if self.others.insert(from, seeker).is_none() && self.founder(context) == from {
                    // It waits for all seekers, and may have started after the last request.
                    self.ask_at = Duration::ZERO;
                }
                None
            }
            _ => None,
        }
    }

    /// Founds a view if this node should, or repeats the request when it is due.
    pub(crate) fn advance(&mut self, context: &mut Context) -> Option<Next> {
        let own = context.own();
        self.others.retain(|node, seeker| context.reachable().contains(*node) && !context.has_passed(seeker.forget_at));
        let seekers: NodeSet = self.others.keys().copied().chain([own]).collect();
        let is_ready = seekers.includes(context.reachable()) || context.has_passed(self.found_at);
        if is_ready && self.founder(context) == own {
            return Some(Next::Settle(context.found_view()));
        }
        if context.has_passed(self.ask_at) {
            self.ask_at = context.after(Timer::Retry);
            context.send(None, &PeerMessage::Seek { instance: context.last_instance() });
        }
        None
    }

    /// Returns the seeker that should found a view.
    fn founder(&self, context: &Context) -> Node {
        let ranks = self.others.iter().map(|(node, seeker)| (seeker.last_instance, *node));
        ranks.fold((context.last_instance(), context.own()), Ord::max).1
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.ask_at
    }
}
