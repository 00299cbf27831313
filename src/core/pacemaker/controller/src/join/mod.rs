//! How nodes join the DC's cluster (`controld_join_{dc,client}.c`, 2.1.5).
//!
//! The DC offers all nodes to join. They answer with the versions of their CIBs. The newest CIB becomes that of all nodes. Then the
//! DC accepts the nodes, and each sends the history of its executor, which replaces the one in the CIB. The states of
//! its remote nodes follow its own, where the reference ignores them.

mod leader;
mod member;

use core_messages::controller::{self, Header};
use core_types::leading_integer;

/// Number of times that a DC asks for another node's CIB although its own CIB manager refuses that as older.
const REFUSALS_MAX: u8 = 3;

/// Attribute of a confirmation that says whether its controller was started after a crash. The reference's have none.
const IS_RESTARTED: &str = "is_restarted";

/// A join as the DC and its members see it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Join {
    /// Number of the DC's last join.
    number: i32,
    /// The newest CIB among those of the nodes, and the name of its node.
    newest: Option<([i64; 3], String)>,
    /// CIBs of newer versions of pacemaker, which this one cannot read.
    unreadable: Vec<([i64; 3], String)>,
    /// Whether this node has joined before.
    has_joined: bool,
    /// Number of times that the local CIB manager has refused the CIB for a join as older than its own.
    refusals: u8,
    /// Number of the join that this node confirms when its start state is in the CIB.
    unconfirmed: Option<i32>,
}

impl Join {
    /// Returns whether this node has joined since this controller started.
    pub(crate) fn has_joined(&self) -> bool {
        self.has_joined
    }

    /// Forgets a join that this node has not confirmed yet. Another one has begun, or its DC is gone.
    pub(crate) fn withdraw_confirmation(&mut self) {
        self.unconfirmed = None;
    }
}

/// Returns whether a controller with the feature set `member` can join a DC with the feature set `leader`.
fn can_join(leader: &str, member: &str) -> bool {
    let numbers = |text: &str| {
        let mut parts = text.split('.').map(|part| leading_integer(part).map_or(0, |(number, _)| number));
        (parts.next(), parts.next())
    };
    let (leader, member) = (numbers(leader), numbers(member));
    leader.0 == member.0 && leader.1 <= member.1
}

/// Returns whether the sender of a message acts as the DC.
pub(crate) fn is_from_dc(header: &Header<'_>) -> bool {
    header.from == controller::part::LEADER
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_may_be_newer_than_the_dc() {
        for (leader, member, fits) in [
            ("3.16.1", "3.16.1", true),
            ("3.16.1", "3.20.0", true),
            ("3.20.0", "3.16.1", false),
            ("4.0.0", "3.16.1", false),
        ] {
            assert_eq!(can_join(leader, member), fits, "{leader} {member}");
        }
    }
}
