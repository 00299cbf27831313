//! Orders between actions. They become links when all actions exist.

use crate::{ActionId, Key, OrderFlags, Plan};
use core_placement::{ResourceSet, Target, resolve, sets_of};
use core_status::{RscFlags, RscId, Task, parse_at_least};
use core_values::{is_true, parse_boolean, parse_score};
use core_xml::NodeId as Element;

/// One end of an order.
#[derive(Clone, Debug)]
pub(crate) enum End {
    /// All actions on a resource with a key.
    Key(RscId, Key),
    /// An action.
    Action(ActionId),
}

/// An order (`pe__ordering_t`).
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) first: End,
    pub(crate) then: End,
    pub(crate) kinds: OrderFlags,
    /// The constraint. `None` for orders that the cluster adds.
    pub(crate) source: Option<Element>,
}

/// The `kind` of an ordering constraint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strictness {
    Optional,
    Mandatory,
    Serialize,
}

/// Whether an order has an inverse, and which of the two it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symmetry {
    Asymmetric,
    Symmetric,
    Inverse,
}

impl Strictness {
    /// Reads the strictness from the attributes of a constraint or set (`get_ordering_type()`).
    pub(super) fn of<'a>(field: impl Fn(&str) -> Option<&'a str>) -> Strictness {
        match (field("kind").map(str::to_ascii_lowercase).as_deref(), field("score")) {
            (Some("optional"), _) => Strictness::Optional,
            (Some("serialize"), _) => Strictness::Serialize,
            (None, Some(score)) if parse_score(score) == 0 => Strictness::Optional,
            _ => Strictness::Mandatory,
        }
    }

    /// Returns the ordering flags for a constraint of this `kind` whose first action is `first`
    /// (`ordering_flags_for_kind()`).
    pub(super) fn kinds(self, first: &Task, symmetry: Symmetry) -> OrderFlags {
        OrderFlags::OPTIONAL
            | match (self, symmetry) {
                (Strictness::Optional, _) => OrderFlags::empty(),
                (Strictness::Serialize, _) => OrderFlags::SERIALIZE,
                (Strictness::Mandatory, Symmetry::Asymmetric) => OrderFlags::ASYMMETRIC,
                (Strictness::Mandatory, Symmetry::Inverse) => OrderFlags::IMPLIES_FIRST,
                (Strictness::Mandatory, Symmetry::Symmetric) => match first {
                    Task::Start | Task::Promote => OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST,
                    _ => OrderFlags::IMPLIES_THEN,
                },
            }
    }
}

impl Symmetry {
    /// Reads the symmetry from the attributes of a constraint or set (`get_ordering_symmetry()`).
    pub(super) fn of<'a>(
        field: impl Fn(&str) -> Option<&'a str>,
        outer: Strictness,
        outer_symmetrical: Option<&str>,
    ) -> Symmetry {
        let has_own = field("kind").is_some() || field("score").is_some();
        let strictness = if has_own { Strictness::of(&field) } else { outer };
        let own = field("symmetrical").and_then(parse_boolean);
        let is_symmetric = own.or(outer_symmetrical.map(is_true)).unwrap_or(true);
        if is_symmetric && strictness != Strictness::Serialize { Symmetry::Symmetric } else { Symmetry::Asymmetric }
    }
}

/// Returns the opposite of a task, such as `stop` for `start` (`invert_action()`). Returns `None` if there is none.
pub(super) fn invert(task: &Task) -> Option<Task> {
    Some(match task {
        Task::Start => Task::Stop,
        Task::Stop => Task::Start,
        Task::Promote => Task::Demote,
        Task::Demote => Task::Promote,
        Task::Promoted => Task::Demoted,
        Task::Demoted => Task::Promoted,
        Task::Started => Task::Stopped,
        Task::Stopped => Task::Started,
        _ => return None,
    })
}

impl End {
    /// Returns the resource. `None` for actions of the cluster.
    pub(crate) fn rsc(&self, plan: &Plan) -> Option<RscId> {
        match self {
            End::Key(rsc, _) => Some(*rsc),
            End::Action(action) => plan[*action].rsc,
        }
    }

    /// Returns the task of the end's actions. Returns `None` for notifications.
    fn task(&self, plan: &Plan) -> Option<Task> {
        match self {
            End::Key(_, Key::Operation(task, _)) => Some(task.clone()),
            End::Key(..) => None,
            End::Action(action) => Some(plan[*action].task.clone()),
        }
    }
}

impl Plan {
    /// Adds an ordering (`pcmk__new_ordering()`), and the equivalent ones for live migrations. [`Plan::apply_orders`]
    /// applies them when all actions exist.
    pub(crate) fn add_order(&mut self, first: End, then: End, kinds: OrderFlags) {
        if !self.status.count_steps(first.rsc(self), 500) {
            return;
        }
        let order = Order { first, then, kinds, source: self.source };
        self.orders.push(order.clone());
        self.order_migrations(&order);
    }

    /// Adds an ordering between two existing actions. Unlike [`Plan::link`], it takes effect in [`Plan::apply_orders`].
    pub(crate) fn order_actions(&mut self, first: ActionId, then: ActionId, kinds: OrderFlags) {
        self.add_order(End::Action(first), End::Action(then), kinds);
    }

    /// Orders the actions on two resources with these tasks (`pcmk__order_resource_actions()`).
    pub(crate) fn order_tasks(
        &mut self,
        first: RscId,
        first_task: &Task,
        then: RscId,
        then_task: &Task,
        kinds: OrderFlags,
    ) {
        let end = |rsc, task: &Task| End::Key(rsc, Key::once(task.clone()));
        self.add_order(end(first, first_task), end(then, then_task), kinds);
    }

    /// Orders an action before the actions on a resource with a task.
    pub(crate) fn order_before(&mut self, first: ActionId, then: RscId, then_task: &Task, kinds: OrderFlags) {
        self.add_order(End::Action(first), End::Key(then, Key::once(then_task.clone())), kinds);
    }

    /// Orders an action after the actions on a resource with a task.
    pub(crate) fn order_after(&mut self, first: RscId, first_task: &Task, then: ActionId, kinds: OrderFlags) {
        self.add_order(End::Key(first, Key::once(first_task.clone())), End::Action(then), kinds);
    }

    /// Adds what an order of starts and stops means for migrations, which replace them (`pcmk__order_migration_equivalents()`).
    fn order_migrations(&mut self, order: &Order) {
        let (Some(first), Some(then)) = (order.first.rsc(self), order.then.rsc(self)) else { return };
        if first == then || self.status.is_inside(first, then) || self.status.is_inside(then, first) {
            return;
        }
        let can_migrate = |rsc: RscId| self.status[rsc].is(RscFlags::ALLOW_MIGRATE);
        let (first_can, then_can) = (can_migrate(first), can_migrate(then));
        if !then_can {
            return;
        }
        let is_half_done = self.status[then].partial_migration.is_some();
        let strict = if first_can { OrderFlags::OPTIONAL | OrderFlags::NOT_IF_MIGRATING } else { OrderFlags::OPTIONAL };
        let (first_task, then_task) = (order.first.task(self), order.then.task(self));
        let (before, kinds) = match (first_task, then_task) {
            (Some(Task::Start), Some(Task::Start)) => {
                if first_can {
                    self.order_tasks(first, &Task::MigrateFrom, then, &Task::MigrateTo, OrderFlags::OPTIONAL);
                }
                self.order_tasks(first, &Task::Start, then, &Task::MigrateTo, strict);
                return;
            }
            (Some(Task::Promote), Some(Task::Start)) => {
                self.order_tasks(first, &Task::Promote, then, &Task::MigrateTo, OrderFlags::OPTIONAL);
                return;
            }
            (Some(Task::Stop), Some(Task::Stop)) => (Task::Stop, strict),
            (Some(Task::Demote), Some(Task::Stop)) => (Task::Demote, OrderFlags::OPTIONAL),
            _ => return,
        };
        self.order_tasks(first, &before, then, &Task::MigrateTo, kinds);
        if is_half_done {
            self.order_tasks(first, &before, then, &Task::MigrateFrom, kinds);
        }
    }

    /// Adds the constraint in an element `rsc_order` (`pcmk__unpack_ordering()`).
    pub(super) fn unpack_order(&mut self, element: Element) {
        let input = self.status.input.clone();
        let field = |name: &str| input.cib.attribute(element, name);
        let strictness = Strictness::of(field);
        let symmetry = Symmetry::of(field, strictness, None);
        let Some(mut sets) = sets_of(&self.status, element) else { return };
        if sets.is_empty() {
            let (Some(first), Some(then)) = (field("first"), field("then")) else { return };
            match (resolve(&self.status, first), resolve(&self.status, then)) {
                (Some(Target::Resource(first)), Some(Target::Resource(then))) => {
                    self.unpack_simple_order(element, first, then, strictness, symmetry);
                    return;
                }
                (Some(one), Some(other)) => {
                    sets = vec![
                        ResourceSet::of_target(first, one).with("action", field("first-action")),
                        ResourceSet::of_target(then, other).with("action", field("then-action")),
                    ];
                }
                _ => return,
            }
        }
        self.order_sets(&sets, strictness, symmetry, field("symmetrical"));
    }

    /// Adds the ordering of an `rsc_order` without sets, and its inverse if it is symmetrical
    /// (`unpack_simple_rsc_order()`). With `clone-min` or `require-all=false`, `then` waits for enough instances of
    /// `first` only.
    fn unpack_simple_order(
        &mut self,
        element: Element,
        first: RscId,
        then: RscId,
        strictness: Strictness,
        symmetry: Symmetry,
    ) {
        let input = self.status.input.clone();
        let field = |name: &str| input.cib.attribute(element, name);
        let first = self.instance_of(first, field("first-instance"));
        let then = self.instance_of(then, field("then-instance"));
        let (Some(first), Some(then)) = (first, then) else { return };
        let first_task = field("first-action").map_or(Task::Start, Task::of);
        let then_task = field("then-action").map_or(first_task.clone(), Task::of);
        let restarts = strictness == Strictness::Optional && self.status[then].restarts_with_optional;
        let mut kinds = strictness.kinds(&first_task, symmetry);
        kinds.set(OrderFlags::IMPLIES_THEN, restarts || kinds.contains(OrderFlags::IMPLIES_THEN));
        let minimum = self.minimum_instances(first, field("require-all"));
        if minimum > 0 {
            let id = input.cib.id(element).unwrap_or_default();
            let enough = self.ensure_cluster_pseudo_action(&format!("clone-one-or-more:{id}"));
            self[enough].runnable_before.1 = minimum;
            self[enough].flags |= crate::ActionFlags::REQUIRES_ANY;
            for instance in self.status[first].children.clone() {
                self.order_after(instance, &first_task, enough, OrderFlags::ONE_OR_MORE | OrderFlags::SHOWS_THEN);
            }
            self.order_before(enough, then, &then_task, kinds | OrderFlags::NEEDS_FIRST);
        } else {
            self.order_tasks(first, &first_task, then, &then_task, kinds);
        }
        if symmetry != Symmetry::Symmetric {
            return;
        }
        if let (Some(first_task), Some(then_task)) = (invert(&then_task), invert(&first_task)) {
            let mut kinds = strictness.kinds(&then_task, Symmetry::Inverse);
            kinds.set(OrderFlags::IMPLIES_FIRST, restarts || kinds.contains(OrderFlags::IMPLIES_FIRST));
            self.order_tasks(then, &first_task, first, &then_task, kinds);
        }
    }

    /// Returns how many instances of a clone must have started before another resource (`get_minimum_first_instances()`). 0 means
    /// all of them.
    fn minimum_instances(&self, rsc: RscId, require_all: Option<&str>) -> u32 {
        if !self.status[rsc].is_clone() {
            return 0;
        }
        match self.status.meta(rsc, "clone-min") {
            Some(minimum) => parse_at_least(Some(minimum), 0).unsigned_abs(),
            None => u32::from(require_all.is_some_and(|all| !is_true(all))),
        }
    }
}
