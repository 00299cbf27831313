//! The rules by which Systole decides differently from every release of Pacemaker.
//!
//! Upstream's behaviour is the default. A rule stays only while a test shows the harm that it prevents and `make parity` passes
//! with it. Whoever applies one logs [`Departure::line`], so that an administrator can tell these decisions from upstream's.

use core_types::{Level, LogLine};
use std::fmt::Display;

/// Declares the departures. The text of each is both its documentation and its log message.
macro_rules! departures {
    ($($name:ident: $text:literal,)+) => {
        /// A deliberate difference from upstream in a decision.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Departure {
            $(#[doc = $text] $name,)+
        }

        impl Departure {
            fn text(self) -> &'static str {
                match self {
                    $(Departure::$name => $text,)+
                }
            }
        }
    };
}

departures! {
    // Where a resource may be active
    EvidenceOutlivesHistory: "A resource may be active although its history does not show that",
    StopsOutliveHistory: "A history is deleted because its resource has stopped since",
    OperationsAreAwaited: "Dependent actions wait for an operation that is still under way",
    ReconnectComesFirst: "A node is reconnected and probed before its resource is recovered",
    RestartForcesProbes: "Probes are enabled because a controller has crashed",
    PendingEntriesComeFirst: "An operation is given up because its pending entry may not have reached the other members",
    UnfinishedOperationsFail: "An operation without a result counts as timed out",
    ReloadKeepsPromotion: "The reload of a promoted instance is recorded as a promotion",

    // Membership
    ControllersMayReturn: "A crashed controller gets time to return before its node is fenced",
    UnaccountedNodesAreLost: "A node that may run resources counts as lost because it has not reported them",
    DeletedNodesRejoin: "A running node joins again because the CIB has lost it",

    // Transitions
    PlansAwaitAttributes: "The scheduler waits for node attributes that are on their way to the CIB",
    ScoresAwaitResults: "The scheduler waits briefly for the result of the agent that has changed a promotion score",
    FollowUp: "Work that the last transition has left is done without waiting for an event",
    ReturningRemotesAreConnected: "A remote node is reconnected without waiting for an event",
    TransitionsOutlastReplacement: "The election after a replaced CIB waits for the running transition",
    NotificationsOutlastElections: "An instance is notified although its node is joining again",
    OutagesComeFirst: "On a busy node, resources that are down start before others move",
    ShutdownAwaitsProbes: "A node shuts down only after its other operations",
    InterruptedMigrationsEndCleanly: "A migration that cannot be completed is stopped on its target, too",
    LoopsAreBroken: "An ordering is dropped because the transition would wait for itself",

    // Failures
    FailuresAwaitRecovery: "A failure does not expire before its recovery",
    ClearedFailuresAreRechecked: "A resource is checked again because its failure was cleared before its recovery",
    LostConnectionsFail: "The loss of a remote connection is a failure although no monitor was running",

    // Fencing
    UnfencingAwaitsJoin: "A node is unfenced only after its controller has joined",
    OtherFencingIsAwaited: "A request to fence waits for a fencing that is already under way",
    MissingDevicesAreRetried: "Fencing is tried again because the fencers may not know their devices yet",
    EarlierBootWasFenced: "A node keeps running because it was fenced before it started",
    HungDelegatesComeLast: "Another node runs the fence device because the last attempt has timed out",
}

impl Departure {
    /// Returns the log line for a decision about `subject`.
    pub fn line(self, subject: impl Display) -> LogLine {
        LogLine::new(Level::Info, "departure", format!("{}: {subject} | rule={self:?}", self.text()))
    }
}
