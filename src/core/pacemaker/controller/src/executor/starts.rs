//! Probes a resource as it was started, if this controller has not seen that start. Upstream has no counterpart.
//!
//! A probe is recorded with the parameters that it gets, so the configured ones would hide a change that still needs a restart. With
//! those of the start, the scheduler sees the change, and the stop finds the old instance.
//!
//! Many agents find their resource with either. After a crash, the start's parameters then count, as they would have without it.
//! An administrator who restarts Pacemaker may have applied the change by hand, so then the configured ones count, as with upstream.

use crate::{
    context::Context,
    operation::{Agent, Finished, Operation},
};
use core_agents::{ExecStatus, ocf};
use core_messages::{departure::Departure, executor::Activation};
use core_status::digested_parameters;
use std::collections::BTreeMap;

/// A node and a resource.
type Subject = (String, String);

/// How a resource was started.
#[derive(Clone, Debug)]
struct Start {
    agent: Agent,
    parameters: BTreeMap<String, String>,
    /// Whether a crash has erased it from the history.
    is_lost_in_crash: bool,
}

/// The probe that follows the running one, unless that finds the resource.
#[derive(Clone, Debug)]
enum Next {
    /// The configured probe runs. If it finds nothing, the resource may still run as it was started.
    AsStarted { probe: Operation, configured: Box<Operation> },
    /// The probe with the start's parameters runs. Its failure must not be recorded, because they are outdated.
    Configured(Operation),
}

impl Next {
    fn probe(&self) -> &Operation {
        match self {
            Next::AsStarted { probe, .. } | Next::Configured(probe) => probe,
        }
    }
}

/// The starts that executors have reported.
#[derive(Clone, Debug, Default)]
pub(super) struct Starts {
    /// Each is dropped with the resource's first operation or refresh.
    unprobed: BTreeMap<Subject, Start>,
    next_probes: BTreeMap<Subject, Next>,
}

fn subject_of(operation: &Operation) -> Subject {
    (operation.node.clone(), operation.resource.clone())
}

impl Starts {
    /// Stores what the executor of a node has reported. `is_lost_in_crash` says that a daemon's crash has erased the node's history.
    pub(super) fn add(&mut self, node: &str, activation: Activation, is_lost_in_crash: bool) {
        let Activation { resource, class, provider, kind, parameters, .. } = activation;
        let agent = Agent { class: class.unwrap_or_default(), provider, kind: kind.unwrap_or_default() };
        let start = Start { agent, parameters: digested_parameters(&parameters), is_lost_in_crash };
        self.unprobed.insert((node.to_owned(), resource), start);
    }

    /// Turns a probe into the first of several, if the configuration of its resource has changed since the start.
    pub(super) fn adjust(&mut self, operation: &mut Operation, context: &mut Context) {
        let Some(start) = self.unprobed.remove(&subject_of(operation)) else { return };
        let configured = digested_parameters(&operation.parameters);
        let has_changed = start.agent != operation.agent || start.parameters != configured;
        if !operation.is_probe() || !has_changed || !context.depart(Departure::EvidenceOutlivesHistory, operation.key())
        {
            return;
        }

        let mut as_started = operation.clone();
        as_started.agent = start.agent;
        as_started.parameters.retain(|name, _| !configured.contains_key(name));
        as_started.parameters.extend(start.parameters);

        let next = if start.is_lost_in_crash {
            Next::Configured(std::mem::replace(operation, as_started))
        } else {
            Next::AsStarted { probe: as_started, configured: Box::new(operation.clone()) }
        };
        self.next_probes.insert(subject_of(operation), next);
    }

    /// Returns the probe that must run in place of a result that has not found the resource.
    pub(super) fn take_next_probe(&mut self, finished: &Finished) -> Option<Operation> {
        let subject = subject_of(&finished.operation);
        if self.next_probes.get(&subject)?.probe().key != finished.operation.key {
            return None;
        }

        match self.next_probes.remove(&subject)? {
            Next::AsStarted { probe, configured } if finished.code == ocf::NOT_RUNNING => {
                self.next_probes.insert(subject, Next::Configured(*configured));
                Some(probe)
            }
            Next::AsStarted { .. } => None,
            Next::Configured(probe) => {
                let is_active =
                    matches!(finished.code, ocf::OK | ocf::PROMOTED | ocf::DEGRADED | ocf::DEGRADED_PROMOTED);
                (!is_active || finished.status != ExecStatus::Done).then_some(probe)
            }
        }
    }

    /// Drops the start of one resource on a node, or with `None` of all.
    pub(super) fn forget(&mut self, node: &str, resource: Option<&str>) {
        if let Some(resource) = resource {
            let subject = (node.to_owned(), resource.to_owned());
            self.unprobed.remove(&subject);
            self.next_probes.remove(&subject);
        } else {
            self.unprobed.retain(|(on, _), _| on != node);
            self.next_probes.retain(|(on, _), _| on != node);
        }
    }
}
