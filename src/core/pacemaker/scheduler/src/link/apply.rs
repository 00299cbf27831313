//! Turns orders into links between the actions that exist now.

use super::{LinkId, OrderFlags};
use crate::{
    ActionFlags, ActionId, Key, Plan,
    action::ActionIds,
    constraint::{End, Order},
};
use core_status::{NodeId, Role, RscFlags, RscId, Task};
use smallvec::smallvec;
use std::collections::HashSet;

impl Plan {
    /// Links actions by all orders, and updates their flags (`pcmk__apply_orderings()`).
    pub(crate) fn apply_orders(&mut self) {
        let orders = std::mem::take(&mut self.orders);
        for order in &orders {
            for first in self.first_actions(order) {
                self.link_order(first, order);
            }
        }
        // orders that were added meanwhile come last
        let added = std::mem::replace(&mut self.orders, orders);
        self.orders.extend(added);
        self.block_dependents();
        self.order_probes();
        self.propagate_flags();
        self.disable_invalid_links();
    }

    /// Returns the actions that an order puts first (`rsc_order_first()`). If there are none, creates an optional one for others
    /// to depend on, unless the resource is already in the role after it.
    fn first_actions(&mut self, order: &Order) -> ActionIds {
        let (rsc, key) = match &order.first {
            End::Action(action) => return smallvec![*action],
            End::Key(rsc, key) => (*rsc, key),
        };
        let found = self.find_actions(rsc, key, None);
        if !found.is_empty() || order.then.rsc(self) == Some(rsc) {
            return found;
        }
        let Key::Operation(task, _) = key else { return found };
        let role = self.status.role(rsc, true);
        let is_done = matches!((task, role), (Task::Stop, Role::Stopped) | (Task::Demote, Role::Unpromoted));
        if is_done { ActionIds::new() } else { smallvec![self.ensure_action(rsc, key.clone(), task, None, true)] }
    }

    /// Links an action with those that an order puts after it (`order_resource_actions_after()`).
    fn link_order(&mut self, first: ActionId, order: &Order) {
        let then_actions = match &order.then {
            End::Action(action) => smallvec![*action],
            End::Key(rsc, key) => self.find_actions(*rsc, key, None),
        };
        let then_rsc = order.then.rsc(self);
        let mut kinds = order.kinds;
        if self[first].is(ActionFlags::DANGLING) && self[first].rsc == then_rsc {
            kinds.remove(OrderFlags::IMPLIES_THEN);
        }
        for then in then_actions {
            self.link(first, then, kinds);
        }
    }

    /// Clears the flags of links that would make the transition impossible (`pcmk__disable_invalid_orderings()`).
    fn disable_invalid_links(&mut self) {
        for action in self.newest_first() {
            for link in self[action].before.clone().into_iter().rev() {
                if self.is_invalid_link(action, link) {
                    self.link_mut(link).kinds = OrderFlags::empty();
                }
            }
        }
    }

    /// Returns whether a link makes an action on a guest's container wait for one inside that guest, without
    /// `PRESERVE`. Also returns true for a `LOAD` link that makes a `migrate_to` wait for itself.
    fn is_invalid_link(&mut self, action: ActionId, id: LinkId) -> bool {
        let link = self.get_link(id);
        let Some(rsc) = self[action].rsc else { return false };
        let container = self[link.first].node.and_then(|node| self.status[self.status[node].connection?].container);
        let is_inside = self[link.first].rsc.is_some() && container == Some(rsc);
        (is_inside && !link.kinds.contains(OrderFlags::PRESERVE))
            || (link.kinds == OrderFlags::LOAD && self[action].task == Task::MigrateTo && self.is_loop(action, id))
    }

    /// Returns whether an action would have to wait for itself because of a link (`pcmk__graph_has_loop()`).
    fn is_loop(&mut self, action: ActionId, link: LinkId) -> bool {
        let mut left = vec![(action, link)];
        let mut visited = HashSet::new();
        while let Some((then, link)) = left.pop() {
            let first = self.get_link(link).first;
            if visited.contains(&first) || !self.is_input(then, link) {
                continue;
            }
            if first == action {
                return true;
            }
            visited.insert(first);
            left.extend(self[first].before.iter().map(|link| (first, *link)));
        }
        false
    }

    /// Sets the node of actions that have none. The reference does so while it lists all actions for its log, before it writes
    /// the graph (`rsc_action_default()`).
    pub(crate) fn set_missing_nodes(&mut self) {
        for top in self.status.resource_order.clone() {
            for rsc in self.status.primitives(top) {
                let current = self.status.current_node(rsc);
                if current.is_some() && self.status[rsc].role == Role::Stopped {
                    self.status[rsc].role = Role::Started;
                }
                let resource = &self.status[rsc];
                let next = resource.assigned;
                let is_listed = resource.is(RscFlags::MANAGED)
                    && (current.is_some() || (next.is_some() && !resource.is(RscFlags::ORPHAN)));
                if is_listed {
                    self.set_missing_nodes_of(rsc, current, next);
                }
            }
        }
    }

    /// Assigns `next` to a primitive's start, promote, demote and `migrate_from` actions that have no node. Assigns
    /// `current` to such stops if the start is runnable.
    fn set_missing_nodes_of(&mut self, rsc: RscId, current: Option<NodeId>, next: Option<NodeId>) {
        let mut find =
            |task: Task, node: Option<NodeId>| self.find_actions(rsc, &Key::once(task), node).first().copied();
        let start = find(Task::Start, next);
        for task in [Task::Promote, Task::Demote] {
            find(task, next);
        }
        let can_start = start.is_some_and(|start| self[start].is(ActionFlags::RUNNABLE));
        self.find_actions(rsc, &Key::once(Task::Stop), current.filter(|_| can_start));
        if self.status[rsc].role == self.status[rsc].next_role {
            self.find_actions(rsc, &Key::once(Task::MigrateFrom), next);
        }
    }

    /// Returns whether a resource is a clone or bundle.
    pub(super) fn is_clone_or_bundle(&self, rsc: RscId) -> bool {
        self.status[rsc].variant_rank() > 1
    }
}
