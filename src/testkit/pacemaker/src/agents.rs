//! Resource agents and fence agents.

use crate::{
    Cluster,
    events::{Event, Input, Process, Work},
    mutation::Mutation,
    part::Part,
};
use core_agents::{Invocation, ProcessExit, ocf};
use core_executor::OperationId;
use core_fencer::{Agent, AgentExit, RunId};
use std::time::Duration;

/// What fence agents print about themselves.
const METADATA: &str = "<resource-agent name='fence_sim'><parameters><parameter name='port'/></parameters><actions>\
                        <action name='on'/><action name='off'/><action name='reboot'/><action name='monitor'/></actions></resource-agent>";
/// What resource agents print about themselves.
pub(crate) const RESOURCE_METADATA: &str = "<resource-agent name='Sim'><version>1.1</version><parameters/><actions>\
                                            <action name='start' timeout='20s'/></actions></resource-agent>";

impl Cluster {
    fn start_process(&mut self, node: usize, part: Part, work: Work, duration: Duration) {
        self.last_process += 1;
        let (life, since) = (self.nodes[node].life(part), self.queue.now);
        let process = Process { number: self.last_process, life, since, work };
        self.processes.insert((node, process.number), process.clone());
        self.queue.add(duration, Event::End(node, self.nodes[node].boots, process));
    }

    /// Starts a resource agent.
    pub(crate) fn start_agent(&mut self, node: usize, operation: OperationId, invocation: &Invocation) {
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
        let duration = self.delay(duration);
        self.start_process(node, Part::Executor, Work::Resource(operation, resource, action, is_recurring), duration);
    }

    /// Kills a resource agent, which then has no effect.
    pub(crate) fn kill_agent(&mut self, node: usize, operation: OperationId) {
        let life = self.nodes[node].life(Part::Executor);
        let is_meant = |process: &Process| {
            process.life == life && matches!(&process.work, Work::Resource(own, ..) if *own == operation)
        };
        let killed = self.processes.iter().find(|((owner, _), process)| *owner == node && is_meant(process));
        if let Some(key) = killed.map(|(key, _)| *key) {
            self.processes.remove(&key);
            let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
            self.act_executor(node, |executor, now| executor.ended(operation, exit, now));
        }
    }

    /// Starts a fence agent.
    pub(crate) fn start_fence_agent(&mut self, node: usize, run: RunId, agent: &Agent) {
        let parameter = |wanted: &str| {
            let found = agent.parameters.iter().find(|(name, _)| name == wanted);
            found.map(|(_, value)| value.clone())
        };
        let action = parameter("action").unwrap_or_default();
        let duration = if action == "metadata" { (1, 50) } else { (20, 3000) };
        let duration = self.delay(duration);
        self.start_process(node, Part::Fencer, Work::Fence(run, action, parameter("port")), duration);
    }

    pub(crate) fn kill_fence_agent(&mut self, node: usize, run: RunId) {
        let is_meant = |process: &Process| matches!(&process.work, Work::Fence(own, ..) if *own == run);
        self.processes.retain(|(owner, _), process| *owner != node || !is_meant(process));
        let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
        self.act_fencer(node, |fencer, now| fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now));
    }

    /// Carries out what a process does, and reports its end to the daemon that has started it.
    pub(crate) fn end_process(&mut self, node: usize, process: Process) {
        if self.processes.remove(&(node, process.number)).is_none() {
            return;
        }
        match process.work {
            // one whose executor has died has no effect here; in reality, the next probe may come too early to see it
            Work::Resource(..) if self.nodes[node].life(Part::Executor) != process.life => {}
            Work::Resource(operation, resource, action, is_recurring) => {
                let code = self.act_on_resource(node, &resource, &action);
                if is_recurring {
                    let (name, run) = (&self.nodes[node].name, (node, process.life, operation));
                    self.judge.monitored(name, &resource, run, code != ocf::OK);
                }
                let exit = ProcessExit { code: Some(code), ..ProcessExit::default() };
                self.act_executor(node, |executor, now| executor.ended(operation, exit, now));
            }
            Work::Fence(run, action, target) => {
                let stdout = if action == "metadata" { METADATA.to_owned() } else { String::new() };
                let code = self.act_on_power(node, &action, target.as_deref(), process.since);
                if self.nodes[node].life(Part::Fencer) == process.life && self.nodes[node].fencer.is_some() {
                    let exit = ProcessExit { code: Some(code), stdout, ..ProcessExit::default() };
                    self.act_fencer(node, |fencer, now| {
                        fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now);
                    });
                }
            }
        }
    }

    fn act_on_resource(&mut self, node: usize, resource: &str, action: &str) -> i32 {
        let lies = self.has(Mutation::LyingAgent);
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
            self.judge.changed(&self.nodes, node, resource, action == "start");
        }
        code
    }

    fn act_on_power(&mut self, node: usize, action: &str, target: Option<&str>, since: Duration) -> i32 {
        let target = target.and_then(|name| self.nodes.iter().position(|node| node.name == name));
        match (action, target) {
            ("off" | "reboot", Some(target)) => {
                let text = format!("{} fences {} ({action})", self.nodes[node].name, self.nodes[target].name);
                self.trace(&text);
                self.judge.fenced(&self.nodes, node, target, since);
                if self.has(Mutation::LyingDevice) {
                    return 0;
                }
                self.cut_power(target);
                if action == "reboot" {
                    let delay = self.delay((3000, 15000));
                    self.queue.add(delay, Event::Boot(target));
                }
                0
            }
            ("metadata" | "monitor" | "status" | "on", _) => 0,
            _ => 1,
        }
    }

    /// Lets the controller read a resource agent's metadata.
    pub(crate) fn read_metadata(&mut self, node: usize, agent: core_controller::Agent) {
        if !self.has(Mutation::LostMetadata) {
            let delay = self.delay((10, 60));
            self.post(None, node, Part::Controller, delay, Input::Metadata(agent));
        }
    }
}
