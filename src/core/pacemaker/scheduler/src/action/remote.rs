//! Orders actions on remote nodes and guests relative to their connections.

use super::{ActionFlags, ActionId};
use crate::{OrderFlags, Plan};
use core_status::{NodeId, Role, RscFlags, RscId, Task};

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

impl Plan {
    /// Returns the state of a remote node's connection, from its current host, its failures and its next role.
    fn connection_state(&self, node: NodeId, connection: RscId) -> Connection {
        let resource = &self.status[connection];
        let host = self.status.current_node(connection).map(|host| &self.status[host]);
        if resource.next_role == Role::Stopped || resource.assigned.is_none() {
            let has_failed = resource.is(RscFlags::FAILED);
            let is_waiting = resource.next_role == Role::Stopped
                && resource.reconnect_interval > 0
                && self.status[node].was_fenced
                && !self.status[node].requests_shutdown();
            return match host {
                Some(host) if host.unclean => Connection::Failed,
                _ if !has_failed => Connection::Stopped,
                _ if is_waiting => Connection::Unknown,
                _ => Connection::Failed,
            };
        }
        match host {
            None => Connection::Unknown,
            Some(host) if host.unclean || !host.online => Connection::Resting,
            Some(_) if resource.running_on.len() > 1 && resource.partial_migration.is_some() => Connection::Resting,
            Some(_) => Connection::Alive,
        }
    }

    /// Returns whether the connection to a remote node is lost and cannot be established again.
    pub(super) fn has_lost_connection(&self, node: NodeId) -> bool {
        let connection = self.status[node].connection.filter(|_| self.status.is_remote(node));
        connection.is_some_and(|connection| self.connection_state(node, connection) == Connection::Failed)
    }

    /// Orders all actions on remote and guest nodes relative to the starts and stops of their connections
    /// (`pcmk__order_remote_connection_actions()`).
    pub(crate) fn order_remote_actions(&mut self) {
        if !self.status.has_remote_nodes() {
            return;
        }
        for id in self.newest_first() {
            let action = &self[id];
            let Some(rsc) = action.rsc else { continue };
            if self.status[rsc].is_connection && action.task == Task::ClearFailCount {
                self.order_before(id, rsc, &Task::Start, OrderFlags::OPTIONAL);
                continue;
            }
            let Some(node) = action.node.filter(|node| self.status.is_guest_or_remote(*node)) else { continue };
            let Some(connection) = self.status[node].connection else { continue };
            if action.is(ActionFlags::PSEUDO) {
                continue;
            }
            if action.task == Task::Start {
                // the resource must be known to have stopped elsewhere
                for other in self.rsc(rsc).actions.clone().into_iter().rev() {
                    if self[other].task == Task::Stop && self[other].node != Some(node) {
                        self.order_after(connection, &Task::Start, other, OrderFlags::OPTIONAL);
                    }
                }
            }
            match self.status[connection].container {
                Some(container) => self.order_on_guest(id, node, connection, container),
                None => self.order_on_remote(id, node, connection),
            }
        }
    }

    /// Orders an action after the start of `connection`, without which it cannot run. `kinds` are additional flags.
    fn order_after_connection(&mut self, connection: RscId, action: ActionId, kinds: OrderFlags) {
        self.order_after(connection, &Task::Start, action, OrderFlags::PRESERVE | OrderFlags::NEEDS_FIRST | kinds);
    }

    /// Orders an action before the stop of `connection`. `kinds` are additional flags.
    fn order_before_disconnection(&mut self, action: ActionId, connection: RscId, kinds: OrderFlags) {
        self.order_before(action, connection, &Task::Stop, OrderFlags::PRESERVE | kinds);
    }

    /// Orders an action on a remote node after the start or before the stop of its connection
    /// (`apply_remote_ordering()`). Fences the node if a stop, migration or probe needs a connection that cannot be
    /// recovered.
    fn order_on_remote(&mut self, id: ActionId, node: NodeId, connection: RscId) {
        let state = self.connection_state(node, connection);
        let will_stop = self.status[connection].next_role == Role::Stopped;
        let host = self.status.current_node(connection);
        match self[id].task {
            Task::Start | Task::Promote => {
                let kinds = if state == Connection::Failed { OrderFlags::IMPLIES_THEN } else { OrderFlags::empty() };
                self.order_after_connection(connection, id, kinds);
            }
            Task::Stop | Task::MigrateTo | Task::MigrateFrom => match state {
                Connection::Failed => {
                    self.fence_node(node, "resources are active but connection is unrecoverable");
                }
                Connection::Alive => self.order_before_disconnection(id, connection, OrderFlags::IMPLIES_FIRST),
                _ if will_stop => self.order_before_disconnection(id, connection, OrderFlags::IMPLIES_FIRST),
                _ => self.order_after_connection(connection, id, OrderFlags::empty()),
            },
            Task::Demote => {
                if matches!(state, Connection::Resting | Connection::Unknown) {
                    self.order_after_connection(connection, id, OrderFlags::empty());
                }
            }
            _ if self[id].key.interval() > 0 => self.order_after_connection(connection, id, OrderFlags::IMPLIES_THEN),
            ref task => {
                if *task == Task::Monitor && state == Connection::Failed {
                    self.fence_node(node, "resources are in unknown state and connection is unrecoverable");
                }
                if host.is_some() && state == Connection::Stopped {
                    self.order_before_disconnection(id, connection, OrderFlags::NEEDS_FIRST);
                } else {
                    self.order_after_connection(connection, id, OrderFlags::empty());
                }
            }
        }
    }

    /// Orders an action on a guest node relative to its connection and container (`apply_container_ordering()`). Fences
    /// the guest if the container failed.
    fn order_on_guest(&mut self, id: ActionId, node: NodeId, connection: RscId, container: RscId) {
        let has_failed = self.status[container].is(RscFlags::FAILED);
        if has_failed {
            self.fence_node(node, "container failed");
        }
        let action = &self[id];
        match action.task {
            Task::Start | Task::Promote => {
                self.order_after_connection(container, id, OrderFlags::IMPLIES_THEN);
                self.order_after_connection(connection, id, OrderFlags::empty());
            }
            Task::Stop | Task::Demote | Task::MigrateTo | Task::MigrateFrom => {
                if !has_failed {
                    self.order_before_disconnection(id, connection, OrderFlags::empty());
                }
            }
            Task::Cancel | Task::Other(_) if action.key.interval() > 0 => {}
            _ if action.key.interval() > 0 => self.order_after_connection(connection, id, OrderFlags::IMPLIES_THEN),
            _ => self.order_after_connection(connection, id, OrderFlags::empty()),
        }
    }

    /// Returns the cluster node that holds or will hold the connection over which an action runs
    /// (`pcmk__connection_host_for_action()`).
    pub(crate) fn connection_host(&self, action: ActionId) -> Option<NodeId> {
        let action = &self[action];
        let node = action.node.filter(|node| self.status.is_guest_or_remote(*node) && action.task != Task::Fence)?;
        let connection = self.status[node].connection?;
        let resource = &self.status[connection];
        let (old, new) = (self.status.current_node(connection), resource.assigned);
        let is_half_moved = resource.container.is_none() && resource.partial_migration.is_some();
        let task = match action.task {
            Task::Notify => action.meta("notify_operation").map(Task::of)?,
            ref task => task.clone(),
        };
        let is_early = matches!(task, Task::Cancel | Task::Stop | Task::Demote | Task::MigrateFrom | Task::MigrateTo);
        if (is_early && !is_half_moved) || new.is_none() { old.or(new) } else { new }
    }
}
