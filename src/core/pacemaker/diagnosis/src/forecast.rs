//! Simulates transitions until the cluster has nothing more to do.

use crate::{fields::task_name, plan, trigger::set_attribute};
use core_messages::attributes::{ALL_DIGESTS_ATTRIBUTE, UNFENCED_ATTRIBUTE};
use core_scheduler::{Plan, Simulation, Step};
use core_status::{Input, Node, NodeIndex, Role, RscFlags, RscId, Status, Task};
use core_xml::Document;
use schemars::JsonSchema;
use serde::Serialize;
use std::{collections::BTreeMap, fmt};

/// Maximum number of transitions. Each layer of remote nodes, guests and bundles may need one of its own.
const TRANSITIONS_MAX: usize = 10;

/// A call of a resource's agent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct Call {
    /// The resource.
    pub resource: String,
    /// The action, such as `start`.
    #[serde(with = "task_name")]
    #[schemars(with = "String")]
    pub task: Task,
    /// The interval in milliseconds; 0 for an action that does not recur.
    pub interval: u32,
    /// The node.
    pub node: String,
}

impl fmt::Display for Call {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Call { resource, task, interval, node } = self;
        match interval {
            0 if *task == Task::Monitor => write!(to, "probe {resource} on {node}"),
            0 => write!(to, "{task} {resource} on {node}"),
            _ => write!(to, "{task} {resource} on {node} every {} s", f64::from(*interval) / 1000.0),
        }
    }
}

/// A working copy of a service.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct Instance {
    /// Its node.
    pub node: String,
    /// Whether it is promoted.
    #[serde(rename = "promoted")]
    pub is_promoted: bool,
}

/// The working instances of each service that has any, by the service's name.
pub type Services = BTreeMap<String, Vec<Instance>>;

/// Returns the name of the service that a primitive provides. Interchangeable instances share it, and the containers of a bundle
/// have the bundle's. `None` for what only the cluster itself needs.
pub(crate) fn service_of(status: &Status, rsc: RscId) -> Option<&str> {
    let resource = &status[rsc];
    if let Some(outer) = resource.parent.filter(|parent| status[*parent].bundle().is_some()) {
        let is_container = status[outer].bundle()?.replicas.iter().any(|replica| replica.container == rsc);
        return is_container.then_some(&status[outer].id);
    }
    (!resource.is(RscFlags::FENCE_DEVICE) && !resource.is_connection).then(|| status.resources.printable_id(rsc))
}

/// Returns the services that work: they have not failed, and run on a node that is neither lost nor about to be fenced.
pub(crate) fn services(status: &Status) -> Services {
    services_on(status, |node| status[node].online && !status[node].is_unclean())
}

/// Returns the services that are active without a failure on the nodes that match.
pub(crate) fn services_on(status: &Status, is_meant: impl Fn(NodeIndex) -> bool) -> Services {
    let mut found = Services::new();
    for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive() && !status[*rsc].is(RscFlags::FAILED)) {
        let Some(name) = service_of(status, rsc) else { continue };
        for node in status[rsc].running_on.iter().filter(|node| is_meant(**node)).map(|node| &status[*node]) {
            let instance = Instance { node: node.name.clone(), is_promoted: status[rsc].role == Role::Promoted };
            found.entry(name.to_owned()).or_default().push(instance);
        }
    }
    found.values_mut().for_each(|instances| instances.sort());
    found
}

/// Returns the cluster nodes, as opposed to remote nodes and guests.
pub(crate) fn members(status: &Status) -> impl Iterator<Item = &Node> {
    status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node)).map(|node| &status[node])
}

/// Returns the names of the cluster nodes that can run fence devices.
pub(crate) fn delegates(status: &Status) -> Vec<&str> {
    members(status).filter(|node| node.online && !node.is_unclean()).map(|node| node.name.as_str()).collect()
}

/// Returns the input for another CIB of the same cluster at the same time.
pub(crate) fn input_like(model: &Input, cib: Document) -> Input {
    Input::new(cib, model.now, model.release)
}

/// What a cluster does from a state on.
#[derive(Debug)]
pub(crate) struct Forecast {
    /// The plans of the transitions that do something.
    pub(crate) plans: Vec<Plan>,
    /// The calls of agents, in a possible order.
    pub(crate) calls: Vec<Call>,
    /// The nodes that are fenced.
    pub(crate) fenced: Vec<String>,
    /// The services that work in the end.
    pub(crate) services: Services,
    /// The plan for the final state. It says why resources stay stopped.
    pub(crate) last: Plan,
}

impl Forecast {
    /// Simulates transitions until one does nothing new. `can_fence` says whether the fencing of a node succeeds.
    ///
    /// The simulation does not record that a remote node was fenced. The scheduler then repeats that.
    pub(crate) fn of(mut status: Status, can_fence: &dyn Fn(&str) -> bool) -> Forecast {
        let mut transitions: Vec<(Plan, Vec<Step>)> = Vec::new();
        loop {
            let services = services(&status);
            let (last, graph) = plan(status);
            let has_work = graph.child(graph.root(), None).is_some() && transitions.len() < TRANSITIONS_MAX;
            if !has_work {
                return Forecast::after(transitions, services, last);
            }
            let Simulation { mut steps, mut cib, .. } = last.simulate_fencing(&graph, can_fence);
            steps.retain(|step| matches!(step, Step::Resource { .. } | Step::Fencing { .. }));
            let is_repeated = transitions.last().is_some_and(|(_, earlier)| *earlier == steps);
            if is_repeated
                && matches!(&transitions[..], [.., (_, first), _] if steps.iter().all(|step| first.contains(step)))
            {
                transitions.pop();
            }
            if steps.is_empty() || is_repeated {
                return Forecast::after(transitions, services, last);
            }

            // The controller records an unfencing. Otherwise, the next plan would repeat it and restart what the node runs.
            for step in &steps {
                if let Step::Fencing { node, action } = step
                    && action.is_unfencing()
                {
                    set_attribute(&mut cib, node, UNFENCED_ATTRIBUTE, Some("1"));
                    set_attribute(&mut cib, node, ALL_DIGESTS_ATTRIBUTE, None);
                }
            }
            status = Status::read(input_like(&last.status().input, cib));
            transitions.push((last, steps));
        }
    }

    /// Collects the calls and the fencings of transitions.
    fn after(transitions: Vec<(Plan, Vec<Step>)>, services: Services, last: Plan) -> Forecast {
        let mut forecast = Forecast { plans: Vec::new(), calls: Vec::new(), fenced: Vec::new(), services, last };
        for (plan, steps) in transitions {
            for step in steps {
                match step {
                    // the executor does these itself
                    Step::Resource { task: Task::Cancel | Task::Delete, .. } => {}
                    Step::Resource { rsc, task, interval, node } => {
                        let resources = &plan.status().resources;
                        let resource =
                            resources.find(&rsc).map_or(rsc, |found| resources.printable_id(found).to_owned());
                        forecast.calls.push(Call { resource, task, interval, node });
                    }
                    Step::Fencing { node, action } if !action.is_unfencing() && !forecast.fenced.contains(&node) => {
                        forecast.fenced.push(node);
                    }
                    _ => {}
                }
            }
            forecast.plans.push(plan);
        }
        forecast
    }
}
