//! Orders between actions. They become links when all actions exist.

use crate::{ActionId, ActionIds, Actions, OrderFlags};
use core_status::{RscFlags, RscId, Status, Task};
use core_xml::Element;

/// One end of an order.
#[derive(Clone, Debug)]
pub(crate) enum End {
    /// All non-recurring actions on a resource with a task.
    Task(RscId, Task),
    Action(ActionId),
}

impl From<(RscId, Task)> for End {
    fn from((rsc, task): (RscId, Task)) -> End {
        End::Task(rsc, task)
    }
}

impl From<ActionId> for End {
    fn from(action: ActionId) -> End {
        End::Action(action)
    }
}

impl End {
    /// Returns the resource. Returns `None` for actions of the cluster.
    pub(crate) fn rsc(&self, actions: &Actions) -> Option<RscId> {
        match self {
            End::Task(rsc, _) => Some(*rsc),
            End::Action(action) => actions[*action].rsc,
        }
    }

    pub(crate) fn task<'a>(&'a self, actions: &'a Actions) -> &'a Task {
        match self {
            End::Task(_, task) => task,
            End::Action(action) => &actions[*action].task,
        }
    }

    /// Returns the actions that exist at this end.
    pub(crate) fn actions(&self, actions: &Actions) -> ActionIds {
        match self {
            End::Task(rsc, task) => actions.with_task(*rsc, task.clone()),
            End::Action(action) => ActionIds::from([*action]),
        }
    }
}

/// An order between two ends.
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) first: End,
    pub(crate) then: End,
    pub(crate) kinds: OrderFlags,
    /// The constraint. `None` for orders that the cluster adds.
    pub(crate) source: Option<Element>,
}

/// All orders, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Orders(Vec<Order>);

impl Orders {
    /// Adds an order, and what it means for live migrations.
    pub(crate) fn add(&mut self, status: &Status, actions: &Actions, order: Order) {
        if status.count_steps(order.first.rsc(actions), 500) {
            let derived = for_migrations(status, actions, &order);
            self.0.push(order);
            self.0.extend(derived);
        }
    }

    /// Removes and returns all orders.
    pub(crate) fn take(&mut self) -> Vec<Order> {
        std::mem::take(&mut self.0)
    }
}

/// Returns the orders that hold if the second resource migrates instead of stopping and starting. Its migration begins where
/// its start or its stop would.
fn for_migrations(status: &Status, actions: &Actions, order: &Order) -> Vec<Order> {
    let can_migrate = |rsc: RscId| status[rsc].is(RscFlags::ALLOW_MIGRATE);
    let Some((first, then)) = order.first.rsc(actions).zip(order.then.rsc(actions)) else { return Vec::new() };
    if !can_migrate(then)
        || first == then
        || status.resources.is_inside(first, then)
        || status.resources.is_inside(then, first)
    {
        return Vec::new();
    }
    let task = order.first.task(actions);
    let is_stop = match (task, order.then.task(actions)) {
        (Task::Start | Task::Promote, Task::Start) => false,
        (Task::Stop | Task::Demote, Task::Stop) => true,
        _ => return Vec::new(),
    };
    let derive = |first_task, then_task, kinds| Order {
        first: End::Task(first, first_task),
        then: End::Task(then, then_task),
        kinds,
        source: order.source,
    };
    let may_be_replaced = can_migrate(first) && !task.is_role_change();
    let mut kinds = OrderFlags::OPTIONAL;
    kinds.set(OrderFlags::NOT_IF_MIGRATING, may_be_replaced);
    let after_migration =
        (may_be_replaced && !is_stop).then(|| derive(Task::MigrateFrom, Task::MigrateTo, OrderFlags::OPTIONAL));
    let before_rest =
        (is_stop && status[then].partial_migration.is_some()).then(|| derive(task.clone(), Task::MigrateFrom, kinds));
    after_migration.into_iter().chain([derive(task.clone(), Task::MigrateTo, kinds)]).chain(before_rest).collect()
}
