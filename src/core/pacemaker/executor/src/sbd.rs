//! What sbd learns about a remote node. The reference has no counterpart.
//!
//! sbd reads the CIB only after `pacemakerd` has accepted it, and the reference's remote daemon accepts nobody there. Such a node
//! keeps its watchdog alive when it is cut off. Here, sbd gets the answers of a `pacemakerd`, so that it guards the node:
//!
//! - While the cluster relies on the node's watchdog, as a controller's last check has said. Otherwise, sbd waits for the socket, and resets nothing.
//! - Until the newest controller leaves a node on which no resource is active, or that is in maintenance mode. sbd then waits for
//!   the socket again. A controller that is cut off does not leave: its connection stays open.
//!
//! Left to sbd: the reset, when it has not seen the node online in the CIB for its timeout.

use core_agents::ocf;
use core_cib_model::values::{Task, WatchdogTimeout};
use core_messages::{
    executor::{Operation, options},
    launcher::{self, Health},
};
use core_types::Release;
use core_xml::Document;
use std::{collections::BTreeSet, time::Duration};

/// Maximum number of resources that are known as active. A node that reaches it is guarded until its daemon ends.
const ACTIVE_MAX: usize = 10_000;
/// Interval at which upstream's controller is made to repeat its check.
const PROMPT_INTERVAL: Duration = Duration::from_secs(60);

/// What an executor has to do. A later variant includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Workload {
    Idle,
    /// It has recurring operations.
    Monitoring,
    /// A one-time operation is under way.
    Busy,
}

/// Whether sbd must guard the node, and when the cluster was last reachable.
#[derive(Clone, Debug, Default)]
pub(crate) struct Guard {
    /// Whether the cluster takes the node for fenced some time after its loss. Otherwise, a reset prevents nothing.
    is_needed: bool,
    /// The monotonic time from which the controller may be prompted again.
    next_prompt: Duration,
    /// The resources whose last result does not show them as stopped. They may have been unregistered since.
    active: BTreeSet<String>,
    /// Whether the newest controller has left while no operation was under way.
    is_left: bool,
    /// Whether the node is in maintenance mode, if the newest controller has said so.
    is_in_maintenance: Option<bool>,
    /// Whether its last request about a resource has cancelled the last monitor. Upstream's controller gives no other sign of
    /// maintenance mode.
    has_cancelled_all: bool,
    /// Whether a controller has sent something since the last ping.
    has_contact: bool,
    /// The time of the last ping that followed a contact, in seconds since 1970.
    last_contact: u64,
}

impl Guard {
    /// Returns whether the cluster does not rely on a reset, or has left the node with nothing that it could start a second time.
    pub(crate) fn is_released(&self) -> bool {
        let is_harmless = self.active.is_empty() || self.is_in_maintenance.unwrap_or(self.has_cancelled_all);
        !self.is_needed || (self.is_left && is_harmless)
    }

    /// Records a check with these option bits. It has `stonith-watchdog-timeout` only if that applies to this node.
    pub(crate) fn handle_check(&mut self, timeout: Option<&str>, bits: i32) {
        let is_on = timeout.is_some_and(|text| WatchdogTimeout::parse(text) != WatchdogTimeout::Off);
        self.is_needed = is_on && bits & options::UNGUARDED == 0;
    }

    /// Returns whether to prompt the controller for a check now. Systole's, which announces its mode, sends checks unasked.
    pub(crate) fn take_prompt(&mut self, now: Duration) -> bool {
        let is_due = self.is_in_maintenance.is_none() && now >= self.next_prompt;
        if is_due {
            self.next_prompt = now + PROMPT_INTERVAL;
        }
        is_due
    }

    /// Records that a controller has signed on.
    pub(crate) fn handle_arrival(&mut self) {
        self.is_left = false;
        self.next_prompt = Duration::ZERO;
        self.is_in_maintenance = None;
        self.has_cancelled_all = false;
        self.record_contact();
    }

    /// Records that the newest controller has left.
    pub(crate) fn handle_departure(&mut self, workload: Workload) {
        self.is_left = workload != Workload::Busy;
        self.has_cancelled_all &= workload == Workload::Idle;
    }

    /// Records what a request with these option bits says about maintenance mode.
    pub(crate) fn handle_request(&mut self, operation: Operation, bits: i32) {
        if bits & (options::MANAGED | options::IN_MAINTENANCE) != 0 {
            self.is_in_maintenance = Some(bits & options::IN_MAINTENANCE != 0);
        }
        if matches!(operation, Operation::Execute | Operation::Cancel) {
            self.has_cancelled_all = operation == Operation::Cancel;
        }
    }

    /// Records that a controller has sent something.
    pub(crate) fn record_contact(&mut self) {
        self.has_contact = true;
    }

    /// Records what the OCF exit code of an action says about its resource.
    pub(crate) fn handle_result(&mut self, resource: &str, action: &Task, is_recurring: bool, code: i32) {
        let is_stopped = match (action, code) {
            (Task::Notify | Task::MetaData | Task::Validate, _) => return,
            (Task::Stop, ocf::OK) | (Task::Monitor, ocf::NOT_RUNNING) => true,
            // the cluster does not stop a resource after such a probe
            (Task::Monitor, ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER) => !is_recurring,
            _ => false,
        };
        if self.active.len() >= ACTIVE_MAX {
            return;
        }
        if is_stopped {
            self.active.remove(resource);
        } else if !self.active.contains(resource) {
            self.active.insert(resource.to_owned());
        }
    }

    /// Returns the answer to a ping at `epoch`, in seconds since 1970. A release is announced only if `can_stop`.
    pub(crate) fn answer(&mut self, ping: &Document, can_stop: bool, epoch: u64, release: Release) -> Document {
        if std::mem::take(&mut self.has_contact) {
            self.last_contact = epoch;
        }
        let state = if can_stop && self.is_released() { Health::STOPPED } else { Health::RUNNING };
        launcher::pong(ping, state, self.last_contact, release)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether a node is released whose controller leaves after these results of one resource.
    fn is_released_after(results: &[(&str, bool, i32)]) -> bool {
        let mut guard = Guard { is_needed: true, ..Guard::default() };
        for (action, is_recurring, code) in results {
            guard.handle_result("r", &Task::of(action), *is_recurring, *code);
        }
        guard.handle_departure(Workload::Idle);
        guard.is_released()
    }

    #[test]
    fn a_node_is_released_only_if_its_resources_are_known_to_be_stopped() {
        let start = ("start", false, ocf::OK);
        assert!(is_released_after(&[("monitor", false, ocf::NOT_RUNNING)]));
        assert!(is_released_after(&[("monitor", false, ocf::NOT_INSTALLED)]));
        assert!(is_released_after(&[start, ("stop", false, ocf::OK), ("notify", false, ocf::OK)]));
        assert!(!is_released_after(&[start]));
        assert!(!is_released_after(&[("start", false, ocf::NOT_RUNNING)]));
        assert!(!is_released_after(&[("monitor", false, ocf::OK)]));
        assert!(!is_released_after(&[start, ("monitor", true, ocf::NOT_INSTALLED)]));
        assert!(!is_released_after(&[start, ("stop", false, ocf::NOT_INSTALLED)]));
    }

    #[test]
    fn a_node_with_an_active_resource_is_released_only_in_maintenance_mode() {
        let (run, cancel) = ((Operation::Execute, 0), (Operation::Cancel, 0));
        let (managed, in_maintenance) =
            ((Operation::Poke, options::MANAGED), (Operation::Poke, options::IN_MAINTENANCE));
        for (requests, workload, is_released) in [
            ([managed, in_maintenance], Workload::Idle, true),
            ([in_maintenance, managed], Workload::Idle, false),
            // The controller has crashed just before a stop.
            ([managed, cancel], Workload::Idle, false),
            ([run, cancel], Workload::Idle, true),
            ([run, cancel], Workload::Monitoring, false),
            ([cancel, run], Workload::Idle, false),
        ] {
            let mut guard = Guard { is_needed: true, ..Guard::default() };
            guard.handle_result("r", &Task::Start, false, ocf::OK);
            requests.iter().for_each(|(operation, bits)| guard.handle_request(*operation, *bits));
            assert!(!guard.is_released());

            guard.handle_departure(workload);
            assert_eq!(guard.is_released(), is_released, "{requests:?} {workload:?}");
        }
    }

    #[test]
    fn a_node_with_too_many_active_resources_stays_guarded() {
        let mut guard = Guard { is_needed: true, ..Guard::default() };
        for action in ["start", "stop"] {
            (0..=ACTIVE_MAX)
                .for_each(|number| guard.handle_result(&number.to_string(), &Task::of(action), false, ocf::OK));
        }
        guard.handle_departure(Workload::Idle);
        assert_eq!((guard.active.len(), guard.is_released()), (ACTIVE_MAX, false));
    }
}
