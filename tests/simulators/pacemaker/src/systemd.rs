//! The service manager of a node, with the one unit of [`Resource::Unit`]. Its jobs go on whatever happens to the executor.

use crate::{
    Cluster,
    events::{AgentAction, Input, ResourceAction},
    part::Part,
};
use core_agents::{UnitAnswer, UnitCall};
use core_executor::{OperationId, Work};
use scenario::{Action, Host, Resource};
use std::time::Duration;

/// Returns the path of the job whose process has this number.
pub(crate) fn job_path(number: u64) -> String {
    format!("/job/{number}")
}

impl Cluster {
    /// Carries out an executor's call, and queues the answer. The next executor finds the `record` of a new job.
    pub(crate) fn call_systemd(&mut self, node: usize, operation: OperationId, call: &UnitCall, record: Option<Work>) {
        let job = self.find_job(node);
        let answer = match call {
            UnitCall::Load(_) => UnitAnswer::Path("/unit".to_owned()),
            UnitCall::Job(_) => job.map_or(UnitAnswer::Nothing, |(number, _)| UnitAnswer::Path(job_path(number))),
            UnitCall::Property(..) => {
                let state = match (job, self.nodes[node].resources.contains_key(&Resource::Unit)) {
                    (Some((_, Action::Start)), _) => "activating",
                    (Some(_), _) => "deactivating",
                    (None, true) => "active",
                    (None, false) => "inactive",
                };
                if job.is_none() {
                    self.note_truth(|truth, _| _ = truth.unconfirmed_units.remove(&node));
                }
                // the executor does not say whether it monitors
                self.judge.record_monitor(Host(node), Resource::Unit, scenario::Role::Started.monitor_interval());
                UnitAnswer::Text(state.to_owned())
            }
            UnitCall::Start(_) => {
                self.note_truth(|truth, _| _ = truth.unconfirmed_units.insert(node));
                self.queue_job(node, Action::Start, record)
            }
            UnitCall::Stop(_) => self.queue_job(node, Action::Stop, record),
            UnitCall::Restart(_) | UnitCall::StartTimeout(_) | UnitCall::Reload | UnitCall::List => {
                UnitAnswer::Unexpected
            }
        };
        let delay = self.random_delay((1, 5));
        self.queue_input(None, node, Part::Executor, delay, Input::Systemd(operation, answer));
    }

    /// Returns the number and the action of a node's open job.
    fn find_job(&self, node: usize) -> Option<(u64, Action)> {
        self.processes.iter().find_map(|(&(owner, number), process)| match process.work {
            AgentAction::Job(work) if owner == node => Some((number, work.action?)),
            _ => None,
        })
    }

    /// Returns the open job if it has this action. Otherwise, a new one replaces it.
    fn queue_job(&mut self, node: usize, action: Action, record: Option<Work>) -> UnitAnswer {
        match self.find_job(node) {
            Some((number, open)) if open == action => return UnitAnswer::Path(job_path(number)),
            Some((number, _)) => drop(self.processes.remove(&(node, number))),
            None => {}
        }
        let resource = Resource::Unit;
        // Systemd runs nothing to stop an inactive unit.
        if action == Action::Stop && !self.nodes[node].resources.contains_key(&resource) {
            self.agent_faults.misbehaviours.remove(&(resource, action));
        }
        let (misbehaviour, duration) = self.begin_action(node, resource, action);
        let work =
            ResourceAction { resource, action: Some(action), interval: Duration::ZERO, misbehaviour, target: None };
        self.start_process(node, Part::Executor, AgentAction::Job(work), record, duration);
        UnitAnswer::Path(job_path(self.last_process))
    }
}
