//! The rules of the judge.

/// What users rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// No resource runs twice unless it is cloned, and none is promoted twice.
    Once,
    /// A resource starts after what it needs has started or was promoted, and stops before that begins to end.
    Order,
    /// In a calm cluster, mandatory colocations and bans hold.
    Together,
    /// An action runs at most once for each cause, and a migration is not followed by a start.
    Repeat,
    /// A stop that fails leads to fencing. No host is fenced without a cause, pacemaker ends on none, and a reported success is true.
    Fencing,
    /// No resource starts on a host that needs unfencing.
    Unfencing,
    /// No resource is stopped or demoted without a cause.
    Stops,
    /// In a calm cluster, whatever runs is monitored.
    Monitors,
    /// The cluster becomes calm: all members with power are online, and the scheduler has nothing left to do.
    Calm,
    /// An idle DC has nothing to do: it needs no unrelated event, and no `cluster-recheck-interval`, to finish its work.
    Idle,
    /// In a calm cluster, the CIB says what runs where.
    Truth,
    /// Everything runs when nothing prevents it.
    Running,
}

/// A rule that does not hold, and what happened instead.
pub(crate) type Verdict = Result<(), (Rule, String)>;
