//! Checks what users rely on ([`Rule`]).

use crate::{Cluster, events::ResourceAction, node::Node, part::Part};
use core_controller::State;
use core_executor::OperationId;
use core_xml::{Document, cib_digest};
use scenario::{Action, Host, Resource, Role, Snapshot, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// What users rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A resource that may run once never runs twice.
    Once,
    /// Whenever the DC plans, it has evidence of each resource that is active on its members. Only after the death of a
    /// member's executor may startup probes stand in for that. Whoever turns them off must keep a CIB manager running.
    Evidence,
    /// Only nodes with quorum fence outside their partition, and no node fences one that has stopped cleanly.
    Fencing,
    /// The death of daemons stops no resource and fences no node.
    Daemons,
    /// Apart from notifications, nodes run only what the DC orders whose cluster they have joined last.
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
    /// The CIB's feature set is never above that of the oldest member, and states have times only if that member reads them.
    FeatureSet,
    /// A story ends within a time that its timeouts bound, and what it does not concern is recovered without waiting for it.
    InTime,
    /// After the loss of a node, exactly those services stay down that `cluster-status check` has named.
    Forecast,
    /// The journal of `cluster-status` has the true causes and downtimes, on each member that has stayed up.
    Journal,
    /// With at most one fault, the safeguards add no fencing, stop or downtime.
    Safeguards,
    /// Corosync keeps its own guarantees.
    Corosync,
    /// No daemon panics.
    Panic,
    /// The same seed gives the same run.
    Determinism,
    /// A rule for the steps of a scenario.
    Scenario(scenario::Rule),
}

/// A rule that does not hold, and what happened instead.
pub(crate) type Flaw = (Rule, String);

/// The resource of the fence device.
const DEVICE: &str = "power";

/// The first violation, and what is needed to recognise one.
#[derive(Clone, Default)]
pub(crate) struct Judge {
    violation: Option<Flaw>,
    /// The first violation of [`Rule::Evidence`]. The run goes on, to show whether that does harm.
    pub(crate) lack_of_evidence: Option<String>,
    /// The source of the last migration of a resource to a node.
    pub(crate) migration_sources: BTreeMap<(usize, Resource), usize>,
    /// The judge of resources and of fencing, if the run follows a scenario.
    pub(crate) scenario: Option<scenario::Judge>,
    /// Nodes on which pacemaker has ended as a user wanted.
    stopped: BTreeMap<usize, CleanStop>,
    /// Resources that may have been active when their node's executor died, and that were not monitored since.
    unrecorded: BTreeSet<(usize, Resource)>,
    /// The CIB managers that were running when each resource became active on a node.
    activations: BTreeMap<(usize, Resource), Witnesses>,
    /// When a DC last requested the fencing of each node.
    requested: BTreeMap<usize, Duration>,
    /// The resources of a storm's cluster.
    pub(crate) resources: Vec<Resource>,
    /// Whether only daemons have died in this storm.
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

impl Judge {
    /// Returns the first violated rule with its description, if any.
    pub(crate) fn violation(&self) -> Option<&Flaw> {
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
    pub(crate) fn record_clean_stop(&mut self, nodes: &[Node], node: usize, now: Duration) {
        let witnesses = Witnesses::among(nodes.iter().enumerate().filter(|(index, _)| *index != node));
        self.stopped.insert(node, CleanStop { at: now, witnesses });
    }

    /// Records the death of a node's executor, which has run or was running the agents of these resources.
    pub(crate) fn record_executor_loss(&mut self, node: usize, resources: impl Iterator<Item = Resource>) {
        self.unrecorded.extend(resources.map(|resource| (node, resource)));
    }

    /// Records that a resource has become active on a node.
    pub(crate) fn record_activation(&mut self, nodes: &[Node], node: usize, resource: Resource) {
        self.activations.insert((node, resource), Witnesses::among(nodes.iter().enumerate()));
    }

    /// Returns whether a DC may be left to find a resource by its startup probe, because the executor's memory of it is gone.
    pub(crate) fn may_need_probe(&self, nodes: &[Node], node: usize, resource: Resource) -> bool {
        let has_probes = self.scenario.as_ref().is_none_or(|judge| judge.configuration().has_probes());
        let is_forgotten = self.activations.get(&(node, resource)).is_some_and(|seen| seen.have_ended(nodes));

        (has_probes || is_forgotten) && self.unrecorded.contains(&(node, resource))
    }

    /// Records that pacemaker starts again on a node, which may therefore be fenced again.
    pub(crate) fn record_restart(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Records a node's power loss. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_power_loss(&mut self, node: usize) {
        self.scenario.iter_mut().for_each(|judge| judge.record_power_loss(Host(node)));
        self.unrecorded.retain(|(own, _)| *own != node);
        self.stopped.remove(&node);
    }

    /// Records the death of a node's corosync. It may be fenced now, even if it had stopped cleanly.
    pub(crate) fn record_corosync_loss(&mut self, node: usize) {
        self.stopped.remove(&node);
    }

    /// Passes an event to the judge of the scenario, if there is one, and records the violation that it finds.
    fn check_scenario<T>(
        &mut self,
        check: impl FnOnce(&mut scenario::Judge) -> Result<T, (scenario::Rule, String)>,
    ) -> Option<T> {
        check(self.scenario.as_mut()?).map_err(|(rule, text)| self.record_violation(Rule::Scenario(rule), text)).ok()
    }

    /// Records a step of the scenario.
    pub(crate) fn record_step(&mut self, step: Step, now: Duration) {
        self.record_disturbance(now);
        self.scenario.iter_mut().for_each(|judge| judge.record_step(step));
    }

    /// Records that a member has, or wants, the connection to a remote node.
    pub(crate) fn record_connection(&mut self, remote: usize, member: usize) {
        self.scenario.iter_mut().for_each(|judge| judge.record_connection(Host(remote), Host(member)));
    }

    /// Records the boot of a node.
    pub(crate) fn record_boot(&mut self, node: usize) {
        self.scenario.iter_mut().for_each(|judge| judge.record_boot(Host(node)));
    }

    /// Records that an action has begun to fail or to hang.
    pub(crate) fn record_failed_action(&mut self, node: usize, resource: Resource, action: Action) {
        self.scenario.iter_mut().for_each(|judge| judge.record_failed_action(Host(node), resource, action));
    }

    /// Checks the beginning of an action other than a monitor.
    pub(crate) fn check_begin(&mut self, node: usize, resource: Resource, action: Action) {
        self.check_scenario(|judge| judge.check_begin(Host(node), resource, action));
    }

    /// Checks the end of such an action, with the role that it leaves and its exit code.
    pub(crate) fn check_end(&mut self, node: usize, resource: Resource, action: Action, result: (Role, i32)) {
        self.check_scenario(|judge| judge.check_end(Host(node), resource, action, result));
    }

    /// Records that the agent of such an action was killed.
    pub(crate) fn record_kill(&mut self, node: usize, resource: Resource) {
        self.scenario.iter_mut().for_each(|judge| judge.record_kill(Host(node), resource));
    }

    /// Checks a role that no action on this node has given a resource.
    pub(crate) fn check_role(&mut self, node: usize, resource: Resource, role: Role) {
        self.check_scenario(|judge| judge.check_role(Host(node), resource, role));
    }

    /// Records that a device has cut a node off from the disks.
    pub(crate) fn record_cut_off(&mut self, node: usize) {
        self.scenario.iter_mut().for_each(|judge| judge.record_cut_off(Host(node)));
    }

    /// Checks that a device may unfence the node at an outlet.
    pub(crate) fn check_unfencing(&mut self, outlet: &str) {
        if let Some(host) = Host::at_outlet(outlet) {
            self.check_scenario(|judge| judge.check_unfencing(host));
        }
    }

    /// Checks that the steps of a scenario allow a node to give itself up in the way `how`.
    pub(crate) fn check_loss(&mut self, node: usize, how: &str) {
        self.check_scenario(|judge| judge.check_loss(Host(node), how));
    }

    /// Checks a fencing whose success was reported to a user.
    pub(crate) fn check_fence_success(&mut self, target: Host) {
        self.check_scenario(|judge| judge.check_fence_success(target));
    }

    /// Begins to watch which monitors run.
    pub(crate) fn begin_watch(&mut self) {
        self.scenario.iter_mut().for_each(scenario::Judge::begin_watch);
    }

    /// Returns why the cluster of a scenario is not calm. `is_complete` demands that everything runs.
    pub(crate) fn find_calm_flaw(&mut self, snapshot: &Snapshot, is_complete: bool) -> Option<Flaw> {
        let (rule, text) = self.scenario.as_mut()?.check_calm(snapshot, is_complete).err()?;
        Some((Rule::Scenario(rule), text))
    }

    /// Checks a resource that has got a new role, and counts starts. Outside of scenarios, a single-instance resource must not
    /// run twice, and none may stop in a run in which only daemons die.
    pub(crate) fn check_resource_change(&mut self, nodes: &[Node], node: usize, resource: Resource, role: Role) {
        self.starts += usize::from(role == Role::Started);
        if self.scenario.is_some() {
            return;
        }
        if role == Role::Stopped && self.only_daemons {
            self.record_violation(Rule::Daemons, format!("{resource:?} was stopped on {}", nodes[node].name));
        }
        let hosts: Vec<&str> =
            nodes.iter().filter(|node| node.resources.contains_key(&resource)).map(|node| node.name.as_str()).collect();
        if !resource.is_cloned() && hosts.len() > 1 {
            self.record_violation(Rule::Once, format!("{resource:?} runs on {}", hosts.join(" and ")));
        }
    }

    /// Records the result of a recurring monitor, which `run` identifies. Failures in a row count as one.
    pub(crate) fn record_monitor_result(
        &mut self,
        node: &str,
        work: ResourceAction,
        run: (usize, u64, OperationId),
        has_failed: bool,
    ) {
        self.unrecorded.remove(&(run.0, work.resource));
        if let Some(judge) = &mut self.scenario {
            judge.record_monitor(Host(run.0), work.resource, work.interval);
        } else if !has_failed {
            self.failed.remove(&run);
        } else if self.failed.insert(run) {
            *self.failures.entry((node.to_owned(), work.resource.id().to_owned())).or_default() += 1;
        }
    }

    /// Checks that an increment of a fail count matches a failure that was not counted yet. Skips the fence device,
    /// which also fails if the fencer dies, and scenarios, whose agents fail in many more ways.
    pub(crate) fn check_fail_count_increment(&mut self, node: &str, resource: &str) {
        if resource == DEVICE || self.scenario.is_some() {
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
        let members = nodes.iter().filter(|node| !node.is_remote()).count();
        let has_quorum = 2 * reached.len() > members || members == 2;
        if !has_quorum && !reached.contains(&index) && index < members {
            self.record_violation(Rule::Fencing, format!("a DC requests the fencing of {target} without quorum"));
        }
    }

    /// Counts a fencing by an agent that began at `since`, and returns the node at its `port`. A scenario must have a cause.
    /// Otherwise, reports a violation if only daemons die in this run, or if the target had stopped cleanly before both
    /// the agent and the DC's last request. A later stop is allowed, because a request cannot be taken back.
    pub(crate) fn check_fencing(&mut self, nodes: &[Node], by: usize, port: &str, since: Duration) -> Option<usize> {
        self.fencings += 1;
        if self.scenario.is_some() {
            return self.check_scenario(|judge| judge.check_outlet(port)).map(|Host(node)| node);
        }
        let target = nodes.iter().position(|node| node.name == port)?;
        let since = self.requested.get(&target).map_or(since, |requested| since.min(*requested));
        let (by_name, name) = (&nodes[by].name, &nodes[target].name);
        if self.stopped.get(&target).is_some_and(|stop| stop.at <= since && !stop.witnesses.have_ended(nodes)) {
            self.record_violation(Rule::Fencing, format!("{by_name} fenced {name}, which had stopped cleanly"));
        }
        if self.only_daemons {
            self.record_violation(Rule::Daemons, format!("{by_name} fenced {name}"));
        }
        Some(target)
    }
}

impl Cluster {
    /// Returns the first reason why the cluster has not recovered, or `None` if it has. Checks daemons, DC, resources,
    /// CIB and corosync, in this order.
    pub(crate) fn find_recovery_flaw(&self) -> Option<Flaw> {
        let missing = self.nodes.iter().flat_map(|node| {
            Part::CHILDREN
                .into_iter()
                .filter(|part| !node.is_running(*part))
                .map(|part| format!("{part:?} of {}", node.name))
        });
        let missing: Vec<String> = missing.collect();
        if !missing.is_empty() {
            return Some((Rule::Running, format!("these daemons do not run: {}", missing.join(", "))));
        }
        if let Some(node) = self.nodes.iter().find(|node| node.is_stopping) {
            return Some((Rule::Running, format!("pacemaker does not stop on {}", node.name)));
        }
        let flaw = self.find_dc_flaw().or_else(|| self.find_resource_flaw());
        let flaw = flaw.or_else(|| self.find_different_cib()).or_else(|| self.find_cib_flaw());
        flaw.or_else(|| Some((Rule::Corosync, self.network.find_recovery_flaw()?)))
    }

    /// Returns the first reason why the failover from a node that stays off is incomplete. Checks only DC and
    /// resources.
    pub(crate) fn find_failover_flaw(&self) -> Option<Flaw> {
        self.find_dc_flaw().or_else(|| self.find_resource_flaw())
    }

    /// Returns a violation unless there is exactly one DC, which is idle, and all other controllers have joined.
    pub(crate) fn find_dc_flaw(&self) -> Option<Flaw> {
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
    fn find_resource_flaw(&self) -> Option<Flaw> {
        let count = |resource| self.nodes.iter().filter(|node| node.resources.contains_key(&resource)).count();
        let working = self.nodes.iter().filter(|node| !node.is_kept_off).count();
        let wanted = |resource: Resource| if resource.is_cloned() { working } else { 1 };
        let resource = *self.judge.resources.iter().find(|resource| count(**resource) != wanted(**resource))?;
        Some((Rule::Running, format!("{resource:?} runs on {} of {working} nodes", count(resource))))
    }

    /// Returns a violation unless all CIB managers have the same CIB.
    pub(crate) fn find_different_cib(&self) -> Option<Flaw> {
        let mut digests = self
            .nodes
            .iter()
            .filter_map(|node| node.current_cib().map(|cib| (&node.name, cib_digest(cib, cib.root()))));
        let (first, digest) = digests.next()?;
        let (other, _) = digests.find(|(_, other)| *other != digest)?;
        Some((Rule::Truth, format!("the CIB of {first} is not that of {other}")))
    }

    /// Returns a violation unless the CIB shows all nodes as members, the resources where they run, and the expected
    /// attributes.
    fn find_cib_flaw(&self) -> Option<Flaw> {
        let cib = self.nodes[0].current_cib()?;
        let states = cib.walk(cib.root()).nodes().filter(|node| cib.name(*node) == Some("node_state"));
        let is_member = |state: &core_xml::Element| {
            let text = |name| cib.attribute(*state, name).unwrap_or_default();
            let view = core_cib_model::status::NodeState::new(cib, *state);
            let is_online = view.is_member() == Some(true) && view.has_controller() == Some(true);
            is_online && text("join") == "member" && text("expected") == "member"
        };
        let well = states.filter(is_member).count();
        if well != self.nodes.len() {
            return Some((Rule::Truth, format!("the CIB says that {well} nodes are well")));
        }
        self.find_history_flaw(cib).or_else(|| self.find_wrong_attribute(cib).map(|text| (Rule::Attributes, text)))
    }

    /// Returns a violation if the CIB's resource histories differ from what runs on the nodes. Skips the fence device.
    fn find_history_flaw(&self, cib: &Document) -> Option<Flaw> {
        let status = self.read_status(0, cib.clone());
        let mut recorded = BTreeSet::new();
        for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive()) {
            let id = status.resources.definition(rsc).id.as_str();
            recorded.extend(status[rsc].running_on.iter().map(|node| (status[*node].name.as_str(), id)));
        }
        recorded.retain(|(_, id)| *id != DEVICE);
        let running =
            self.nodes.iter().flat_map(|node| node.resources.keys().map(|resource| (&*node.name, resource.id())));
        let running: BTreeSet<(&str, &str)> = running.collect();
        (recorded != running).then(|| (Rule::Truth, format!("the CIB has {recorded:?}, not {running:?}")))
    }
}
