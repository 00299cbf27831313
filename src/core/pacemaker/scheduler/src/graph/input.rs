//! Decides which actions and which links are in the graph.

use crate::{Action, ActionFlags, Draft, LinkId, OrderFlags};
use core_status::{RscFlags, Status, Task};

/// Kinds of links that only say in which order two actions run.
const SEQUENCE_ONLY: OrderFlags = OrderFlags::OPTIONAL.union(OrderFlags::SHOWS_FIRST).union(OrderFlags::SHOWS_THEN);

/// Returns whether an action is written to the graph. It must be runnable, required or shown, allowed, and possible on its node.
pub(crate) fn belongs_in_graph(status: &Status, action: &Action) -> bool {
    let is_wanted = action.is_required() || action.is(ActionFlags::PRINTED);
    let only_watches = action.task == Task::Monitor || action.key.interval() > 0;
    let is_allowed = only_watches || action.rsc.is_none_or(|rsc| status[rsc].is(RscFlags::MANAGED));
    let is_reachable = action.node.is_some_and(|node| {
        let will_come_up = status.is_guest(node) && !status[node].remote.requires_reset;
        will_come_up || (status[node].online && !status[node].is_unclean())
    });
    let runs_on_dc =
        action.is(ActionFlags::PSEUDO) || matches!(action.task, Task::Fence | Task::Shutdown | Task::DeleteHistory);
    action.is_runnable() && is_wanted && is_allowed && (runs_on_dc || is_reachable)
}

/// Returns whether the second action of a link waits for the first one in the graph. Disables a link that is about one node
/// and turns out to be irrelevant.
pub(crate) fn is_input(draft: &mut Draft, id: LinkId) -> bool {
    let verdict = judge(draft, id);
    if verdict.is_none() {
        draft.links[id].disable();
    }
    verdict == Some(true)
}

/// Returns the same as [`is_input`], and changes nothing.
pub(crate) fn will_be_input(draft: &Draft, id: LinkId) -> bool {
    judge(draft, id) == Some(true)
}

/// Returns whether the second action of a link waits for the first one. `None` if the link is about one node and is irrelevant.
fn judge(draft: &Draft, id: LinkId) -> Option<bool> {
    let (link, status) = (draft.links[id], &draft.status);
    let (first, then, kinds) = (&draft[link.first], &draft[link.then], link.kinds);
    if link.is_in_graph || kinds.is_empty() || is_bypassed(first, kinds) {
        return Some(link.is_in_graph);
    }
    let is_on_same_node = match kinds {
        OrderFlags::ANTI_COLOCATION => {
            first.is_required() && first.node.zip(then.node).is_none_or(|(one, other)| one == other)
        }
        // a migration needs the capacity on its target
        OrderFlags::LOAD if then.task == Task::MigrateTo => {
            first.node.is_some() && first.node == then.rsc.and_then(|rsc| status[rsc].assigned)
        }
        OrderFlags::LOAD => first.is_required() && first.node.is_some() && first.node == then.node,
        _ => {
            let will_run = first.is_required() || first.flags.intersects(ActionFlags::PRINTED | ActionFlags::IN_GRAPH);
            return Some(will_run && !is_hopeless_stop(status, first, then));
        }
    };
    is_on_same_node.then_some(true)
}

/// Returns whether a link lets its second action go on without the first one: because that cannot run and need not, or because a
/// migration replaces it.
fn is_bypassed(first: &Action, kinds: OrderFlags) -> bool {
    let is_dispensable =
        SEQUENCE_ONLY.contains(kinds) || kinds.intersects(OrderFlags::ONE_OR_MORE | OrderFlags::MIGRATION_STEP);
    let yields_to_migration = kinds.contains(OrderFlags::NOT_IF_MIGRATING)
        || (kinds == OrderFlags::OPTIONAL && first.key.is_once(&Task::Stop));
    (is_dispensable && !first.is_runnable()) || (yields_to_migration && first.is(ActionFlags::MIGRATABLE))
}

/// Returns whether `first` is the stop of a failed, unmanaged resource. That must not keep a clone from going on.
fn is_hopeless_stop(status: &Status, first: &Action, then: &Action) -> bool {
    let Some((own, other)) = first.rsc.zip(then.rsc).filter(|(own, other)| own != other) else { return false };
    let is_lost = status[own].is(RscFlags::FAILED) && !status[own].is(RscFlags::MANAGED);
    is_lost && first.key.is_once(&Task::Stop) && status[other].is_clone()
}
