//! Bugs at the borders of the fencers. Each proves that the judge would notice it.

/// A bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// Agents that fail are reported as successful.
    FailureIsSuccess,
    /// The end of some agents is not reported.
    LostEnds,
    /// Fencers do not learn that others are gone.
    UnnoticedDeaths,
    /// Some messages of other fencers are missed.
    LostMessages,
    /// Histories of other fencers are missed.
    LostHistories,
    /// Devices run any number of agents at the same time.
    NoLimits,
    /// Devices run on nodes from which a constraint bans them.
    NoBans,
    /// Levels have only their first device.
    ShortLevels,
    /// Some clients' requests are lost.
    LostRequests,
    /// Some clients get their results twice.
    RepeatedResults,
    /// Fencers do not learn about devices.
    NoDevices,
    /// A failed operation is reported as successful on one node.
    DifferentReports,
}

impl Mutation {
    /// All bugs.
    pub const ALL: [Mutation; 12] = [
        Mutation::FailureIsSuccess,
        Mutation::LostEnds,
        Mutation::UnnoticedDeaths,
        Mutation::LostMessages,
        Mutation::LostHistories,
        Mutation::NoLimits,
        Mutation::NoBans,
        Mutation::ShortLevels,
        Mutation::LostRequests,
        Mutation::RepeatedResults,
        Mutation::NoDevices,
        Mutation::DifferentReports,
    ];
}
