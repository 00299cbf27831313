//! The states of a node. Each is independent of the others, and of whether the node is online.

/// Whether the cluster can rely on what it knows about a node's resources.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    /// It can.
    #[default]
    Clean,
    /// Nothing was heard of the node, but that is no reason to fence it.
    Unseen,
    /// It must be fenced, unless it is heard of or its connection can be made elsewhere.
    Suspect,
    /// It must be fenced.
    Unclean,
}

impl Trust {
    /// Returns the state once the node must be fenced.
    pub(crate) fn condemned(self) -> Trust {
        if matches!(self, Trust::Unseen | Trust::Suspect) { Trust::Suspect } else { Trust::Unclean }
    }

    /// Returns the state once it is known that nothing can be heard of the node.
    pub(crate) fn out_of_reach(self) -> Trust {
        if matches!(self, Trust::Suspect | Trust::Unclean) { Trust::Suspect } else { Trust::Unseen }
    }
}

/// Whether a node is in standby, and why. A later variant overrides an earlier one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standby {
    /// It is not.
    #[default]
    No,
    /// Its attribute says so, or it is still joining.
    Yes,
    /// An operation with `on-fail="standby"` has failed there.
    OnFail,
}

/// What a node is expected to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Intent {
    /// Nothing: it has stopped or not yet joined, or it is no member.
    #[default]
    None,
    /// To stay a member.
    Stay,
    /// To shut down.
    Leave,
}

/// What only remote nodes and guests have.
#[derive(Clone, Copy, Debug, Default)]
pub struct RemoteState {
    /// Whether the node must be restarted.
    pub requires_reset: bool,
    /// Whether it was fenced.
    pub was_fenced: bool,
    /// Whether it knows that it is in maintenance.
    pub knows_maintenance: bool,
    /// Whether resources may have outlived its fencing, but no probe may reach it before its unfencing.
    pub may_be_cut_off: bool,
}
