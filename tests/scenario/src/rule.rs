//! The rules that a Pacemaker cluster must keep.

/// What users rely on. The [`crate::Judge`] checks the first group in every run. Only the simulator can see the others.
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
    /// A stop that fails leads to fencing. No host is fenced without a cause, after a clean stop, or from another partition
    /// without quorum. Pacemaker ends on none. A reported success is true, and a level needs all its devices for that.
    Fencing,
    /// No resource starts on a host that needs unfencing.
    Unfencing,
    /// No resource is stopped or demoted without a cause. The death of one of Pacemaker's daemons is none.
    Stops,
    /// In a calm cluster, whatever runs is monitored.
    Monitors,
    /// The cluster becomes calm: all members with power are online, and the scheduler has nothing left to do.
    Calm,
    /// An idle DC has nothing to do: it needs no unrelated event, and no `cluster-recheck-interval`, to finish its work.
    Idle,
    /// In a calm cluster, all nodes have the same CIB, and it says what runs where.
    Truth,
    /// Everything runs when nothing prevents it, also if a node stays off.
    Running,

    // Inside the daemons of a simulated cluster.
    /// Whenever the DC plans, it has evidence of each resource that is active on its members. Only after the death of a
    /// member's executor may startup probes stand in for that. Whoever turns them off must keep a CIB manager running.
    Evidence,
    /// Apart from notifications, nodes run only what the DC orders whose cluster they have joined last.
    Orders,
    /// A failure counts once.
    Failures,
    /// An election needs at most as many votes as the square of the number of nodes, and no queue grows without bound.
    Bounds,
    /// After the faults, the CIB has the last value of each attribute.
    Attributes,
    /// After the faults, there is one DC that all members know, and it is idle.
    Leader,
    /// The CIB's feature set is never above that of the oldest member, and states have times only if that member reads them.
    FeatureSet,
    /// A story ends within a time that its timeouts bound, and what it does not concern is recovered without waiting for it.
    InTime,
    /// After the loss of a node, exactly those services stay down that `cluster-status check` has named.
    Forecast,
    /// The journal of `cluster-status` has the true causes and downtimes, on each member that has stayed up.
    Journal,
    /// With at most one fault, the safeguards add no fencing, stop or downtime.
    Safeguards,
    /// Corosync keeps its own guarantees.
    Corosync,
    /// No daemon panics.
    Panic,
    /// The same seed gives the same run.
    Determinism,

    // Between fencers, which are also simulated alone.
    /// Each fencing request gets one result.
    Answers,
    /// All fencers report the same end of an operation, once.
    Agreement,
    /// A device runs only where it may, for a request, and no more agents than its limit.
    Devices,
    /// A node fences itself only if no other one can.
    Others,
    /// No fencer waits for anything when all is done, and all histories are equal.
    Leftovers,
    /// After the faults, a fencing request succeeds if a device can fence the target.
    Recovery,
}

/// A rule that does not hold, and what happened instead.
pub type Flaw = (Rule, String);

/// The result of a check.
pub type Verdict = Result<(), Flaw>;
