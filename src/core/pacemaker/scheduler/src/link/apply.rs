//! Turns orders into links between the actions that exist now, and drops links that would keep a transition from ending.

use crate::{ActionFlags, ActionId, ActionIds, Draft, End, LinkId, Order, OrderFlags, graph::is_input};
use core_messages::departure::Departure;
use core_status::{Role, Task};
use core_types::{Change, Level};
use std::collections::HashSet;

/// Links each action at the first end of an order with each at the other end.
pub(super) fn link_order(draft: &mut Draft, order: &Order) {
    let then_rsc = order.then.rsc(&draft.actions);
    for first in first_actions(draft, order) {
        let mut kinds = order.kinds;
        if draft[first].is(ActionFlags::DANGLING) && draft[first].rsc == then_rsc {
            // the resource runs on the migration's target already
            kinds.remove(OrderFlags::IMPLIES_THEN);
        }
        for then in order.then.actions(&draft.actions) {
            if draft[then].is(ActionFlags::DANGLING)
                && kinds.contains(OrderFlags::THEN_CANCELS_FIRST)
                && draft.status.has(Change::ReloadsOutliveMigrations)
            {
                // the resource runs on, so it still needs its reload
                continue;
            }

            let kinds = if is_left_by_guest(draft, first, then) { OrderFlags::OPTIONAL } else { kinds };
            draft.link_for(order.source, first, then, kinds);
        }
    }
}

/// Returns whether `then` is the stop that a guest's migration has left on its source, and `first` an action on the guest's
/// connection. The guest runs on, so that its connection may still follow it.
fn is_left_by_guest(draft: &mut Draft, first: ActionId, then: ActionId) -> bool {
    let connection = draft[first].rsc.map(|rsc| &draft.status[rsc]).filter(|resource| resource.is_connection);
    draft[then].is(ActionFlags::DANGLING)
        && connection.is_some_and(|connection| connection.container == draft[then].rsc)
        && draft[then]
            .rsc
            .is_some_and(|guest| draft.status.depart(Departure::InterruptedMigrationsEndCleanly, guest, None))
}

/// Returns the actions that an order puts first. If there are none, creates an unrunnable one for other resources to depend
/// on, unless the resource is already in the role after it.
fn first_actions(draft: &mut Draft, order: &Order) -> ActionIds {
    let mut found = order.first.actions(&draft.actions);
    if let End::Task(rsc, task) = &order.first
        && found.is_empty()
        && order.then.rsc(&draft.actions) != Some(*rsc)
        && !matches!(
            (task, draft.status.resources.role(*rsc, true)),
            (Task::Stop, Role::Stopped) | (Task::Demote, Role::Unpromoted)
        )
    {
        found.push(draft.ensure_operation(*rsc, task.clone(), None, true));
    }
    found
}

/// Disables the links that would make a transition wait for itself.
pub(super) fn disable_invalid_links(draft: &mut Draft) {
    for action in draft.actions.newest_first() {
        for index in (0..draft.links.before(action).len()).rev() {
            let link = draft.links.before(action)[index];
            let is_invalid = makes_container_wait_for_content(draft, link);
            if is_invalid && draft.status.has(Change::MoreWarnings) {
                let ends =
                    [draft.links[link].first, action].map(|end| draft[end].rsc.map_or("", |rsc| &draft.status[rsc].id));
                let text = format!("Invalid ordering constraint between {} and {}", ends[0], ends[1]);
                draft.status.log.report(Level::Warning, "ordering_is_invalid", text);
            }
            if is_invalid || makes_migration_wait_for_itself(draft, link) {
                draft.links[link].disable();
            }
        }
    }
}

/// Returns whether a link without `PRESERVE` makes an action on a guest's container wait for one inside that guest.
fn makes_container_wait_for_content(draft: &Draft, link: LinkId) -> bool {
    let (link, status) = (draft.links[link], &draft.status);
    let first = &draft[link.first];
    let container = first.rsc.and(first.node).and_then(|node| status[status[node].connection?].container);
    container.is_some() && container == draft[link.then].rsc && !link.kinds.contains(OrderFlags::PRESERVE)
}

/// Returns whether a migration waits for capacity that only it can free.
fn makes_migration_wait_for_itself(draft: &mut Draft, link: LinkId) -> bool {
    let migration = draft.links[link].then;
    if draft.links[link].kinds != OrderFlags::LOAD || draft[migration].task != Task::MigrateTo {
        return false;
    }
    let (mut left, mut visited) = (vec![link], HashSet::new());
    while let Some(link) = left.pop() {
        let first = draft.links[link].first;
        if visited.contains(&first) || !is_input(draft, link) {
            continue;
        }
        if first == migration {
            return true;
        }
        visited.insert(first);
        left.extend(draft.links.before(first));
    }
    false
}
