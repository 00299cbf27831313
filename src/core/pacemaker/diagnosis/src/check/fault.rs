//! Simulates one fault, and compares the services before and afterwards.

use super::{Bench, after};
use crate::{
    Finding, Services, Severity,
    forecast::{Forecast, delegates, service_of},
};
use core_scheduler::{Events, enumerate};
use core_status::{NodeIndex, Operation, Role, RscFlags, RscId, Status, operation_key};
use core_values::INFINITY;
use std::{collections::HashSet, fmt};

/// Something that can go wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A node loses its power.
    Loss {
        /// The node.
        node: String,
    },
    /// A node loses its power while a fence device that serves it does not work.
    LossWithoutDevice {
        /// The node.
        node: String,
        /// The device.
        device: String,
    },
    /// A resource fails until it reaches its `migration-threshold`, or once if it has none.
    Failure {
        /// The resource.
        resource: String,
        /// Its node.
        node: String,
    },
}

impl Fault {
    /// Returns the name of its kind for programs.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Fault::Loss { .. } => "node-loss",
            Fault::LossWithoutDevice { .. } => "device-failure",
            Fault::Failure { .. } => "resource-failure",
        }
    }

    /// Returns the node on which it happens.
    #[must_use]
    pub fn node(&self) -> &str {
        let (Fault::Loss { node } | Fault::LossWithoutDevice { node, .. } | Fault::Failure { node, .. }) = self;
        node
    }

    /// Returns the node, the device or the resource that fails.
    #[must_use]
    pub fn subject(&self) -> &str {
        let (Fault::Loss { node: name }
        | Fault::LossWithoutDevice { device: name, .. }
        | Fault::Failure { resource: name, .. }) = self;
        name
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Loss { node } => write!(to, "{node} is lost"),
            Fault::LossWithoutDevice { node, device } => write!(to, "{node} is lost while {device} does not work"),
            Fault::Failure { resource, node } => write!(to, "{resource} keeps failing on {node}"),
        }
    }
}

/// Services that stay down for the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Down {
    /// The services. They have no instance afterwards, or have lost their last promoted one. None if only a fencing is missing.
    pub resources: Vec<String>,
    /// The reason.
    pub reason: String,
    /// What to do about it.
    pub advice: String,
}

/// What the cluster does after a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outlook {
    /// The fault.
    pub fault: Fault,
    /// Whether the remaining nodes have quorum.
    pub has_quorum: bool,
    /// The nodes that are fenced.
    pub fenced: Vec<String>,
    /// The nodes that must be fenced, but never are.
    pub unfenced: Vec<String>,
    /// What does not come back.
    pub down: Vec<Down>,
    /// The services that stop and start again on the same node.
    pub restarted: Vec<String>,
    /// The services whose instances differ afterwards, with those that work then.
    pub changed: Services,
    /// Whether only the broken device makes it worse than the plain loss.
    is_due_to_device: bool,
}

impl Outlook {
    /// Returns whether all services come back, and all nodes that must be fenced are.
    #[must_use]
    pub fn is_survived(&self) -> bool {
        self.down.is_empty() && self.unfenced.is_empty()
    }

    /// Returns what goes wrong. The failure of a device adds nothing to a loss that is not survived for the same reason.
    pub(super) fn findings(&self) -> Vec<Finding> {
        let fault = &self.fault;
        let severity = match fault {
            Fault::Loss { .. } => Severity::Critical,
            Fault::LossWithoutDevice { .. } if !self.is_due_to_device => return Vec::new(),
            // two faults at once
            Fault::LossWithoutDevice { .. } => Severity::Ok,
            Fault::Failure { .. } => Severity::Warning,
        };
        let describe = |down: &Down| {
            let names = enumerate(&down.resources);
            let text = match down.resources.len() {
                0 => format!("If {fault}, {}", down.reason),
                1 => format!("If {fault}, {names} stays down: {}", down.reason),
                _ => format!("If {fault}, {names} stay down: {}", down.reason),
            };
            let finding = Finding::new(severity, fault.kind(), fault.subject(), text).advise(&down.advice);
            Finding { resources: down.resources.clone(), ..finding }
        };
        self.down.iter().map(describe).collect()
    }
}

/// Returns the enabled monitor that notices the failure of a primitive in a role.
pub(super) fn monitor_of(status: &Status, rsc: RscId, role: Role) -> Option<&Operation> {
    let is_for_promoted =
        |operation: &Operation| operation.attribute("role").and_then(Role::parse) == Some(Role::Promoted);
    let is_for_stopped =
        |operation: &Operation| operation.attribute("role").and_then(Role::parse) == Some(Role::Stopped);
    status.resources.definition(rsc).operations.iter().find(|operation| {
        let is_monitor = operation.name == "monitor" && operation.interval > 0 && operation.is_enabled;
        is_monitor && !is_for_stopped(operation) && is_for_promoted(operation) == (role == Role::Promoted)
    })
}

/// Returns the event that a primitive's monitor fails on a node.
fn failed_monitor(status: &Status, rsc: RscId, node: NodeIndex) -> String {
    let resource = &status[rsc];
    let interval = monitor_of(status, rsc, resource.role).map_or(0, |monitor| monitor.interval);
    let key = operation_key(resource.history_name.as_ref().unwrap_or(&resource.id), "monitor", interval);
    format!("{key}@{}=1", status[node].name)
}

impl Bench {
    /// Returns the faults to try. Of a clone, one instance fails: a promoted one if there is any.
    pub(super) fn faults(&self) -> Vec<Fault> {
        let status = &self.status;
        let nodes = status.nodes.ids().filter(|node| !status.is_guest(*node)).map(|node| &status[node]);
        let nodes: Vec<&String> =
            nodes.filter(|node| node.online && !node.is_unclean()).map(|node| &node.name).collect();
        let mut faults: Vec<Fault> = nodes.iter().map(|node| Fault::Loss { node: (*node).clone() }).collect();
        let delegates = delegates(status);
        for node in nodes.into_iter().filter(|_| status.options.fencing_enabled) {
            let devices = self.coverage.means(node, &delegates).into_iter().map(|means| means.device);
            faults.extend(devices.map(|device| Fault::LossWithoutDevice { node: node.clone(), device }));
        }
        let mut primitives = status.resources.all_primitives();
        primitives.sort_by_key(|rsc| status[*rsc].role != Role::Promoted);
        let mut seen = HashSet::new();
        for rsc in primitives.into_iter().filter(|rsc| monitor_of(status, *rsc, status[*rsc].role).is_some()) {
            if let Some(node) = status[rsc].running_on.first().filter(|_| status[rsc].is(RscFlags::MANAGED))
                && service_of(status, rsc)
                    .is_some_and(|service| self.services.contains_key(service) && seen.insert(service))
            {
                faults.push(Fault::Failure { resource: status[rsc].id.clone(), node: status[*node].name.clone() });
            }
        }
        faults
    }

    /// Returns the events of a fault.
    fn events(&self, fault: &Fault) -> Option<Events> {
        let status = &self.status;
        let node = status.nodes.find(fault.node())?;
        let exhaust = |rsc: RscId, node: &str| (status.resources.fail_name(rsc).to_owned(), node.to_owned());
        Some(match (fault, status[node].connection) {
            (Fault::Failure { resource, .. }, _) => {
                let rsc = status.resources.find(resource)?;
                let has_threshold = (1..INFINITY).contains(&status[rsc].migration_threshold);
                Events {
                    results: vec![failed_monitor(status, rsc, node)],
                    exhausted: has_threshold.then(|| exhaust(rsc, fault.node())).into_iter().collect(),
                    ..Events::default()
                }
            }
            (_, Some(connection)) => Events {
                results: vec![failed_monitor(status, connection, *status[connection].running_on.first()?)],
                exhausted: delegates(status).into_iter().map(|host| exhaust(connection, host)).collect(),
                ..Events::default()
            },
            (_, None) => Events {
                failed: vec![fault.node().to_owned()],
                quorum: (!self.votes.has_quorum_without(&status[node].id)).then(|| "0".to_owned()),
                ..Events::default()
            },
        })
    }

    /// Simulates a fault. For the failure of a device, `loss` is what follows the same loss while it works.
    pub(super) fn try_fault(&self, fault: Fault, loss: Option<Outlook>) -> Outlook {
        let broken = matches!(fault, Fault::LossWithoutDevice { .. }).then(|| fault.subject());
        let mut survivors = delegates(&self.status);
        survivors.retain(|node| matches!(fault, Fault::Failure { .. }) || *node != fault.node());
        let can_fence = |node: &str| self.coverage.can_fence(node, &survivors, broken);
        if let Some(loss) = loss.filter(|loss| loss.fenced.iter().all(|node| can_fence(node))) {
            return Outlook { fault, ..loss };
        }
        let forecast = Forecast::of(after(&self.status, &self.events(&fault).unwrap_or_default()), &can_fence);
        let status = forecast.last.status();
        let is_unfenced =
            |node: &NodeIndex| status[*node].is_unclean() && !status.is_guest(*node) && status.options.fencing_enabled;
        let was_clean =
            |name: &String| self.status.nodes.find(name).is_some_and(|node| !self.status[node].is_unclean());
        let stopped =
            forecast.calls.iter().filter(|call| call.task == "stop" && self.services.contains_key(&call.resource));
        let runs_on = |name: &String, node: &String| {
            forecast.services.get(name).is_some_and(|all| all.iter().any(|own| own.node == *node))
        };
        let mut restarted: Vec<String> =
            stopped.filter(|call| runs_on(&call.resource, &call.node)).map(|call| call.resource.clone()).collect();
        restarted.sort();
        restarted.dedup();
        let afterwards = |name: &String| forecast.services.get(name).cloned().unwrap_or_default();
        let names = self.services.keys().chain(forecast.services.keys());
        let mut outlook = Outlook {
            has_quorum: status.options.has_quorum,
            unfenced: status
                .nodes
                .ids()
                .filter(is_unfenced)
                .map(|node| status[node].name.clone())
                .filter(|name| was_clean(name) && !forecast.fenced.contains(name))
                .collect(),
            changed: names
                .filter(|name| self.services.get(*name) != forecast.services.get(*name))
                .map(|name| (name.clone(), afterwards(name)))
                .collect(),
            fenced: forecast.fenced.clone(),
            down: Vec::new(),
            restarted,
            is_due_to_device: broken.is_some(),
            fault,
        };
        outlook.down = self.explain_down(&outlook, &forecast.last, &survivors);
        outlook
    }
}
