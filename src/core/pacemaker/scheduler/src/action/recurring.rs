//! Recurring operations, such as monitors.

use super::{ActionFlags, ActionId, Key};
use crate::{OrderFlags, Plan};
use core_status::{NodeId, Operation, Role, RscFlags, RscId, Task};
use std::collections::HashMap;

/// A recurring operation.
struct Recurring {
    task: Task,
    interval: u32,
    /// The role in which the operation runs. [`Role::Unknown`] for all but [`Role::Promoted`].
    role: Role,
}

impl Recurring {
    /// Returns the key of the operation's actions: its task and interval.
    fn key(&self) -> Key {
        Key::Operation(self.task.clone(), self.interval)
    }
}

impl Plan {
    /// Creates the recurring operations of a primitive (`pcmk__create_recurring_actions()`).
    pub(super) fn create_recurring_actions(&mut self, rsc: RscId) {
        let resource = &self.status[rsc];
        if resource.flags.intersects(RscFlags::BLOCKED | RscFlags::MAINTENANCE) {
            return;
        }
        let assigned = resource.assigned;
        let may_run = resource.next_role != Role::Stopped || !resource.is(RscFlags::MANAGED);
        let node = assigned.filter(|node| may_run && !self.status[*node].maintenance);
        let start = node.map(|node| (self.ensure_operation(rsc, Task::Start, Some(node), true), node));
        for operation in self.recurring_operations(rsc) {
            if !self.status.count_steps(rsc, 20 * self.rsc(rsc).actions.len()) {
                return;
            }
            if let Some((start, node)) = start {
                self.create_recurring_for_active(rsc, start, node, &operation);
            }
            if operation.role == Role::Stopped && self.status[rsc].is(RscFlags::UNIQUE) {
                self.create_recurring_for_inactive(rsc, assigned, &operation);
            }
        }
    }

    /// Returns the configured operations that can recur. Two with the same name and interval are both left out.
    fn recurring_operations(&self, rsc: RscId) -> Vec<Recurring> {
        let operations = &self.status.definition(rsc).operations;
        let mut counts = HashMap::new();
        for operation in operations {
            *counts.entry((&operation.name, operation.interval)).or_insert(0) += 1;
        }
        let can_recur = |operation: &Operation| {
            operation.interval > 0
                && !operation.id.is_empty()
                && counts[&(&operation.name, operation.interval)] == 1
                && self.status.count_steps(rsc, operations.len())
                && self.status.find_operation(rsc, &operation.name, operation.interval, false).is_some()
        };
        let recurring = operations.iter().filter(|operation| can_recur(operation)).map(|operation| Recurring {
            task: Task::of(&operation.name),
            interval: operation.interval,
            role: operation.attribute("role").and_then(Role::parse).unwrap_or_default(),
        });
        recurring
            .filter(|operation| {
                use Task::{Demote, MigrateFrom, MigrateTo, Promote, ReloadAgent, Start, Stop};
                !matches!(operation.task, Stop | Start | Demote | Promote | ReloadAgent | MigrateTo | MigrateFrom)
            })
            .collect()
    }

    /// Creates a recurring operation on the node where the resource will run, ordered after its start
    /// (`recurring_op_for_active()`). If the operation is for another role, cancels it instead if it is running.
    fn create_recurring_for_active(&mut self, rsc: RscId, start: ActionId, node: NodeId, operation: &Recurring) {
        if operation.role == Role::Stopped {
            return;
        }
        let running = self.find_actions_on(rsc, &operation.key(), node);
        let is_running = self[start].is(ActionFlags::OPTIONAL)
            && !running.is_empty()
            && !running.into_iter().any(|action| self[action].is(ActionFlags::RESCHEDULE));
        let (role, next_role) = (self.status[rsc].role, self.status[rsc].next_role);
        let is_other_role = match operation.role {
            Role::Unknown => next_role == Role::Promoted,
            role => role != next_role,
        };
        if is_other_role {
            if is_running {
                self.cancel_for_role_change(rsc, node, operation);
            }
            return;
        }
        let monitor = self.ensure_action(rsc, operation.key(), &operation.task, Some(node), is_running);
        let state = &self.status[node];
        if !self[start].is(ActionFlags::RUNNABLE) || !state.online || state.unclean {
            self[monitor].flags.remove(ActionFlags::RUNNABLE);
        }
        if next_role == Role::Promoted {
            self[monitor].set_meta("op_target_rc", "8");
        }
        if !self.status[rsc].is(RscFlags::MANAGED) {
            return;
        }
        let needed = OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST;
        self.order_after(rsc, &Task::Start, monitor, needed);
        self.order_after(rsc, &Task::ReloadAgent, monitor, needed);
        let role_change = match (next_role, role) {
            (Role::Promoted, _) => Some(Task::Promote),
            (_, Role::Promoted) => Some(Task::Demote),
            _ => None,
        };
        if let Some(task) = role_change {
            self.order_after(rsc, &task, monitor, OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST);
        }
    }

    /// Cancels an operation before the resource gets another role.
    fn cancel_for_role_change(&mut self, rsc: RscId, node: NodeId, operation: &Recurring) {
        let cancel = self.ensure_cancel_action(rsc, &operation.task, operation.interval, node);
        let change = match (self.status[rsc].role, self.status[rsc].next_role) {
            (Role::Unpromoted | Role::Started, Role::Promoted) => Task::Promote,
            (Role::Unpromoted | Role::Started, Role::Stopped) => Task::Stop,
            (Role::Promoted, _) => Task::Demote,
            _ => return,
        };
        self.order_before(cancel, rsc, &change, OrderFlags::NEEDS_FIRST);
    }

    /// Creates an operation for the stopped role on all nodes where the resource will not run
    /// (`recurring_op_for_inactive()`). Cancels it on the assigned node.
    fn create_recurring_for_inactive(&mut self, rsc: RscId, assigned: Option<NodeId>, operation: &Recurring) {
        let is_managed = self.status[rsc].is(RscFlags::MANAGED);
        for node in self.status.nodes().collect::<Vec<_>>() {
            let is_running = !self.find_actions_on(rsc, &operation.key(), node).is_empty();
            if assigned == Some(node) {
                if is_running {
                    let cancel = self.ensure_cancel_action(rsc, &operation.task, operation.interval, node);
                    if matches!(self.status[rsc].next_role, Role::Started | Role::Unpromoted) {
                        self.order_before(cancel, rsc, &Task::Start, OrderFlags::NEEDS_FIRST);
                    }
                }
                continue;
            }
            let monitor = self.ensure_action(rsc, operation.key(), &operation.task, Some(node), is_running);
            self[monitor].set_meta("op_target_rc", "7");
            if is_managed {
                for probe in self.find_actions(rsc, &Key::once(Task::Monitor), Some(node)) {
                    self.link(probe, monitor, OrderFlags::NEEDS_FIRST);
                }
            }
            for stop in self.find_actions_on(rsc, &Key::once(Task::Stop), node) {
                if !self[stop].is(ActionFlags::OPTIONAL) && !is_managed {
                    self[monitor].flags |= ActionFlags::OPTIONAL;
                }
                if !self[stop].is(ActionFlags::RUNNABLE) {
                    self[monitor].flags.remove(ActionFlags::RUNNABLE);
                }
                if is_managed {
                    self.order_actions(stop, monitor, OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST);
                }
            }
            if !self.status[node].online || self.status[node].unclean {
                self[monitor].flags.remove(ActionFlags::RUNNABLE);
            }
        }
    }
}
