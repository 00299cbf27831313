//! Finds the resources that would start without the clone that they must run with. Upstream has no counterpart.
//!
//! A dependent follows an instance to the node that it was assigned to. Only the links show whether the instance can start there, and
//! they block the dependent only if no instance at all can.

use crate::{Action, Colocations, Draft, assign::instances, constraint::Colocation};
use core_status::{NodeIndex, Role, RscId, Task};
use core_types::Change;
use std::collections::BTreeSet;

/// Returns the clones and bundles, each with a node, that cannot start there although a dependent would.
pub(crate) fn misleading_instances(draft: &Draft, colocations: &Colocations) -> BTreeSet<(RscId, NodeIndex)> {
    let status = &draft.status;
    let mut found = BTreeSet::new();
    if !status.has(Change::DependentsAvoidBlockedInstances) {
        return found;
    }

    let is_with_clone =
        |colocation: &&Colocation| colocation.is_mandatory() && status[colocation.primary].has_instances();
    for colocation in colocations.configured().filter(is_with_clone) {
        let mut usable = Vec::new();
        let mut blocked = Vec::new();
        for instance in instances(status, colocation.primary) {
            let Some(node) = status.resources.assigned_node(instance) else { continue };
            let list = if is_blocked(draft, instance) { &mut blocked } else { &mut usable };
            list.push((node, colocation.place(status, instance, node)));
        }

        // A further instance serves as well, on the same node or on one with the same `node-attribute`.
        let task = if colocation.dependent_role == Role::Promoted { Task::Promote } else { Task::Start };
        for (part, action) in required_actions(draft, colocation.dependent, &task) {
            let Some(node) = action.node.filter(|_| action.is_runnable()) else { continue };
            let place = colocation.place(status, part, node);
            if usable.iter().all(|(_, other)| *other != place) {
                // An interleaved instance that lacks its partner has lost its node since the dependent followed it.
                let beside = blocked.iter().filter(|(_, other)| *other == place).map(|(node, _)| *node);
                let own = Some(node).filter(|node| !status.is_bundle_node(*node));
                found.extend(beside.chain(own).map(|node| (colocation.primary, node)));
            }
        }
    }
    found
}

/// Returns whether all primitives of an instance have to start, and none can.
fn is_blocked(draft: &Draft, instance: RscId) -> bool {
    let primitives =
        draft.status.resources.tree(instance).into_iter().filter(|part| draft.status[*part].is_primitive());
    let starts = required_actions(draft, instance, &Task::Start);
    starts.iter().filter(|(_, start)| !start.is_runnable()).count() >= primitives.count()
}

/// Returns the required actions with this task of the primitives in a resource.
fn required_actions<'a>(draft: &'a Draft, rsc: RscId, task: &Task) -> Vec<(RscId, &'a Action)> {
    let primitives = draft.status.resources.tree(rsc).into_iter().filter(|part| draft.status[*part].is_primitive());
    let actions = primitives.filter_map(|part| Some((part, &draft[draft.actions.newest(part, task, None)?])));
    actions.filter(|(_, action)| action.is_required()).collect()
}
