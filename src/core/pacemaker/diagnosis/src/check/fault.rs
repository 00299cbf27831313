//! Simulates one fault, and compares the services before and afterwards.

use super::{
    Bench, after,
    causes::add_down,
    evidence::{self, FailedStarts},
    with_elections,
};
use crate::{
    Call, Certainty, Finding, Services, Severity, advice,
    forecast::{Forecast, delegates, service_of, services_on},
    group_by,
};
use core_cib_model::values::INFINITY;
use core_scheduler::{Events, enumerate};
use core_status::{NodeIndex, Operation, Role, RscFlags, RscId, Status, Task, operation_key, without_instance};
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    collections::{BTreeSet, HashSet},
    fmt,
};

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

    /// Returns the fence device that does not work.
    pub(super) fn broken_device(&self) -> Option<&str> {
        matches!(self, Fault::LossWithoutDevice { .. }).then(|| self.subject())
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Down {
    /// The services. They have no instance afterwards, or have lost their last promoted one. None if only a fencing or a member is missing.
    pub resources: Vec<String>,
    /// The reason.
    pub reason: String,
    /// What to do about it.
    pub advice: String,
}

impl Down {
    /// Returns a reason without services.
    pub(super) fn because(reason: String, advice: impl Into<String>) -> Down {
        Down { resources: Vec::new(), reason, advice: advice.into() }
    }
}

/// What the cluster does after a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Outlook {
    /// The fault.
    #[serde(skip)]
    pub fault: Fault,
    /// Whether the remaining nodes have quorum.
    #[serde(rename = "quorate")]
    pub has_quorum: bool,
    /// The nodes that are fenced.
    pub fenced: Vec<String>,
    /// The nodes that must be fenced, but never are.
    pub unfenced: Vec<String>,
    /// What does not come back.
    #[serde(skip)]
    pub down: Vec<Down>,
    /// The services that stop and start again on the same node.
    pub restarted: Vec<String>,
    /// The services whose instances differ afterwards, with those that work then.
    pub changed: Services,
    /// What the recovery relies on, but is not tested, as clauses.
    pub assumptions: Vec<String>,
    /// Whether only the broken device makes it worse than the plain loss.
    #[serde(skip)]
    is_due_to_device: bool,
}

impl Outlook {
    /// Returns whether all services come back, and all nodes that must be fenced are.
    #[must_use]
    pub fn is_survived(&self) -> bool {
        self.down.is_empty() && self.unfenced.is_empty()
    }

    /// Returns how well the recovery is known to work.
    #[must_use]
    pub fn certainty(&self) -> Certainty {
        match (self.is_survived(), self.assumptions.is_empty()) {
            (false, _) => Certainty::Broken,
            (true, false) => Certainty::NotTested,
            (true, true) => Certainty::NoDefect,
        }
    }

    /// Returns the changes of some services as the outlook of a fault, without any reasons.
    fn part(&self, fault: &Fault, is_own: impl Fn(&str) -> bool) -> Outlook {
        let changed = self.changed.iter().filter(|(name, _)| is_own(name));
        Outlook {
            fault: fault.clone(),
            fenced: self.fenced.iter().filter(|name| is_own(name)).cloned().collect(),
            unfenced: self.unfenced.clone(),
            down: Vec::new(),
            restarted: self.restarted.iter().filter(|name| is_own(name)).cloned().collect(),
            changed: changed.map(|(name, instances)| (name.clone(), instances.clone())).collect(),
            assumptions: Vec::new(),
            ..*self
        }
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
        let describe = |same: Vec<&Down>| {
            let Down { reason, advice, .. } = same[0];
            let resources: Vec<String> = same.iter().flat_map(|down| &down.resources).cloned().collect();
            let text = match &resources[..] {
                [] => format!("If {fault}, {reason}"),
                [name] => format!("If {fault}, {name} stays down: {reason}"),
                names => format!("If {fault}, {} stay down: {reason}", enumerate(names)),
            };
            Finding { resources, ..Finding::new(severity, fault.kind(), fault.subject(), text).advise(advice) }
        };

        // One remedy means one cause, although the scheduler may give each service another reason.
        group_by(&self.down, |down| &down.advice).into_iter().map(describe).collect()
    }
}

/// Returns the enabled monitor that notices the failure of a primitive in a role.
pub(super) fn monitor_of(status: &Status, rsc: RscId, role: Role) -> Option<&Operation> {
    status.resources.definition(rsc).operations.iter().find(|operation| {
        let is_monitor = operation.name == "monitor" && operation.interval > 0 && operation.is_enabled;
        let own = operation.attribute("role").and_then(Role::parse);
        is_monitor && own != Some(Role::Stopped) && (own == Some(Role::Promoted)) == (role == Role::Promoted)
    })
}

/// Returns the event that a primitive's monitor fails on a node.
fn failed_monitor(status: &Status, rsc: RscId, node: NodeIndex) -> String {
    let resource = &status[rsc];
    let interval = monitor_of(status, rsc, resource.role).map_or(0, |monitor| monitor.interval);
    let key = operation_key(resource.history_name.as_ref().unwrap_or(&resource.id), "monitor", interval);
    format!("{key}@{}=1", status[node].name)
}

/// Returns the services that run on at remote nodes, because no member is left to stop them.
fn abandoned_services(fault: &Fault, forecast: &Forecast) -> Services {
    let status = forecast.last.status();
    if !delegates(status).is_empty() {
        return Services::new();
    }

    services_on(status, |node| {
        let name = &status[node].name;
        status.is_remote(node) && name != fault.node() && !forecast.fenced.contains(name)
    })
}

/// Returns the warning that services run on without a cluster, if any do.
fn warn_of_abandoned(services: &Services) -> Option<Down> {
    let nodes: BTreeSet<&String> = services.values().flatten().map(|instance| &instance.node).collect();
    let nodes = enumerate(&Vec::from_iter(nodes));
    let names = enumerate(&services.keys().collect::<Vec<_>>());

    let reason = format!("no member is left to monitor or stop {names} on {nodes}");
    (!services.is_empty())
        .then(|| Down::because(reason, format!("Check {nodes} before you start anything elsewhere manually")))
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
        if status.options.fencing_enabled {
            for node in nodes {
                let devices = self.coverage.means(node, &delegates).into_iter().map(|means| means.device);
                faults.extend(devices.map(|device| Fault::LossWithoutDevice { node: node.clone(), device }));
            }
        }
        let mut primitives = status.resources.all_primitives();
        primitives.sort_by_key(|rsc| status[*rsc].role != Role::Promoted);
        let mut seen = HashSet::new();
        for rsc in primitives.into_iter().filter(|rsc| monitor_of(status, *rsc, status[*rsc].role).is_some()) {
            if status[rsc].is(RscFlags::MANAGED)
                && let Some(node) = status[rsc].running_on.first()
                && service_of(status, rsc).is_some_and(|name| self.services.contains_key(name) && seen.insert(name))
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

    /// Simulates one fault, or failures of different families at once. For the failure of a device, `loss` is what follows the
    /// same loss while it works.
    pub(super) fn try_faults(&self, faults: &[Fault], loss: Option<Outlook>) -> Vec<Outlook> {
        let Some(first) = faults.first() else { return Vec::new() };
        let mut survivors = delegates(&self.status);
        survivors.retain(|node| matches!(first, Fault::Failure { .. }) || *node != first.node());
        let can_fence = |node: &str| self.coverage.can_fence(node, &survivors, first.broken_device());
        if let Some(loss) = loss.filter(|loss| loss.fenced.iter().all(|node| can_fence(node))) {
            let mut outlook = Outlook { fault: first.clone(), ..loss };
            let mut added = evidence::assumptions(self, &outlook, &[], &FailedStarts::new(), &survivors);
            added.retain(|doubt| !outlook.assumptions.contains(doubt));
            outlook.assumptions.extend(added);
            return vec![outlook];
        }

        if let Some(outlook) = self.try_unnoticed_loss(first) {
            return vec![outlook];
        }

        let mut events = self.events(first).unwrap_or_default();
        for more in faults[1..].iter().filter_map(|fault| self.events(fault)) {
            events.results.extend(more.results);
            events.exhausted.extend(more.exhausted);
        }
        let hoped = Forecast::of(with_elections(after(&self.status, &events)), &can_fence);
        let (corrected, failed) = self.fail_starts(&hoped, events, &can_fence);
        let actual = corrected.as_ref().unwrap_or(&hoped);

        if faults.len() > 1 && self.has_side_effects(faults, actual) {
            return faults.chunks(faults.len().div_ceil(2)).flat_map(|half| self.try_faults(half, None)).collect();
        }

        let [if_ready, whole] = [&hoped, actual].map(|forecast| self.compare(first.clone(), forecast));
        let distinct = self.families.with_one_of(faults);
        let judge = |fault: &Fault| {
            let family = match self.families.of(fault.subject()) {
                Some(own) if distinct.contains(&own) => self.families.members(&self.status, fault.subject()),
                _ => [fault.subject(), without_instance(fault.subject())].into(),
            };
            let is_own = |name: &str| faults.len() == 1 || family.contains(name);
            let calls: Vec<Call> = actual.calls.iter().filter(|call| is_own(&call.resource)).cloned().collect();
            let failed: FailedStarts = failed.iter().filter(|(resource, _)| is_own(resource)).cloned().collect();

            // What stays down even if all nodes are ready keeps the scheduler's reason.
            let mut outlook = whole.part(fault, is_own);
            outlook.down = self.explain_down(&if_ready.part(fault, is_own), &hoped.last, &survivors);
            self.add_unready(&mut outlook, &calls, &failed);
            outlook.down.extend(warn_of_abandoned(&abandoned_services(fault, actual)));
            outlook.down.extend(evidence::unfit_promotions(self, &calls));
            outlook.assumptions = evidence::assumptions(self, &outlook, &calls, &failed, &survivors);
            outlook
        };
        faults.iter().map(judge).collect()
    }

    /// Returns what follows the loss of a remote node if no monitor notices it: its services are gone, and the cluster does nothing.
    fn try_unnoticed_loss(&self, fault: &Fault) -> Option<Outlook> {
        let Fault::Loss { node } = fault else { return None };
        let cause = self.why_unwatched(node)?;

        let left = services_on(&self.status, |other| self.status[other].name != *node);
        let lost: Vec<String> = self.services.keys().filter(|name| self.has_lost(name, &left)).cloned().collect();
        Some(Outlook {
            fault: fault.clone(),
            has_quorum: self.status.options.has_quorum,
            fenced: Vec::new(),
            unfenced: Vec::new(),
            down: Vec::from_iter((!lost.is_empty()).then_some(Down { resources: lost, ..cause })),
            restarted: Vec::new(),
            changed: self.changes_to(&left),
            assumptions: Vec::new(),
            is_due_to_device: false,
        })
    }

    /// Returns why no monitor watches the connection to a remote node. `None` if one does, or if this is another kind of node.
    fn why_unwatched(&self, node: &str) -> Option<Down> {
        let status = &self.status;
        let connection = status[status.nodes.find(node)?].connection?;
        let host = &status[*status[connection].running_on.first()?];

        if host.maintenance {
            let reason = format!("nothing monitors its connection while {} is in maintenance", host.name);
            return Some(Down::because(reason, advice::MAINTENANCE));
        }
        let advice = format!("Add a monitor operation with an interval to {}", status[connection].id);
        monitor_of(status, connection, Role::Started)
            .is_none()
            .then(|| Down::because("its connection has no monitor".to_owned(), advice))
    }

    /// Repeats a simulation while it has new starts on nodes that are not ready. Returns the last repetition, and those starts.
    pub(super) fn fail_starts(
        &self,
        hoped: &Forecast,
        mut events: Events,
        can_fence: &dyn Fn(&str) -> bool,
    ) -> (Option<Forecast>, FailedStarts) {
        let (mut last, mut failed) = (None, FailedStarts::new());
        loop {
            let new = &evidence::failed_starts(self, &last.as_ref().unwrap_or(hoped).calls) - &failed;
            if new.is_empty() {
                return (last, failed);
            }

            events.exhausted.extend(new.iter().flat_map(|(resource, node)| evidence::given_up(self, resource, node)));
            failed.extend(new);
            last = Some(Forecast::of(with_elections(after(&self.status, &events)), can_fence));
        }
    }

    /// Adds the services that stay down because of failed starts.
    fn add_unready(&self, outlook: &mut Outlook, calls: &[Call], failed: &FailedStarts) {
        if failed.is_empty() {
            return;
        }
        // With migration-threshold=0, the scheduler insists on a start however often it has failed.
        for (resource, node) in evidence::failed_starts(self, calls) {
            let before = self.services.get(&resource).cloned().unwrap_or_default();
            outlook.changed.entry(resource).or_insert(before).retain(|instance| instance.node != node);
        }

        let is_explained = |name: &String| outlook.down.iter().any(|down| down.resources.contains(name));
        let names: Vec<String> =
            outlook.changed.keys().filter(|name| self.is_down(outlook, name) && !is_explained(name)).cloned().collect();
        for name in names {
            add_down(&mut outlook.down, &name, evidence::blame(self, &name, failed));
        }
    }

    /// Returns whether simultaneous failures have effects that belong to none of their families.
    fn has_side_effects(&self, faults: &[Fault], forecast: &Forecast) -> bool {
        let usable = |status: &Status| {
            status.nodes.ids().filter(|node| !status[*node].is_standby() && !status[*node].is_unclean()).count()
        };
        let distinct = self.families.with_one_of(faults);
        let is_explained = |name: &str| self.families.of(name).is_some_and(|family| distinct.contains(&family));
        let is_victim = |name: &String| !is_explained(name) && self.has_lost(name, &forecast.services);
        // The failure of a container fences the node inside it.
        let is_contained = |name: &String| {
            is_explained(name) && self.status.nodes.find(name).is_some_and(|node| self.status.is_bundle_node(node))
        };

        // A promotion may move if all these failures would move it, and it arrives somewhere.
        let dragged = self.families.dragged_by(&self.status, faults[0].subject());
        let has_arrived = |name: &str| {
            let is_dragged = dragged.zip(self.families.of(name)).is_some_and(|(all, own)| all.contains(&own));
            is_dragged && forecast.services.get(name).is_some_and(|all| all.iter().any(|own| own.is_promoted))
        };
        let disturbs_base = |call: &Call| {
            matches!(call.task, Task::Stop | Task::Demote)
                && self.families.is_base(&call.resource)
                && !has_arrived(&call.resource)
        };

        !forecast.fenced.iter().all(is_contained)
            || usable(forecast.last.status()) != usable(&self.status)
            || self.services.keys().any(is_victim)
            || forecast.calls.iter().any(disturbs_base)
    }

    /// Returns whether a service has no instance among `now`, or has lost its last promoted one.
    pub(super) fn has_lost(&self, name: &str, now: &Services) -> bool {
        let has_promoted = |all: &Services| all.get(name).is_some_and(|own| own.iter().any(|own| own.is_promoted));
        now.get(name).is_none_or(Vec::is_empty) || (has_promoted(&self.services) && !has_promoted(now))
    }

    /// Returns the services whose instances differ if only these are `working`, each with its instances then.
    fn changes_to(&self, working: &Services) -> Services {
        let names = self.services.keys().chain(working.keys());
        let changed = names.filter(|name| self.services.get(*name) != working.get(*name));
        changed.map(|name| (name.clone(), working.get(name).cloned().unwrap_or_default())).collect()
    }

    /// Returns what differs after a simulation, without any reasons.
    fn compare(&self, fault: Fault, forecast: &Forecast) -> Outlook {
        let status = forecast.last.status();
        let is_unfenced =
            |node: &NodeIndex| status[*node].is_unclean() && !status.is_guest(*node) && status.options.fencing_enabled;
        let was_clean =
            |name: &String| self.status.nodes.find(name).is_some_and(|node| !self.status[node].is_unclean());
        let stopped =
            forecast.calls.iter().filter(|call| call.task == Task::Stop && self.services.contains_key(&call.resource));
        let runs_on = |name: &String, node: &String| {
            forecast.services.get(name).is_some_and(|all| all.iter().any(|own| own.node == *node))
        };
        let restarted: BTreeSet<&String> =
            stopped.filter(|call| runs_on(&call.resource, &call.node)).map(|call| &call.resource).collect();
        let unclean = status.nodes.ids().filter(is_unfenced).map(|node| status[node].name.clone());

        let mut working = forecast.services.clone();
        working.extend(abandoned_services(&fault, forecast));
        Outlook {
            has_quorum: status.options.has_quorum,
            unfenced: unclean.filter(|name| was_clean(name) && !forecast.fenced.contains(name)).collect(),
            changed: self.changes_to(&working),
            fenced: forecast.fenced.clone(),
            down: Vec::new(),
            restarted: restarted.into_iter().cloned().collect(),
            assumptions: Vec::new(),
            is_due_to_device: fault.broken_device().is_some(),
            fault,
        }
    }
}
