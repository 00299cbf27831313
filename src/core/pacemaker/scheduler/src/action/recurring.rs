//! Recurring operations, such as monitors. Each runs while its resource is in the operation's role on a node.

use super::cleanup::cancel;
use crate::{ActionFlags, ActionId, Draft, Key, OrderFlags};
use core_agents::ocf;
use core_cib_model::values::format_millis;
use core_status::{NodeIndex, Operation, Role, RscFlags, RscId, Status, Task};
use core_types::{Change, Level};
use std::collections::HashMap;

/// A recurring operation of a primitive.
struct Recurring {
    rsc: RscId,
    task: Task,
    interval: u32,
    /// The role in which the operation runs. [`Role::Unknown`] for all but [`Role::Promoted`].
    role: Role,
}

/// Creates the recurring operations of a primitive, and cancels those of a role that it leaves.
pub(super) fn create_recurring_actions(draft: &mut Draft, rsc: RscId) {
    let resource = &draft.status[rsc];
    if resource.flags.intersects(RscFlags::BLOCKED | RscFlags::MAINTENANCE) {
        return;
    }
    let is_unique = resource.is(RscFlags::UNIQUE);
    let may_run = resource.next_role != Role::Stopped || !resource.is(RscFlags::MANAGED);
    let node = resource.assigned.filter(|node| may_run && !draft.status[*node].maintenance);
    let start = node.map(|node| draft.ensure_operation(rsc, Task::Start, Some(node), true));
    for operation in recurring_operations(&draft.status, rsc) {
        if !draft.status.count_steps(rsc, 20 * draft.actions.of(rsc).len()) {
            return;
        }
        match (operation.role, start.zip(node)) {
            (Role::Stopped, _) if is_unique => {
                draft.status.nodes.to_vec().into_iter().for_each(|node| operation.run_while_stopped(draft, node));
            }
            (Role::Stopped, _) | (_, None) => {}
            (_, Some((start, node))) => operation.run_after_start(draft, start, node),
        }
    }
}

/// Returns the configured operations that can recur. Two with the same name and interval are both left out.
fn recurring_operations(status: &Status, rsc: RscId) -> Vec<Recurring> {
    let operations = &status.resources.definition(rsc).operations;
    let mut counts = HashMap::new();
    for operation in operations {
        *counts.entry((&operation.name, operation.interval)).or_insert(0) += 1;
    }
    let can_recur = |operation: &Operation| {
        operation.interval > 0
            && !operation.id.is_empty()
            && counts[&(&operation.name, operation.interval)] == 1
            && status.count_steps(rsc, operations.len())
            && status.operations(rsc).find(&operation.name, operation.interval, false).is_some()
    };
    let recurring = operations.iter().filter(|operation| can_recur(operation)).map(|operation| Recurring {
        rsc,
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

impl Recurring {
    fn key(&self) -> Key {
        Key::Operation(self.task.clone(), self.interval)
    }

    /// Creates the operation on a node. It is required unless it runs there already.
    fn create(&self, draft: &mut Draft, node: NodeIndex, is_running: bool) -> ActionId {
        let action = draft.ensure_action(self.rsc, self.key(), &self.task, Some(node), is_running);
        if !draft.status[node].online || draft.status[node].is_unclean() {
            draft[action].block();
        }
        action
    }

    /// Cancels the operation on a node, before the task that leaves its role.
    fn cancel_before(&self, draft: &mut Draft, node: NodeIndex, task: Option<Task>) {
        let cancellation = cancel(draft, self.rsc, &self.task, self.interval, node);
        if let Some(task) = task {
            draft.order(cancellation, (self.rsc, task), OrderFlags::NEEDS_FIRST);
        }
    }

    /// Creates the operation where the resource will run, after it has got its role. Cancels it if it is for another role.
    fn run_after_start(&self, draft: &mut Draft, start: ActionId, node: NodeIndex) {
        let rsc = self.rsc;
        let recorded = draft.actions.on_node(rsc, &self.key(), node);
        let is_running = !draft[start].is_required()
            && !recorded.is_empty()
            && recorded.into_iter().all(|action| !draft[action].is(ActionFlags::RESCHEDULE));
        let (role, next_role) = (draft.status[rsc].role, draft.status[rsc].next_role);
        let is_for_next_role =
            if self.role == Role::Unknown { next_role != Role::Promoted } else { self.role == next_role };
        if !is_for_next_role {
            let leaving = match (role, next_role) {
                (Role::Promoted, _) => Some(Task::Demote),
                (Role::Unpromoted | Role::Started, Role::Promoted) => Some(Task::Promote),
                (Role::Unpromoted | Role::Started, Role::Stopped) => Some(Task::Stop),
                _ => None,
            };
            if is_running {
                self.note_other_role(&mut draft.status);
                self.cancel_before(draft, node, leaving);
            }
            return;
        }
        let monitor = self.create(draft, node, is_running);
        if !draft[start].is_runnable() {
            draft[monitor].block();
        }
        if draft[monitor].is_required() && draft[monitor].is_runnable() {
            draft.status.note(Level::Info, "recurring_op_for_active", |status| {
                let (interval, id, node) = (format_millis(self.interval.into()), &status[rsc].id, &status[node].name);
                format!("Start {interval}-interval {} for {id} on {node}", self.task)
            });
        }
        if next_role == Role::Promoted {
            draft[monitor].expect_code(ocf::PROMOTED);
        }
        if !draft.status[rsc].is(RscFlags::MANAGED) {
            return;
        }
        for task in [Task::Start, Task::ReloadAgent] {
            draft.order((rsc, task), monitor, OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST);
        }
        if next_role == Role::Promoted || role == Role::Promoted {
            let task = if next_role == Role::Promoted { Task::Promote } else { Task::Demote };
            let mut kinds = OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST;
            // The demotion before a new promotion ends the monitor, although its history stays.
            let is_promoted_again = role == next_role && draft.status.has(Change::PromotionsRestartMonitors);
            kinds.set(OrderFlags::IMPLIES_THEN, is_promoted_again);
            draft.order((rsc, task), monitor, kinds);
        }
    }

    fn note_other_role(&self, status: &mut Status) {
        status.note(Level::Info, "recurring_op_for_active", |status| {
            let resource = &status[self.rsc];
            let operation = status.operations(self.rsc).find(self.task.name(), self.interval, false);
            let role = if self.role == Role::Unknown { Role::Unpromoted } else { self.role };
            format!(
                "Cancelling recurring action {} because {} configured for {} role (not {})",
                self.key().text(&resource.id),
                operation.map_or("", |operation| &operation.id),
                role.name(),
                resource.next_role.name()
            )
        });
    }

    /// Creates an operation for the stopped role on a node, after probes and stops there. Cancels it on the assigned node.
    fn run_while_stopped(&self, draft: &mut Draft, node: NodeIndex) {
        let (rsc, resource) = (self.rsc, &draft.status[self.rsc]);
        let is_managed = resource.is(RscFlags::MANAGED);
        let is_running = !draft.actions.on_node(rsc, &self.key(), node).is_empty();
        if resource.assigned == Some(node) {
            let starts = matches!(resource.next_role, Role::Started | Role::Unpromoted);
            if is_running {
                self.cancel_before(draft, node, starts.then_some(Task::Start));
            }
            return;
        }
        let monitor = self.create(draft, node, is_running);
        draft[monitor].expect_code(ocf::NOT_RUNNING);
        if is_managed {
            for probe in draft.actions.claim(rsc, &Key::once(Task::Monitor), Some(node)) {
                draft.link(probe, monitor, OrderFlags::NEEDS_FIRST);
            }
        }
        for stop in draft.actions.on_node(rsc, &Key::once(Task::Stop), node) {
            if !draft[stop].is_runnable() {
                draft[monitor].block();
            }
            if is_managed {
                draft.order(stop, monitor, OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST);
            } else if draft[stop].is_required() {
                draft[monitor].flags |= ActionFlags::OPTIONAL;
            }
        }
    }
}
