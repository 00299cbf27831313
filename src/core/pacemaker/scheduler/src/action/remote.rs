//! Orders actions on remote nodes and guests relative to their connections.
//!
//! An action needs a working connection. It therefore runs either before the connection stops, or after it has started.

use crate::{Action, ActionFlags, ActionId, Draft, OrderFlags};
use core_status::{NodeIndex, Role, RscFlags, RscId, Status, Task};
use core_types::Change;

/// The state of a connection to a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Connection {
    Unknown,
    /// Established, and it stays where it is.
    Alive,
    /// Its host is lost, or it moves.
    Resting,
    /// It cannot be established again.
    Failed,
    Stopped,
}

impl Connection {
    /// Returns the state of a remote node's connection, from its current host, its failures and its next role.
    fn of(status: &Status, node: NodeIndex, connection: RscId) -> Connection {
        let resource = &status[connection];
        let will_run = resource.next_role != Role::Stopped && resource.assigned.is_some();
        let is_half_moved = resource.running_on.len() > 1 && resource.partial_migration.is_some();
        let will_be_retried = resource.next_role == Role::Stopped
            && resource.reconnect_interval.is_some()
            && status[node].remote.was_fenced
            && !status[node].requests_shutdown();
        match (will_run, status.current_node(connection).map(|host| &status[host])) {
            (true, None) => Connection::Unknown,
            (true, Some(host)) if host.is_unclean() || !host.online || is_half_moved => Connection::Resting,
            (true, Some(_)) => Connection::Alive,
            (false, Some(host)) if host.is_unclean() => Connection::Failed,
            (false, _) if !resource.is(RscFlags::FAILED) => Connection::Stopped,
            (false, _) if will_be_retried => Connection::Unknown,
            (false, _) => Connection::Failed,
        }
    }
}

/// What an action does to its resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Activate,
    Demote,
    /// A stop, or a step of a migration.
    Leave,
    Recur,
    Probe,
    Other,
}

impl Purpose {
    fn of(action: &Action) -> Purpose {
        match action.task {
            Task::Start | Task::Promote => Purpose::Activate,
            Task::Demote => Purpose::Demote,
            Task::Stop | Task::MigrateTo | Task::MigrateFrom => Purpose::Leave,
            _ if action.key.interval() > 0 => Purpose::Recur,
            Task::Monitor => Purpose::Probe,
            _ => Purpose::Other,
        }
    }
}

/// When an action runs, with what else links it to the connection.
#[derive(Clone, Copy, Debug)]
enum Timing {
    AfterStart(OrderFlags),
    BeforeStop(OrderFlags),
    Any,
}

impl Timing {
    const AFTER: Timing = Timing::AfterStart(OrderFlags::empty());
    /// The action is repeated whenever the connection starts.
    const AFTER_EACH: Timing = Timing::AfterStart(OrderFlags::IMPLIES_THEN);

    fn apply(self, draft: &mut Draft, action: ActionId, connection: RscId) {
        match self {
            Timing::AfterStart(kinds) => {
                draft.order((connection, Task::Start), action, OrderFlags::PRESERVE | OrderFlags::NEEDS_FIRST | kinds);
            }
            Timing::BeforeStop(kinds) => draft.order(action, (connection, Task::Stop), OrderFlags::PRESERVE | kinds),
            Timing::Any => {}
        }
    }
}

/// Returns whether the connection to a remote node is lost and cannot be established again.
pub(super) fn has_lost_connection(status: &Status, node: NodeIndex) -> bool {
    let connection = status[node].connection.filter(|_| status.is_remote(node));
    connection.is_some_and(|connection| Connection::of(status, node, connection) == Connection::Failed)
}

/// Orders all actions on remote nodes and guests relative to the starts and stops of their connections.
pub(super) fn order_around_connections(draft: &mut Draft) {
    if !draft.status.nodes.has_remote() {
        return;
    }
    for id in draft.actions.newest_first() {
        let action = &draft[id];
        let Some(rsc) = action.rsc else { continue };
        if draft.status[rsc].is_connection && action.task == Task::ClearFailCount {
            draft.order(id, (rsc, Task::Start), OrderFlags::OPTIONAL);
            continue;
        }
        let node = action.node.filter(|node| draft.status.is_guest_or_remote(*node) && !action.is(ActionFlags::PSEUDO));
        let Some((node, connection)) = node.and_then(|node| Some((node, draft.status[node].connection?))) else {
            continue;
        };
        if action.task == Task::Start {
            // the resource keeps running elsewhere until its new node is reachable
            for other in draft.actions.newest_first_of(rsc) {
                if draft[other].task == Task::Stop && draft[other].node != Some(node) {
                    draft.order((connection, Task::Start), other, OrderFlags::OPTIONAL);
                }
            }
        }
        match draft.status[connection].container {
            Some(container) => order_on_guest(draft, id, node, connection, container),
            None => order_on_remote(draft, id, node, connection),
        }
    }
}

/// Orders an action on a remote node. Fences the node if a stop, migration or probe needs a connection that is lost for good.
fn order_on_remote(draft: &mut Draft, action: ActionId, node: NodeIndex, connection: RscId) {
    let (purpose, state) = (Purpose::of(&draft[action]), Connection::of(&draft.status, node, connection));
    let will_stop = draft.status[connection].next_role == Role::Stopped;
    let is_active = !draft.status[connection].running_on.is_empty();
    let cannot_start = |start: &ActionId| !draft[*start].is(ActionFlags::RUNNABLE);
    let is_blocked = draft.status.has(Change::TransitionsDoNotWaitForThemselves)
        && draft.actions.with_task(connection, Task::Start).iter().any(cannot_start);
    let is_search = matches!(purpose, Purpose::Probe) || draft[action].task == Task::Delete;
    let timing = match (purpose, state) {
        // without quorum, what runs there must still be found and stopped
        (_, Connection::Alive) if is_blocked && is_search => {
            draft[action].flags |= ActionFlags::ON_OLD_CONNECTION;
            Timing::BeforeStop(OrderFlags::OPTIONAL)
        }
        (Purpose::Activate, Connection::Failed) | (Purpose::Recur, _) => Timing::AFTER_EACH,
        (Purpose::Leave, Connection::Failed) => Timing::Any,
        (Purpose::Leave, _) if state == Connection::Alive || will_stop => Timing::BeforeStop(OrderFlags::INVERSE),
        (Purpose::Demote, Connection::Alive | Connection::Failed | Connection::Stopped) => Timing::Any,
        (Purpose::Probe | Purpose::Other, Connection::Stopped) if is_active => {
            Timing::BeforeStop(OrderFlags::NEEDS_FIRST)
        }
        _ => Timing::AFTER,
    };
    match (purpose, state) {
        (Purpose::Leave, Connection::Failed) => {
            draft.fence_node(node, "resources are active but connection is unrecoverable");
        }
        (Purpose::Probe, Connection::Failed) => {
            draft.fence_node(node, "resources are in unknown state and connection is unrecoverable");
        }
        _ => {}
    }
    timing.apply(draft, action, connection);
}

/// Orders an action on a guest. Fences the guest if its container failed.
fn order_on_guest(draft: &mut Draft, action: ActionId, node: NodeIndex, connection: RscId, container: RscId) {
    let has_failed = draft.status[container].is(RscFlags::FAILED);
    if has_failed {
        draft.fence_node(node, "container failed");
    }
    let purpose = Purpose::of(&draft[action]);
    if purpose == Purpose::Activate {
        Timing::AFTER_EACH.apply(draft, action, container);
    }
    let timing = match purpose {
        Purpose::Leave | Purpose::Demote if has_failed => Timing::Any,
        Purpose::Leave | Purpose::Demote => Timing::BeforeStop(OrderFlags::empty()),
        Purpose::Recur
            if matches!(draft[action].task, Task::Cancel | Task::Reload | Task::Validate | Task::Other(_)) =>
        {
            Timing::Any
        }
        Purpose::Recur => Timing::AFTER_EACH,
        Purpose::Activate | Purpose::Probe | Purpose::Other => Timing::AFTER,
    };
    timing.apply(draft, action, connection);
}

/// Returns the cluster node that holds or will hold the connection over which an action runs.
pub(crate) fn connection_host(status: &Status, action: &Action) -> Option<NodeIndex> {
    let node = action.node.filter(|node| status.is_guest_or_remote(*node) && action.task != Task::Fence)?;
    let connection = status[node].connection?;
    let resource = &status[connection];
    let (old, new) = (status.current_node(connection), resource.assigned);
    let is_half_moved = resource.container.is_none() && resource.partial_migration.is_some();
    let task = match action.task {
        Task::Notify => action.meta("notify_operation").map(Task::of)?,
        ref task => task.clone(),
    };
    let is_early = matches!(task, Task::Cancel | Task::Stop | Task::Demote | Task::MigrateFrom | Task::MigrateTo)
        || action.is(ActionFlags::ON_OLD_CONNECTION);
    if (is_early && !is_half_moved) || new.is_none() { old.or(new) } else { new }
}
