//! Resource agents and fence agents.

use crate::{
    Cluster,
    events::{AgentAction, Event, Input, Process, ResourceAction},
    mutation::Mutation,
    part::Part,
    systemd::job_path,
};
use core_agents::{Invocation, ProcessExit, ocf};
use core_executor::{OperationId, Work};
use core_fencer::{Agent, RunId};
use core_messages::attributes::{Change, Task, update};
use scenario::{Action, Host, Main, Misbehaviour, Resource, Role};
use std::{collections::BTreeMap, time::Duration};
use virtual_hosts::random::Random;

/// What fence agents print about themselves.
const METADATA: &str = "<resource-agent name='fence_sim'><parameters><parameter name='port'/></parameters><actions>\
                        <action name='on'/><action name='off'/><action name='reboot'/><action name='monitor'/></actions></resource-agent>";
/// What resource agents print about themselves.
pub(crate) const RESOURCE_METADATA: &str = "<resource-agent name='Sim'><version>1.1</version><parameters>\
                                            <parameter name='generation'/><parameter name='note' reloadable='1'/></parameters>\
                                            <actions><action name='reload-agent' timeout='20s'/></actions></resource-agent>";
/// The duration of an action that hangs.
const FOR_EVER: Duration = Duration::from_secs(86_400);

/// What is wrong with agents.
#[derive(Clone, Default)]
pub(crate) struct AgentFaults {
    /// What the next call of an action does.
    pub(crate) misbehaviours: BTreeMap<(Resource, Action), Misbehaviour>,
    /// The only node on which these misbehaviours happen, if there is one.
    pub(crate) place: Option<usize>,
    /// What a story's main action does when it is called next, unless it misbehaves otherwise.
    pub(crate) delay: Option<(Main, Option<Misbehaviour>)>,
    /// Whether agents that hang survive SIGKILL.
    pub(crate) is_unkillable: bool,
    /// Whether no fence device can turn a node off.
    pub(crate) is_switch_broken: bool,
}

/// Returns the end of a process by SIGKILL.
fn killed() -> ProcessExit {
    ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() }
}

/// Returns the value of the last of the pairs that has one of these names.
fn last_value<'a>(pairs: &'a [(String, String)], names: &[&str]) -> &'a str {
    pairs.iter().rfind(|(name, _)| names.contains(&name.as_str())).map_or("", |(_, value)| value)
}

impl Cluster {
    /// Records a running agent of the daemon `part`, and schedules its end after `duration`.
    pub(crate) fn start_process(
        &mut self,
        node: usize,
        part: Part,
        work: AgentAction,
        record: Option<Work>,
        duration: Duration,
    ) {
        self.last_process += 1;
        let is_unkillable = duration == FOR_EVER && self.agent_faults.is_unkillable;
        let process = Process { life: self.nodes[node].life(part), since: self.queue.now, work, record, is_unkillable };
        self.processes.insert((node, self.last_process), process);
        self.queue.add(duration, Event::End(node, self.last_process));
    }

    /// Returns how a story's main action misbehaves, if this is its first call.
    fn take_delay(&mut self, call: Main) -> Option<Misbehaviour> {
        let (_, how) = self.agent_faults.delay.take_if(|(main, _)| *main == call)?;
        self.main_begin = Some(self.queue.now);
        how
    }

    /// Narrows a range of milliseconds to one value for each `subject`, if there is a `duration_seed`.
    pub(crate) fn narrow(&self, (least, most): (u64, u64), subject: u64) -> (u64, u64) {
        self.duration_seed.map_or((least, most), |seed| {
            let fixed = least + Random::new(seed << 16 | subject).below(most - least);
            (fixed, fixed)
        })
    }

    /// Returns the duration of an action, which is within `usual` milliseconds unless it misbehaves.
    fn choose_duration(&mut self, action: Action, misbehaviour: Option<Misbehaviour>, usual: (u64, u64)) -> Duration {
        let pace = self.configuration().pace(action);
        match misbehaviour {
            Some(Misbehaviour::Hangs) => FOR_EVER,
            Some(Misbehaviour::IsSlow) => pace.slow,
            _ => self.random_delay(usual),
        }
    }

    /// Reports the beginning of an action to the judge. Returns what it will do, and its duration: monitors take up to 50 ms, other
    /// actions up to 1.5 s.
    pub(crate) fn begin_action(
        &mut self,
        node: usize,
        resource: Resource,
        action: Action,
    ) -> (Option<Misbehaviour>, Duration) {
        let host = self.nodes[node].host;
        let is_here = self.agent_faults.place.is_none_or(|place| place == node);
        let misbehaviour = is_here.then(|| self.agent_faults.misbehaviours.remove(&(resource, action))).flatten();
        let misbehaviour = misbehaviour.or_else(|| self.take_delay(Main::Agent(resource, action, host)));
        if action != Action::Monitor || misbehaviour.is_some() {
            self.record_moment(&format!(
                "{}: {action:?} of {resource:?} begins, {misbehaviour:?}",
                self.nodes[node].name
            ));
        }
        if misbehaviour.is_some_and(|how| how != Misbehaviour::IsSlow) {
            self.judge.record_failed_action(host, resource, action);
        }
        if matches!(misbehaviour, Some(Misbehaviour::Fails | Misbehaviour::Hangs)) || action == Action::Stop {
            self.note_truth(|truth, _| truth.record_doubt(resource, node, true));
        }
        if misbehaviour == Some(Misbehaviour::Hangs) && self.agent_faults.is_unkillable {
            // no stop gets past it
            self.judge.record_failed_action(host, resource, Action::Stop);
        }
        if action != Action::Monitor {
            self.observer.accept(self.judge.check_begin(host, resource, action));
        }

        let range = if action == Action::Monitor { (5, 50) } else { (20, 1500) };
        let number = Resource::ALL.iter().position(|other| *other == resource).unwrap_or_default();
        let usual = self.narrow(range, (number as u64) << 8 | action as u64);
        (misbehaviour, self.choose_duration(action, misbehaviour, usual))
    }

    /// Starts a simulated resource agent, which acts when it ends.
    pub(crate) fn start_agent(&mut self, node: usize, operation: OperationId, call: &Invocation, record: Option<Work>) {
        let variable = |name| last_value(&call.environment, &[name]);
        let resource = self.configuration().resource(variable("OCF_RESOURCE_INSTANCE")).expect("a resource");
        let interval = Duration::from_millis(variable("OCF_RESKEY_CRM_meta_interval").parse().unwrap_or(0));
        let target = Host::named(variable("OCF_RESKEY_CRM_meta_migrate_target")).map(|host| self.node_of(host));
        let target = target.map(|target| (target, self.nodes[target].boots));
        let action = call.arguments.first().and_then(|name| Action::named(name));
        let (misbehaviour, duration) = match action {
            Some(action) => self.begin_action(node, resource, action),
            None => (None, self.random_delay((5, 50))),
        };
        let work = ResourceAction { resource, action, interval, misbehaviour, target };
        self.start_process(node, Part::Executor, AgentAction::Resource(operation, work), record, duration);
    }

    /// Ends the process of a daemon's agent that matches `is_meant` before it has an effect, and returns it. Returns `None` if it
    /// has ended or cannot be killed.
    fn kill_process(&mut self, node: usize, part: Part, is_meant: impl Fn(&AgentAction) -> bool) -> Option<Process> {
        let life = self.nodes[node].life(part);
        let can_kill = |process: &Process| process.life == life && !process.is_unkillable && is_meant(&process.work);
        let (&key, _) = self.processes.iter().find(|((owner, _), process)| *owner == node && can_kill(process))?;
        self.processes.remove(&key)
    }

    /// Kills an operation's resource agent, and reports signal 9 to the executor.
    pub(crate) fn kill_agent(&mut self, node: usize, operation: OperationId) {
        let is_meant = |work: &AgentAction| matches!(work, AgentAction::Resource(own, _) if *own == operation);
        if let Some(Process { work: AgentAction::Resource(_, work), .. }) =
            self.kill_process(node, Part::Executor, is_meant)
        {
            if work.action.is_some_and(|action| action != Action::Monitor) {
                self.record_moment(&format!("{}: the agent of {:?} is killed", self.nodes[node].name, work.resource));
                self.judge.record_kill(self.nodes[node].host, work.resource);
                if self.configuration().has_late_failures() && work.misbehaviour == Some(Misbehaviour::Hangs) {
                    self.apply_resource_action(node, work);
                }
            }
            self.dispatch_input(node, Part::Executor, Input::AgentExit(operation, killed()));
        }
    }

    /// Starts a simulated fence agent, which acts when it ends. Metadata takes up to 50 ms, other actions up to 3 s.
    pub(crate) fn start_fence_agent(&mut self, node: usize, run: RunId, agent: &Agent) {
        let [action, kind] = ["action", "kind"].map(|name| last_value(&agent.parameters, &[name]));
        let fences = matches!(action, "off" | "reboot") && kind != "weak";
        if matches!(action, "off" | "reboot") {
            self.first_device.get_or_insert_with(|| kind.to_owned());
        }
        let misbehaviour = fences.then(|| self.take_delay(Main::Fencing)).flatten();
        if fences {
            self.record_moment(&format!("{}: fencing begins, {misbehaviour:?}", self.nodes[node].name));
        }
        let usual = if action == "metadata" { (1, 50) } else { self.narrow((20, 3000), 0) };
        let duration = self.choose_duration(Action::Stop, misbehaviour, usual);
        self.start_process(node, Part::Fencer, AgentAction::Fence(run, agent.parameters.clone()), None, duration);
    }

    /// Kills a fence agent, and reports signal 9 to the fencer.
    pub(crate) fn kill_fence_agent(&mut self, node: usize, run: RunId) {
        let is_meant = |work: &AgentAction| matches!(work, AgentAction::Fence(own, _) if *own == run);
        if self.kill_process(node, Part::Fencer, is_meant).is_some() {
            self.dispatch_input(node, Part::Fencer, Input::FenceAgentExit(run, killed()));
        }
    }

    /// Applies an agent's action and reports its exit to the daemon that started it. Does nothing if the agent was
    /// killed. If that daemon has died, the agent still has its effect.
    pub(crate) fn end_process(&mut self, node: usize, number: u64) {
        let Some(process) = self.processes.remove(&(node, number)) else { return };
        let exit =
            |code, stdout: &str| ProcessExit { code: Some(code), stdout: stdout.to_owned(), ..ProcessExit::default() };
        let (part, input) = match process.work {
            AgentAction::Resource(operation, work) => {
                let code = self.apply_resource_action(node, work);
                if !work.interval.is_zero() && self.nodes[node].life(Part::Executor) == process.life {
                    let run = (node, process.life, operation);
                    self.judge.record_monitor(self.nodes[node].host, work.resource, work.interval);
                    self.observer.record_monitor_result(&self.nodes[node].name, work.resource, run, code != ocf::OK);
                    if code == ocf::NOT_RUNNING {
                        self.harm.record_crash(work.resource);
                    }
                }
                (Part::Executor, Input::AgentExit(operation, exit(code, "")))
            }
            AgentAction::Job(work) => {
                self.apply_resource_action(node, work);
                return self.dispatch_input(node, Part::Executor, Input::JobRemoved(job_path(number)));
            }
            AgentAction::Fence(run, parameters) => {
                let code = self.apply_fence_action(node, &parameters, process.since);
                let stdout = if last_value(&parameters, &["action"]) == "metadata" { METADATA } else { "" };
                (Part::Fencer, Input::FenceAgentExit(run, exit(code, stdout)))
            }
        };
        if self.nodes[node].life(part) == process.life {
            self.dispatch_input(node, part, input);
        }
    }

    /// Carries out the action of a resource agent, and returns its exit code.
    fn apply_resource_action(&mut self, node: usize, work: ResourceAction) -> i32 {
        let lies = work.action == Some(Action::Stop) && self.has_mutation(Mutation::LyingAgent);
        let Some(action) = work.action.filter(|_| !lies) else { return ocf::OK };
        let resource = work.resource;
        let host = self.nodes[node].host;
        if let Some(code) =
            self.configuration().missing_software_code(resource, host).filter(|_| action == Action::Monitor)
        {
            return code;
        }

        let before = self.nodes[node].resources.get(&resource).copied().unwrap_or_default();
        let target = work.target.filter(|_| action == Action::MigrateTo);
        self.observer.migration_sources.extend(target.map(|(target, _)| ((target, resource), node)));
        let fails = matches!(work.misbehaviour, Some(Misbehaviour::Fails | Misbehaviour::Hangs));
        // Fabric fencing only protects a resource that needs the disks for its migration, see limits.md.
        let is_cut = target.is_some_and(|(target, boots)| {
            !self.reaches(node, target) || self.nodes[target].boots != boots || !self.has_disks(node)
        });
        let (role, code) = match work.misbehaviour {
            Some(Misbehaviour::IsDegraded) => (before, before.degraded_code()),

            _ if fails && !is_cut && self.configuration().has_late_failures() => (action.apply(before, false).0, 1),
            _ => action.apply(before, fails || is_cut),
        };
        if action == Action::Start {
            self.harm.record_start(resource, node, before);
        }
        if role != before {
            self.set_role(node, resource, role);
            self.observer.starts += usize::from(role == Role::Started);
        }
        if code == ocf::OK && matches!(action, Action::Start | Action::Stop | Action::Promote) {
            self.note_truth(|truth, _| truth.record_doubt(resource, node, false));
        }
        if action != Action::Monitor {
            self.record_moment(&format!("{}: {action:?} of {resource:?} ends with {code}", self.nodes[node].name));
            self.observer.accept(self.judge.check_end(host, resource, action, (role, code)));
        }
        if let Some((target, _)) = target.filter(|_| role < before) {
            self.set_role(target, resource, Role::Started);
            self.observer.accept(self.judge.check_role(self.nodes[target].host, resource, Role::Started));
        }
        self.power_guests();
        let is_probe = action == Action::Monitor && work.interval.is_zero();
        if resource.is_promotable() && !is_probe {
            let (name, value) =
                (Some(format!("master-{}", resource.id())), role.promotion_score().map(|score| score.to_string()));
            self.send_attribute_request(
                node,
                &update(&[Change { task: Some(Task::Update), name, value, ..Change::default() }]),
            );
        }
        code
    }

    /// Changes the state of a resource on a node.
    pub(crate) fn set_role(&mut self, node: usize, resource: Resource, role: Role) {
        self.trace(&format!("{}: {resource:?} is {role:?}", self.nodes[node].name));
        self.harm.advance(&self.nodes, self.queue.now);
        let before = match role {
            Role::Stopped => self.nodes[node].resources.remove(&resource),
            _ => self.nodes[node].resources.insert(resource, role),
        };
        if before.is_none() && role > Role::Stopped {
            self.observer.record_activation(&self.nodes, node, resource);
        }

        if before.is_some() && role == Role::Stopped {
            self.queue_input(None, node, Part::Executor, Duration::ZERO, Input::ServiceExit(resource.id()));
        }

        // Its fencing has already ended what a node without its disks could do for users.
        if before > Some(role) && self.has_disks(node) {
            self.harm.record_stop(resource);
        }
    }

    /// Carries out the action of a fence agent that began on `node` at `since`, and returns its exit code. A fenced node
    /// boots after some seconds.
    fn apply_fence_action(&mut self, node: usize, parameters: &[(String, String)], since: Duration) -> i32 {
        let [action, kind] = ["action", "kind"].map(|name| last_value(parameters, &[name]));
        let port = last_value(parameters, &["port", "plug"]);
        match (action, kind) {
            ("off" | "reboot", _) if kind == "weak" || self.agent_faults.is_switch_broken => 1,
            ("off" | "reboot", _) => {
                self.record_moment(&format!("{} fences {port} ({kind} {action})", self.nodes[node].name));
                let verdict = self.judge.check_outlet(port, last_value(parameters, &["nodename"]));
                let Some(host) = self.observer.accept(verdict) else { return 1 };
                let target = self.node_of(host);
                self.observer.check_fencing(&self.nodes, node, target, since);
                self.note_truth(|truth, now| truth.record_fencing(target, now));
                if kind == "storage" {
                    self.harm.record_cut_off(target, self.has_disks(target));
                    self.judge.record_cut_off(host);
                } else if !self.has_mutation(Mutation::LyingDevice) {
                    self.reboot(target);
                }
                0
            }
            ("on", "storage") => {
                self.record_moment(&format!("{} unfences {port}", self.nodes[node].name));
                if let Some(host) = Host::at_outlet(port) {
                    self.observer.accept(self.judge.check_unfencing(host));
                }
                0
            }
            ("metadata" | "monitor" | "status" | "on", _) => 0,
            _ => 1,
        }
    }

    /// Queues an agent's metadata for the controller with a delay of 10 to 60 ms, unless the injected bug drops it.
    pub(crate) fn read_metadata(&mut self, node: usize, agent: core_controller::Agent) {
        if !self.has_mutation(Mutation::LostMetadata) {
            let delay = self.random_delay((10, 60));
            self.queue_input(None, node, Part::Controller, delay, Input::Metadata(agent));
        }
    }
}
