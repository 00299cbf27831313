//! Says which requests a partition may carry out, so that a merge takes back nothing that a program was promised.

use core_ais_messages::{Request, ckpt, evt, lck, msg};

/// What a partition may do. Each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Permit {
    /// Reading, opening, closing, and whatever a merge keeps from all sides.
    Reading,
    /// Changes that a merge keeps only from the winner.
    Changing,
    /// Granting locks.
    Locking,
}

impl Permit {
    /// Returns the level below which a request gets `TryAgain`.
    pub(crate) fn needed_for(request: &Request) -> Permit {
        match request {
            Request::Lck(lck::Request::Lock { .. } | lck::Request::Purge(_)) => Permit::Locking,
            Request::Msg(msg::Request::Close(_)) => Permit::Reading,
            // two partitions must not hand out the same message
            Request::Msg(_) => Permit::Changing,
            _ if is_lasting_change(request) => Permit::Changing,
            _ => Permit::Reading,
        }
    }
}

/// Returns whether a request's success promises a change that only the winner of a merge keeps.
pub(crate) fn is_lasting_change(request: &Request) -> bool {
    use msg::GroupRequest::{Create, Delete, Insert, Remove};

    matches!(
        request,
        Request::Ckpt(ckpt::Request::Update(..) | ckpt::Request::Unlink(_) | ckpt::Request::SetRetention(..))
            | Request::Evt(evt::Request::Unlink(_) | evt::Request::ClearRetention(..))
            | Request::Msg(
                msg::Request::Send { .. }
                    | msg::Request::Unlink(_)
                    | msg::Request::SetRetention(..)
                    | msg::Request::SetThresholds(..)
                    | msg::Request::Group(_, Create(_) | Delete | Insert(_) | Remove(_))
            )
    )
}
