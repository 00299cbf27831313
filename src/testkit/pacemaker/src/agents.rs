//! Resource agents and fence agents.

use crate::{
    Cluster,
    events::{AgentAction, Event, Input, Process, ResourceAction},
    mutation::Mutation,
    part::Part,
};
use core_agents::{Invocation, ProcessExit, ocf};
use core_executor::{OperationId, Work};
use core_fencer::{Agent, RunId};
use core_messages::attributes::{Change, Task, update};
use scenario::{Action, Misbehaviour, Resource, Role, SLOW_ACTION};
use std::{collections::BTreeMap, time::Duration};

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
#[derive(Default)]
pub(crate) struct AgentFaults {
    /// What the next call of an action does.
    pub(crate) misbehaviours: BTreeMap<(Resource, Action), Misbehaviour>,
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
    fn start_process(&mut self, node: usize, part: Part, work: AgentAction, record: Option<Work>, duration: Duration) {
        self.last_process += 1;
        let process = Process { life: self.nodes[node].life(part), since: self.queue.now, work, record };
        self.processes.insert((node, self.last_process), process);
        self.queue.add(duration, Event::End(node, self.last_process));
    }

    /// Starts a simulated resource agent, which acts when it ends. Monitors take up to 50 ms, other actions up to 1.5 s.
    pub(crate) fn start_agent(&mut self, node: usize, operation: OperationId, call: &Invocation, record: Option<Work>) {
        let resource = Resource::named(last_value(&call.environment, &["OCF_RESOURCE_INSTANCE"])).expect("a resource");
        let interval = last_value(&call.environment, &["OCF_RESKEY_CRM_meta_interval"]).parse().unwrap_or(0);
        let action = call.arguments.first().and_then(|name| Action::named(name));
        let misbehaviour = action.and_then(|action| self.agent_faults.misbehaviours.remove(&(resource, action)));
        let duration = match (misbehaviour, action) {
            (Some(Misbehaviour::Hangs), _) => FOR_EVER,
            (Some(Misbehaviour::IsSlow), _) => SLOW_ACTION,
            (_, None | Some(Action::Monitor)) => self.random_delay((5, 50)),
            _ => self.random_delay((20, 1500)),
        };
        if let (Some(how @ (Misbehaviour::Fails | Misbehaviour::Hangs)), Some(action)) = (misbehaviour, action) {
            self.trace(&format!("{}: {action:?} of {resource:?} {how:?}", self.nodes[node].name));
            self.judge.record_failed_action(node, resource, action);
        }
        let fails = misbehaviour == Some(Misbehaviour::Fails);
        let work = ResourceAction { resource, action, interval: Duration::from_millis(interval), fails };
        self.start_process(node, Part::Executor, AgentAction::Resource(operation, work), record, duration);
    }

    /// Kills an operation's resource agent before it has an effect, and reports signal 9 to the executor. Does nothing
    /// if the agent has ended.
    pub(crate) fn kill_agent(&mut self, node: usize, operation: OperationId) {
        let life = self.nodes[node].life(Part::Executor);
        let is_meant = |process: &Process| {
            process.life == life && matches!(&process.work, AgentAction::Resource(own, ..) if *own == operation)
        };
        let found = self.processes.iter().find(|((owner, _), process)| *owner == node && is_meant(process));
        if let Some(key) = found.map(|(key, _)| *key) {
            self.processes.remove(&key);
            self.dispatch_input(node, Part::Executor, Input::AgentExit(operation, killed()));
        }
    }

    /// Starts a simulated fence agent, which acts when it ends. Metadata takes up to 50 ms, other actions up to 3 s.
    pub(crate) fn start_fence_agent(&mut self, node: usize, run: RunId, agent: &Agent) {
        let is_metadata = last_value(&agent.parameters, &["action"]) == "metadata";
        let duration = self.random_delay(if is_metadata { (1, 50) } else { (20, 3000) });
        self.start_process(node, Part::Fencer, AgentAction::Fence(run, agent.parameters.clone()), None, duration);
    }

    /// Kills a fence agent before it has an effect, and reports signal 9 to the fencer.
    pub(crate) fn kill_fence_agent(&mut self, node: usize, run: RunId) {
        let life = self.nodes[node].life(Part::Fencer);
        let is_meant = |process: &Process| {
            process.life == life && matches!(&process.work, AgentAction::Fence(own, ..) if *own == run)
        };
        self.processes.retain(|(owner, _), process| *owner != node || !is_meant(process));
        self.dispatch_input(node, Part::Fencer, Input::FenceAgentExit(run, killed()));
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
                    self.judge.record_monitor_result(&self.nodes[node].name, work, run, code != ocf::OK);
                }
                (Part::Executor, Input::AgentExit(operation, exit(code, "")))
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
        let before = self.nodes[node].resources.get(&work.resource).copied().unwrap_or_default();
        let (role, code) = action.apply(before, work.fails);
        if role != before {
            self.set_role(node, work.resource, role);
            self.judge.check_resource_change(&self.nodes, node, work.resource, role);
        }
        let is_probe = action == Action::Monitor && work.interval.is_zero();
        if work.resource == Resource::Store && !is_probe {
            let (name, value) =
                (Some("master-store".to_owned()), role.promotion_score().map(|score| score.to_string()));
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
        match role {
            Role::Stopped => self.nodes[node].resources.remove(&resource),
            _ => self.nodes[node].resources.insert(resource, role),
        };
    }

    /// Carries out the action of a fence agent that began on `node` at `since`, and returns its exit code. A fenced node
    /// boots after some seconds.
    fn apply_fence_action(&mut self, node: usize, parameters: &[(String, String)], since: Duration) -> i32 {
        let [action, kind] = ["action", "kind"].map(|name| last_value(parameters, &[name]));
        let port = last_value(parameters, &["port", "plug"]);
        match (action, kind) {
            ("off" | "reboot", _) if kind == "broken" || self.agent_faults.is_switch_broken => 1,
            ("off" | "reboot", _) => {
                self.trace(&format!("{} fences {port} ({kind} {action})", self.nodes[node].name));
                let Some(target) = self.judge.check_fencing(&self.nodes, node, port, since) else { return 1 };
                if kind != "storage" && !self.has_mutation(Mutation::LyingDevice) {
                    self.reboot(target);
                }
                0
            }
            ("on", "storage") => {
                self.trace(&format!("{} unfences {port}", self.nodes[node].name));
                self.judge.record_unfencing(port);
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
