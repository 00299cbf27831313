//! Keeps the instances of anonymous clones on their nodes. Upstream has no counterpart.
//!
//! Upstream can move an active instance to a better node, and put another instance in its place. That restarts the service there,
//! with all that depends on it. Such instances are interchangeable, so they exchange their places here. That happens after all
//! assignments, so each node gets the same services in the same roles as with upstream.

use super::Placing;
use crate::constraint::Side;
use core_status::{NodeIndex, RscFlags, RscId};

/// Gives each active instance its own node back, if another instance of its clone has got that.
pub(super) fn keep_nodes(placing: &mut Placing<'_>) {
    for clone in placing.status.resources.outermost().to_vec() {
        if !placing.status[clone].is_anonymous_clone() {
            continue;
        }

        let mut instances = placing.status[clone].children.clone();
        instances.retain(|instance| is_interchangeable(placing, *instance));
        for instance in instances.iter().copied() {
            let Some(home) = node_left_by(placing, instance) else { continue };
            let resources = &placing.status.resources;
            let is_intruder = |other: &RscId| {
                resources.assigned_node(*other) == Some(home) && !resources.active_nodes(*other).contains(&home)
            };
            let Some(intruder) = instances.iter().copied().find(is_intruder) else { continue };

            for (own, other) in resources.tree(instance).into_iter().zip(resources.tree(intruder)) {
                placing.assignments.exchange(placing.status, own, other);
            }
        }
    }
}

/// Returns the only node on which an instance is active, if it is assigned to another one.
fn node_left_by(placing: &Placing<'_>, instance: RscId) -> Option<NodeIndex> {
    let resources = &placing.status.resources;
    let [home] = resources.active_nodes(instance)[..] else { return None };
    (resources.assigned_node(instance) != Some(home)).then_some(home)
}

/// Returns whether an instance is healthy, is assigned to one node as a whole, and has no constraints of its own.
fn is_interchangeable(placing: &Placing<'_>, instance: RscId) -> bool {
    let Placing { status, colocations, locations, .. } = placing;
    let Some(node) = status.resources.assigned_node(instance) else { return false };

    status.resources.tree(instance).into_iter().all(|rsc| {
        let part = &status[rsc];
        let is_healthy = part.is(RscFlags::MANAGED)
            && !part.flags.intersects(RscFlags::FAILED | RscFlags::BLOCKED | RscFlags::UNIQUE)
            && part.partial_migration.is_none()
            && part.dangling_migrations.is_empty();

        let mut ties = [Side::Dependent, Side::Primary].into_iter().flat_map(|side| colocations.own(rsc, side));
        let is_named = ties.any(|id| {
            let tie = &colocations[*id];
            tie.source.is_some() && [tie.dependent, tie.primary].contains(&rsc)
        });
        let is_free = !is_named && locations.of(rsc).next().is_none();

        is_healthy && is_free && (!part.is_primitive() || part.assigned == Some(node))
    })
}
