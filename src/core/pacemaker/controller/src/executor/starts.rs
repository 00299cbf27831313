//! Probes a resource as it was started, if this controller has not seen that start. Upstream has no counterpart.
//!
//! A probe is recorded with the parameters that it gets, so the configured ones would hide a change that still needs a restart. With
//! those of the start, the scheduler sees the change, and the stop finds the old instance. If such a probe does not find the resource,
//! it is repeated as configured: somebody may have started it by hand.

use crate::{
    context::Context,
    operation::{Agent, Finished, Operation},
};
use core_agents::{ExecStatus, ocf};
use core_messages::{departure::Departure, executor::Activation};
use core_status::digested_parameters;
use std::collections::BTreeMap;

/// How a resource was started.
#[derive(Clone, Debug)]
struct Start {
    agent: Agent,
    parameters: BTreeMap<String, String>,
    /// The probe as the DC has ordered it, while the other one runs.
    configured: Option<Operation>,
}

/// The starts that executors have reported, by node and resource. Each is dropped with the resource's first operation or refresh.
#[derive(Clone, Debug, Default)]
pub(super) struct Starts(BTreeMap<(String, String), Start>);

fn subject_of(operation: &Operation) -> (String, String) {
    (operation.node.clone(), operation.resource.clone())
}

impl Starts {
    /// Stores what the executor of a node has reported.
    pub(super) fn add(&mut self, node: &str, activation: Activation) {
        let Activation { resource, class, provider, kind, parameters, .. } = activation;
        let agent = Agent { class: class.unwrap_or_default(), provider, kind: kind.unwrap_or_default() };
        let start = Start { agent, parameters: digested_parameters(&parameters), configured: None };
        self.0.insert((node.to_owned(), resource), start);
    }

    /// Gives a probe the agent and the parameters of its resource's start, if the configuration has changed since.
    pub(super) fn adjust(&mut self, operation: &mut Operation, context: &mut Context) {
        let Some(mut start) = self.0.remove(&subject_of(operation)) else { return };
        let configured = digested_parameters(&operation.parameters);
        let has_changed = start.agent != operation.agent || start.parameters != configured;
        if !operation.is_probe() || !has_changed || !context.depart(Departure::EvidenceOutlivesHistory, operation.key())
        {
            return;
        }

        start.configured = Some(operation.clone());
        operation.agent.clone_from(&start.agent);
        operation.parameters.retain(|name, _| !configured.contains_key(name));
        operation.parameters.extend(start.parameters.clone());
        self.0.insert(subject_of(operation), start);
    }

    /// Returns the probe that must run in place of a result, because the resource does not run as it was started.
    pub(super) fn take_second_probe(&mut self, finished: &Finished) -> Option<Operation> {
        let subject = subject_of(&finished.operation);
        let is_answer = |probe: &Operation| probe.key == finished.operation.key;
        let probe = self.0.get_mut(&subject)?.configured.take_if(|probe| is_answer(probe))?;
        self.0.remove(&subject);

        let is_active = matches!(finished.code, ocf::OK | ocf::PROMOTED | ocf::DEGRADED | ocf::DEGRADED_PROMOTED);
        (!is_active || finished.status != ExecStatus::Done).then_some(probe)
    }

    /// Drops the start of one resource on a node, or with `None` of all.
    pub(super) fn forget(&mut self, node: &str, resource: Option<&str>) {
        match resource {
            Some(resource) => drop(self.0.remove(&(node.to_owned(), resource.to_owned()))),
            None => self.0.retain(|(on, _), _| on != node),
        }
    }
}
