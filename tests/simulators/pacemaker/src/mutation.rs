//! Bugs at the borders of the daemons. Each proves that the judge would notice it.

use crate::Cluster;

/// A bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// Fence devices report success without turning the node off.
    LyingDevice,
    /// Resource agents report that a resource has stopped, but it runs.
    LyingAgent,
    /// All partitions have quorum.
    AlwaysQuorate,
    /// CIB managers miss some messages of other nodes.
    MissedChanges,
    /// Controllers miss some messages of other nodes.
    MissedOrders,
    /// Controllers get no answers of the CIB manager.
    LostAnswers,
    /// Controllers get no results of operations.
    LostResults,
    /// Controllers get no results of fencing.
    LostFencing,
    /// Controllers get no notifications of the CIB.
    LostNotifications,
    /// Controllers get notifications of the CIB twice.
    RepeatedNotifications,
    /// Attribute daemons miss some messages of other nodes.
    MissedValues,
    /// Controllers get no metadata of agents.
    LostMetadata,
    /// Controllers get no transitions from the scheduler.
    LostPlans,
    /// `pacemakerd` does not start daemons again that have died.
    NoRestart,
}

impl Mutation {
    /// All bugs.
    pub const ALL: [Mutation; 14] = [
        Mutation::LyingDevice,
        Mutation::LyingAgent,
        Mutation::AlwaysQuorate,
        Mutation::MissedChanges,
        Mutation::MissedOrders,
        Mutation::LostAnswers,
        Mutation::LostResults,
        Mutation::LostFencing,
        Mutation::LostNotifications,
        Mutation::RepeatedNotifications,
        Mutation::MissedValues,
        Mutation::LostMetadata,
        Mutation::LostPlans,
        Mutation::NoRestart,
    ];
}

/// Part of the messages that are missed, per mille.
const MISSED: u32 = 50;

impl Cluster {
    /// Returns whether this bug is injected in the run.
    pub(crate) fn has_mutation(&self, mutation: Mutation) -> bool {
        self.mutation == Some(mutation)
    }

    /// Returns whether the next message is dropped: true at random ([`MISSED`]) if this bug is injected, else false.
    pub(crate) fn drops_message(&mut self, mutation: Mutation) -> bool {
        self.has_mutation(mutation) && self.random.permille(MISSED)
    }
}
