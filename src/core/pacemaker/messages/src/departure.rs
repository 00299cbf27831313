//! The safeguards: rules by which Systole decides differently from every release of Pacemaker, and the switch for them.
//!
//! Upstream's behaviour is the default. A safeguard stays only while a test shows the harm that it prevents and `make parity`
//! passes with it. Code asks [`Safeguards::apply`] at the point where the decision would differ.

use core_cib_model::options::{ClusterOptions, SAFEGUARDS};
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
            /// All safeguards, in the order of the manual.
            pub const ALL: &[Departure] = &[$(Departure::$name,)+];

            /// Returns the name in the log and in [`Safeguards::PROPERTY`].
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Departure::$name => stringify!($name),)+
                }
            }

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
    OperationsAreAwaited: "Dependent actions wait for an operation that is still under way",
    ReconnectComesFirst: "A node is reconnected and probed before its resource is recovered",
    ReloadKeepsPromotion: "The reload of a promoted instance is recorded as a promotion",

    // Membership
    ControllersMayReturn: "A crashed controller gets time to return before its node is fenced",
    UnaccountedNodesAreLost: "A node that may run resources counts as lost because it has not reported them",
    DeletedNodesRejoin: "A running node joins again because the CIB has lost it",

    // Transitions
    NotificationsOutlastElections: "An instance is notified although its node is joining again",
    ShutdownAwaitsProbes: "A node shuts down only after its probes",
    InterruptedMigrationsEndCleanly: "An interrupted migration is completed, or else stopped on its target, too",
    MinoritiesSpareRemoteNodes: "A partition without quorum does not fence a remote node that others may have taken over",

    // Placement
    MandatoryColocationsAreInherited: "A resource with colocations of its own also obeys the mandatory ones of its group, clone or bundle",

    // Failures
    FailuresAwaitRecovery: "A failure does not expire before its recovery",

    // Fencing
    UnguardedNodesStopCleanly: "A node that lacks its watchdog stops its resources before it leaves",
    EarlierBootWasFenced: "A node keeps running because it was fenced before it started",
    RemoteNodesFenceThemselves: "sbd resets a remote node that loses the cluster, because watchdog fencing relies on that",
    GuestsStopEverywhere: "A guest counts as fenced only after its container has stopped on this node, too",
    ReturnedNodesAreFencedAgain: "A request does not share a fencing or unfencing whose target may have rebooted since",
    HungDelegatesComeLast: "Another node runs the fence device because the last attempt has timed out",
}

impl Departure {
    /// Returns the log line for a decision about `subject`.
    fn line(self, subject: impl Display) -> LogLine {
        LogLine::new(Level::Info, "departure", format!("{}: {subject} | rule={self:?}", self.text()))
    }
}

/// The safeguards that are turned on. By default, all are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Safeguards {
    disabled: Vec<Departure>,
    unknown: Vec<String>,
}

impl Safeguards {
    /// The cluster property that turns safeguards off.
    pub const PROPERTY: &str = SAFEGUARDS.name();

    /// Returns the safeguards that a cluster's options leave on.
    #[must_use]
    pub fn of(options: &ClusterOptions) -> Safeguards {
        Safeguards::parse(options.configured(SAFEGUARDS).unwrap_or_default())
    }

    /// Reads a value of [`Safeguards::PROPERTY`]: `all`, `none`, or names separated by commas or spaces. Case is ignored.
    #[must_use]
    pub fn parse(value: &str) -> Safeguards {
        let mut safeguards = Safeguards::default();
        let words = value.split(|character: char| character == ',' || character.is_whitespace());

        for word in words.filter(|word| !word.is_empty() && !word.eq_ignore_ascii_case("none")) {
            match Departure::ALL.iter().find(|departure| departure.name().eq_ignore_ascii_case(word)) {
                Some(departure) => safeguards.disabled.push(*departure),
                None if word.eq_ignore_ascii_case("all") => safeguards.disabled = Departure::ALL.to_vec(),
                None => safeguards.unknown.push(word.to_owned()),
            }
        }
        safeguards
    }

    /// Returns the words of the value that name no safeguard. The other words still apply.
    #[must_use]
    pub fn unknown_names(&self) -> &[String] {
        &self.unknown
    }

    /// Returns whether a safeguard is on, for code that only prepares its decision.
    #[must_use]
    pub fn is_on(&self, departure: Departure) -> bool {
        !self.disabled.contains(&departure)
    }

    /// Returns whether a safeguard decides about `subject`. If so, `log` gets the line that tells the administrator.
    pub fn apply(&self, departure: Departure, subject: impl Display, log: impl FnOnce(LogLine)) -> bool {
        let is_on = self.is_on(departure);
        if is_on {
            log(departure.line(subject));
        }
        is_on
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_lists_each_safeguard_with_what_it_prevents_and_costs() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../../docs/reference/safeguards.md");
        let page = std::fs::read_to_string(page).unwrap();

        let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` | "));
        let listed: Vec<&str> = rows.filter(|(_, cells)| cells.contains(" | ")).map(|(name, _)| name).collect();

        assert_eq!(listed, Departure::ALL.iter().map(|departure| departure.name()).collect::<Vec<_>>());
    }

    #[test]
    fn a_misspelt_name_does_not_affect_the_others() {
        let safeguards = Safeguards::parse("typo,\u{a0}controllersmayreturn ");

        assert_eq!(safeguards.unknown_names(), ["typo"]);
        assert!(!safeguards.is_on(Departure::ControllersMayReturn));
        assert!(safeguards.is_on(Departure::OperationsAreAwaited));
    }
}
