//! Selects the safeguards that can apply to a configuration.

use crate::{Finding, Severity};
use core_cib_model::{meta::FAILURE_TIMEOUT, options::WATCHDOG_TIMEOUT, values::WatchdogTimeout};
use core_messages::departure::Departure;
use core_status::{RscFlags, Status};
use core_types::Change;

/// What a configuration must have for a safeguard to apply.
#[derive(Clone, Copy)]
enum Need {
    Resources,
    Flag(RscFlags),
    FailureTimeout,
    Guests,
    RemoteNodes,
    Fencing,
    Watchdog,
    Release(Change),
}

impl Need {
    fn is_met(self, status: &Status) -> bool {
        let mut resources = status.resources.ids().filter(|rsc| !status[*rsc].is(RscFlags::ORPHAN));
        match self {
            Need::Resources => resources.next().is_some(),
            Need::Flag(flag) => resources.any(|rsc| status[rsc].is(flag)),
            Need::FailureTimeout => resources.any(|rsc| status.resources.meta(rsc, FAILURE_TIMEOUT).is_some()),
            Need::Guests => status.nodes.ids().any(|node| status.is_guest(node)),
            Need::RemoteNodes => status.nodes.ids().any(|node| status.is_remote(node)),
            Need::Release(change) => status.has(change),
            Need::Fencing => status.options.fencing_enabled,
            Need::Watchdog => status.options.all.get(WATCHDOG_TIMEOUT) != WatchdogTimeout::Off,
        }
    }
}

/// Returns what a safeguard needs, and what an administrator would notice of it.
fn look_up(safeguard: Departure) -> (&'static [Need], &'static str) {
    use Need::{FailureTimeout, Fencing, Flag, Guests, Release, RemoteNodes, Resources, Watchdog};
    match safeguard {
        Departure::EvidenceOutlivesHistory => (
            &[Resources],
            "after a refresh or a crash, a resource that may still run is probed before it starts elsewhere",
        ),
        Departure::OperationsAreAwaited => {
            (&[Resources], "a new DC waits for running operations before it acts on their resources")
        }
        Departure::ReconnectComesFirst => {
            (&[Guests], "a guest whose connection is down is reconnected before it is restarted")
        }
        Departure::ReloadKeepsPromotion => {
            (&[Flag(RscFlags::PROMOTABLE)], "a reloaded primary still counts as promoted, so no second one is promoted")
        }
        Departure::ControllersMayReturn => {
            (&[Fencing], "a crashed controller gets some seconds to return before its node is fenced")
        }
        Departure::UnaccountedNodesAreLost => {
            (&[Fencing], "a node that leaves without stopping or reporting its resources is fenced")
        }
        Departure::DeletedNodesRejoin => {
            (&[Fencing], "a running node whose state was deleted from the CIB joins again, and is not fenced")
        }
        Departure::NotificationsOutlastElections => {
            (&[Flag(RscFlags::NOTIFY)], "clones get their notifications during an election, too")
        }
        Departure::ShutdownAwaitsProbes => (&[Resources], "a node finishes its probes before it shuts down"),
        Departure::InterruptedMigrationsEndCleanly => (
            &[Flag(RscFlags::ALLOW_MIGRATE)],
            "an interrupted live migration is completed, or else stopped on both nodes",
        ),
        Departure::MinoritiesSpareRemoteNodes => {
            (&[Fencing, RemoteNodes], "a partition without quorum does not fence a remote node")
        }
        Departure::MandatoryColocationsAreInherited => (
            &[Resources, Release(Change::FirstInheritedColocationRepeats)],
            "a group obeys its mandatory colocations even if a member has colocations of its own",
        ),
        Departure::FailuresAwaitRecovery => {
            (&[FailureTimeout], "a failure does not expire before the failed resource was recovered")
        }
        Departure::UnguardedNodesStopCleanly => {
            (&[Watchdog], "a node without a running sbd stops its resources before it leaves")
        }
        Departure::EarlierBootWasFenced => {
            (&[Fencing], "a node that has rebooted before its fencing was reported stays in the cluster")
        }
        Departure::RemoteNodesFenceThemselves => {
            (&[Watchdog, RemoteNodes], "sbd resets a remote node that loses the cluster and is not reconnected in time")
        }
        Departure::GuestsStopEverywhere => {
            (&[Fencing, Guests], "a guest that may be active on several nodes is stopped on all before its recovery")
        }
        Departure::ReturnedNodesAreFencedAgain => {
            (&[Fencing], "a fencing from before a node's reboot does not count for a later request")
        }
        Departure::HungDelegatesComeLast => {
            (&[Fencing], "after a fence agent has timed out, another node makes the next attempt")
        }
    }
}

/// Returns what a safeguard does, as a clause.
pub(super) fn describe(safeguard: Departure) -> &'static str {
    look_up(safeguard).1
}

/// Returns a remark for each safeguard that is on and can apply.
#[must_use]
pub fn find_relevant(status: &Status) -> Vec<Finding> {
    let remark = |safeguard: &Departure| {
        let (needs, text) = look_up(*safeguard);
        let name = safeguard.name();
        let can_apply = status.options.safeguards.is_on(*safeguard) && needs.iter().all(|need| need.is_met(status));
        can_apply.then(|| Finding::new(Severity::Ok, "safeguard", name, format!("{name}: {text}")))
    };
    Departure::ALL.iter().filter_map(remark).collect()
}
