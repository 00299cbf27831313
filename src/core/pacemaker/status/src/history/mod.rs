//! Finds out from the section `status` which nodes are online, where resources are active, in which role, and what failed.
//!
//! A resource's history on a node is replayed (`replay`), one result after the other (`verdict`). What is left at the end takes
//! effect (`outcome`). The order of nodes and histories is that of the reference's `lib/pengine/unpack.c`, because the numbers of
//! clone instances and of actions follow from it.

mod active;
mod doubts;
mod entry;
mod expiry;
mod migration;
mod node_state;
mod note;
mod orphan;
mod outcome;
mod presence;
mod removed;
mod replay;
mod verdict;

pub use entry::{History, HistoryEntry};
pub use expiry::PARAMETER_CHANGE;

use crate::{Doubt, NodeIndex, Role, RscFlags, RscId, Status, Task};
use core_cib_model::status::{NodeState, ResourceHistory, names, ticket_states};
use core_types::Change;
use core_xml::Element;
use replay::Replay;

/// Status of an operation that has not ended.
const PENDING: i32 = core_agents::ExecStatus::Pending as i32;

/// A failed operation, as users see it.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The operation.
    pub entry: HistoryEntry,
    /// The node on which it ran.
    pub node: NodeIndex,
    /// The resource.
    pub rsc: RscId,
}

/// Reads the states of tickets and nodes, and the histories of resources.
pub(crate) fn read(status: &mut Status) {
    let input = status.input.clone();
    let cib = &input.cib;
    if cib.child(cib.root(), Some(names::STATUS)).is_none() {
        return;
    }
    for state in ticket_states(cib) {
        if let Some(id) = cib.id(state).filter(|id| !id.is_empty()) {
            status.tickets.entry(id.to_owned()).or_default().update(cib, state);
        }
    }
    let mut doubts = Doubt::read_all(cib).unwrap_or_default();
    let restored = removed::restore_nodes(status, &doubts);
    for state in NodeState::all_in(&input.cib) {
        if let Some(node) = node_of(status, state) {
            node_state::read_state(status, node, state);
        }
    }
    let mut reader = Reader { status, containers_to_stop: Vec::new() };
    // a guest's history only counts once its host's history, or a doubt, shows that it runs
    for is_last in [false, true] {
        if is_last {
            removed::freeze_unreachable(reader.status, &restored);
        }
        while reader.read_ready_nodes(is_last) || doubts::apply_ready(reader.status, &mut doubts) {}
    }
    reader.finish();
}

/// Returns the node that a `node_state` is about.
fn node_of(status: &Status, state: NodeState<'_>) -> Option<NodeIndex> {
    let name = state.name().or_else(|| status.has(Change::NamelessNodesAreSeen).then_some(""));
    status.nodes.find_any(state.id()?, name?)
}

/// Reads the history of each node once.
struct Reader<'a> {
    status: &'a mut Status,
    /// Containers of bundles that must stop because of their content. Their nodes are known when all histories are read.
    containers_to_stop: Vec<RscId>,
}

impl Reader<'_> {
    /// Reads the unread histories of nodes whose state is known. `is_last` says that no further connection will turn out to be
    /// started. Returns whether there were any.
    fn read_ready_nodes(&mut self, is_last: bool) -> bool {
        let input = self.status.input.clone();
        let mut has_read = false;
        for state in NodeState::all_in(&input.cib) {
            let node = node_of(self.status, state).filter(|node| is_history_ready(self.status, *node, is_last));
            let Some(node) = node.filter(|node| !self.status[*node].is_history_read) else { continue };
            self.status[node].is_history_read = true;
            has_read = true;
            if self.status.is_guest_or_remote(node) {
                node_state::follow_connection(self.status, node);
                node_state::read_remote_attributes(self.status, node, state);
            }
            let mut has_filler = false;
            for history in state.resources() {
                let rsc = self.read_resource(node, history.element());
                has_filler |= rsc.is_some_and(|rsc| self.status[rsc].is(RscFlags::ORPHAN_IN_CONTAINER));
            }
            if has_filler {
                state.resources().for_each(|history| orphan::link_filler(self.status, history.element()));
            }
        }
        has_read
    }

    /// Replays the history of a resource on a node and applies the result. Creates an orphan for a resource that is not
    /// configured. Returns the resource, or `None` if the history was skipped.
    fn read_resource(&mut self, node: NodeIndex, element: Element) -> Option<RscId> {
        let status = &mut *self.status;
        let input = status.input.clone();
        let id = input.cib.id(element)?;
        let history = History::read(&input, element);
        if history.entries.is_empty() && !status.options.shutdown_lock {
            return None;
        }
        let rsc = match orphan::find_recorded_resource(status, node, id) {
            Some(found) => found,
            None if history.entries.is_empty() => return None,
            None => orphan::create_orphan(status, id, element)?,
        };
        if status.options.shutdown_lock {
            read_lock(status, rsc, node, element);
        }
        let role_elsewhere = std::mem::take(&mut status[rsc].role);
        let on_fail = Replay::run(status, rsc, node, &history);
        keep_recurring_operations(status, rsc, node, &history);
        self.containers_to_stop.extend(outcome::Outcome::apply(status, rsc, node, on_fail));
        outcome::merge_role(status, rsc, role_elsewhere);
        Some(rsc)
    }

    /// Applies what needs the histories of all nodes.
    fn finish(self) {
        let status = self.status;
        for container in self.containers_to_stop.into_iter().rev() {
            if let Some(node) = status.current_node(container) {
                status.require(container, Task::Stop, node);
            }
        }
        let input = status.input.clone();
        for state in NodeState::all_in(&input.cib).filter(|state| state.is_remote()) {
            if let Some(node) = node_of(status, state) {
                node_state::await_return(status, node, state);
            }
        }
        for node in status.nodes.to_vec() {
            if !status.is_guest_or_remote(node) {
                continue;
            }
            if let Some(connection) = status[node].connection.filter(|_| status[node].is_leaving()) {
                status[connection].next_role = Role::Stopped;
            }
            if !status[node].is_history_read {
                node_state::follow_connection(status, node);
            }
        }
    }
}

/// Returns whether a node's history can be read now. A guest needs its container and connection started, a remote
/// node its connection, or at last `shutdown-lock`. A cluster node must be online, unless fencing or `shutdown-lock`
/// is enabled. With fencing, all are read at last.
fn is_history_ready(status: &Status, node: NodeIndex, is_last: bool) -> bool {
    let is_started = |rsc: Option<RscId>| rsc.is_some_and(|rsc| status[rsc].role == Role::Started);
    let connection = status[node].connection;
    if is_last && status.options.fencing_enabled {
        true
    } else if let Some(container) = status.guest_container(node) {
        is_started(connection) && is_started(Some(container))
    } else if status.is_remote(node) {
        is_started(connection) || (is_last && connection.is_some() && status.options.shutdown_lock)
    } else {
        status.options.fencing_enabled || status.options.shutdown_lock || status[node].online
    }
}

/// Reads a lock of a resource to a node that shut down. If the lock has expired,
/// requires that the resource's history there is deleted.
fn read_lock(status: &mut Status, rsc: RscId, node: NodeIndex, element: Element) {
    let lock = ResourceHistory::new(&status.input.cib, element).shutdown_lock();
    let Some(time) = lock.filter(|time| *time != 0) else { return };
    let end = status.options.shutdown_lock_limit.map(|limit| time.saturating_add_unsigned(limit.as_secs()));
    if end.is_some_and(|end| status.input.now.timestamp() > end) {
        status.require(rsc, Task::DeleteHistory, node);
    } else {
        status[rsc].lock = Some((node, time));
    }
}

/// Queues an optional action for each recurring operation since the resource's last start or stop. Skips pending operations and offline nodes.
fn keep_recurring_operations(status: &mut Status, rsc: RscId, node: NodeIndex, history: &History) {
    if !status[node].online {
        return;
    }
    let after_stop = if history.is_stopped() { history.last_stop.map_or(0, |stop| stop + 1) } else { 0 };
    let first = after_stop.max(history.start.unwrap_or(0));
    for entry in &history.entries[first.min(history.entries.len())..] {
        if entry.interval > 0 && entry.status != PENDING {
            status.demand(rsc, entry.task.clone(), entry.interval, node, true);
        }
    }
}
