//! Orders probes before actions that depend on their result over other actions.

use super::OrderFlags;
use crate::{ActionFlags, ActionId, Key, Plan, constraint::End};
use core_status::{Role, RscId, Task};
use core_values::is_true;

/// Marks actions that were visited. Each visit has its own number, so that nothing must be cleared.
#[derive(Default)]
struct Marks {
    marks: Vec<u32>,
    current: u32,
}

impl Marks {
    /// Marks an action. Returns false if the current search has marked it before.
    fn visit(&mut self, action: ActionId) -> bool {
        let index = action.index();
        if self.marks.len() <= index {
            self.marks.resize(index + 1, 0);
        }
        std::mem::replace(&mut self.marks[index], self.current) != self.current
    }
}

impl Plan {
    /// Orders probes before restarts and before what comes after stops (`pcmk__order_probes()`).
    pub(super) fn order_probes(&mut self) {
        let mut marks = Marks::default();
        for top in self.status.resource_order.clone() {
            for rsc in self.status.primitives(top) {
                for probe in self.find_actions(rsc, &Key::once(Task::Monitor), None) {
                    for link in self[probe].after.clone().into_iter().rev() {
                        marks.current += 1;
                        let after = self.get_link(link).then;
                        self.order_probe_before_restarts(probe, after, &mut marks);
                    }
                }
            }
        }
        self.order_probes_like_stops();
    }

    /// Orders a probe before the stops of resources that restart if the probed one starts (`add_restart_orderings_for_probe()`).
    fn order_probe_before_restarts(&mut self, probe: ActionId, after: ActionId, marks: &mut Marks) {
        let Some(probed) = self[probe].rsc.filter(|_| self[probe].task == Task::Monitor) else { return };
        let mut left = vec![after];
        while let Some(after) = left.pop() {
            if !marks.visit(after) {
                continue;
            }
            if !self.status.count_steps(probed, 10 + 2 * self[after].after.len()) {
                return;
            }
            let rsc = self[after].rsc;
            if let Some(rsc) = rsc.filter(|rsc| self.status[*rsc].is_primitive() && *rsc != probed) {
                self.order_probe_before_stop(probe, after, rsc);
            }
            let interleaved = rsc.filter(|rsc| self.is_interleaved_collective(*rsc));
            let near = interleaved.and_then(|rsc| self.find_compatible_instance(probed, rsc, Role::Unknown, false));
            let is_next = |link: &super::LinkId| {
                let link = self.get_link(*link);
                link.original.contains(OrderFlags::IMPLIES_THEN)
                    || rsc.is_some_and(|rsc| self.is_action_of_child(link.then, rsc, probed))
                        && (interleaved.is_none() || (near.is_some() && near == self[link.then].rsc))
            };
            let next: Vec<ActionId> =
                self[after].after.iter().filter(|link| is_next(link)).map(|link| self.get_link(*link).then).collect();
            left.extend(next);
        }
    }

    /// Returns whether a resource is a clone or bundle whose instances only depend on instances on their own nodes.
    fn is_interleaved_collective(&self, rsc: RscId) -> bool {
        self.is_clone_or_bundle(rsc) && self.status.meta(rsc, "interleave").is_some_and(is_true)
    }

    /// Returns whether an action belongs to a primitive or group that is a direct child of `collective`. Returns false
    /// if `probed` is a direct child of it, too.
    fn is_action_of_child(&self, action: ActionId, collective: RscId, probed: RscId) -> bool {
        let part = self[action].rsc.filter(|part| !self.is_clone_or_bundle(*part));
        !self.status[collective].is_primitive()
            && self.status[probed].parent != Some(collective)
            && part.is_some_and(|part| self.status[part].parent == Some(collective))
    }

    /// Orders a probe before the stops of `rsc` if `after` is a start, or before its demotions if `after` is a
    /// promotion. Skips pseudo-actions.
    fn order_probe_before_stop(&mut self, probe: ActionId, after: ActionId, rsc: RscId) {
        let opposite = match self[after].task {
            Task::Start => Task::Stop,
            Task::Promote => Task::Demote,
            _ => return,
        };
        for then in self.find_actions(rsc, &Key::once(opposite), None) {
            if !self[then].is(ActionFlags::PSEUDO) {
                self.link(probe, then, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Orders probes before everything that comes after a stop of the same resource (`add_probe_orderings_for_stops()`).
    fn order_probes_like_stops(&mut self) {
        let orders = std::mem::take(&mut self.orders);
        for order in &orders {
            let is_stop = |plan: &Plan, end: &End| match end {
                End::Action(action) => plan[*action].task == Task::Stop,
                End::Key(_, key) => key.is_once(&Task::Stop),
            };
            let (Some(first), then) = (order.first.rsc(self), order.then.rsc(self)) else { continue };
            let is_container = then.is_some() && self.status[first].container == then;
            if order.kinds.is_empty()
                || then == Some(first)
                || !is_stop(self, &order.first)
                || (is_container && is_stop(self, &order.then))
            {
                continue;
            }
            let kinds = match order.kinds {
                OrderFlags::ANTI_COLOCATION | OrderFlags::LOAD => order.kinds,
                kinds => OrderFlags::OPTIONAL | (kinds & (OrderFlags::NOT_IF_MIGRATING | OrderFlags::SAME_NODE)),
            };
            let probes = self.find_actions(first, &Key::once(Task::Monitor), None);
            if probes.is_empty() {
                continue;
            }
            let then_actions = match &order.then {
                End::Action(action) => vec![*action],
                End::Key(rsc, key) => self.find_actions(*rsc, key, None).into_vec(),
            };
            for probe in probes {
                for then in &then_actions {
                    if self.needs_probe(*then, probe) {
                        self.link(probe, *then, kinds);
                    }
                }
            }
        }
        self.orders = orders;
    }

    /// Returns whether an action must wait for a probe (`probe_needed_before_action()`).
    fn needs_probe(&self, then: ActionId, probe: ActionId) -> bool {
        let (Some(own), Some(other)) = (self[then].node, self[probe].node) else { return true };
        match self[then].task {
            // probes themselves wait for unfencing
            Task::Fence => own != other || self[then].meta("stonith_action") != Some("on"),
            Task::Shutdown => own == other,
            _ => true,
        }
    }
}
