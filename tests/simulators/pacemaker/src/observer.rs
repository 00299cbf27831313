//! Checks the rules about what happens inside the daemons, which [`scenario::Judge`] cannot see, and keeps the first violation
//! that either of them finds.

use crate::{node::Node, part::Part};
use core_executor::OperationId;
use scenario::{Command, Configuration, Daemon, Flaw, Resource, Rule, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The first violation, and what is needed to recognise one.
#[derive(Clone, Default)]
pub(crate) struct Observer {
    violation: Option<Flaw>,
    /// The first violation of [`Rule::Evidence`]. The run goes on, to show whether that does harm.
    pub(crate) lack_of_evidence: Option<String>,
    /// The source of the last migration of a resource to a node.
    pub(crate) migration_sources: BTreeMap<(usize, Resource), usize>,
    /// Whether the cluster looks for active resources.
    has_probes: bool,
    /// Whether resources only fail by crashes, and nodes are only fenced because they are lost. Only then do fail counts and
    /// clean stops follow simple rules.
    is_simple: bool,
    /// Nodes on which pacemaker has ended as a user wanted.
    stopped: BTreeMap<usize, CleanStop>,
    /// Resources that may have been active when their node's executor died, and that were not monitored since.
    unrecorded: BTreeSet<(usize, Resource)>,
    /// The CIB managers that were running when each resource became active on a node.
    activations: BTreeMap<(usize, Resource), Witnesses>,
    /// When a DC last requested the fencing of each node.
    requested: BTreeMap<usize, Duration>,
    pub(crate) fencings: usize,
    pub(crate) starts: usize,
    /// Monitors that fail.
    failed: BTreeSet<(usize, u64, OperationId)>,
    /// Failures of a node's resource that happened, minus those that were counted.
    failures: BTreeMap<(String, Resource), i32>,
    /// When something last happened to a daemon, a node or the network.
    pub(crate) last_disturbance: Duration,
    /// Votes since then.
    votes: usize,
    last_vote: Duration,
}

/// The orderly end of pacemaker on a node.
#[derive(Clone)]
struct CleanStop {
    at: Duration,
    /// When the other nodes' CIB managers have all ended, the node is unseen, and startup fencing applies.
    witnesses: Witnesses,
}

/// The CIB managers that were running at some time, by their nodes and lives. Only they have the status of that time.
#[derive(Clone)]
struct Witnesses(Vec<(usize, u64)>);

impl Witnesses {
    fn among<'a>(nodes: impl Iterator<Item = (usize, &'a Node)>) -> Witnesses {
        let running = nodes.filter(|(_, node)| node.is_running(Part::Cib));
        Witnesses(running.map(|(index, node)| (index, node.life(Part::Cib))).collect())
    }

    fn have_ended(&self, nodes: &[Node]) -> bool {
        self.0.iter().all(|(node, life)| nodes[*node].life(Part::Cib) != *life)
    }
}

/// Time without votes after which the next one belongs to another election.
const ELECTION: Duration = Duration::from_secs(2);

/// Maximum number of requests of a controller without an answer.
const CALLS_MAX: usize = 1000;

impl Observer {
    /// Creates the observer of a cluster. In the model cluster, the judge knows the causes of fencings and failures.
    pub(crate) fn new(configuration: &Configuration) -> Observer {
        Observer { has_probes: configuration.has_probes(), is_simple: !configuration.is_model(), ..Observer::default() }
    }

    /// Returns the first violated rule with its description, if any.
    pub(crate) fn violation(&self) -> Option<&Flaw> {
        self.violation.as_ref()
    }

    /// Records the violation of a rule. Only the first violation of a run is kept.
    pub(crate) fn record_violation(&mut self, rule: Rule, text: impl Into<String>) {
        self.violation.get_or_insert_with(|| (rule, text.into()));
    }

    /// Returns the result of one of the judge's checks, or records the violation that it has found.
    pub(crate) fn accept<T>(&mut self, verdict: Result<T, Flaw>) -> Option<T> {
        verdict.map_err(|(rule, text)| self.record_violation(rule, text)).ok()
    }

    /// Records a step of the scenario.
    pub(crate) fn record_step(&mut self, step: Step, now: Duration) {
        match step {
            Step::AwaitHealth(_) => return,
            Step::Freeze(_, Daemon::Corosync) => {}
            Step::Misbehave(..) | Step::Freeze(..) | Step::Run(_, Command::Fence(_)) => self.is_simple = false,
            _ => {}
        }
        self.record_disturbance(now);
    }

    /// Records that something happened to a daemon, a node or the network, and resets the count of election votes.
    pub(crate) fn record_disturbance(&mut self, now: Duration) {
        (self.last_disturbance, self.votes) = (now, 0);
    }

    /// Records that pacemaker has stopped cleanly on a node. Fencing that node afterwards is a violation.
    pub(crate) fn record_clean_stop(&mut self, nodes: &[Node], node: usize, now: Duration) {
        let witnesses = Witnesses::among(nodes.iter().enumerate().filter(|(index, _)| *index != node));
        self.stopped.insert(node, CleanStop { at: now, witnesses });
    }

    /// Records the death of a node's executor, which has run or was running the agents of these resources.
    pub(crate) fn record_executor_loss(&mut self, node: usize, resources: impl Iterator<Item = Resource>) {
        self.unrecorded.extend(resources.map(|resource| (node, resource)));

        // Until `migrate_from`, the target's executor knows nothing of a resource that has migrated from here.
        let arrivals = self.migration_sources.iter().filter(|(_, source)| **source == node);
        self.unrecorded.extend(arrivals.map(|(place, _)| *place));
    }

    /// Records that a resource has become active on a node.
    pub(crate) fn record_activation(&mut self, nodes: &[Node], node: usize, resource: Resource) {
        self.activations.insert((node, resource), Witnesses::among(nodes.iter().enumerate()));
    }

    /// Returns whether a DC may be left to find a resource by its startup probe, because the executor's memory of it is gone.
    pub(crate) fn may_need_probe(&self, nodes: &[Node], node: usize, resource: Resource) -> bool {
        let is_forgotten = self.activations.get(&(node, resource)).is_some_and(|seen| seen.have_ended(nodes));

        (self.has_probes || is_forgotten) && self.unrecorded.contains(&(node, resource))
    }

    /// Records that pacemaker starts again on a node, which may therefore be fenced again.
    pub(crate) fn record_restart(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Records a node's power loss. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_power_loss(&mut self, node: usize) {
        self.unrecorded.retain(|(own, _)| *own != node);
        self.stopped.remove(&node);
    }

    /// Records the death of a node's corosync. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_corosync_loss(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Records the result of a recurring monitor, which `run` identifies. Failures in a row count as one.
    pub(crate) fn record_monitor_result(
        &mut self,
        node: &str,
        resource: Resource,
        run: (usize, u64, OperationId),
        has_failed: bool,
    ) {
        self.unrecorded.remove(&(run.0, resource));
        if !has_failed {
            self.failed.remove(&run);
        } else if self.failed.insert(run) {
            *self.failures.entry((node.to_owned(), resource)).or_default() += 1;
        }
    }

    /// Checks that an increment of a fail count matches a failure that was not counted yet.
    pub(crate) fn check_fail_count_increment(&mut self, node: &str, resource: Resource) {
        let left = self.failures.entry((node.to_owned(), resource)).or_default();
        *left -= 1;
        if *left < 0 && self.is_simple {
            self.record_violation(Rule::Failures, format!("a failure of {resource:?} on {node} counts twice"));
        }
    }

    /// Counts a vote in an election. Reports a violation for more than `nodes` squared votes, or if the sender has more
    /// than [`CALLS_MAX`] open `calls`.
    pub(crate) fn check_vote(&mut self, nodes: usize, calls: usize, now: Duration) {
        if now > self.last_vote + ELECTION {
            self.votes = 0;
        }
        (self.votes, self.last_vote) = (self.votes + 1, now);
        if self.votes > nodes * nodes {
            self.record_violation(Rule::Bounds, format!("{} votes of {nodes} nodes", self.votes));
        }
        if calls > CALLS_MAX {
            self.record_violation(Rule::Bounds, format!("{calls} open requests"));
        }
    }

    /// Records a DC's fencing request. Reports a violation if the DC has no quorum and the target is outside `reached`,
    /// the DC's partition.
    pub(crate) fn check_fencing_request(&mut self, nodes: &[Node], reached: &[usize], target: &str, now: Duration) {
        let Some(index) = nodes.iter().position(|node| node.name == target) else { return };
        self.requested.insert(index, now);
        let members = nodes.iter().filter(|node| !node.is_remote()).count();
        let has_quorum = 2 * reached.len() > members || members == 2;
        if !has_quorum && !reached.contains(&index) && index < members {
            self.record_violation(Rule::Fencing, format!("a DC requests the fencing of {target} without quorum"));
        }
    }

    /// Counts a fencing by an agent that began at `since`. Reports a violation if the target had stopped cleanly before both
    /// the agent and the DC's last request. A later stop is allowed, because a request cannot be taken back.
    pub(crate) fn check_fencing(&mut self, nodes: &[Node], by: usize, target: usize, since: Duration) {
        self.fencings += 1;
        let since = self.requested.get(&target).map_or(since, |requested| since.min(*requested));
        let stop = self.stopped.get(&target).filter(|stop| stop.at <= since && !stop.witnesses.have_ended(nodes));
        if stop.is_some() && self.is_simple {
            let text = format!("{} fenced {}, which had stopped cleanly", nodes[by].name, nodes[target].name);
            self.record_violation(Rule::Fencing, text);
        }
    }
}
