//! The phase of a node that has accepted an offer and waits for its admission. If that takes too long, an election decides.

use crate::ccm::context::{Context, Next, Timer};
use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::Node;
use crate::ccm::view::ViewId;
use std::time::Duration;

/// A request for admission.
pub(crate) struct Entering {
    leader: Node,
    stamp: Stamp,
    deadline: Duration,
}

impl Entering {
    /// Asks for admission to a view.
    pub(crate) fn new(leader: Node, view: ViewId, context: &mut Context) -> Entering {
        let stamp = Stamp { view, round: 0, birth: None };
        // The leader may still count this node as a member. The reference would then list it twice.
        context.unicast(leader, &stamp, Body::Leave);
        context.broadcast(&stamp, Body::Enter);
        Entering { leader, stamp, deadline: context.after(Timer::Exchange) }
    }

    /// Follows whatever happens to the offered view.
    pub(crate) fn handle(&self, from: Node, message: &PeerMessage, context: &Context) -> Option<Next> {
        match message {
            PeerMessage::Dissolve { .. } if from == self.leader => Some(Next::Seek),
            PeerMessage::About(stamp, body) if stamp.view == self.stamp.view => match body {
                Body::Change(view) => Some(context.follow(view)),
                Body::Vote => Some(Next::Elect(self.stamp.in_round(stamp.round))),
                Body::Verdict { .. } => Some(Next::Seek),
                _ => None,
            },
            _ => None,
        }
    }

    /// Ends the wait if the leader is lost or late.
    pub(crate) fn advance(&self, context: &Context) -> Option<Next> {
        let has_failed = context.has_passed(self.deadline) || !context.reachable().contains(self.leader);
        has_failed.then(|| Next::Elect(self.stamp.next_round()))
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.deadline
    }
}
