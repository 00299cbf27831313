//! Keeps a connection that moves or restarts from waiting for its own start. The reference has no counterpart.
//!
//! Resources on a remote node stop before its connection does. Probes there, and the stops of resources that move there, wait for
//! the new connection. If one of the former also waits for one of the latter, the transition never ends. The rule here: what the end
//! of the old connection or the start of the new one waits for does not wait for the new one. Without an old connection, a probe cannot
//! run earlier, and is not waited for.

use super::waits::{inputs, planned};
use crate::{ActionFlags, ActionId, Draft, LinkId, OrderFlags};
use core_status::{RscFlags, RscId, Task};
use std::collections::BTreeSet;

/// Lets probes and stops run before a connection's stop if that waits for them.
pub(super) fn untangle_connections(draft: &mut Draft) {
    if !draft.status.nodes.has_remote() {
        return;
    }
    for connection in draft.status.resources.all_primitives() {
        if draft.status[connection].is_connection && !planned(draft, connection, Task::Start).is_empty() {
            untangle(draft, connection);
        }
    }
}

fn untangle(draft: &mut Draft, connection: RscId) {
    let ends = [Task::MigrateTo, Task::Stop].map(|task| planned(draft, connection, task)).concat();
    let (awaited, links) =
        links_from_start(draft, connection, [&ends[..], &planned(draft, connection, Task::Start)].concat());

    // The stop ends no usable connection if that has failed, or if a migration has left its source. A probe would fail there, and get
    // the node fenced.
    let resource = &draft.status[connection];
    let has_old_connection = !ends.is_empty() && !resource.running_on.is_empty() && !resource.is(RscFlags::FAILED);
    for link in links {
        let action = draft.links[link].then;
        let is_there = draft[action].node.is_some_and(|node| draft.status[node].connection == Some(connection));
        let is_probe = is_there && draft[action].key.is_once(&Task::Monitor);
        if is_probe && !has_old_connection {
            for later in draft.links.after(action).to_vec() {
                let then = draft.links[later].then;
                if awaited.contains(&then) || ends.contains(&then) {
                    draft.links[later].disable();
                }
            }
        } else if is_probe {
            draft.links[link].disable();
            draft[action].flags |= ActionFlags::ON_OLD_CONNECTION;
            ends.iter().for_each(|end| draft.link(action, *end, OrderFlags::OPTIONAL | OrderFlags::PRESERVE));
        } else if !is_there && matches!(draft[action].task, Task::Stop | Task::MigrateTo) {
            draft.links[link].disable();
        }
    }
}

/// Returns the actions that those in `left` wait for, and the links that the cluster has added from a connection's start to them.
fn links_from_start(draft: &Draft, connection: RscId, mut left: Vec<ActionId>) -> (BTreeSet<ActionId>, Vec<LinkId>) {
    let (mut visited, mut found) = (BTreeSet::new(), Vec::new());
    while let Some(action) = left.pop() {
        for id in inputs(draft, action) {
            let (link, first) = (draft.links[id], &draft[draft.links[id].first]);
            if first.rsc != Some(connection) {
                left.extend(visited.insert(link.first).then_some(link.first));
            } else if matches!(first.task, Task::Start | Task::MigrateFrom)
                && link.source.is_none()
                && draft[action].rsc != Some(connection)
            {
                found.push(id);
            }
        }
    }
    (visited, found)
}
