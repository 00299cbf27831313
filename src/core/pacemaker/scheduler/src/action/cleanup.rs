//! Actions that make the cluster forget something: a recurring operation, a resource, or its failures.

use crate::{ActionId, Draft, Key, OrderFlags};
use core_status::{Failures, NodeIndex, RscFlags, RscId, Task};
use core_types::Level;

/// Creates the cancellation of a recurring operation. It replaces the operation.
pub(super) fn cancel(draft: &mut Draft, rsc: RscId, task: &Task, interval: u32, node: NodeIndex) -> ActionId {
    let cancel = draft.ensure_action(rsc, Key::Operation(task.clone(), interval), &Task::Cancel, Some(node), false);
    let action = &mut draft[cancel];
    action.task = Task::Cancel;
    action.cancelled = Some(task.clone());
    action.set_meta("operation", task.name());
    cancel
}

/// Schedules the removal of a resource from a node's executor, between its stop and its start. Does nothing if the resource
/// failed, or if the node is offline or unclean.
pub(super) fn delete_from_executor(draft: &mut Draft, rsc: RscId, node: NodeIndex, is_optional: bool) {
    let state = &draft.status[node];
    if draft.status[rsc].is(RscFlags::FAILED) || state.is_unclean() || !state.online {
        return;
    }
    draft.status.note(Level::Notice, "pcmk__schedule_cleanup", |status| {
        format!("Scheduling clean-up of {} on {}", status[rsc].id, status[node].name)
    });
    let kinds = if is_optional { OrderFlags::IMPLIES_THEN } else { OrderFlags::OPTIONAL };
    draft.ensure_operation(rsc, Task::Delete, Some(node), is_optional);
    draft.order((rsc, Task::Stop), (rsc, Task::Delete), kinds);
    draft.order((rsc, Task::Delete), (rsc, Task::Start), kinds);
}

/// Schedules the reset of a resource's fail count on a node. `reason` is for the log.
pub(super) fn reset_fail_count(draft: &mut Draft, rsc: RscId, node: NodeIndex, reason: &str) -> ActionId {
    draft.status.note_reset(rsc, node, reason);
    draft.ensure_operation(rsc, Task::ClearFailCount, Some(node), false)
}

/// Resets the fail counts of a resource before it stops, if it is no longer configured.
pub(super) fn forget_orphan_failures(draft: &mut Draft, rsc: RscId) {
    if !draft.status[rsc].is(RscFlags::ORPHAN) {
        return;
    }
    for node in draft.status.nodes.to_vec() {
        if draft.status[node].online && draft.status.fail_count(node, rsc, Failures::Effective, None).count != 0 {
            let reset = reset_fail_count(draft, rsc, node, "it is orphaned");
            draft.order(reset, (rsc, Task::Stop), OrderFlags::OPTIONAL);
        }
    }
}

/// Schedules the cleanup of a deleted connection that only a doubt shows as open, as its history would have. Otherwise the record of
/// its stop would outlast `crm_node --remove`, and bring the node back as unclean.
pub(super) fn forget_unrecorded_connection(draft: &mut Draft, rsc: RscId) {
    if !draft.status[rsc].is_connection || !draft.status[rsc].is(RscFlags::ORPHAN) {
        return;
    }

    for node in draft.status[rsc].running_on.clone() {
        let status = &draft.status;
        if status.input.recorded_operations(&status[node].name, &status[rsc].id).is_empty() {
            delete_from_executor(draft, rsc, node, false);
        }
    }
}
