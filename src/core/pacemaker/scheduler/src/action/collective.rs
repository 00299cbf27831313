//! Creates the actions of collectives: those of their parts, and pseudo-actions around them, which begin and end a task of all
//! parts.

use super::{ActionFlags, ActionId, Key};
use crate::{OrderFlags, Plan};
use core_status::{Failures, Kind, NodeId, RscFlags, RscId, Task};
use core_values::INFINITY;

/// What the parts of a collective do.
#[derive(Clone, Copy, Debug, Default)]
struct Activity {
    is_active: bool,
    starts: bool,
    stops: bool,
}

impl Plan {
    /// Creates the actions of all resources (`schedule_resource_actions()`).
    pub(crate) fn schedule_actions(&mut self) {
        self.apply_deferred_checks();
        if self.status.options.startup_probes {
            self.schedule_probes();
        }
        if self.status.options.stop_orphans {
            for rsc in self.status.resource_order.clone() {
                self.clear_orphan_fail_counts(rsc);
            }
        }
        for rsc in self.status.resource_order.clone() {
            self.create_actions(rsc);
        }
    }

    /// Resets the fail counts of a resource that is no longer configured (`clear_failcounts_if_orphaned()`).
    fn clear_orphan_fail_counts(&mut self, rsc: RscId) {
        if !self.status[rsc].is(RscFlags::ORPHAN) {
            return;
        }
        for node in self.status.nodes().collect::<Vec<NodeId>>() {
            if self.status[node].online && self.status.fail_count(node, rsc, Failures::Effective, None).count != 0 {
                let clear = self.clear_fail_count(rsc, node, "it is orphaned");
                self.order_before(clear, rsc, &Task::Stop, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Creates the actions of a resource and of everything inside it (`create_actions()`).
    fn create_actions(&mut self, rsc: RscId) {
        let children = self.status[rsc].children.clone();
        match &self.status[rsc].kind {
            Kind::Primitive => self.create_primitive_actions(rsc),
            Kind::Group(_) => {
                children.into_iter().for_each(|member| self.create_actions(member));
                self.create_group_pseudo_actions(rsc);
            }
            Kind::Clone(kind) => {
                let is_ordered = kind.is_ordered;
                self.create_instance_actions(rsc, &children);
                if is_ordered {
                    self.order_instances(rsc);
                }
                if self.status[rsc].is(RscFlags::PROMOTABLE) {
                    self.create_promotion_actions(rsc);
                }
            }
            Kind::Bundle(bundle) => {
                let (replicas, content) = (bundle.replicas.clone(), bundle.child);
                for replica in &replicas {
                    for rsc in [replica.ip, Some(replica.container), replica.connection].into_iter().flatten() {
                        self.create_actions(rsc);
                    }
                }
                let containers: Vec<RscId> = replicas.iter().map(|replica| replica.container).collect();
                self.create_instance_actions(rsc, &containers);
                if let Some(content) = content {
                    self.create_actions(content);
                    if self.status[content].is(RscFlags::PROMOTABLE) {
                        for (task, done) in [(Task::Promote, Task::Promoted), (Task::Demote, Task::Demoted)] {
                            self.ensure_pseudo_action(rsc, task, true, true);
                            let done = self.ensure_pseudo_action(rsc, done, true, true);
                            self[done].priority = INFINITY;
                        }
                    }
                }
            }
        }
    }

    /// Returns a collective's pseudo-action for a task, or creates it (`pe__new_rsc_pseudo_action()`). `is_runnable`
    /// can only set that flag, not clear it.
    fn ensure_pseudo_action(&mut self, rsc: RscId, task: Task, is_optional: bool, is_runnable: bool) -> ActionId {
        let action = self.ensure_operation(rsc, task, None, is_optional);
        self[action].flags |= ActionFlags::PSEUDO;
        if is_runnable {
            self[action].flags |= ActionFlags::RUNNABLE;
        }
        action
    }

    /// Creates a group's optional pseudo-actions for starting and stopping, and for role changes if it is promotable.
    fn create_group_pseudo_actions(&mut self, group: RscId) {
        let mut tasks = vec![Task::Start, Task::Started, Task::Stop, Task::Stopped];
        if self.status.meta(group, "promotable").is_some_and(core_values::is_true) {
            tasks.extend([Task::Demote, Task::Demoted, Task::Promote, Task::Promoted]);
        }
        for task in tasks {
            self.ensure_pseudo_action(group, task, true, true);
        }
    }

    /// Creates the actions of instances, and the pseudo-actions of their clone or bundle (`clone_create_pseudo_actions()`).
    fn create_instance_actions(&mut self, rsc: RscId, parts: &[RscId]) {
        let (mut all, mut is_any_moving) = (Activity::default(), false);
        for part in parts {
            self.create_actions(*part);
            let activity = self.activity_of(*part);
            is_any_moving |= activity.starts && activity.stops;
            all.is_active |= activity.is_active;
            all.starts |= activity.starts;
            all.stops |= activity.stops;
        }
        let start = self.ensure_pseudo_action(rsc, Task::Start, !all.starts, true);
        let started = self.ensure_pseudo_action(rsc, Task::Started, !all.starts, all.is_active || all.starts);
        self[started].priority = INFINITY;
        self.add_notification_pseudo_actions(rsc, &Task::Start, start, started);
        let stop = self.ensure_pseudo_action(rsc, Task::Stop, !all.stops, true);
        let stopped = self.ensure_pseudo_action(rsc, Task::Stopped, !all.stops, true);
        self[stopped].priority = INFINITY;
        if !is_any_moving {
            self[stop].flags |= ActionFlags::MIGRATABLE;
        }
        self.add_notification_pseudo_actions(rsc, &Task::Stop, stop, stopped);
    }

    /// Returns whether any primitive of an instance is active, will start, or will stop
    /// (`clone_update_pseudo_status()`).
    fn activity_of(&self, part: RscId) -> Activity {
        let mut activity = Activity::default();
        for rsc in self.status.primitives(part) {
            activity.is_active |= !self.status[rsc].running_on.is_empty();
            for action in &self.rsc(rsc).actions {
                let action = &self[*action];
                if action.is(ActionFlags::OPTIONAL) {
                    continue;
                }
                let is_possible = action.flags.intersects(ActionFlags::PSEUDO | ActionFlags::RUNNABLE);
                activity.stops |= action.task == Task::Stop && is_possible;
                activity.starts |= action.task == Task::Start && action.is(ActionFlags::RUNNABLE);
            }
        }
        activity
    }

    /// Orders the starts and stops of instances by number (`child_ordering_constraints()`).
    fn order_instances(&mut self, clone: RscId) {
        self.sort_by_number(clone);
        let (mut last_start, mut last_stop) = (None, None);
        for instance in self.status[clone].children.clone() {
            if let Some(stop) = self.find_only_required(instance, &Task::Stop) {
                if let Some(last) = last_stop {
                    self.link(stop, last, OrderFlags::OPTIONAL);
                }
                last_stop = Some(stop);
            }
            if let Some(start) = self.find_only_required(instance, &Task::Start) {
                if let Some(last) = last_start {
                    self.link(last, start, OrderFlags::OPTIONAL);
                }
                last_start = Some(start);
            }
        }
    }

    /// Returns a resource's only required action with a task. Returns `None` if there is none or there are several.
    fn find_only_required(&mut self, rsc: RscId, task: &Task) -> Option<ActionId> {
        let mut actions = self.find_actions(rsc, &Key::once(task.clone()), None);
        actions.retain(|action| !self[*action].is(ActionFlags::OPTIONAL));
        match actions[..] {
            [action] => Some(action),
            _ => None,
        }
    }

    /// Creates the actions of instances whose roles are known now, and the clone's pseudo-actions for promotions and demotions
    /// (`pcmk__create_promotable_actions()`).
    fn create_promotion_actions(&mut self, clone: RscId) {
        let (mut promotes, mut demotes) = (false, false);
        for instance in self.status[clone].children.clone() {
            self.create_actions(instance);
            for rsc in self.status.primitives(instance) {
                let required = self.rsc(rsc).actions.iter().map(|action| &self[*action]);
                for action in required.filter(|action| !action.is(ActionFlags::OPTIONAL)) {
                    promotes |= action.task == Task::Promote;
                    demotes |= action.task == Task::Demote;
                }
            }
        }
        for (task, done, is_needed) in
            [(Task::Promote, Task::Promoted, promotes), (Task::Demote, Task::Demoted, demotes)]
        {
            let begin = self.ensure_pseudo_action(clone, task.clone(), !is_needed, true);
            let end = self.ensure_pseudo_action(clone, done, !is_needed, true);
            self[end].priority = INFINITY;
            self.add_notification_pseudo_actions(clone, &task, begin, end);
        }
        let priority = self.status[clone].priority;
        for instance in self.status[clone].children.clone() {
            self.status[instance].priority = priority;
        }
    }
}
