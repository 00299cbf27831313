//! Decides from a `node_state` whether a cluster node is online, and whether it must be fenced.

use core_cib_model::status::{Join, NodeState};
use core_types::{Change, Release};

/// What the DC has recorded about a cluster node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Membership {
    /// Whether the node is in corosync's membership. `None` if it was never seen.
    in_cluster: Option<bool>,
    /// When it became a member, if the DC records that.
    member_since: Option<i64>,
    has_controller: bool,
    join: Join,
    expected: Join,
}

/// The state of a cluster node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    /// The node is online or offline as it should be.
    Settled,
    /// The node must not run resources yet.
    Joining,
    /// The node has left the membership unexpectedly. It may try to fence this partition at the same time.
    Lost,
    /// The node must be fenced for this reason.
    Faulty(&'static str),
}

impl Membership {
    /// Reads a node's state, with the defaults of upstream's `determine_online_status()`.
    pub(super) fn read(state: NodeState<'_>) -> Membership {
        Membership {
            in_cluster: state.is_member(),
            member_since: state.member_since(),
            has_controller: state.has_controller().unwrap_or(false),
            join: state.join().unwrap_or(Join::Unknown),
            expected: state.expected().unwrap_or(Join::Down),
        }
    }

    pub(super) fn is_expected_up(self) -> bool {
        self.expected == Join::Member
    }

    /// Returns since when a node is a member without having started its controller. Returns `None` for other nodes.
    pub(super) fn pending_since(self) -> Option<i64> {
        self.member_since.filter(|_| !self.has_controller)
    }

    /// Returns whether the node counts as online. With fencing, every member does, because it is fenced if it is faulty.
    /// During its shutdown, only its controller counts. Upstream's scheduler differs from [`NodeState::is_online`] in that.
    pub(super) fn is_online(self, has_fencing: bool, is_leaving: bool) -> bool {
        let is_member = self.in_cluster == Some(true);
        match (has_fencing, is_leaving) {
            (true, true) => self.has_controller,
            (true, false) => is_member,
            (false, _) => is_member && self.has_controller && self.join == Join::Member,
        }
    }

    /// Returns the state of a node that is not shutting down, in a cluster without fencing.
    pub(super) fn without_fencing(self) -> Presence {
        let has_crashed = self.in_cluster == Some(true) && !self.has_controller && self.is_expected_up();
        if has_crashed { Presence::Faulty("peer is unexpectedly down") } else { Presence::Settled }
    }

    /// Returns the state of a node that is not shutting down. `must_end` says that an administrator wants it fenced.
    pub(super) fn with_fencing(self, must_end: bool, release: Release) -> Presence {
        let Some(is_member) = self.in_cluster else { return Presence::Faulty("peer has not been seen by the cluster") };
        let is_excused = !must_end && self.expected == Join::Down;
        match (is_member, self.has_controller, self.join) {
            (_, _, Join::Banned) => Presence::Faulty("peer failed Pacemaker membership criteria"),
            (false, false, _) if is_excused => Presence::Settled,
            _ if is_excused => Presence::Joining,
            (false, false, Join::Down) if must_end => Presence::Settled,
            _ if must_end && release.has(Change::TerminateComesFirst) => Presence::Faulty("fencing was requested"),
            (false, ..) => Presence::Lost,
            (true, false, _) => Presence::Faulty("peer process is no longer available"),
            _ if must_end => Presence::Faulty("termination was requested"),
            (.., Join::Member) => Presence::Settled,
            (.., Join::Pending | Join::Down) => Presence::Joining,
            (.., Join::Unknown) => Presence::Faulty("peer was in an unknown state"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn membership(in_cluster: bool, has_controller: bool, join: Join, expected: Join) -> Membership {
        Membership { in_cluster: Some(in_cluster), member_since: None, has_controller, join, expected }
    }

    #[test]
    fn only_a_node_that_was_expected_up_is_lost() {
        assert_eq!(
            membership(false, false, Join::Down, Join::Member).with_fencing(false, Release::OLDEST),
            Presence::Lost
        );
        assert_eq!(
            membership(false, false, Join::Down, Join::Down).with_fencing(false, Release::OLDEST),
            Presence::Settled
        );
    }

    #[test]
    fn corosync_without_pacemaker_is_faulty_only_after_a_join() {
        assert_eq!(
            membership(true, false, Join::Down, Join::Down).with_fencing(false, Release::OLDEST),
            Presence::Joining
        );
        assert!(matches!(
            membership(true, false, Join::Down, Join::Member).with_fencing(false, Release::OLDEST),
            Presence::Faulty(_)
        ));
    }

    #[test]
    fn a_terminated_node_is_not_fenced_again() {
        assert!(matches!(
            membership(true, true, Join::Member, Join::Member).with_fencing(true, Release::OLDEST),
            Presence::Faulty(_)
        ));
        assert_eq!(
            membership(false, false, Join::Down, Join::Down).with_fencing(true, Release::OLDEST),
            Presence::Settled
        );
    }
}
