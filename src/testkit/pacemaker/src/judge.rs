//! Checks what users rely on ([`Rule`]).

use crate::{Cluster, node::Node, part::Part};
use core_controller::State;
use core_executor::OperationId;
use core_status::{Input, Status};
use core_xml::{Document, cib_digest};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// What users rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A resource that may run once never runs twice.
    Once,
    /// Only nodes with quorum fence outside their partition, and no node fences one that has stopped cleanly.
    Fencing,
    /// The death of daemons stops no resource and fences no node.
    Daemons,
    /// Nodes run only what the DC orders whose cluster they have joined last.
    Orders,
    /// A failure counts once.
    Failures,
    /// An election needs at most as many votes as the square of the number of nodes, and no queue grows without bound.
    Bounds,
    /// After the faults, the CIB has the last value of each attribute.
    Attributes,
    /// After the faults, each partition has one DC that all its members know, and it has nothing to do.
    Leader,
    /// After the faults, everything that may run runs, also if a node then stays off.
    Running,
    /// After the faults, all nodes have the same CIB, and it says what is true.
    Truth,
    /// Corosync keeps its own guarantees.
    Corosync,
    /// No daemon panics.
    Panic,
    /// The same seed gives the same run.
    Determinism,
}

/// The resource of the fence device.
const DEVICE: &str = "power";
/// Resources that may run once.
const SINGLE: [&str; 3] = ["address", "database", "alone"];

/// The first violation, and what is needed to recognise one.
#[derive(Default)]
pub(crate) struct Judge {
    violation: Option<(Rule, String)>,
    /// Nodes on which pacemaker has ended as a user wanted, and when.
    stopped: BTreeMap<usize, Duration>,
    /// When a DC last requested the fencing of each node.
    requested: BTreeMap<usize, Duration>,
    /// Whether only daemons die in this run.
    pub(crate) only_daemons: bool,
    pub(crate) fencings: usize,
    pub(crate) starts: usize,
    /// Monitors that fail.
    failed: BTreeSet<(usize, u64, OperationId)>,
    /// Failures of a node's resource that happened, minus those that were counted.
    failures: BTreeMap<(String, String), i32>,
    /// When something last happened to a daemon, a node or the network.
    pub(crate) last_disturbance: Duration,
    /// Votes since then.
    votes: usize,
    last_vote: Duration,
}

/// Time without votes after which the next one belongs to another election.
const ELECTION: Duration = Duration::from_secs(2);

/// Maximum number of requests of a controller without an answer.
const CALLS_MAX: usize = 1000;

impl Judge {
    /// Returns the first violated rule with its description, if any.
    pub(crate) fn violation(&self) -> Option<&(Rule, String)> {
        self.violation.as_ref()
    }

    /// Records the violation of a rule. Only the first violation of a run is kept.
    pub(crate) fn record_violation(&mut self, rule: Rule, text: impl Into<String>) {
        self.violation.get_or_insert_with(|| (rule, text.into()));
    }

    /// Records that something happened to a daemon, a node or the network, and resets the count of election votes.
    pub(crate) fn record_disturbance(&mut self, now: Duration) {
        (self.last_disturbance, self.votes) = (now, 0);
    }

    /// Records that pacemaker has stopped cleanly on a node. Fencing that node afterwards is a violation.
    pub(crate) fn record_clean_stop(&mut self, node: usize, now: Duration) {
        self.stopped.insert(node, now);
    }

    /// Records that pacemaker starts again on a node, which may therefore be fenced again.
    pub(crate) fn record_restart(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Records a node's power loss. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_power_loss(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Records the death of a node's corosync. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_corosync_loss(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Checks a resource that has started or stopped, and counts starts. A single-instance resource must not run twice,
    /// and none may stop in a run in which only daemons die.
    pub(crate) fn check_resource_change(&mut self, nodes: &[Node], node: usize, resource: &str, is_start: bool) {
        self.starts += usize::from(is_start);
        if !is_start && self.only_daemons {
            self.record_violation(Rule::Daemons, format!("{resource} was stopped on {}", nodes[node].name));
        }
        let hosts: Vec<&str> =
            nodes.iter().filter(|node| node.resources.contains(resource)).map(|node| node.name.as_str()).collect();
        if SINGLE.contains(&resource) && hosts.len() > 1 {
            self.record_violation(Rule::Once, format!("{resource} runs on {}", hosts.join(" and ")));
        }
    }

    /// Records the result of a recurring monitor, which `run` identifies. Failures in a row count as one.
    pub(crate) fn record_monitor_result(
        &mut self,
        node: &str,
        resource: &str,
        run: (usize, u64, OperationId),
        has_failed: bool,
    ) {
        if !has_failed {
            self.failed.remove(&run);
        } else if self.failed.insert(run) {
            *self.failures.entry((node.to_owned(), resource.to_owned())).or_default() += 1;
        }
    }

    /// Checks that an increment of a fail count matches a failure that was not counted yet. Skips the fence device,
    /// which also fails if the fencer dies.
    pub(crate) fn check_fail_count_increment(&mut self, node: &str, resource: &str) {
        if resource == DEVICE {
            return;
        }
        let left = self.failures.entry((node.to_owned(), resource.to_owned())).or_default();
        *left -= 1;
        if *left < 0 {
            self.record_violation(Rule::Failures, format!("a failure of {resource} on {node} counts twice"));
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
        let has_quorum = 2 * reached.len() > nodes.len() || nodes.len() == 2;
        if !has_quorum && !reached.contains(&index) {
            self.record_violation(Rule::Fencing, format!("a DC requests the fencing of {target} without quorum"));
        }
    }

    /// Counts a fencing by an agent that began at `since`. Reports a violation if only daemons die in this run, or if
    /// the target had stopped cleanly before both the agent and the DC's last request. A later stop is allowed, because
    /// a request cannot be taken back.
    pub(crate) fn check_fencing(&mut self, nodes: &[Node], by: usize, target: usize, since: Duration) {
        let since = self.requested.get(&target).map_or(since, |requested| since.min(*requested));
        self.fencings += 1;
        let (by_name, name) = (&nodes[by].name, &nodes[target].name);
        if self.stopped.get(&target).is_some_and(|stopped| *stopped <= since) {
            self.record_violation(Rule::Fencing, format!("{by_name} fenced {name}, which had stopped cleanly"));
        }
        if self.only_daemons {
            self.record_violation(Rule::Daemons, format!("{by_name} fenced {name}"));
        }
    }
}

impl Cluster {
    /// Returns the first reason why the cluster has not recovered, or `None` if it has. Checks daemons, DC, resources,
    /// CIB and corosync, in this order.
    pub(crate) fn find_recovery_flaw(&self) -> Option<(Rule, String)> {
        let missing = self.nodes.iter().flat_map(|node| {
            Part::ALL
                .into_iter()
                .filter(|part| !node.is_running(*part))
                .map(|part| format!("{part:?} of {}", node.name))
        });
        let missing: Vec<String> = missing.collect();
        if !missing.is_empty() {
            return Some((Rule::Running, format!("these daemons do not run: {}", missing.join(", "))));
        }
        let flaw = self.find_dc_flaw().or_else(|| self.find_resource_flaw()).or_else(|| self.find_cib_flaw());
        flaw.or_else(|| Some((Rule::Corosync, self.network.find_recovery_flaw()?)))
    }

    /// Returns the first reason why the failover from a node that stays off is incomplete. Checks only DC and
    /// resources.
    pub(crate) fn find_failover_flaw(&self) -> Option<(Rule, String)> {
        self.find_dc_flaw().or_else(|| self.find_resource_flaw())
    }

    /// Returns a violation unless there is exactly one DC, which is idle, and all other controllers have joined.
    fn find_dc_flaw(&self) -> Option<(Rule, String)> {
        let controllers = self.nodes.iter().filter_map(|node| Some((node, &node.controller.as_ref()?.machine)));
        let states: Vec<String> = controllers
            .clone()
            .map(|(node, machine)| {
                let leads = if machine.is_leader() { " (DC)" } else { "" };
                format!("{}: {}{leads}", node.name, machine.state().name())
            })
            .collect();
        let leaders = controllers.clone().filter(|(_, machine)| machine.is_leader()).count();
        let is_calm = |machine: &core_controller::Controller| {
            machine.state() == if machine.is_leader() { State::Idle } else { State::Member }
        };
        let are_calm = controllers.clone().all(|(_, machine)| is_calm(machine));
        (leaders != 1 || !are_calm).then(|| (Rule::Leader, states.join(", ")))
    }

    /// Returns a violation unless each single-instance resource runs once, and the clone `each` on all working nodes.
    fn find_resource_flaw(&self) -> Option<(Rule, String)> {
        let count = |resource: &str| self.nodes.iter().filter(|node| node.resources.contains(resource)).count();
        let single = SINGLE.into_iter().find(|resource| count(resource) != 1);
        let working = self.nodes.iter().filter(|node| !node.is_broken).count();
        let everywhere = (count("each") != working).then_some("each");
        let resource = single.or(everywhere)?;
        Some((Rule::Running, format!("{resource} runs on {} of {working} nodes", count(resource))))
    }

    /// Returns a violation unless all nodes have the same CIB, and it shows all nodes as members, the resources where
    /// they run, and the expected attributes.
    fn find_cib_flaw(&self) -> Option<(Rule, String)> {
        let cibs: Vec<&Document> =
            self.nodes.iter().filter_map(|node| Some(node.cib.as_ref()?.manager.cib().document())).collect();
        let digests: Vec<String> = cibs.iter().map(|cib| cib_digest(cib, cib.root())).collect();
        if let Some(differing) = digests.iter().position(|digest| *digest != digests[0]) {
            return Some((Rule::Truth, format!("the CIB of n1 is not that of n{}", differing + 1)));
        }
        let cib = cibs.first()?;
        let states = cib.walk(cib.root()).nodes().filter(|node| cib.name(*node) == Some("node_state"));
        let expected = [("in_ccm", "true"), ("crmd", "online"), ("join", "member"), ("expected", "member")];
        let is_member =
            |state: &core_xml::NodeId| expected.iter().all(|(name, value)| cib.attribute(*state, name) == Some(value));
        let well = states.filter(is_member).count();
        if well != self.nodes.len() {
            return Some((Rule::Truth, format!("the CIB says that {well} nodes are well")));
        }
        self.find_history_flaw(cib).or_else(|| self.find_wrong_attribute(cib).map(|text| (Rule::Attributes, text)))
    }

    /// Returns a violation if the CIB's resource histories differ from what runs on the nodes. Skips the fence device.
    fn find_history_flaw(&self, cib: &Document) -> Option<(Rule, String)> {
        let status = Status::read(Input::new(cib.clone(), self.local_time()));
        let mut recorded = BTreeSet::new();
        for rsc in status.resources().filter(|rsc| status[*rsc].is_primitive()) {
            let id = status.definition(rsc).id.as_str();
            recorded.extend(status[rsc].running_on.iter().map(|node| (status[*node].name.as_str(), id)));
        }
        recorded.retain(|(_, id)| *id != DEVICE);
        let running = self.nodes.iter().flat_map(|node| node.resources.iter().map(|id| (&*node.name, id.as_str())));
        let running: BTreeSet<(&str, &str)> = running.collect();
        (recorded != running).then(|| (Rule::Truth, format!("the CIB has {recorded:?}, not {running:?}")))
    }
}
