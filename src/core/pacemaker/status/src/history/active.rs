//! Records that a resource is active on a node.

use crate::{Entry, NodeIndex, Recovery, Role, RscFlags, RscId, Status};
use core_cib_model::values::INFINITY;
use core_types::Change;

/// Records that a resource and its parents are active on a node. Gives an unmanaged
/// resource the score `INFINITY` there, and applies `multiple-active`. Unless `has_failed` is set, adds its
/// priority to the node.
pub(super) fn add_running(status: &mut Status, rsc: RscId, node: NodeIndex, has_failed: bool) {
    let (mut rsc, mut has_failed) = (rsc, has_failed);
    while !status[rsc].running_on.contains(&node) {
        status[rsc].running_on.push(node);
        if status[rsc].is_primitive() {
            status[node].running.push(rsc);
            add_node_priority(status, rsc, node, has_failed);
            if status[node].maintenance {
                status[rsc].flags.remove(RscFlags::MANAGED);
                if status.has(Change::MaintenanceIsShown) {
                    status[rsc].flags |= RscFlags::MAINTENANCE;
                }
            }
        }
        let parent = status[rsc].parent;
        if !status[rsc].is(RscFlags::MANAGED) {
            status.add_location(rsc, Some(node), INFINITY);
            let mut outer = parent.filter(|_| status[node].online || status.has(Change::UnmanagedParentsAreActive));
            while let Some(parent) = outer {
                status[parent].running_on.push(node);
                outer = status[parent].parent;
            }
            return;
        }
        if status.is_multiply_active(rsc) {
            handle_multiply_active(status, rsc);
        }
        match parent {
            Some(parent) => (rsc, has_failed) = (parent, false),
            None => return,
        }
    }
}

/// Stops or blocks a resource that is active on several nodes, as its `multiple-active` says.
fn handle_multiply_active(status: &mut Status, rsc: RscId) {
    match status[rsc].recovery {
        Recovery::StopOnly => ban_everywhere(status, rsc),
        Recovery::Block => {
            let parent = status[rsc].parent.filter(|parent| {
                let parent = &status[*parent];
                (parent.is_group() || parent.bundle().is_some()) && parent.recovery == Recovery::Block
            });
            let mut blocked = parent.map_or_else(Vec::new, |parent| status[parent].children.clone());
            blocked.push(rsc);
            for rsc in blocked {
                status[rsc].block();
            }
        }
        Recovery::StopStart | Recovery::StopUnexpected => {}
    }
}

/// Replaces a resource's scores by `-INFINITY` on every node. Does not change those of its children.
pub(super) fn ban_everywhere(status: &mut Status, rsc: RscId) {
    let banned = status.nodes.ids().map(|node| (node, Entry { score: -INFINITY, ..status.default_entry(node) }));
    status[rsc].allowed = banned.collect();
}

/// Adds a resource's priority to its node, and to the hosts of a guest.
fn add_node_priority(status: &mut Status, rsc: RscId, node: NodeIndex, has_failed: bool) {
    let priority = status[rsc].priority;
    if priority == 0 || has_failed {
        return;
    }
    let priority = priority + i32::from(status[rsc].role == Role::Promoted);
    let hosts = status.guest_container(node).map_or_else(Vec::new, |container| status[container].running_on.to_vec());
    for node in hosts.into_iter().chain([node]) {
        status[node].priority = status[node].priority.saturating_add(priority);
    }
}
