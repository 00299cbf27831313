//! Keeps a transition from waiting for itself. The reference has no counterpart, and its transition then never ends.
//!
//! [`super::connections`] has the rule for connections that move.

use super::{
    connections::untangle_connections,
    waits::{awaited_by, inputs, planned},
};
use crate::{ActionFlags, ActionId, Draft, LinkId, OrderFlags, Reason, action::Origin, graph::belongs_in_graph};
use core_status::{RscFlags, RscId, Task};

/// Breaks the loops in a plan. Returns whether that has ended migrations; the rules of links must then apply again.
pub(super) fn break_loops(draft: &mut Draft) -> bool {
    for action in draft.actions.newest_first() {
        match draft[action].task {
            Task::MigrateTo | Task::MigrateFrom if !draft[action].is_runnable() => drop_unused_step(draft, action),
            Task::Fence if belongs_in_graph(&draft.status, &draft[action]) => probe_before_unfencing(draft, action),
            _ => {}
        }
    }
    drop_optional_orders_against_guests(draft);
    untangle_connections(draft);
    end_stuck_migrations(draft) | end_migrations_without_departure(draft)
}

/// If only `migrate_to` cannot run, the reference still runs `migrate_from`. On a remote node without a connection, that fails and
/// gets the node fenced. Here the resource stops and starts. Returns whether any does.
fn end_migrations_without_departure(draft: &mut Draft) -> bool {
    let mut has_ended = false;
    for rsc in draft.status.resources.all_primitives() {
        let is_blocked = |departure: &ActionId| !draft[*departure].is_runnable();
        if draft.status[rsc].is(RscFlags::ALLOW_MIGRATE)
            && let Some(departure) = draft.actions.with_task(rsc, Task::MigrateTo).into_iter().find(is_blocked)
            && draft.status[rsc].partial_migration.is_none()
            && !planned(draft, rsc, Task::MigrateFrom).is_empty()
        {
            has_ended |= end_migration(draft, rsc, &Reason::Unrunnable(Origin { action: departure, constraint: None }));
        }
    }
    has_ended
}

/// Makes a resource stop instead of migrating. Returns whether that is a change.
fn end_migration(draft: &mut Draft, rsc: RscId, reason: &Reason) -> bool {
    let mut has_ended = false;
    for stop in draft.actions.with_task(rsc, Task::Stop) {
        has_ended |= draft[stop].is(ActionFlags::MIGRATABLE);
        draft[stop].flags.remove(ActionFlags::MIGRATABLE);
        draft[stop].reason.get_or_insert_with(|| reason.clone());
    }
    has_ended
}

/// Keeps connections from waiting for a step of a migration that does not take place. The resource's stop has a link of its own.
fn drop_unused_step(draft: &mut Draft, step: ActionId) {
    for link in draft.links.after(step).to_vec() {
        if draft[draft.links[link].then].rsc.is_some_and(|rsc| draft.status[rsc].is_connection) {
            draft.links[link].disable();
        }
    }
}

/// Resources stop before their node is unfenced again, and probes there follow. A probe that such a stop waits for comes first.
fn probe_before_unfencing(draft: &mut Draft, unfencing: ActionId) {
    let earlier = awaited_by(draft, vec![unfencing]);
    for link in draft.links.after(unfencing).to_vec() {
        let later = draft.links[link].then;
        if draft[later].key.is_once(&Task::Monitor) && earlier.contains(&later) {
            draft.links[link].disable();
        }
    }
}

/// A guest's resources start after its container and stop before it. An optional order that asks for the opposite gives way.
fn drop_optional_orders_against_guests(draft: &mut Draft) {
    let containers: Vec<RscId> =
        draft.status.nodes.ids().filter_map(|node| draft.status.guest_container(node)).collect();

    for container in containers {
        let (starts, stops) = (planned(draft, container, Task::Start), planned(draft, container, Task::Stop));
        let before_start = starts.iter().flat_map(|start| draft.links.before(*start));
        let after_stop = stops.iter().flat_map(|stop| draft.links.after(*stop));

        for id in before_start.chain(after_stop).copied().collect::<Vec<_>>() {
            let link = draft.links[id];
            let is_optional = link.source.is_some() && link.kinds == OrderFlags::OPTIONAL;
            if is_optional && awaited_by(draft, vec![link.first]).contains(&link.then) {
                draft.links[id].disable();
            }
        }
    }
}

/// A migration takes the place of a stop and of a start, and inherits the orders of both. If something has to happen between these
/// two, such as the restart of a clone that the resource needs, the resource stops and starts. Returns whether any does.
fn end_stuck_migrations(draft: &mut Draft) -> bool {
    let mut has_ended = false;
    for rsc in draft.status.resources.all_primitives() {
        if !draft.status[rsc].is(RscFlags::ALLOW_MIGRATE) || draft.status[rsc].is_connection {
            continue;
        }
        let Some(departure) = planned(draft, rsc, Task::MigrateTo).pop() else { continue };
        let is_loop = |link: &LinkId| awaited_by(draft, vec![draft.links[*link].first]).contains(&departure);
        let Some(link) = inputs(draft, departure).find(is_loop).map(|link| draft.links[link]) else { continue };
        has_ended |=
            end_migration(draft, rsc, &Reason::Required(Origin { action: link.first, constraint: link.source }));
    }
    has_ended
}
