//! What the daemons say to each other. The comments give the names on the wire, without `CCM_TYPE_`; `wire` has the fields.

use crate::ccm::nodes::{Node, NodeSet};
use crate::ccm::view::{Birth, View, ViewId};

/// A message between daemons.
#[derive(Clone, Debug)]
pub(crate) enum PeerMessage {
    /// `PROTOVERSION` to all: the sender has no membership. `instance` is that of its last one, or 0.
    Seek { instance: u32 },
    /// `PROTOVERSION` to one node: the sender asks for an offer, only to compare it with its own view.
    Probe { instance: u32 },
    /// `RESTART`: the sender's view is dissolved.
    Dissolve { instance: u32 },
    /// A message about a view.
    About(Stamp, Body),
}

/// The sender's position in the protocol.
#[derive(Clone, Debug)]
pub(crate) struct Stamp {
    /// The view that the sender has, enters, or wants to replace.
    pub(crate) view: ViewId,
    /// The attempt to replace this view.
    pub(crate) round: u32,
    pub(crate) birth: Birth,
}

impl Stamp {
    /// Returns the stamp of the next attempt.
    pub(crate) fn next_round(&self) -> Stamp {
        self.in_round(self.round.saturating_add(1))
    }

    /// Returns the stamp of another attempt.
    pub(crate) fn in_round(&self, round: u32) -> Stamp {
        Stamp { round, ..self.clone() }
    }
}

/// The content of a message about a view.
#[derive(Clone, Debug)]
pub(crate) enum Body {
    /// `PROTOVERSION_RESP`: the sender leads a view with `size` members.
    Offer { size: u32 },
    /// `ALIVE`: the sender accepts an offer.
    Enter,
    /// `NEW_NODE`: a member has received this node's [`Body::Enter`].
    Witness(Node),
    /// `MEM_LIST`: the leader has added or removed one member. The instance grows by one.
    Change(View),
    /// `LEAVE`: the sender is not a member.
    Leave,
    /// `NODE_LEAVE_NOTICE`: the leader has lost this member.
    Lost(Node),
    /// `JOIN`: the sender takes part in an election.
    Vote,
    /// `REQ_MEMLIST`: the sender is the senior of the voters that it knows.
    Claim,
    /// `RES_MEMLIST`: the voters and the highest instance that the sender knows. Without voters, it rejects the claim.
    Report { voters: NodeSet, highest: u32 },
    /// `FINAL_MEMLIST`: the result of an election.
    Verdict { id: ViewId, members: NodeSet, has_quorum: bool },
    /// `STATE_INFO`: the sender has a membership without the receiver.
    Rival,
}
