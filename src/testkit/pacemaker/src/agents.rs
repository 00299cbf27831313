//! Resource agents and fence agents.

use crate::{
    Cluster,
    events::{AgentAction, Event, Input, Process},
    mutation::Mutation,
    part::Part,
};
use core_agents::{Invocation, ProcessExit, ocf};
use core_executor::{OperationId, Work};
use core_fencer::{Agent, AgentExit, RunId};
use std::time::Duration;

/// What fence agents print about themselves.
const METADATA: &str = "<resource-agent name='fence_sim'><parameters><parameter name='port'/></parameters><actions>\
                        <action name='on'/><action name='off'/><action name='reboot'/><action name='monitor'/></actions></resource-agent>";
/// What resource agents print about themselves.
pub(crate) const RESOURCE_METADATA: &str = "<resource-agent name='Sim'><version>1.1</version><parameters/><actions>\
                                            <action name='start' timeout='20s'/></actions></resource-agent>";

impl Cluster {
    /// Records a running agent of the daemon `part`, and schedules its end after `duration`.
    fn start_process(&mut self, node: usize, part: Part, work: AgentAction, record: Option<Work>, duration: Duration) {
        self.last_process += 1;
        let (life, since) = (self.nodes[node].life(part), self.queue.now);
        let process = Process { number: self.last_process, life, since, work, record };
        self.processes.insert((node, process.number), process.clone());
        self.queue.add(duration, Event::End(node, self.nodes[node].boots, process));
    }

    /// Starts a simulated resource agent, which acts when it ends. Starts and stops take up to 1.5 s, others up to 50
    /// ms.
    pub(crate) fn start_agent(
        &mut self,
        node: usize,
        operation: OperationId,
        invocation: &Invocation,
        record: Option<Work>,
    ) {
        let variable = |wanted: &str| {
            let found = invocation.environment.iter().find(|(name, _)| name == wanted);
            found.map(|(_, value)| value.clone()).unwrap_or_default()
        };
        let resource = variable("OCF_RESOURCE_INSTANCE");
        let is_recurring = !matches!(variable("OCF_RESKEY_CRM_meta_interval").as_str(), "" | "0");
        let action = invocation.arguments.first().cloned().unwrap_or_default();
        let duration = match action.as_str() {
            "start" | "stop" => (20, 1500),
            _ => (5, 50),
        };
        let duration = self.random_delay(duration);
        self.start_process(
            node,
            Part::Executor,
            AgentAction::Resource(operation, resource, action, is_recurring),
            record,
            duration,
        );
    }

    /// Kills an operation's resource agent before it has an effect, and reports signal 9 to the executor. Does nothing
    /// if the agent has ended.
    pub(crate) fn kill_agent(&mut self, node: usize, operation: OperationId) {
        let life = self.nodes[node].life(Part::Executor);
        let is_meant = |process: &Process| {
            process.life == life && matches!(&process.work, AgentAction::Resource(own, ..) if *own == operation)
        };
        let killed = self.processes.iter().find(|((owner, _), process)| *owner == node && is_meant(process));
        if let Some(key) = killed.map(|(key, _)| *key) {
            self.processes.remove(&key);
            let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
            self.drive_executor(node, |executor, now| executor.ended(operation, exit, now));
        }
    }

    /// Starts a simulated fence agent, which acts when it ends. Metadata takes up to 50 ms, other actions up to 3 s.
    pub(crate) fn start_fence_agent(&mut self, node: usize, run: RunId, agent: &Agent) {
        let parameter = |wanted: &str| {
            let found = agent.parameters.iter().find(|(name, _)| name == wanted);
            found.map(|(_, value)| value.clone())
        };
        let action = parameter("action").unwrap_or_default();
        let duration = if action == "metadata" { (1, 50) } else { (20, 3000) };
        let duration = self.random_delay(duration);
        self.start_process(node, Part::Fencer, AgentAction::Fence(run, action, parameter("port")), None, duration);
    }

    /// Kills a fence agent before it has an effect, and reports signal 9 to the fencer.
    pub(crate) fn kill_fence_agent(&mut self, node: usize, run: RunId) {
        let life = self.nodes[node].life(Part::Fencer);
        let is_meant = |process: &Process| {
            process.life == life && matches!(&process.work, AgentAction::Fence(own, ..) if *own == run)
        };
        self.processes.retain(|(owner, _), process| *owner != node || !is_meant(process));
        let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
        self.drive_fencer(node, |fencer, now| fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now));
    }

    /// Applies an agent's action and reports its exit to the daemon that started it. Does nothing if the agent was
    /// killed. If that daemon has died, the agent still has its effect.
    pub(crate) fn end_process(&mut self, node: usize, process: Process) {
        // a new executor may have inherited it
        let Some(process) = self.processes.remove(&(node, process.number)) else { return };
        match process.work {
            AgentAction::Resource(_, resource, action, _) if self.nodes[node].life(Part::Executor) != process.life => {
                self.apply_resource_action(node, &resource, &action);
            }
            AgentAction::Resource(operation, resource, action, is_recurring) => {
                let code = self.apply_resource_action(node, &resource, &action);
                if is_recurring {
                    let (name, run) = (&self.nodes[node].name, (node, process.life, operation));
                    self.judge.record_monitor_result(name, &resource, run, code != ocf::OK);
                }
                let exit = ProcessExit { code: Some(code), ..ProcessExit::default() };
                self.drive_executor(node, |executor, now| executor.ended(operation, exit, now));
            }
            AgentAction::Fence(run, action, target) => {
                let stdout = if action == "metadata" { METADATA.to_owned() } else { String::new() };
                let code = self.apply_fence_action(node, &action, target.as_deref(), process.since);
                if self.nodes[node].life(Part::Fencer) == process.life && self.nodes[node].fencer.is_some() {
                    let exit = ProcessExit { code: Some(code), stdout, ..ProcessExit::default() };
                    self.drive_fencer(node, |fencer, now| {
                        fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now);
                    });
                }
            }
        }
    }

    /// Starts, stops or monitors a resource on a node, and reports a change to the judge. Returns the OCF exit code,
    /// which is success except for the monitor of a stopped resource.
    fn apply_resource_action(&mut self, node: usize, resource: &str, action: &str) -> i32 {
        let lies = self.has_mutation(Mutation::LyingAgent);
        let resources = &mut self.nodes[node].resources;
        let is_change = match action {
            "start" => resources.insert(resource.to_owned()),
            "stop" if !lies => resources.remove(resource),
            _ => false,
        };
        let code = match action {
            "monitor" if !resources.contains(resource) => ocf::NOT_RUNNING,
            _ => ocf::OK,
        };
        if is_change {
            self.trace(&format!("{}: {action} of {resource}", self.nodes[node].name));
            self.judge.check_resource_change(&self.nodes, node, resource, action == "start");
        }
        code
    }

    /// Applies the action of a fence agent that began on `node` at `since`: `off` and `reboot` cut the target's power.
    /// Returns the exit code: 1 for an unknown action or for fencing an unknown target, else 0.
    fn apply_fence_action(&mut self, node: usize, action: &str, target: Option<&str>, since: Duration) -> i32 {
        let target = target.and_then(|name| self.nodes.iter().position(|node| node.name == name));
        match (action, target) {
            ("off" | "reboot", Some(target)) => {
                let text = format!("{} fences {} ({action})", self.nodes[node].name, self.nodes[target].name);
                self.trace(&text);
                self.judge.check_fencing(&self.nodes, node, target, since);
                if self.has_mutation(Mutation::LyingDevice) {
                    return 0;
                }
                self.cut_power(target);
                if action == "reboot" {
                    let delay = self.random_delay((3000, 15000));
                    self.queue.add(delay, Event::Boot(target));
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
