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
    pub(crate) calm_since: Duration,
    /// Votes since then.
    votes: usize,
    last_vote: Duration,
}

/// Time without votes after which the next one belongs to another election.
const ELECTION: Duration = Duration::from_secs(2);

/// Maximum number of requests of a controller without an answer.
const CALLS_MAX: usize = 1000;

impl Judge {
    pub(crate) fn violation(&self) -> Option<&(Rule, String)> {
        self.violation.as_ref()
    }

    pub(crate) fn accuse(&mut self, rule: Rule, text: impl Into<String>) {
        self.violation.get_or_insert_with(|| (rule, text.into()));
    }

    /// Notes that something happened to a daemon, a node or the network.
    pub(crate) fn disturbed(&mut self, now: Duration) {
        (self.calm_since, self.votes) = (now, 0);
    }

    pub(crate) fn stopped(&mut self, node: usize, now: Duration) {
        self.stopped.insert(node, now);
    }

    pub(crate) fn resumed(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    pub(crate) fn lost_power(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    pub(crate) fn lost_corosync(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Judges a resource that was started or stopped.
    pub(crate) fn changed(&mut self, nodes: &[Node], node: usize, resource: &str, is_start: bool) {
        self.starts += usize::from(is_start);
        if !is_start && self.only_daemons {
            self.accuse(Rule::Daemons, format!("{resource} was stopped on {}", nodes[node].name));
        }
        let hosts: Vec<&str> =
            nodes.iter().filter(|node| node.resources.contains(resource)).map(|node| node.name.as_str()).collect();
        if SINGLE.contains(&resource) && hosts.len() > 1 {
            self.accuse(Rule::Once, format!("{resource} runs on {}", hosts.join(" and ")));
        }
    }

    /// Notes the result of a recurring monitor. `run` stands for the operation. It fails once, however often its result is the same.
    pub(crate) fn monitored(&mut self, node: &str, resource: &str, run: (usize, u64, OperationId), has_failed: bool) {
        if !has_failed {
            self.failed.remove(&run);
        } else if self.failed.insert(run) {
            *self.failures.entry((node.to_owned(), resource.to_owned())).or_default() += 1;
        }
    }

    /// Judges that the DC counts a failure. That of the fence device is also one if the fencer has died.
    pub(crate) fn counted(&mut self, node: &str, resource: &str) {
        if resource == DEVICE {
            return;
        }
        let left = self.failures.entry((node.to_owned(), resource.to_owned())).or_default();
        *left -= 1;
        if *left < 0 {
            self.accuse(Rule::Failures, format!("a failure of {resource} on {node} counts twice"));
        }
    }

    /// Judges another vote in an election, and the number of requests of its sender that are open.
    pub(crate) fn voted(&mut self, nodes: usize, calls: usize, now: Duration) {
        if now > self.last_vote + ELECTION {
            self.votes = 0;
        }
        (self.votes, self.last_vote) = (self.votes + 1, now);
        if self.votes > nodes * nodes {
            self.accuse(Rule::Bounds, format!("{} votes of {nodes} nodes", self.votes));
        }
        if calls > CALLS_MAX {
            self.accuse(Rule::Bounds, format!("{calls} open requests"));
        }
    }

    /// Judges that a DC requests fencing. `reached` are the nodes of its partition, which it may fence without quorum.
    pub(crate) fn requested(&mut self, nodes: &[Node], reached: &[usize], target: &str, now: Duration) {
        let Some(index) = nodes.iter().position(|node| node.name == target) else { return };
        self.requested.insert(index, now);
        let has_quorum = 2 * reached.len() > nodes.len() || nodes.len() == 2;
        if !has_quorum && !reached.contains(&index) {
            self.accuse(Rule::Fencing, format!("a DC requests the fencing of {target} without quorum"));
        }
    }

    /// Judges that a node fences another one with an agent that was started at `since`. A lost node may return and stop after the
    /// request, which cannot be taken back.
    pub(crate) fn fenced(&mut self, nodes: &[Node], by: usize, target: usize, since: Duration) {
        let since = self.requested.get(&target).map_or(since, |requested| since.min(*requested));
        self.fencings += 1;
        let (by_name, name) = (&nodes[by].name, &nodes[target].name);
        if self.stopped.get(&target).is_some_and(|stopped| *stopped <= since) {
            self.accuse(Rule::Fencing, format!("{by_name} fenced {name}, which had stopped cleanly"));
        }
        if self.only_daemons {
            self.accuse(Rule::Daemons, format!("{by_name} fenced {name}"));
        }
    }
}

impl Cluster {
    /// Returns what is not as it should be after the faults.
    pub(crate) fn flaw(&self) -> Option<(Rule, String)> {
        let missing = self.nodes.iter().flat_map(|node| {
            Part::ALL.into_iter().filter(|part| !node.runs(*part)).map(|part| format!("{part:?} of {}", node.name))
        });
        let missing: Vec<String> = missing.collect();
        if !missing.is_empty() {
            return Some((Rule::Running, format!("these daemons do not run: {}", missing.join(", "))));
        }
        let flaw = self.flawed_leader().or_else(|| self.flawed_resources()).or_else(|| self.flawed_cib());
        flaw.or_else(|| Some((Rule::Corosync, self.network.flaw()?)))
    }

    /// Returns what is not as it should be while a node stays off.
    pub(crate) fn flawed_failover(&self) -> Option<(Rule, String)> {
        self.flawed_leader().or_else(|| self.flawed_resources())
    }

    fn flawed_leader(&self) -> Option<(Rule, String)> {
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

    fn flawed_resources(&self) -> Option<(Rule, String)> {
        let count = |resource: &str| self.nodes.iter().filter(|node| node.resources.contains(resource)).count();
        let single = SINGLE.into_iter().find(|resource| count(resource) != 1);
        let working = self.nodes.iter().filter(|node| !node.is_broken).count();
        let everywhere = (count("each") != working).then_some("each");
        let resource = single.or(everywhere)?;
        Some((Rule::Running, format!("{resource} runs on {} of {working} nodes", count(resource))))
    }

    fn flawed_cib(&self) -> Option<(Rule, String)> {
        let cibs: Vec<&Document> =
            self.nodes.iter().filter_map(|node| Some(node.cib.as_ref()?.manager.cib().document())).collect();
        let digests: Vec<String> = cibs.iter().map(|cib| cib_digest(cib, cib.root())).collect();
        if let Some(differing) = digests.iter().position(|digest| *digest != digests[0]) {
            return Some((Rule::Truth, format!("the CIB of n1 is not that of n{}", differing + 1)));
        }
        let cib = cibs.first()?;
        let states = cib.walk(cib.root()).nodes().filter(|node| cib.name(*node) == Some("node_state"));
        let expected = [("in_ccm", "true"), ("crmd", "online"), ("join", "member"), ("expected", "member")];
        let is_well =
            |state: &core_xml::NodeId| expected.iter().all(|(name, value)| cib.attribute(*state, name) == Some(value));
        let well = states.filter(is_well).count();
        if well != self.nodes.len() {
            return Some((Rule::Truth, format!("the CIB says that {well} nodes are well")));
        }
        self.flawed_history(cib).or_else(|| self.flawed_attribute(cib).map(|text| (Rule::Attributes, text)))
    }

    /// Compares the nodes' histories in the CIB with what runs there.
    fn flawed_history(&self, cib: &Document) -> Option<(Rule, String)> {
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
