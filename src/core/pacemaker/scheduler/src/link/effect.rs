//! What links do with the flags of two actions.

use super::{Link, LinkId, OrderFlags};
use crate::{ActionFlags, ActionId, Plan, Reason};
use bitflags::bitflags;
use core_status::{NodeId, Role, RscFlags, RscId, Task};
use core_values::is_true;

bitflags! {
    /// Which ends of a link changed.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub(super) struct Changed: u8 {
        const FIRST = 1;
        const THEN = 1 << 1;
    }
}

/// What one kind of link does with the flags of two actions.
#[derive(Clone, Copy, Debug)]
pub(super) struct Effect {
    pub(super) first: ActionId,
    pub(super) then: ActionId,
    /// The node that the link is about.
    pub(super) node: Option<NodeId>,
    /// The flags of `first` that count.
    pub(super) flags: ActionFlags,
    /// The flags that may change.
    pub(super) filter: ActionFlags,
    pub(super) kind: OrderFlags,
}

impl Plan {
    /// Clears a flag of an action. If it was set and the action `reason` is on another resource, records that action as
    /// the reason.
    pub(super) fn clear_flag_because(&mut self, action: ActionId, flag: ActionFlags, reason: ActionId) {
        if !self[action].is(flag) {
            return;
        }
        self[action].flags.remove(flag);
        if self[action].rsc != self[reason].rsc {
            let text =
                if flag == ActionFlags::OPTIONAL { Reason::Required(reason) } else { Reason::Unrunnable(reason) };
            self[action].set_reason(Some(text), flag == ActionFlags::MIGRATABLE);
        }
    }

    /// Updates the optional, runnable and migratable flags of two ordered actions from each other
    /// (`pcmk__update_ordered_actions()`). Returns whether the flags of `then` changed.
    pub(super) fn apply_effect(&mut self, effect: Effect) -> bool {
        use ActionFlags as Flags;
        let Effect { first, then, flags, filter, kind, .. } = effect;
        let old_flags = self[then].flags;
        let is_required = !old_flags.contains(Flags::OPTIONAL);
        let may_change = |flag| filter.contains(flag);
        if kind.contains(OrderFlags::ASYMMETRIC) {
            self.apply_asymmetric(first, then);
        }
        if kind.contains(OrderFlags::IMPLIES_FIRST) && is_required {
            if may_change(Flags::OPTIONAL) && !flags.contains(Flags::OPTIONAL) {
                self.clear_flag_because(first, Flags::OPTIONAL, then);
            }
            if flags.contains(Flags::MIGRATABLE) && !self[then].is(Flags::MIGRATABLE) {
                self.clear_flag_because(first, Flags::MIGRATABLE, then);
            }
        }
        let is_promoted = self[then].rsc.is_some_and(|rsc| self.status[rsc].role == Role::Promoted);
        if kind.contains(OrderFlags::IMPLIES_FIRST_IF_PROMOTED)
            && is_promoted
            && may_change(Flags::OPTIONAL)
            && !self[then].is(Flags::OPTIONAL)
        {
            self.clear_flag_because(first, Flags::OPTIONAL, then);
            if !self[then].is(Flags::MIGRATABLE) {
                self.clear_flag_because(first, Flags::MIGRATABLE, then);
            }
        }
        if kind.contains(OrderFlags::IMPLIES_FIRST_MIGRATION) && may_change(Flags::OPTIONAL) {
            if !self[then].is(Flags::MIGRATABLE | Flags::RUNNABLE) {
                self.clear_flag_because(first, Flags::RUNNABLE, then);
            }
            if !self[then].is(Flags::OPTIONAL) {
                self.clear_flag_because(first, Flags::OPTIONAL, then);
            }
        }
        if kind.contains(OrderFlags::REPLACES_PSEUDO) && may_change(Flags::OPTIONAL) && !self[first].is(Flags::RUNNABLE)
        {
            self.clear_flag_because(then, Flags::MIGRATABLE, first);
            self[then].flags.remove(Flags::PSEUDO);
        }
        if kind.contains(OrderFlags::NEEDS_FIRST)
            && may_change(Flags::RUNNABLE)
            && self[then].is(Flags::RUNNABLE)
            && !flags.contains(Flags::RUNNABLE)
        {
            self.clear_flag_because(then, Flags::RUNNABLE, first);
            self.clear_flag_because(then, Flags::MIGRATABLE, first);
        }
        if kind.contains(OrderFlags::IMPLIES_THEN)
            && may_change(Flags::OPTIONAL)
            && !flags.contains(Flags::OPTIONAL)
            && !self[first].is(Flags::MIGRATABLE)
        {
            self.clear_flag_because(then, Flags::OPTIONAL, first);
        }
        if kind.contains(OrderFlags::RESTART) {
            self.apply_restart(first, then, filter);
        }
        old_flags != self[then].flags
    }

    /// Applies an asymmetric ordering (`handle_asymmetric_ordering()`): if `first` is unrunnable, `then` becomes
    /// required and unrunnable. Does nothing if the resource of `then` is already stopped or started as `then`
    /// requires.
    pub(super) fn apply_asymmetric(&mut self, first: ActionId, then: ActionId) {
        let action = &self[then];
        let Some(rsc) = action.rsc else { return };
        let role = self.status.role(rsc, true);
        let is_done = match action.task {
            Task::Stop => role == Role::Stopped,
            Task::Start => {
                role >= Role::Started
                    && action.is(ActionFlags::OPTIONAL)
                    && action.node.is_some_and(|node| self.status[rsc].running_on[..] == [node])
            }
            _ => false,
        };
        if !is_done && !self[first].is(ActionFlags::RUNNABLE) {
            self.clear_flag_because(then, ActionFlags::OPTIONAL, first);
            self.clear_flag_because(then, ActionFlags::RUNNABLE, first);
        }
    }

    /// Applies the ordering of a restart (`handle_restart_ordering()`). A required or unrunnable start can make the
    /// stop `first` required. A required but unrunnable stop makes the start `then` unrunnable.
    pub(super) fn apply_restart(&mut self, first: ActionId, then: ActionId, filter: ActionFlags) {
        let is_managed = self[then].rsc.is_some_and(|rsc| self.status[rsc].is(RscFlags::MANAGED));
        let is_required = !self[then].is(ActionFlags::OPTIONAL);
        let cannot_start = !self[then].is(ActionFlags::RUNNABLE) && is_managed && self[first].rsc == self[then].rsc;
        let is_affected = (filter.contains(ActionFlags::OPTIONAL) && is_required)
            || (filter.contains(ActionFlags::RUNNABLE) && cannot_start);
        if !is_affected {
            return;
        }
        if self[first].is(ActionFlags::RUNNABLE) || is_required {
            self.clear_flag_because(first, ActionFlags::OPTIONAL, then);
        }
        if !self[then].is(ActionFlags::MIGRATABLE) {
            self.clear_flag_because(first, ActionFlags::MIGRATABLE, then);
        }
        if !self[first].flags.intersects(ActionFlags::OPTIONAL | ActionFlags::RUNNABLE) {
            self.clear_flag_because(then, ActionFlags::RUNNABLE, first);
        }
    }

    /// Returns whether two collectives are linked instance by instance (`can_interleave_actions()`).
    pub(super) fn is_interleaved_link(&self, first: ActionId, then: ActionId) -> bool {
        let (Some(one), Some(other)) = (self[first].rsc, self[then].rsc) else { return false };
        let is_down = self[then].key.is_once(&Task::Stop) || self[then].key.is_once(&Task::Demote);
        let decisive = if is_down { one } else { other };
        one != other
            && self.status[one].variant_rank() > 1
            && self.status[other].variant_rank() > 1
            && self.status.meta(decisive, "interleave").is_some_and(is_true)
    }

    /// Returns the resource inside a container of the bundle `outer`, if `node` is the node inside that container.
    pub(super) fn bundled_instance_of(&self, outer: RscId, container: RscId, node: Option<NodeId>) -> Option<RscId> {
        let mut replicas = self.status[outer].bundle()?.replicas.iter();
        replicas.find(|replica| replica.container == container && replica.node == node && node.is_some())?.child
    }

    /// Returns the actions of two interleaved instances that correspond to the ordered actions of their clones or
    /// bundles. Each pair of arguments is a clone or bundle, and its instance.
    pub(super) fn actions_of_instances(
        &self,
        effect: Effect,
        (first_outer, first): (RscId, RscId),
        (then_outer, then): (RscId, RscId),
    ) -> [Option<ActionId>; 2] {
        let first_task = self.task_of_child(effect.first, first_outer);
        let then_task = &self[effect.then].task;
        let content = |outer, part| self.bundled_instance_of(outer, part, effect.node).unwrap_or(part);
        // a container stops after its content, and only content is promoted
        let stops = matches!(self[effect.first].task, Task::Stop | Task::Stopped);
        let first = if stops { content(first_outer, first) } else { first };
        let changes_role = then_task.name().contains("mote");
        let then = if changes_role { content(then_outer, then) } else { then };
        [
            self.find_newest_action(first, &first_task, effect.node),
            self.find_newest_action(then, then_task, effect.node),
        ]
    }

    /// Returns the node of an action. A group starts where its members will run.
    fn node_of(&self, action: ActionId) -> Option<NodeId> {
        match self[action].rsc {
            Some(rsc) if self.status[rsc].is_group() && self[action].task == Task::Start => self.assigned_node(rsc),
            _ => self[action].node,
        }
    }

    /// Returns the action that `then` must wait for: the link's `first`, or the pseudo-action that completes it for a
    /// collective. Disables a `SAME_NODE` link between different nodes, and returns `None`. Applies
    /// `THEN_CANCELS_FIRST`.
    pub(super) fn prepare_link(&mut self, id: LinkId) -> Option<ActionId> {
        let Link { first, then, kinds, .. } = self.get_link(id);
        if kinds.contains(OrderFlags::SAME_NODE)
            && let (Some(one), Some(other)) = (self.node_of(first), self.node_of(then))
            && one != other
        {
            self.link_mut(id).kinds = OrderFlags::empty();
            return None;
        }
        let Some(first_rsc) = self[first].rsc else { return Some(first) };
        if kinds.contains(OrderFlags::THEN_CANCELS_FIRST) && !self[then].is(ActionFlags::OPTIONAL) {
            self[first].flags |= ActionFlags::OPTIONAL;
            if self[first].task == Task::ReloadAgent {
                self.status[first_rsc].flags.remove(RscFlags::RELOAD);
            }
        }
        let is_outside = |rsc: RscId| rsc != first_rsc && !self.status.is_inside(rsc, first_rsc);
        Some(if self[then].rsc.is_some_and(is_outside) { self.end_action(first) } else { first })
    }

    /// Returns a link with the flags of its first and its second action, as they count for the other one.
    pub(super) fn flags_of_ends(&mut self, id: LinkId) -> (Link, ActionFlags, ActionFlags) {
        let link = self.get_link(id);
        let (first_node, then_node) = (self.node_of(link.first), self.node_of(link.then));
        let first_flags = self.flags_for_link(link.first, then_node);
        let then_flags = self.flags_for_link(link.then, first_node);
        (link, first_flags, then_flags)
    }

    /// Updates whether the actions `effect.first` and `effect.then` are optional and runnable, for one ordering flag.
    /// The affected action has no resource, such as fencing. Returns which of the two changed.
    pub(super) fn apply_ordering_without_resource(&mut self, effect: Effect) -> Changed {
        let Effect { first, then, flags, kind, .. } = effect;
        let is_required = !flags.contains(ActionFlags::OPTIONAL);
        let is_runnable = flags.contains(ActionFlags::RUNNABLE);
        if kind == OrderFlags::IMPLIES_THEN && is_required && self[then].is(ActionFlags::OPTIONAL) {
            self[then].flags.remove(ActionFlags::OPTIONAL);
            return Changed::THEN;
        }
        if kind == OrderFlags::IMPLIES_FIRST && is_required && self[first].is(ActionFlags::RUNNABLE) {
            self[first].flags.remove(ActionFlags::RUNNABLE);
            return Changed::FIRST;
        }
        if kind == OrderFlags::NEEDS_FIRST && !is_runnable && self[then].is(ActionFlags::RUNNABLE) {
            self[then].flags.remove(ActionFlags::RUNNABLE);
            return Changed::THEN;
        }
        if kind == OrderFlags::ONE_OR_MORE && is_runnable {
            let action = &mut self[then];
            action.runnable_before.0 += 1;
            if action.runnable_before.0 >= action.runnable_before.1 && !action.is(ActionFlags::RUNNABLE) {
                action.flags |= ActionFlags::RUNNABLE;
                return Changed::THEN;
            }
        }
        Changed::empty()
    }

    /// Applies `SHOWS_FIRST` and `SHOWS_THEN`, which put optional actions into the graph. Makes `then` unrunnable if it
    /// depends on the stop of a blocked, unmanaged resource. Returns `THEN` in that case only.
    pub(super) fn finish_link(&mut self, id: LinkId, first_flags: ActionFlags, then_flags: ActionFlags) -> Changed {
        let Link { first, then, kinds, .. } = self.get_link(id);
        if self[first].is(ActionFlags::RUNNABLE)
            && kinds.contains(OrderFlags::SHOWS_THEN)
            && !first_flags.contains(ActionFlags::OPTIONAL)
        {
            self[then].flags |= ActionFlags::PRINTED;
        }
        if kinds.contains(OrderFlags::SHOWS_FIRST) && !then_flags.contains(ActionFlags::OPTIONAL) {
            self[first].flags |= ActionFlags::PRINTED;
        }
        let is_blocked = |rsc: RscId| self.status[rsc].is(RscFlags::BLOCKED) && !self.status[rsc].is(RscFlags::MANAGED);
        if kinds.intersects(OrderFlags::IMPLIES_THEN | OrderFlags::IMPLIES_FIRST | OrderFlags::RESTART)
            && self[first].rsc.is_some_and(is_blocked)
            && !self[first].is(ActionFlags::RUNNABLE)
            && self[first].task == Task::Stop
            && self[then].is(ActionFlags::RUNNABLE)
        {
            self[then].flags.remove(ActionFlags::RUNNABLE);
            return Changed::THEN;
        }
        Changed::empty()
    }

    /// Returns the resource of an unrunnable start or promotion, and its mandatory dependents with the task that each
    /// cannot run. Returns `None` for other actions, without dependents, or if a child of the top-level resource can
    /// still run the task.
    pub(super) fn blocked_dependents(&self, id: ActionId) -> Option<(RscId, Vec<(RscId, Task)>)> {
        let action = &self[id];
        if action.is(ActionFlags::RUNNABLE) || !matches!(action.task, Task::Start | Task::Promote) {
            return None;
        }
        let rsc = action.rsc?;
        let top = self.status.top_level(rsc);
        let outer = self.status[top].parent.unwrap_or(top);
        let can_run = |child: &RscId| {
            self.find_newest_action(*child, &action.task, None)
                .is_none_or(|action| self[action].is(ActionFlags::RUNNABLE))
        };
        if self.rsc(outer).with_this.is_empty() || self.status[outer].children.iter().any(can_run) {
            return None;
        }
        let colocations = self.rsc(outer).with_this.iter().map(|id| self.colocation(*id));
        let is_affected = |colocation: &&crate::constraint::Colocation| {
            colocation.is_mandatory() && (action.task == Task::Start || colocation.primary_role == Role::Promoted)
        };
        let blocked = colocations.filter(is_affected).map(|colocation| {
            let is_promoted = colocation.dependent_role == Role::Promoted;
            (colocation.dependent, if is_promoted { Task::Promote } else { Task::Start })
        });
        Some((rsc, blocked.collect()))
    }
}
