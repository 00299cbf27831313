//! Keeps a connection that moves or restarts from waiting for its own start. The reference has no counterpart.
//!
//! Resources on a remote node stop before its connection does. Probes there, and the stops of resources that move there, wait for
//! the new connection. If one of the former also waits for one of the latter, the transition never ends. The rule here: what the end
//! of the old connection waits for does not wait for the new one.

use crate::{
    ActionFlags, ActionId, Draft, LinkId, OrderFlags,
    graph::{belongs_in_graph, will_be_input},
};
use core_status::{RscId, Task};
use core_types::Change;
use std::collections::BTreeSet;

/// Lets probes and stops run before a connection's stop if that waits for them.
pub(super) fn untangle_connections(draft: &mut Draft) {
    if !draft.status.nodes.has_remote() || !draft.status.has(Change::ConnectionsDoNotWaitForThemselves) {
        return;
    }
    for connection in draft.status.resources.all_primitives() {
        if draft.status[connection].is_connection && !planned(draft, connection, Task::Start).is_empty() {
            untangle(draft, connection);
        }
    }
}

/// Returns a resource's actions with this task that will be in the graph.
fn planned(draft: &Draft, rsc: RscId, task: Task) -> Vec<ActionId> {
    let actions = draft.actions.with_task(rsc, task).into_iter();
    actions.filter(|action| belongs_in_graph(&draft.status, &draft[*action])).collect()
}

fn untangle(draft: &mut Draft, connection: RscId) {
    let ends = [Task::MigrateTo, Task::Stop].map(|task| planned(draft, connection, task)).concat();
    for link in links_from_start(draft, connection, &ends) {
        let action = draft.links[link].then;
        let is_there = draft[action].node.is_some_and(|node| draft.status[node].connection == Some(connection));
        if is_there && draft[action].key.is_once(&Task::Monitor) {
            draft.links[link].disable();
            draft[action].flags |= ActionFlags::ON_OLD_CONNECTION;
            ends.iter().for_each(|end| draft.link(action, *end, OrderFlags::OPTIONAL | OrderFlags::PRESERVE));
        } else if !is_there && matches!(draft[action].task, Task::Stop | Task::MigrateTo) {
            draft.links[link].disable();
        }
    }
}

/// Returns the links that the cluster has added from the start of a connection to the actions that `ends` wait for.
fn links_from_start(draft: &Draft, connection: RscId, ends: &[ActionId]) -> Vec<LinkId> {
    let (mut left, mut visited, mut found) = (ends.to_vec(), BTreeSet::new(), Vec::new());
    while let Some(action) = left.pop() {
        for id in draft.links.before(action).iter().filter(|id| will_be_input(draft, **id)) {
            let (link, first) = (draft.links[*id], &draft[draft.links[*id].first]);
            if first.rsc != Some(connection) {
                left.extend(visited.insert(link.first).then_some(link.first));
            } else if matches!(first.task, Task::Start | Task::MigrateFrom)
                && link.source.is_none()
                && draft[action].rsc != Some(connection)
            {
                found.push(*id);
            }
        }
    }
    found
}
