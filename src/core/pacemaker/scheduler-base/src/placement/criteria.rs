//! What else decides where a resource may run (`apply_node_criteria()`).

use crate::placement::{Location, Locations};
use core_cib_model::values::INFINITY;
use core_messages::departure::Departure;
use core_status::{Discovery, Failures, NodeIndex, RscFlags, RscId, Status, Task};
use core_types::{Change, Level, leading_integer};

/// What changed the scores of a resource.
#[derive(Clone, Copy, Debug)]
pub enum Criterion<'a> {
    /// A location constraint.
    Location(&'a Location),
    /// The resource's preference for its current node.
    Stickiness,
    /// Too many failures.
    Failures,
    /// Other nodes on which alone the resource is probed.
    Discovery,
    /// A lock to a node that shut down.
    ShutdownLock,
}

/// Applies shutdown locks, location constraints, stickiness, fail counts and exclusive discovery to the scores of all
/// resources.
pub fn apply_criteria(status: &mut Status, locations: &mut Locations) {
    apply_criteria_with_observer(status, locations, &mut |_, _, _| {});
}

/// Does the same as [`apply_criteria`], and calls `observe` after each step that may change a resource's scores.
pub fn apply_criteria_with_observer(
    status: &mut Status,
    locations: &mut Locations,
    observe: &mut impl FnMut(&Status, RscId, Criterion<'_>),
) {
    if status.options.shutdown_lock {
        for rsc in status.resources.outermost().to_vec() {
            if !status[rsc].is_clone() && status[rsc].bundle().is_none() {
                status.resources.primitives(rsc).into_iter().for_each(|rsc| {
                    lock_to_node(status, rsc);
                    observe(status, rsc, Criterion::ShutdownLock);
                });
            }
        }
    }
    locations.apply(status, observe);
    let resources = status.resources.outermost().to_vec();
    for rsc in resources.iter().flat_map(|rsc| status.resources.primitives(*rsc)).collect::<Vec<_>>() {
        add_stickiness(status, rsc);
        observe(status, rsc, Criterion::Stickiness);
    }
    for node in status.nodes.to_vec() {
        let has_failures = status[node].has_fail_counts();
        for rsc in &resources {
            if has_failures {
                for primitive in status.resources.primitives(*rsc) {
                    if !status.count_steps(primitive, 50) {
                        return;
                    }
                    if let Some(banned) = ban_after_failures(status, primitive, node) {
                        observe(status, banned, Criterion::Failures);
                    }
                }
            }
            if restrict_to_exclusive(status, *rsc, node) {
                observe(status, *rsc, Criterion::Discovery);
            }
        }
    }
}

/// Adds a positive stickiness to the score of a managed resource that is active on exactly one node. In an asymmetric
/// cluster, the resource must already be allowed there.
///
/// A resource that has half migrated sticks to its target, even without stickiness. Any other node means a restart, which is
/// too high a price for a more even load. A connection needs no score for that: as with upstream, its target wins a tie.
fn add_stickiness(status: &mut Status, rsc: RscId) {
    let resource = &status[rsc];
    let (node, stickiness) = match (&resource.running_on[..], resource.partial_migration) {
        ([node], _) => (*node, resource.stickiness),
        (_, Some((_, target))) if status.has_safeguard(Departure::InterruptedMigrationsEndCleanly) => {
            (target, if resource.is_connection { resource.stickiness } else { resource.stickiness.max(1) })
        }
        _ => return,
    };
    if resource.is(RscFlags::MANAGED)
        && stickiness > 0
        && (status.options.is_symmetric || resource.allowed.get(node).is_some())
    {
        status.add_location(rsc, Some(node), stickiness);
        if status[rsc].running_on.len() > 1 {
            status.depart(Departure::InterruptedMigrationsEndCleanly, rsc, Some(node));
        }
    }
}

/// Returns the resource that must leave a node because a primitive reached its `migration-threshold` there
/// (`pcmk__threshold_reached()`). That is the whole clone for an anonymous instance. Returns `None` below the
/// threshold, or if a failure was ignored.
pub fn banned_by_threshold(status: &mut Status, rsc: RscId, node: NodeIndex) -> Option<RscId> {
    let threshold = status[rsc].migration_threshold;
    if threshold == 0 || status[rsc].is(RscFlags::FAILURE_IGNORED) {
        return None;
    }
    let failures = status.fail_count(node, rsc, Failures::WithFillers, None);
    let count = failures.count;
    let banned = if status[rsc].is(RscFlags::UNIQUE) { rsc } else { status.resources.top_level(rsc) };
    if count <= 0 {
        return None;
    }
    if count < threshold {
        status.note(Level::Info, "pcmk__threshold_reached", |status| {
            let (id, node, left) = (&status[banned].id, &status[node].name, threshold - count);
            let plural = if left == 1 { "" } else { "s" };
            format!(
                "{id} can fail {left} more time{plural} on {node} before reaching migration threshold ({threshold})"
            )
        });
        return None;
    }

    // A fail count can outlive its history, whose entries otherwise announce the expiry.
    if let Some(timeout) = status[rsc].failure_timeout
        && status.has(Change::UncountedFailuresExpire)
    {
        status.recheck.add(failures.last.saturating_add_unsigned(timeout.as_secs() + 1));
    }

    status.note(Level::Warning, "pcmk__threshold_reached", |status| {
        let (id, node) = (&status[banned].id, &status[node].name);
        format!(
            "{id} cannot run on {node} due to reaching migration threshold (clean up resource to allow again)| \
             failures={count} migration-threshold={threshold}"
        )
    });
    Some(banned)
}

/// Bans a primitive, or its anonymous clone, from a node where it failed too often. Returns the banned resource; `None`
/// if the threshold is not reached or the fail count will be reset.
fn ban_after_failures(status: &mut Status, rsc: RscId, node: NodeIndex) -> Option<RscId> {
    if status.demands.will_reset_fail_count(rsc, node) {
        return None;
    }
    let banned = banned_by_threshold(status, rsc, node)?;
    status.add_location(banned, Some(node), -INFINITY);
    Some(banned)
}

/// Bans a resource with exclusive discovery from `node`, unless that is one of its exclusive nodes
/// (`apply_exclusive_discovery()`). Does the same for its children. Returns whether its discovery is exclusive.
fn restrict_to_exclusive(status: &mut Status, rsc: RscId, node: NodeIndex) -> bool {
    if !status[rsc].exclusive_discovery && !status[status.resources.top_level(rsc)].exclusive_discovery {
        return false;
    }
    for child in status[rsc].children.clone() {
        restrict_to_exclusive(status, child, node);
    }
    if let Some(entry) = status[rsc].allowed.get_mut(node)
        && entry.discovery != Discovery::Exclusive
    {
        entry.score = -INFINITY;
    }
    true
}

/// Locks a primitive to its node if that is shutting down, and bans a locked one from all other nodes
/// (`pcmk__primitive_shutdown_lock()`). Removes an earlier lock if the primitive is active again. Skips fence devices
/// and connections to remote nodes.
fn lock_to_node(status: &mut Status, rsc: RscId) {
    let has_class = status.resources.definition(rsc).class.is_some();
    if !has_class || status[rsc].is(RscFlags::FENCE_DEVICE) || status.is_remote_connection(rsc) {
        return;
    }
    match (status[rsc].lock, &status[rsc].running_on[..]) {
        (None, [node]) => {
            let node = *node;
            if status[node].is_leaving() && !status[node].is_unclean() {
                let time = status[node].attribute("shutdown").and_then(leading_integer).map(|(time, _)| time);
                let time = time.filter(|time| *time != 0).unwrap_or_else(|| status.input.now.timestamp());
                status[rsc].lock = Some((node, time));
            }
        }
        (Some((node, _)), [_, ..]) => {
            // the resource started elsewhere
            status.require(rsc, Task::DeleteHistory, node);
            status[rsc].lock = None;
        }
        _ => {}
    }
    let Some((locked, time)) = status[rsc].lock else { return };
    if let Some(limit) = status.options.shutdown_lock_limit {
        status.recheck.add(time.saturating_add_unsigned(limit.as_secs() + 1));
    }
    for node in status.nodes.to_vec() {
        if status[node].name != status[locked].name {
            status.add_location(rsc, Some(node), -INFINITY);
        }
    }
}
