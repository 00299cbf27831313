//! A view: one agreed list of members, with its name and its leader.

use crate::ccm::nodes::{Node, NodeSet};
use core_heartbeat_messages::client::ccm::{Member, Membership};
use std::{cmp::Reverse, collections::BTreeMap};

/// The unique name of a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cookie(String);

impl Cookie {
    /// Maximum length in bytes. The reference has no room for more.
    const LENGTH: usize = 14;

    /// Returns the cookie that shows the lower 56 bits of a number.
    pub(crate) fn of(number: u64) -> Cookie {
        Cookie(format!("{:01$x}", number & (u64::MAX >> 8), Cookie::LENGTH))
    }

    /// Accepts a peer's cookie if it is short and printable.
    pub(crate) fn parse(text: &str) -> Option<Cookie> {
        let is_valid = (1..=Cookie::LENGTH).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        is_valid.then(|| Cookie(text.to_owned()))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

/// The name and the number of a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ViewId {
    pub(crate) cookie: Cookie,
    pub(crate) instance: u32,
}

/// The instance at which a node became a member, or `None` for a newcomer.
pub(crate) type Birth = Option<u32>;

/// Returns a key that is greatest for the node that should lead: the oldest member, and among equals the last name.
pub(crate) fn seniority(node: Node, birth: Birth) -> impl Ord {
    (birth.map(Reverse), node)
}

/// An agreed membership.
#[derive(Clone, Debug)]
pub(crate) struct View {
    pub(crate) id: ViewId,
    pub(crate) leader: Node,
    /// The members, each with the instance at which it joined.
    pub(crate) births: BTreeMap<Node, u32>,
    pub(crate) has_quorum: bool,
}

impl View {
    pub(crate) fn members(&self) -> NodeSet {
        self.births.keys().copied().collect()
    }

    /// Returns the view as clients see it. As in the reference, an only member appears to have just joined.
    pub(crate) fn membership(&self) -> Membership {
        let instance = self.id.instance;
        let is_alone = self.births.len() == 1;
        let member =
            |(node, born): (&Node, &u32)| Member { id: node.id(), born: if is_alone { instance } else { *born } };
        Membership { instance, has_quorum: self.has_quorum, members: self.births.iter().map(member).collect() }
    }
}
