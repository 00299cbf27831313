//! What a cluster has yet to do, and where that leads.

use core_scheduler::{Settings, schedule};
use core_status::{Input, NodeIndex, Operation, RscId, Status, Task};
use core_xml::Document;

/// Maximum number of transitions in a forecast. Guests and their probes need up to three.
const TRANSITIONS_MAX: usize = 10;

/// Reads another CIB for the time of a state, with the rules of the cluster that wrote it.
fn read(cib: Document, like: &Status) -> Status {
    let release = like.input.release.for_feature_set(cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default());
    Status::read(Input::new(cib, like.input.now, release))
}

/// Returns the operation that a resource runs now, with its node. Monitors do not count.
pub(crate) fn running_task(status: &Status, rsc: RscId) -> Option<(&Task, NodeIndex)> {
    let (task, node) = status[rsc].pending.as_ref()?;
    (*task != Task::Monitor && status[*node].online).then_some((task, *node))
}

/// Returns whether a monitor waits for its `start-delay` or `interval-origin`. That keeps the DC busy, although nothing is left to
/// change.
#[must_use]
pub fn has_delayed_monitor(status: &Status) -> bool {
    status.resources.ids().any(|rsc| {
        let is_delayed = |operation: &Operation| {
            let settings = status.operations(rsc).settings(&operation.name, operation.interval, &Task::Monitor);
            operation.interval > 0
                && ["start-delay", "interval-origin"]
                    .iter()
                    .any(|name| settings.meta.get(*name).is_some_and(|text| text != "0"))
        };
        status[rsc].pending.as_ref().is_some_and(|(task, node)| *task == Task::Monitor && status[*node].online)
            && status.resources.definition(rsc).operations.iter().any(is_delayed)
    })
}

/// Describes the actions that are planned or running. There are none in a cluster that has settled.
#[must_use]
pub fn pending_actions(status: &Status) -> Vec<String> {
    let running = status.resources.ids().filter_map(|rsc| {
        let (task, node) = running_task(status, rsc)?;
        Some(format!("Running: {}_{task}_0\ton {}", status[rsc].id, status[node].name))
    });
    let plan = schedule(read(status.input.cib.clone(), status), Settings::default());
    plan.pending_actions().into_iter().chain(running).collect()
}

/// Returns the state in which the cluster settles after a change of its CIB, if all actions succeed.
#[must_use]
pub fn after(status: &Status, change: impl FnOnce(&mut Document)) -> Status {
    let mut cib = status.input.cib.clone();
    change(&mut cib);
    for _ in 0..TRANSITIONS_MAX {
        let mut plan = schedule(read(cib.clone(), status), Settings::default());
        if plan.pending_actions().is_empty() {
            break;
        }
        let graph = plan.write_graph(0);
        cib = plan.simulate(&graph, cib, &[], status.input.now.timestamp()).cib;
    }
    read(cib, status)
}
