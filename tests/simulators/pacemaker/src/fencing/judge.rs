//! Checks what users of fencers rely on ([`Rule`]).

use super::devices::Topology;
use core_messages::fencer::{FenceResult, HistoryEntry, Options};
use scenario::{Flaw, Rule};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long messages and a timeout's margin may keep an operation alive after its result.
const LATE_FENCING_MAX: Duration = Duration::from_secs(60);

/// A client's request.
#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) node: usize,
    /// Life of the node's fencer.
    pub(super) life: u64,
    pub(super) target: String,
    pub(super) options: Options,
    /// Time at which the first of the requests began that could be merged with this one.
    pub(super) since: Duration,
    pub(super) at: Duration,
    pub(super) result: Option<(Duration, FenceResult)>,
}

/// A running agent that fences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) node: String,
    pub(super) device: String,
    pub(super) action: String,
    pub(super) target: String,
}

/// What happened, and the first violation.
#[derive(Default)]
pub(super) struct Judge {
    violation: Option<Flaw>,
    pub(super) requests: BTreeMap<i32, Request>,
    /// Time of the last success of each device for each target.
    successes: BTreeMap<(String, String), Duration>,
    /// Attempts of nodes with devices for targets, with the time of the last one.
    attempts: BTreeMap<(String, String, String), Duration>,
    /// Whether operations succeeded, by id.
    ends: BTreeMap<String, bool>,
    /// Ends that fencers reported, by node, life and id.
    reports: BTreeSet<(usize, u64, String)>,
    pub(super) fencings: usize,
}

impl Judge {
    /// Returns the first violated rule with its description, if any.
    pub(super) fn violation(&self) -> Option<&Flaw> {
        self.violation.as_ref()
    }

    /// Records the violation of a rule. Only the first violation of a run is kept.
    pub(super) fn record_violation(&mut self, rule: Rule, text: impl Into<String>) {
        self.violation.get_or_insert_with(|| (rule, text.into()));
    }

    /// Returns when the current fencing of a target began, or `None` if there is no request for it. A request counts
    /// until [`LATE_FENCING_MAX`] after its result.
    pub(super) fn fencing_start_time(&self, target: &str, now: Duration) -> Option<Duration> {
        let is_open = |request: &&Request| {
            request.target == target && request.result.as_ref().is_none_or(|(end, _)| *end + LATE_FENCING_MAX >= now)
        };
        self.requests.values().filter(is_open).map(|request| request.since).min()
    }

    /// Checks that a power action may start: it is requested, allowed, within the device's limit, and `on` follows
    /// `off`. A node may fence itself only after all `others`, which can use the device too, have tried. `running` are
    /// the fencer's other power actions.
    pub(super) fn check_agent_start(
        &mut self,
        topology: &Topology,
        run: &Run,
        running: &[Run],
        others: &[&str],
        now: Duration,
    ) {
        let Run { node, device, action, target } = run;
        let text = format!("{device} runs '{action}' for {target} on {node}");
        let same = running.iter().filter(|other| other.node == *node && other.device == *device).count();
        let limit = topology.device(device).and_then(|device| device.limit);
        if limit.is_some_and(|limit| same >= limit) {
            self.record_violation(Rule::Devices, format!("{text} with {same} others"));
        }
        if !topology.can_use(node, device, target) {
            self.record_violation(Rule::Devices, format!("{text}, which it may not"));
        }
        let Some(since) = self.fencing_start_time(target, now) else {
            return self.record_violation(Rule::Devices, format!("{text} without a request"));
        };
        let has_tried = |other: &&&str| {
            let attempt = ((**other).to_owned(), device.clone(), target.clone());
            self.attempts.get(&attempt).is_some_and(|at| *at >= since)
        };
        if node == target && others.iter().any(|other| !has_tried(&other)) {
            self.record_violation(Rule::Others, format!("{text}, but one of {others:?} could do that"));
        }
        self.attempts.insert((node.clone(), device.clone(), target.clone()), now);
        let all_off = || {
            topology
                .fencing_alternatives(target)
                .iter()
                .any(|way| way.iter().all(|device| self.has_fenced_since(device, target, since)))
        };
        if action == "on" && !all_off() {
            self.record_violation(Rule::Fencing, format!("{text} before it is off"));
        }
    }

    /// Returns whether a device has fenced the target at or after `since`.
    fn has_fenced_since(&self, device: &str, target: &str, since: Duration) -> bool {
        self.successes.get(&(device.to_owned(), target.to_owned())).is_some_and(|at| *at >= since)
    }

    /// Records that a device has fenced a node.
    pub(super) fn record_fencing(&mut self, device: &str, target: &str, now: Duration) {
        self.fencings += 1;
        self.successes.insert((device.to_owned(), target.to_owned()), now);
    }

    /// Records a request's result. Reports a violation for a second result, or for a success although the target was
    /// neither fenced nor manually confirmed.
    pub(super) fn check_result(&mut self, topology: &Topology, call: i32, result: FenceResult, now: Duration) {
        let Some(request) = self.requests.get_mut(&call) else { return };
        if request.result.is_some() {
            return self.record_violation(Rule::Answers, format!("call {call} has two results"));
        }
        let is_success = result.is_success();
        request.result = Some((now, result));
        let Request { target, since, options, .. } = request.clone();
        let is_fenced = topology
            .fencing_alternatives(&target)
            .iter()
            .any(|way| way.iter().all(|device| self.has_fenced_since(device, &target, since)));
        let confirmed = |request: &Request| request.target == target && request.options.contains(Options::CONFIRMED);
        if is_success && !is_fenced && !options.contains(Options::CONFIRMED) && !self.requests.values().any(confirmed) {
            self.record_violation(Rule::Fencing, format!("call {call} reports that {target} was fenced"));
        }
    }

    /// Checks a fencer's notification that the operation `id` has ended: it must come only once. If the cluster was
    /// stable (`is_stable`), the result must equal the first one that any fencer reported.
    pub(super) fn check_end_notification(
        &mut self,
        (node, life): (usize, u64),
        id: String,
        is_success: bool,
        is_stable: bool,
    ) {
        if *self.ends.entry(id.clone()).or_insert(is_success) != is_success && is_stable {
            self.record_violation(Rule::Agreement, format!("operation {id} ended well only on some nodes"));
        }
        if !self.reports.insert((node, life, id.clone())) {
            self.record_violation(Rule::Agreement, format!("n{} reports the end of operation {id} twice", node + 1));
        }
    }

    /// Checks that all histories are equal and that no operation is pending.
    pub(super) fn compare_histories(&mut self, histories: &[Vec<HistoryEntry>]) {
        let summary = |history: &Vec<HistoryEntry>| {
            // partitions may have seen the success of another delegate, at another time
            let entry = |entry: &HistoryEntry| {
                let HistoryEntry { target, action, origin, state, .. } = entry.clone();
                (target, action, origin, state as i32)
            };
            let mut entries: Vec<_> = history.iter().map(entry).collect();
            entries.sort();
            entries
        };
        if let Some(entry) = histories.iter().flatten().find(|entry| !entry.state.has_ended()) {
            self.record_violation(Rule::Leftovers, format!("an operation is still pending: {entry:?}"));
        }
        let all: Vec<_> = histories.iter().map(summary).collect();
        for (one, other) in all.iter().zip(all.iter().skip(1)).filter(|(one, other)| one != other) {
            let extra = one.iter().chain(other).find(|entry| !one.contains(entry) || !other.contains(entry));
            let counts = (one.len(), other.len());
            self.record_violation(Rule::Leftovers, format!("two histories of {counts:?} operations differ: {extra:?}"));
        }
    }
}
