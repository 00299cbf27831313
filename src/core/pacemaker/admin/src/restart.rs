//! A restart: a resource is kept stopped until everything that depends on it has stopped, too.

use crate::forecast::running_task;
use core_status::{NodeIndex, Role, RscFlags, RscId, Status, Task, without_instance};
use std::{collections::BTreeMap, time::Duration};

/// Time that the cluster may need around an operation.
const MARGIN: Duration = Duration::from_secs(5);

/// Returns whether a node has this name, if there is one. A bundle's node is also its container's host.
fn is_named(status: &Status, node: NodeIndex, name: Option<&str>) -> bool {
    let container = status.guest_container(node).filter(|_| status.is_bundle_node(node));
    let host = container.and_then(|container| status.current_node(container));
    name.is_none_or(|name| [Some(node), host].into_iter().flatten().any(|node| status[node].name == name))
}

/// Returns whether a primitive is active on a node, or on any.
fn is_on(status: &Status, rsc: RscId, name: Option<&str>) -> bool {
    status[rsc].running_on.iter().any(|node| is_named(status, *node, name))
}

/// Returns whether a primitive has yet to stop on a node, or on any. The record of a pending operation replaces that of the
/// previous one, so a resource without a monitor looks stopped while it is being demoted.
fn is_not_stopped(status: &Status, rsc: RscId, name: Option<&str>) -> bool {
    is_on(status, rsc, name) || running_task(status, rsc).is_some_and(|(_, node)| is_named(status, node, name))
}

/// Returns all primitives of a resource, with those inside containers.
fn primitives(status: &Status, rsc: RscId) -> impl Iterator<Item = RscId> {
    status.resources.shown_parts(rsc).into_iter().filter(|part| status[*part].is_primitive())
}

/// How a resource is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// By the `target-role` of this resource.
    Disable(RscId),
    /// By a ban of this clone or bundle from one node.
    Ban(RscId),
}

/// Why a resource cannot be restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// It does not run, or not on that node.
    Inactive,
    /// The cluster would not stop it.
    Unmanaged,
}

impl Stop {
    /// Decides how a resource is stopped, everywhere or on a node. A bundle's parts only stop together.
    ///
    /// # Errors
    /// See [`Refusal`].
    pub fn of(status: &Status, rsc: RscId, node: Option<&str>) -> Result<Stop, Refusal> {
        let top = status.resources.top_level(rsc);
        let (whole, rsc) = status[top].parent.map_or((top, rsc), |bundle| (bundle, bundle));
        let copies =
            status.resources.tree(whole).into_iter().filter(|copy| status[*copy].definition == status[rsc].definition);
        let active: Vec<RscId> =
            copies.flat_map(|copy| primitives(status, copy)).filter(|part| is_on(status, *part, node)).collect();
        if active.is_empty() {
            Err(Refusal::Inactive)
        } else if !active.iter().any(|part| status[*part].is(RscFlags::MANAGED)) {
            Err(Refusal::Unmanaged)
        } else if node.is_some() && status[whole].has_instances() {
            Ok(Stop::Ban(whole))
        } else {
            Ok(Stop::Disable(rsc))
        }
    }
}

/// Counts the primitives that meet a condition. All instances of one share an id.
fn count(status: &Status, condition: impl Fn(RscId) -> bool) -> BTreeMap<&str, usize> {
    let mut counts = BTreeMap::new();
    for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive() && condition(*rsc)) {
        *counts.entry(without_instance(&status[rsc].id)).or_default() += 1;
    }
    counts
}

/// A primitive that stops and starts again.
#[derive(Clone, Debug)]
struct Affected {
    id: String,
    /// What users are told: its id, or that of its clone or bundle.
    name: String,
    /// Its number of active instances in between, on the node if the restart is for one.
    least: usize,
    /// Its number of active instances at the end, on all nodes.
    last: usize,
}

/// What a restart waits for.
#[derive(Clone, Debug)]
pub struct Restart {
    node: Option<String>,
    affected: Vec<Affected>,
    /// The primitives that are demoted before the stop, and may be promoted before the start.
    demoted: Vec<String>,
}

impl Restart {
    /// Compares the state before the restart with the forecasts for the stop, and for no restart at all.
    #[must_use]
    pub fn new(before: &Status, stopped: &Status, untouched: &Status, node: Option<&str>) -> Restart {
        let [mut first, least] = [before, stopped].map(|status| count(status, |rsc| is_on(status, rsc, node)));
        let last = count(untouched, |rsc| is_on(untouched, rsc, None));
        let mut affected = Vec::new();
        for whole in before.resources.outermost() {
            for rsc in primitives(before, *whole) {
                let id = without_instance(&before[rsc].id);
                let [least, last] = [&least, &last].map(|counts| counts.get(id).copied().unwrap_or(0));
                if first.remove(id).is_some_and(|first| first > least) {
                    let name = before[if before[*whole].has_instances() { *whole } else { rsc }].id.clone();
                    affected.push(Affected { id: id.to_owned(), name, least, last });
                }
            }
        }
        let [promoted, still_promoted] = [before, stopped]
            .map(|status| count(status, |rsc| status[rsc].role == Role::Promoted && is_on(status, rsc, node)));
        let demoted = promoted.into_iter().filter(|(id, count)| Some(count) > still_promoted.get(id));
        Restart { node: node.map(str::to_owned), affected, demoted: demoted.map(|(id, _)| id.to_owned()).collect() }
    }

    /// Returns the name for each instance that has yet to complete a task, which is a stop or a start.
    #[must_use]
    pub fn remaining(&self, status: &Status, task: &Task) -> Vec<&str> {
        let counts = count(status, |rsc| match task {
            Task::Stop => is_not_stopped(status, rsc, self.node.as_deref()),
            _ => is_on(status, rsc, None) && !status[rsc].flags.intersects(RscFlags::FAILED | RscFlags::START_PENDING),
        });
        let names = self.affected.iter().flat_map(|Affected { id, name, least, last }| {
            let active = counts.get(id.as_str()).copied().unwrap_or(0);
            std::iter::repeat_n(
                name.as_str(),
                if *task == Task::Stop { active.saturating_sub(*least) } else { last.saturating_sub(active) },
            )
        });
        names.collect()
    }

    /// Returns how long the next instance may need to complete a task. Changes of roles may come first, one after another.
    #[must_use]
    pub fn progress_timeout(&self, status: &Status, task: &Task) -> Duration {
        let duration = |id: &String, task: &Task| {
            let rsc = status.resources.find_or_instance(id)?;
            // one notification before the task, and one after it
            let notifications = if status[rsc].is(RscFlags::NOTIFY) { 2 } else { 0 };
            Some(timeout(status, rsc, task) + timeout(status, rsc, &Task::Notify) * notifications + MARGIN)
        };
        let change = if *task == Task::Stop { Task::Demote } else { Task::Promote };
        let longest = self.affected.iter().filter_map(|affected| duration(&affected.id, task)).max();
        longest.unwrap_or(MARGIN) + self.demoted.iter().filter_map(|id| duration(id, &change)).sum::<Duration>()
    }
}

/// Returns the timeout of an operation that does not recur.
#[must_use]
pub fn timeout(status: &Status, rsc: RscId, task: &Task) -> Duration {
    status.operations(rsc).settings(task.name(), 0, task).timeout()
}
