//! Updates the flags of linked actions from each other, until nothing changes any more.

use super::{
    LinkId, OrderFlags,
    call::Calls,
    effect::{Changed, Effect},
};
use crate::{ActionFlags, ActionId, Plan, Reason};
use core_status::{NodeId, Role, RscId, Task};
use std::cell::{RefCell, RefMut};

/// A call of one of [`Propagation`]'s functions.
enum Call {
    /// Update an action from those before it.
    Update(ActionId),
    /// Apply an effect as the kind of this resource requires.
    Apply(RscId, Effect),
    /// Keep resources from starting that need this action.
    BlockDependents(ActionId),
}

struct Propagation<'a> {
    plan: RefCell<&'a mut Plan>,
    calls: Calls<Call, Changed>,
}

impl Plan {
    /// Updates actions from those that come before them (`pcmk__update_action_for_orderings()`), the newest first.
    pub(super) fn propagate_flags(&mut self) {
        self.run_for_actions(Call::Update, |plan, action| {
            !plan[action].before.is_empty() || plan[action].is(ActionFlags::REQUIRES_ANY)
        });
    }

    /// Keeps resources from starting if the ones that they must run with cannot start (`pcmk__block_colocation_dependents()`).
    pub(super) fn block_dependents(&mut self) {
        self.run_for_actions(Call::BlockDependents, |plan, action| plan.blocked_dependents(action).is_some());
    }

    /// Counts the steps that updating an action takes. Returns false if planning exceeded its limit of steps.
    fn count_update_steps(&self, action: ActionId) -> bool {
        self.status.count_steps(self[action].rsc, 50 + 50 * self[action].before.len())
    }

    /// Makes a call for each action that `is_selected`, the newest first.
    fn run_for_actions(&mut self, call: fn(ActionId) -> Call, is_selected: fn(&Plan, ActionId) -> bool) {
        let actions = self.newest_first();
        let propagation = Propagation { plan: RefCell::new(self), calls: Calls::new() };
        for action in actions {
            if is_selected(&propagation.plan(), action) {
                propagation.calls.run(call(action), |call| Box::pin(propagation.perform(call)));
            }
        }
    }
}

impl<'a> Propagation<'a> {
    /// Borrows the plan. The borrow must end before the next `await` or the next borrow.
    fn plan(&self) -> RefMut<'_, &'a mut Plan> {
        self.plan.borrow_mut()
    }

    /// Returns the resource and the node of each of two actions.
    fn resources_and_nodes(&self, actions: [ActionId; 2]) -> [(Option<RscId>, Option<NodeId>); 2] {
        let plan = self.plan();
        actions.map(|action| (plan[action].rsc, plan[action].node))
    }

    /// Runs the function that a call names. Returns which actions changed, which only [`Call::Apply`] reports.
    async fn perform(&self, call: Call) -> Changed {
        match call {
            Call::Update(action) => self.update(action).await,
            Call::Apply(rsc, effect) => self.apply(rsc, effect).await,
            Call::BlockDependents(action) => self.block_dependents_of(action).await,
        }
        .unwrap_or_default()
    }

    /// Updates all actions after this one.
    async fn update_actions_after(&self, action: ActionId) {
        let links = self.plan()[action].after.len();
        for index in (0..links).rev() {
            let then = {
                let plan = self.plan();
                plan.get_link(plan[action].after[index]).then
            };
            self.calls.call(Call::Update(then)).await;
        }
    }

    /// Updates an action's flags from the actions before it, and updates linked actions if anything changed. Always
    /// returns `None`.
    async fn update(&self, then: ActionId) -> Option<Changed> {
        if !self.plan().count_update_steps(then) {
            return None;
        }
        let old_flags = self.plan()[then].flags;
        let needs_any = old_flags.contains(ActionFlags::REQUIRES_ANY);
        if needs_any {
            let mut plan = self.plan();
            let action = &mut plan[then];
            action.runnable_before = (0, action.runnable_before.1.max(1));
            action.flags.remove(ActionFlags::RUNNABLE);
        }
        let mut changed = Changed::empty();
        let count = self.plan()[then].before.len();
        for index in (0..count).rev() {
            let link = self.plan()[then].before[index];
            let Some(first) = self.plan().prepare_link(link) else { continue };
            changed.remove(Changed::FIRST);
            let own = self.plan().get_link(link);
            if first == own.first {
                changed |= self.apply_link(link).await;
            } else if self.plan().link(first, then, own.kinds) {
                changed |= Changed::THEN;
                self.plan().link_mut(link).kinds = OrderFlags::empty();
            }
            if changed.contains(Changed::FIRST) {
                self.update_actions_after(first).await;
                self.calls.call(Call::Update(first)).await;
            }
        }
        let new_flags = self.plan()[then].flags;
        if needs_any {
            changed.set(Changed::THEN, new_flags != old_flags);
        }
        if changed.contains(Changed::THEN) {
            if old_flags.contains(ActionFlags::RUNNABLE) && !new_flags.contains(ActionFlags::RUNNABLE) {
                self.calls.call(Call::BlockDependents(then)).await;
            }
            self.calls.call(Call::Update(then)).await;
            self.update_actions_after(then).await;
        }
        None
    }

    /// Applies each ordering flag of a link to its two actions (`update_action_for_ordering_flags()`). Returns which of
    /// them changed.
    async fn apply_link(&self, link: LinkId) -> Changed {
        let (own, first_flags, then_flags) = self.plan().flags_of_ends(link);
        let (first, then) = (own.first, own.then);
        let [(first_rsc, first_node), (then_rsc, mut node)] = self.resources_and_nodes([first, then]);
        if own.kinds.contains(OrderFlags::IMPLIES_THEN_ON_NODE) {
            self.plan().link_mut(link).kinds.toggle(OrderFlags::IMPLIES_THEN_ON_NODE | OrderFlags::IMPLIES_THEN);
            node = first_node;
        }
        let (optional, runnable) = (ActionFlags::OPTIONAL, ActionFlags::RUNNABLE);
        let mut changed = Changed::empty();
        for (kind, flags, filter) in [
            (OrderFlags::IMPLIES_THEN, first_flags & optional, optional),
            (OrderFlags::RESTART, first_flags, optional | runnable),
            (OrderFlags::IMPLIES_FIRST, first_flags, optional),
            (OrderFlags::IMPLIES_FIRST_IF_PROMOTED, first_flags & optional, optional),
            (OrderFlags::ONE_OR_MORE, first_flags, runnable),
            (OrderFlags::PROBE, first_flags, runnable),
            (OrderFlags::NEEDS_FIRST, first_flags, runnable),
            (OrderFlags::IMPLIES_FIRST_MIGRATION, first_flags, optional),
            (OrderFlags::REPLACES_PSEUDO, first_flags, optional),
            (OrderFlags::OPTIONAL, first_flags, runnable),
            (OrderFlags::ASYMMETRIC, first_flags, runnable),
        ] {
            if !self.plan().get_link(link).kinds.contains(kind) {
                continue;
            }
            let mut effect = Effect { first, then, node, flags, filter, kind };
            if kind == OrderFlags::PROBE && then_rsc.is_some() {
                let is_active = first_rsc.is_some_and(|rsc| !self.plan().status[rsc].running_on.is_empty());
                if !first_flags.contains(runnable) && is_active {
                    self.plan().link_mut(link).kinds = OrderFlags::empty();
                    continue;
                }
                effect.kind = OrderFlags::NEEDS_FIRST;
            }
            let rsc = if kind == OrderFlags::IMPLIES_FIRST { first_rsc } else { then_rsc };
            changed |= match rsc {
                Some(rsc) => self.calls.call(Call::Apply(rsc, effect)).await,
                None => self.plan().apply_ordering_without_resource(effect),
            };
        }
        self.plan().finish_link(link, first_flags, then_flags) | changed
    }

    /// Applies an effect to two actions, and to the children's actions if `by` is a collective
    /// (`update_ordered_actions()`). The kind of the resource `by` decides how. Returns which actions changed; `None`
    /// means neither.
    async fn apply(&self, by: RscId, effect: Effect) -> Option<Changed> {
        let is_simple = self.plan().status[by].is_primitive();
        let is_group = self.plan().status[by].is_group();
        let Effect { first, then, node, .. } = effect;
        if !is_simple && !is_group && self.plan().is_interleaved_link(first, then) {
            return self.apply_interleaved(effect).await;
        }
        let then_rsc = self.plan()[then].rsc;
        if !is_simple && then_rsc.is_none() {
            return None;
        }
        let old_flags = self.plan()[first].flags;
        let mut changed = Changed::empty();
        if self.plan().apply_effect(effect) {
            changed |= Changed::THEN;
            if then_rsc.is_some_and(|rsc| self.plan().status[rsc].parent.is_some()) {
                self.calls.call(Call::Update(then)).await;
            }
        }
        changed.set(Changed::FIRST, old_flags != self.plan()[first].flags);
        let Some(outer) = then_rsc.filter(|_| !is_simple) else { return Some(changed) };
        let parts = if is_group { self.plan().status[outer].children.clone() } else { self.plan().instances(outer) };
        for part in parts {
            let task = self.plan()[then].task.clone();
            let Some(own) = self.plan().find_newest_action(part, &task, node) else { continue };
            let effect = Effect { then: own, ..effect };
            if is_group {
                changed |= self.calls.call(Call::Apply(part, effect)).await;
                continue;
            }
            let mut of_part = Changed::empty();
            if self.plan().combined_flags(own, node).contains(ActionFlags::RUNNABLE) {
                of_part = self.calls.call(Call::Apply(part, effect)).await;
            }
            changed |= of_part;
            if of_part.contains(Changed::THEN) {
                self.update_actions_after(own).await;
            }
        }
        Some(changed)
    }

    /// Applies an effect to each instance and the other collective's instance on its node (`multi_update_interleave_actions()`).
    async fn apply_interleaved(&self, effect: Effect) -> Option<Changed> {
        let Effect { first, then, node, kind, .. } = effect;
        let [(first_rsc, _), (then_rsc, _)] = self.resources_and_nodes([first, then]);
        let (first_rsc, then_rsc) = (first_rsc?, then_rsc?);
        let is_current = {
            let plan = self.plan();
            plan[first].key.is_once(&Task::Stopped) || plan[first].key.is_once(&Task::Demoted)
        };
        let mut changed = Changed::empty();
        let instances = self.plan().instances(then_rsc);
        for then_part in instances {
            let near = self.plan().find_compatible_instance(then_part, first_rsc, Role::Unknown, is_current);
            let Some(first_part) = near else {
                let is_needed = kind.intersects(OrderFlags::NEEDS_FIRST | OrderFlags::IMPLIES_THEN);
                if !is_current && is_needed && self.plan().assign_nowhere(then_part) {
                    changed |= Changed::THEN;
                }
                continue;
            };
            let [first_action, then_action] =
                self.plan().actions_of_instances(effect, (first_rsc, first_part), (then_rsc, then_part));
            let (Some(first_action), Some(then_action)) = (first_action, then_action) else { continue };
            if self.plan().link(first_action, then_action, kind) {
                changed |= Changed::FIRST | Changed::THEN;
            }
            let flags = self.plan().combined_flags(first_action, node);
            let effect = Effect { first: first_action, then: then_action, flags, ..effect };
            changed |= self.calls.call(Call::Apply(then_part, effect)).await;
        }
        Some(changed)
    }

    /// Keeps the dependents of a resource from starting if an action that they need cannot run.
    async fn block_dependents_of(&self, action: ActionId) -> Option<Changed> {
        if !self.plan().count_update_steps(action) {
            return None;
        }
        let (rsc, blocked) = self.plan().blocked_dependents(action)?;
        let reason = format!("colocation with {}", self.plan().status[rsc].id);
        for (dependent, task) in blocked {
            let parts = self.plan().status.tree(dependent);
            for part in parts {
                let actions = self.plan().rsc(part).actions.clone();
                for id in actions.into_iter().rev() {
                    {
                        let mut plan = self.plan();
                        let action = &mut plan[id];
                        if !action.is(ActionFlags::RUNNABLE) || action.task != task {
                            continue;
                        }
                        action.flags.remove(ActionFlags::RUNNABLE);
                        action.set_reason(Some(Reason::Text(reason.clone().into())), false);
                    }
                    self.calls.call(Call::BlockDependents(id)).await;
                    self.calls.call(Call::Update(id)).await;
                }
            }
        }
        None
    }
}
